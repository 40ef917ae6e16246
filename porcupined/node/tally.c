// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/node/tally.h"

#include <endian.h>
#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

#include "tools/lib/keel/assert.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/cursor.h"

#define WAYS 8 /* buckets among which a key has its place */
#define RECORD_SIZE ((size_t)18)
#define CHANGES_MAX (50000 * RECORD_SIZE) /* fits one frame */
#define PART_SIZE (4096 * RECORD_SIZE)

enum operation { OPERATION_ADD, OPERATION_RAISE };

struct bucket {
	uint64_t key;
	uint64_t empty_us; /* when the level reaches 0 */
};

struct tally {
	pthread_mutex_t lock;
	uint64_t multiplier;                /* random and odd, so that clients cannot aim at another key's place */
	uint64_t now_us;                    /* the latest of all callers */
	struct bucket *tables[TALLY_KINDS]; /* NULL until the first use */
	struct keel_buffer changes;
	void (*wake)(void *arg);
	void *arg;
	bool woken;
};

static const size_t table_sizes[TALLY_KINDS] = {
	[TALLY_GUESSES] = 1 << 16, [TALLY_WRONG_PASSWORD] = 1 << 15, [TALLY_KNOWN_CLIENT] = 1 << 18,
	[TALLY_SENDING] = 1 << 16, [TALLY_CORRESPONDENT] = 1 << 16,
};

int tally_new(struct tally **out)
{
	struct tally *tally;
	uint64_t seed;

	if (getentropy(&seed, sizeof(seed)))
		return -errno;
	tally = calloc(1, sizeof(*tally));
	if (!tally)
		return -ENOMEM;
	tally->multiplier = seed | 1;
	pthread_mutex_init(&tally->lock, NULL);
	*out = tally;
	return 0;
}

void tally_free(struct tally **at)
{
	struct tally *tally = keel_take(*at);

	if (!tally)
		return;
	for (unsigned kind = 0; kind < TALLY_KINDS; kind++)
		free(tally->tables[kind]);
	keel_buffer_free(&tally->changes);
	pthread_mutex_destroy(&tally->lock);
	free(tally);
}

/* ---- under the lock ---- */

static void tally_lock(struct tally *tally, uint64_t now)
{
	pthread_mutex_lock(&tally->lock);
	/* Another thread may have read the clock later, and come here first. */
	if (now * 1000 > tally->now_us)
		tally->now_us = now * 1000;
}

/* The key's bucket, or else the one that would give way to it. The table exists. */
static struct bucket *bucket_find(const struct tally *tally, enum tally_kind kind, uint64_t key)
{
	const size_t sets = table_sizes[kind] / WAYS;
	struct bucket *set = tally->tables[kind] + key * tally->multiplier / (UINT64_MAX / sets + 1) * WAYS;
	struct bucket *lowest = set;

	for (struct bucket *bucket = set; bucket < set + WAYS; bucket++) {
		if (bucket->key == key)
			return bucket;
		if (bucket->empty_us < lowest->empty_us)
			lowest = bucket;
	}
	return lowest;
}

static uint64_t level_get(const struct tally *tally, enum tally_kind kind, uint64_t key)
{
	const struct bucket *bucket = tally->tables[kind] ? bucket_find(tally, kind, key) : NULL;

	if (!bucket || bucket->key != key || bucket->empty_us <= tally->now_us)
		return 0;
	return bucket->empty_us - tally->now_us;
}

static int64_t value_clamp(int64_t value, int64_t least)
{
	if (value < least)
		return least;
	return value > (int64_t)TALLY_LEVEL_MAX ? (int64_t)TALLY_LEVEL_MAX : value;
}

static void level_change(struct tally *tally, enum tally_kind kind, enum operation operation, uint64_t key,
			 int64_t amount)
{
	const int64_t before = (int64_t)level_get(tally, kind, key);
	int64_t after = value_clamp(amount, -(int64_t)TALLY_LEVEL_MAX);

	if (operation == OPERATION_ADD)
		after = value_clamp(before + after, 0);
	else if (after < before)
		after = before;
	if (after == before)
		return;
	if (!tally->tables[kind])
		tally->tables[kind] = calloc(table_sizes[kind], sizeof(struct bucket));
	if (tally->tables[kind])
		*bucket_find(tally, kind, key) = (struct bucket){ key, tally->now_us + (uint64_t)after };
}

static void record_append(struct keel_buffer *out, enum tally_kind kind, enum operation operation, uint64_t key,
			  int64_t amount)
{
	/* A record is appended whole or not at all. */
	if (keel_buffer_reserve(out, RECORD_SIZE))
		return;
	keel_buffer_putc(out, (uint8_t)kind);
	keel_buffer_putc(out, (uint8_t)operation);
	keel_buffer_le64(out, key);
	keel_buffer_le64(out, (uint64_t)amount);
}

static void change_make(struct tally *tally, enum tally_kind kind, enum operation operation, uint64_t key,
			int64_t amount)
{
	level_change(tally, kind, operation, key, amount);
	if (tally->wake && tally->changes.len < CHANGES_MAX)
		record_append(&tally->changes, kind, operation, key, amount);
}

/* ---- users ---- */

uint64_t tally_level(struct tally *tally, enum tally_kind kind, uint64_t key, uint64_t now)
{
	uint64_t level;

	tally_lock(tally, now);
	level = level_get(tally, kind, key);
	pthread_mutex_unlock(&tally->lock);
	return level;
}

bool tally_take(struct tally *tally, enum tally_kind kind, uint64_t key, uint64_t cost, uint64_t depth, uint64_t now)
{
	bool fits;

	keel_assert(depth <= TALLY_LEVEL_MAX);
	tally_lock(tally, now);
	fits = cost <= depth && level_get(tally, kind, key) <= depth - cost;
	if (fits)
		change_make(tally, kind, OPERATION_ADD, key, (int64_t)cost);
	pthread_mutex_unlock(&tally->lock);
	return fits;
}

void tally_add(struct tally *tally, enum tally_kind kind, uint64_t key, int64_t amount, uint64_t now)
{
	tally_lock(tally, now);
	change_make(tally, kind, OPERATION_ADD, key, amount);
	pthread_mutex_unlock(&tally->lock);
}

void tally_raise(struct tally *tally, enum tally_kind kind, uint64_t key, uint64_t level, uint64_t now)
{
	keel_assert(level <= TALLY_LEVEL_MAX);
	tally_lock(tally, now);
	change_make(tally, kind, OPERATION_RAISE, key, (int64_t)level);
	pthread_mutex_unlock(&tally->lock);
}

void tally_visit(struct tally *tally, enum tally_kind kind, void (*visit)(void *arg, uint64_t key, uint64_t level),
		 void *arg, uint64_t now)
{
	tally_lock(tally, now);
	for (size_t i = 0; tally->tables[kind] && i < table_sizes[kind]; i++) {
		const struct bucket *bucket = &tally->tables[kind][i];

		if (bucket->empty_us > tally->now_us)
			visit(arg, bucket->key, bucket->empty_us - tally->now_us);
	}
	pthread_mutex_unlock(&tally->lock);
}

void tally_flush(struct tally *tally)
{
	pthread_mutex_lock(&tally->lock);
	if (tally->wake && tally->changes.len && !tally->woken) {
		tally->woken = true;
		tally->wake(tally->arg);
	}
	pthread_mutex_unlock(&tally->lock);
}

bool tally_is_shared(struct tally *tally)
{
	bool shared;

	pthread_mutex_lock(&tally->lock);
	shared = tally->wake != NULL;
	pthread_mutex_unlock(&tally->lock);
	return shared;
}

/* ---- other nodes ---- */

void tally_watch(struct tally *tally, void (*wake)(void *arg), void *arg)
{
	pthread_mutex_lock(&tally->lock);
	tally->wake = wake;
	tally->arg = arg;
	tally->woken = false;
	keel_buffer_free(&tally->changes);
	pthread_mutex_unlock(&tally->lock);
}

void tally_changes_take(struct tally *tally, struct keel_buffer *records)
{
	pthread_mutex_lock(&tally->lock);
	if (tally->changes.len)
		keel_buffer_append(records, tally->changes.data, tally->changes.len);
	keel_buffer_free(&tally->changes);
	tally->woken = false;
	pthread_mutex_unlock(&tally->lock);
}

/* Continues at *index until the records reach 'end' bytes, or the table ends. */
static void table_read(const struct tally *tally, enum tally_kind kind, size_t *index, struct keel_buffer *records,
		       size_t end)
{
	if (!tally->tables[kind])
		*index = table_sizes[kind];
	for (; *index < table_sizes[kind] && records->len < end; ++*index) {
		const struct bucket *bucket = &tally->tables[kind][*index];

		if (bucket->empty_us > tally->now_us)
			record_append(records, kind, OPERATION_RAISE, bucket->key,
				      (int64_t)(bucket->empty_us - tally->now_us));
	}
}

bool tally_levels_read(struct tally *tally, size_t *cursor, struct keel_buffer *records, uint64_t now)
{
	const size_t end = records->len + PART_SIZE;
	size_t first = 0; /* the cursor at the start of a table */

	tally_lock(tally, now);
	for (enum tally_kind kind = 0; kind < TALLY_KINDS; first += table_sizes[kind++]) {
		size_t index = *cursor - first;

		if (*cursor < first || index >= table_sizes[kind])
			continue;
		table_read(tally, kind, &index, records, end);
		*cursor = first + index;
	}
	pthread_mutex_unlock(&tally->lock);
	return *cursor < first;
}

bool tally_merge(struct tally *tally, const uint8_t *records, size_t len, uint64_t now)
{
	struct keel_cursor in;

	if (len % RECORD_SIZE)
		return false;
	keel_cursor_init(&in, records, len);
	tally_lock(tally, now);
	while (keel_cursor_left(&in)) {
		const unsigned kind = keel_cursor_u8(&in), operation = keel_cursor_u8(&in);
		const uint64_t key = keel_cursor_le64(&in), amount = keel_cursor_le64(&in);

		/* A later release may know more. */
		if (kind < TALLY_KINDS && operation <= OPERATION_RAISE)
			level_change(tally, kind, operation, key, (int64_t)amount);
	}
	pthread_mutex_unlock(&tally->lock);
	return true;
}
