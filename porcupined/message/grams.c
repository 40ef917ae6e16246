// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/message/grams.h"

#include <errno.h>

#define HASH_BITS 24
#define KIND_MASK 3u
#define GRAMS_MAX (1u << 21)
#define IDEOGRAPH_FIRST 0x2e80
#define IDEOGRAPH_WEIGHT 3
#define BITS_PER_100_PROBES 145 /* 1 / ln 2, at which half of the bits are set */

/* Each character ends one gram of each kind: the shortest run with that weight. An ideograph says as much as a syllable. */
static const struct {
	unsigned weight, probes;
} kinds[] = { { 3, 2 }, { 4, 3 }, { 6, 2 } };
#define KINDS (sizeof(kinds) / sizeof(*kinds))

static uint64_t hash_add(uint64_t hash, uint32_t value)
{
	hash = (hash ^ value) * UINT64_C(0x9e3779b97f4a7c15);
	return hash ^ hash >> 32;
}

/* Each has HASH_BITS, and its kind in KIND_MASK. */
static const uint32_t *hashes_of(const struct message_grams *grams, size_t *n)
{
	*n = grams->hashes.len / sizeof(uint32_t);
	return (const uint32_t *)(const void *)grams->hashes.data;
}

static uint32_t probe_of(uint32_t gram, unsigned i)
{
	return (uint32_t)hash_add(hash_add(0, gram), i + 1);
}

int message_grams_begin(struct message_grams *grams)
{
	const size_t size = (1u << HASH_BITS) / 8;
	size_t n;
	const uint32_t *hashes = hashes_of(grams, &n);

	if (!grams->is_distinct) {
		if (keel_buffer_reserve(&grams->seen, size))
			return -ENOMEM;
		memset(grams->seen.data, 0, size);
	}
	for (size_t i = 0; i < n; i++)
		grams->seen.data[hashes[i] / 8] = 0;
	keel_buffer_clear(&grams->hashes);
	grams->hashes.limit = GRAMS_MAX * sizeof(*hashes);
	grams->is_distinct = true;
	grams->zone = 0;
	message_grams_end(grams);
	return 0;
}

void message_grams_free(struct message_grams *grams)
{
	keel_buffer_free(&grams->hashes);
	keel_buffer_free(&grams->seen);
}

static void gram_add(struct message_grams *grams, uint64_t hash, uint32_t kind)
{
	const uint32_t gram = ((uint32_t)(hash >> (64 - HASH_BITS)) & ~KIND_MASK) | kind;
	const uint8_t bit = (uint8_t)(1u << gram % 8);

	if (grams->is_distinct && grams->seen.data[gram / 8] & bit)
		return;
	if (!keel_buffer_append(&grams->hashes, &gram, sizeof(gram)) && grams->is_distinct)
		grams->seen.data[gram / 8] |= bit;
}

static void character_add(struct message_grams *grams, uint32_t code)
{
	uint64_t hash = (uint64_t)grams->zone << 32;
	unsigned weight = 0, kind = 0;

	if (code == ' ') {
		grams->run = 0;
		return;
	}
	grams->window[grams->run++ % MESSAGE_GRAM_MAX] = code;
	for (size_t at = grams->run; at && kind < KINDS; at--) {
		const uint32_t earlier = grams->window[(at - 1) % MESSAGE_GRAM_MAX];

		hash = hash_add(hash, earlier);
		weight += earlier >= IDEOGRAPH_FIRST ? IDEOGRAPH_WEIGHT : 1;
		for (; kind < KINDS && weight >= kinds[kind].weight; kind++)
			gram_add(grams, hash, kind);
	}
}

void message_grams_feed(struct message_grams *grams, const uint8_t *folded, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		uint32_t codes[2] = { folded[i] };
		const unsigned count = folded[i] < 0x80 ? 1 : message_utf8_take(&grams->utf8, folded[i], codes);

		for (unsigned k = 0; k < count; k++)
			character_add(grams, codes[k]);
	}
}

void message_grams_end(struct message_grams *grams)
{
	grams->run = 0;
}

static int columns_append(struct keel_buffer *out, size_t columns, uint8_t fill)
{
	if (keel_buffer_reserve(out, columns * MESSAGE_COLUMN_BYTES))
		return out->failed;
	memset(out->data + out->len, fill, columns * MESSAGE_COLUMN_BYTES);
	out->len += columns * MESSAGE_COLUMN_BYTES;
	return 0;
}

int message_grams_sign(const struct message_grams *grams, struct keel_buffer *out)
{
	const size_t start = out->len;
	size_t n, probes = 0, columns;
	const uint32_t *hashes = hashes_of(grams, &n);

	if (grams->hashes.failed == -EMSGSIZE)
		return columns_append(out, 1, UINT8_MAX);
	if (grams->hashes.failed)
		return grams->hashes.failed;
	for (size_t i = 0; i < n; i++)
		probes += kinds[hashes[i] & KIND_MASK].probes;
	columns = 1 + probes * BITS_PER_100_PROBES / 100 / MESSAGE_COLUMN_BITS;
	if (columns > MESSAGE_COLUMNS_MAX)
		columns = MESSAGE_COLUMNS_MAX;
	if (columns_append(out, columns, 0))
		return out->failed;
	for (size_t i = 0; i < n; i++) {
		for (unsigned k = 0; k < kinds[hashes[i] & KIND_MASK].probes; k++) {
			const uint32_t probe = probe_of(hashes[i], k), row = message_probe_row(probe);
			const size_t column = message_probe_column(probe, (uint32_t)columns);

			out->data[start + column * MESSAGE_COLUMN_BYTES + row / 8] |= (uint8_t)(1u << row % 8);
		}
	}
	return 0;
}

/* The longest grams are the rarest, and the first probe of another gram says more than the second of the same. */
size_t message_grams_probe(const struct message_grams *grams, uint32_t *probes, size_t max)
{
	size_t n, count = 0;
	const uint32_t *hashes = hashes_of(grams, &n);

	for (size_t kind = KINDS; kind--;)
		for (unsigned k = 0; k < kinds[kind].probes; k++)
			for (size_t i = 0; i < n && count < max; i++)
				if ((hashes[i] & KIND_MASK) == kind)
					probes[count++] = probe_of(hashes[i], k);
	return count;
}
