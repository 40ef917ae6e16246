// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * A segment that splits have shared is freed only when all its stores have compacted it. If each did all of its work at
 * once, the disk would need room for a second copy of the mail. Without that room they advance together, oldest
 * segments first; a shared segment has the same id in all of them.
 */
#include <stdlib.h>

#include "porcupined/store/upkeep/compact.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/clock.h"

#define REVIEW_MS 60000  /* after which a waiting store still compacts the segments that are its own */
#define STALLED_MS 30000 /* without a run, after which a copy waits no longer */
#define OLDEST_UNKNOWN 1

/* Of all stores of the process. */
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static LIST_HEAD(, compact_claim) claims;
static uint64_t advanced_ms;

/* ---- Claims ---- */

static void claim_set(struct compact_claim *claim, uint64_t oldest, uint64_t review_ms)
{
	pthread_mutex_lock(&lock);
	if (oldest && !claim->oldest)
		LIST_INSERT_HEAD(&claims, claim, link);
	else if (!oldest && claim->oldest)
		LIST_REMOVE(claim, link);
	claim->oldest = oldest;
	claim->review_ms = review_ms;
	pthread_mutex_unlock(&lock);
}

void compact_claim_begin(struct store *store)
{
	claim_set(&store->claim, OLDEST_UNKNOWN, 0);
	compact_claim_advance(store);
}

void compact_claim_drop(struct store *store)
{
	claim_set(&store->claim, 0, 0);
}

void compact_claim_advance(struct store *store)
{
	pthread_mutex_lock(&lock);
	if (store->claim.oldest)
		advanced_ms = keel_clock_ms(CLOCK_MONOTONIC);
	pthread_mutex_unlock(&lock);
}

bool compact_claim_waits(struct store *store)
{
	const struct compact_claim *own = &store->claim;
	bool behind = false;

	pthread_mutex_lock(&lock);
	for (const struct compact_claim *other = LIST_FIRST(&claims); other; other = LIST_NEXT(other, link))
		behind |= other->oldest < own->oldest;
	behind &= keel_clock_ms(CLOCK_MONOTONIC) < own->review_ms;
	pthread_mutex_unlock(&lock);
	return behind;
}

bool compact_claim_is_pending(struct store *store)
{
	bool pending;

	pthread_mutex_lock(&lock);
	pending = store->claim.review_ms && keel_clock_ms(CLOCK_MONOTONIC) < advanced_ms + STALLED_MS;
	pthread_mutex_unlock(&lock);
	return pending;
}

/* ---- Rationing ---- */

struct shared_segment {
	uint64_t id, size, need;
};

static int shared_compare(const void *a, const void *b)
{
	const uint64_t x = ((const struct shared_segment *)a)->id, y = ((const struct shared_segment *)b)->id;

	return x < y ? -1 : x > y;
}

/* Appends the candidates that have other links, oldest first, and returns the size of their files. */
static uint64_t shared_find(struct store *store, const struct keel_buffer *list, struct keel_buffer *shared)
{
	const struct candidate *candidates = (const void *)list->data;
	uint64_t bytes = 0;

	for (size_t i = 0; i < list->len / sizeof(*candidates); i++) {
		struct shared_segment row = { .id = candidates[i].id, .need = candidates[i].need };

		if (!segment_is_shared(&store->segments, row.id, &row.size))
			continue;
		bytes += row.size;
		keel_buffer_append(shared, &row, sizeof(row));
	}
	if (shared->len)
		qsort(shared->data, shared->len / sizeof(struct shared_segment), sizeof(struct shared_segment),
		      shared_compare);
	return bytes;
}

/* The files that a step takes count whole, because the other stores will write the rest of them. */
static size_t step_count(const struct shared_segment *rows, size_t n, uint64_t room, uint64_t reserve)
{
	const uint64_t budget = room > reserve ? (room - reserve) / 2 : 0;
	uint64_t bytes = 0;
	size_t count = 0;

	while (count < n && bytes + rows[count].size <= budget)
		bytes += rows[count++].size;
	/* A full node gains space only this way, once some of its shards have moved. */
	if (!count && rows[0].need + reserve / 2 <= room)
		return 1;
	return count;
}

static void list_remove(struct keel_buffer *list, const struct shared_segment *rows, size_t n)
{
	struct candidate *candidates = (void *)list->data;
	size_t kept = 0;

	for (size_t i = 0; i < list->len / sizeof(*candidates); i++)
		if (!bsearch(&(struct shared_segment){ .id = candidates[i].id }, rows, n, sizeof(*rows),
			     shared_compare))
			candidates[kept++] = candidates[i];
	list->len = kept * sizeof(*candidates);
}

bool compact_ration(struct store *store, struct keel_buffer *list)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer shared = { 0 };
	const uint64_t bytes = shared_find(store, list, &shared);
	const uint64_t room = keeper_room(store), reserve = store->config.reserve;
	const struct shared_segment *rows = (const void *)shared.data;
	const size_t n = shared.len / sizeof(*rows);
	size_t count = 0;

	if (!n || bytes + reserve <= room)
		return false;
	claim_set(&store->claim, rows[0].id, keel_clock_ms(CLOCK_MONOTONIC) + REVIEW_MS);
	if (!compact_claim_waits(store))
		count = step_count(rows, n, room, reserve);
	list_remove(list, rows + count, n - count);
	return count < n;
}
