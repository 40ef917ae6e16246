// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Compaction towards a bound on the dead bytes. It is not urgent, so it yields to everything else: it leaves the
 * reserve and the next segment's space alone, and works in steps, between which a backup can take its snapshot.
 */
#include <errno.h>
#include <sys/param.h>

#include "porcupined/store/index/index_check.h"
#include "porcupined/store/upkeep/compact.h"
#include "porcupined/store/upkeep/reclaim.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/clock.h"

#define STEP_SEGMENTS 4
#define STEP_INDEXES 2 /* each step verifies the whole index, so it copies at least this many times as much */

/* With less free space, the store refuses mail as soon as its open segment ends. */
static uint64_t space_spared(struct store *store)
{
	return store->config.reserve + keeper_segment_size(store);
}

/* Appends the open segment, if it has records. A small store has most of its mail there. */
static int open_candidate_add(struct store *store, struct keel_buffer *list)
{
	struct segment_table *table = &store->segments;
	MDB_txn *txn = index_read(&store->index);

	if (!txn)
		return -EAGAIN;
	pthread_mutex_lock(&table->lock);
	for (size_t i = 0; i < table->n; i++) {
		const struct segment *segment = table->rows[i];
		struct index_segment row = { 0 };
		struct candidate candidate = { .id = segment->id, .is_open = true };

		if (segment->sealed || segment->abandoned || segment->damaged)
			continue;
		index_get(&store->index, txn, INDEX_SEGMENT, &segment->id, sizeof(segment->id), &row, sizeof(row), NULL,
			  NULL);
		candidate.dead = MIN(row.dead, row.total);
		candidate.live = row.total - candidate.dead;
		candidate.need = 2 * candidate.live; /* the footer's size is unknown, but it is no larger */
		if (row.total)
			keel_buffer_append(list, &candidate, sizeof(candidate));
	}
	pthread_mutex_unlock(&table->lock);
	index_read_end(&store->index, &txn);
	return list->failed;
}

/* Replaces the list by the segments of the next step. */
static int step_plan(struct store *store, struct compact_goal goal, bool with_open, struct keel_buffer *list)
{
	int ret;

	keel_buffer_clear(list);
	ret = compact_candidates(store, 0, list);
	if (!ret && with_open)
		ret = open_candidate_add(store, list);
	if (ret)
		return ret;
	goal.room = compact_room(store, space_spared(store));
	goal.step_bytes = MAX(STEP_SEGMENTS * store->config.segment_size, STEP_INDEXES * store_index_size(store));
	list->len = compact_plan((void *)list->data, list->len / sizeof(struct candidate), &goal) *
		    sizeof(struct candidate);
	return 0;
}

static bool list_has_open(const struct keel_buffer *list)
{
	const struct candidate *rows = (const void *)list->data;

	for (size_t i = 0; i < list->len / sizeof(*rows); i++)
		if (rows[i].is_open)
			return true;
	return false;
}

/* The caller holds lock_compact. */
static int open_segment_seal(struct store *store)
{
	commit_segment_end(store);
	keeper_drain(store);
	return store_barrier(store);
}

/* The caller holds lock_compact. */
static bool store_is_occupied(struct store *store)
{
	const bool awaits_receiver = keel_clock_ms(CLOCK_MONOTONIC) < store->compact_after;
	const bool is_splitting = store->splitting || store->compaction_due;

	return store->snapshots || is_splitting || awaits_receiver;
}

static int step_run(struct store *store, struct compact_goal goal, struct store_bound *bound)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer list = { 0 };
	uint64_t freed = 0;
	int ret;

	if (store_is_occupied(store))
		return -EBUSY;
	ret = store_barrier(store);
	if (!ret)
		ret = step_plan(store, goal, true, &list);
	if (!ret && list_has_open(&list)) {
		ret = open_segment_seal(store);
		if (!ret)
			ret = step_plan(store, goal, false, &list);
	}
	if (ret || !list.len)
		return ret;
	ret = compact_list(store, &list, space_spared(store), bound->progress, bound->arg, &freed);
	bound->freed += freed;
	bound->is_unfinished = !ret;
	return ret == -EINPROGRESS ? -EBUSY : ret;
}

int store_bound_step(struct store *store, struct store_bound *bound)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer list = { 0 };
	/* The margin keeps a store from needing a little more every day. A busy store would never reach 0. */
	struct compact_goal goal = { .start_percent = bound->percent, .end_percent = MAX(bound->percent * 2 / 3, 1) };
	int ret;

	if (bound->is_unfinished)
		goal.start_percent = goal.end_percent;
	bound->is_unfinished = false;
	if (store_writable(store) == -EROFS)
		return 0;
	/* A store within its bound has nothing to postpone, whoever holds the lock. */
	ret = step_plan(store, goal, true, &list);
	if (ret || !list.len)
		return ret;
	if (pthread_mutex_trylock(&store->lock_compact))
		return -EBUSY;
	ret = step_run(store, goal, bound);
	pthread_mutex_unlock(&store->lock_compact);
	return ret;
}

static bool open_segment_is_due(struct store *store, const struct keel_buffer *list, unsigned min_dead)
{
	const struct candidate *rows = (const void *)list->data;
	const uint64_t room = compact_room(store, space_spared(store));

	for (size_t i = 0; i < list->len / sizeof(*rows); i++)
		if (rows[i].dead * 100 >= (rows[i].dead + rows[i].live) * min_dead && rows[i].need <= room)
			return true;
	return false;
}

int store_seal_if_dead(struct store *store, unsigned min_dead)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer list = { 0 };
	int ret;

	pthread_mutex_lock(&store->lock_compact);
	ret = store_barrier(store);
	if (!ret)
		ret = open_candidate_add(store, &list);
	if (!ret && !store->snapshots && open_segment_is_due(store, &list, MAX(min_dead, 1)))
		ret = open_segment_seal(store);
	pthread_mutex_unlock(&store->lock_compact);
	return ret;
}
