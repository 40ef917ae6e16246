// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/filter/dkim/ring.h"

#include <errno.h>
#include <openssl/crypto.h>
#include <strings.h>

#include "tools/lib/keel/cursor.h"

#define RING_VERSION 1

static void part_encode(struct keel_buffer *out, const void *data, size_t n)
{
	keel_buffer_le16(out, (uint16_t)n);
	keel_buffer_append(out, data, n);
}

int dkim_ring_encode(const struct dkim_ring *ring, struct keel_buffer *out)
{
	keel_buffer_reserve(out, sizeof(*ring)); /* growing would leave secrets in freed memory */
	keel_buffer_putc(out, RING_VERSION);
	keel_buffer_putc(out, (uint8_t)ring->n);
	for (const struct dkim_key *key = ring->keys; key < ring->keys + ring->n; key++) {
		keel_buffer_putc(out, (uint8_t)key->algorithm);
		keel_buffer_putc(out, (uint8_t)key->state);
		keel_buffer_le16(out, key->bits);
		keel_buffer_le64(out, key->since);
		part_encode(out, key->selector, strlen(key->selector));
		part_encode(out, key->public_key, key->public_len);
		part_encode(out, key->secret, key->secret_len);
	}
	return out->failed;
}

static uint16_t part_decode(struct keel_cursor *cursor, void *out, size_t capacity)
{
	const uint16_t n = keel_cursor_le16(cursor);

	cursor->failed |= n > capacity;
	return !cursor->failed && keel_cursor_copy(cursor, out, n) ? n : 0;
}

int dkim_ring_decode(struct dkim_ring *ring, const void *data, size_t n)
{
	struct keel_cursor cursor;
	size_t count;

	ring->n = 0;
	keel_cursor_init(&cursor, data, n);
	if (keel_cursor_u8(&cursor) != RING_VERSION)
		return -EBADMSG;
	count = keel_cursor_u8(&cursor);
	if (count > DKIM_RING_KEYS)
		return -EBADMSG;
	while (ring->n < count) {
		struct dkim_key *key = &ring->keys[ring->n];

		key->algorithm = keel_cursor_u8(&cursor);
		key->state = keel_cursor_u8(&cursor);
		if (key->algorithm >= DKIM_ALGORITHMS || key->state >= DKIM_STATES ||
		    (key->state != DKIM_RETIRED && dkim_ring_find(ring, key->algorithm, key->state)))
			return -EBADMSG;
		key->bits = keel_cursor_le16(&cursor);
		key->since = keel_cursor_le64(&cursor);
		key->selector[part_decode(&cursor, key->selector, sizeof(key->selector) - 1)] = '\0';
		key->public_len = part_decode(&cursor, key->public_key, sizeof(key->public_key));
		key->secret_len = part_decode(&cursor, key->secret, sizeof(key->secret));
		ring->n++;
	}
	return keel_cursor_ok(&cursor) && !keel_cursor_left(&cursor) ? 0 : -EBADMSG;
}

void dkim_ring_wipe(struct dkim_ring *ring)
{
	OPENSSL_cleanse(ring, sizeof(*ring));
}

struct dkim_key *dkim_ring_find(struct dkim_ring *ring, enum dkim_algorithm algorithm, enum dkim_state state)
{
	for (struct dkim_key *key = ring->keys; key < ring->keys + ring->n; key++)
		if (key->algorithm == algorithm && key->state == state)
			return key;
	return NULL;
}

struct dkim_key *dkim_ring_named(struct dkim_ring *ring, const char *selector)
{
	for (struct dkim_key *key = ring->keys; key < ring->keys + ring->n; key++)
		if (!strcasecmp(key->selector, selector))
			return key;
	return NULL;
}

static void ring_remove(struct dkim_ring *ring, size_t i)
{
	memmove(&ring->keys[i], &ring->keys[i + 1], (--ring->n - i) * sizeof(*ring->keys));
}

void dkim_ring_add(struct dkim_ring *ring, const struct dkim_key *key)
{
	for (size_t i = ring->n; i--;) {
		const struct dkim_key *other = &ring->keys[i];

		if ((other->state == DKIM_PENDING && other->algorithm == key->algorithm) ||
		    dkim_key_is_expired(other, key->since) || !strcasecmp(other->selector, key->selector))
			ring_remove(ring, i);
	}
	for (size_t i = 0; ring->n == DKIM_RING_KEYS; i++)
		if (ring->keys[i].state == DKIM_RETIRED)
			ring_remove(ring, i);
	ring->keys[ring->n++] = *key;
}

void dkim_ring_retire(struct dkim_ring *ring, struct dkim_key *key, uint64_t now)
{
	if (key->state == DKIM_PENDING) {
		ring_remove(ring, (size_t)(key - ring->keys));
	} else if (key->state == DKIM_ACTIVE) {
		key->state = DKIM_RETIRED;
		key->since = now;
		key->secret_len = 0;
	}
}

void dkim_ring_activate(struct dkim_ring *ring, struct dkim_key *key, uint64_t now)
{
	struct dkim_key *active = dkim_ring_find(ring, key->algorithm, DKIM_ACTIVE);

	if (active)
		dkim_ring_retire(ring, active, now);
	key->state = DKIM_ACTIVE;
	key->since = now;
}
