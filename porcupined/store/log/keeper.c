/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The keeper: seals full segments, keeps the next one ready, watches free space, compacts in the background. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>

#include "porcupined/store/state.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/clock.h"
#include "tools/lib/keel/container.h"
#include "tools/lib/keel/log.h"

#define TICK_MS 1000
#define COMPACT_EVERY_MS 60000u /* between looks for something to compact */
#define ENOUGH_BEHIND 100000u   /* transactions the index may lag before mail is refused */
#define SEGMENT_FIRST (2u << 20)

void keeper_seal(struct store *store, struct segment *segment, struct footer_draft *draft)
{
	struct seal_job *job = calloc(1, sizeof(*job));

	if (!job) { /* it stays without a footer and is scanned at the next start */
		footer_draft_free(draft);
		segment->abandoned = true;
		segment_unpin(&store->segments, segment);
		return;
	}
	job->segment = segment;
	job->draft = *draft;
	pthread_mutex_lock(&store->lock_keeper);
	*store->seals_end = job;
	store->seals_end = &job->next;
	store->filled = true;
	pthread_mutex_unlock(&store->lock_keeper);
	keel_work_queue(&store->keeper);
}

struct segment *keeper_spare(struct store *store, uint64_t size)
{
	struct segment *s = NULL;

	pthread_mutex_lock(&store->lock_keeper);
	if (store->spare && store->spare->size >= size)
		s = keel_take(store->spare);
	pthread_mutex_unlock(&store->lock_keeper);
	keel_work_queue(&store->keeper);
	return s;
}

/* A node has many stores with a range, so their preallocation grows with their content. */
uint64_t keeper_segment_size(struct store *store)
{
	uint64_t size = store->incompat & FEATURE_RANGE ? store_bytes(store) / 4 & ~4095ull : UINT64_MAX;

	if (size < SEGMENT_FIRST)
		size = SEGMENT_FIRST;
	return size < store->config.segment_size ? size : store->config.segment_size;
}

void keeper_shrink(struct store *store)
{
	struct segment *s;

	pthread_mutex_lock(&store->lock_keeper);
	s = keel_take(store->spare);
	store->filled = false;
	pthread_mutex_unlock(&store->lock_keeper);
	if (s) {
		segment_retire(&store->segments, s->id);
		segment_unpin(&store->segments, s);
	}
}

void keeper_request_compaction(struct store *store)
{
	if (!(store->incompat & FEATURE_RANGE) || !store->config.background_compaction)
		return;
	store->compaction_due = true;
	keel_work_queue_after(&store->ticker, TICK_MS);
}

void keeper_wake(struct store *store)
{
	if (store->dozing && atomic_exchange(&store->dozing, false))
		keel_work_queue_after(&store->ticker, TICK_MS);
}

static void seal(struct store *store, struct seal_job *job)
{
	int r = job->draft.bad.failed; /* set when a row could not be kept: then the rows are not all there */

	if (!r)
		r = segment_seal(&store->segments, job->segment, &job->draft);
	job->segment->abandoned = r != 0;
	if (r)
		keel_log(KEEL_LOG_ERROR, "store: segment not sealed, it will be scanned at the next start", "segment",
			 KEEL_N(job->segment->id), "error", strerror(-r), NULL);
	else
		keel_count_by(&store_metric.written, job->segment->size - job->draft.trailer.data_end);
	footer_draft_free(&job->draft);
	segment_unpin(&store->segments, job->segment);
	free(job);
}

/* The caller holds the keeper's lock. Returns false if no segment is waiting. */
static bool keeper_seal_next(struct store *store)
{
	struct seal_job *job = store->seals;

	if (!job)
		return false;
	store->seals = job->next;
	if (!store->seals)
		store->seals_end = &store->seals;
	store->sealing++;
	pthread_mutex_unlock(&store->lock_keeper);
	seal(store, job);
	pthread_mutex_lock(&store->lock_keeper);
	store->sealing--;
	pthread_cond_broadcast(&store->sealed);
	return true;
}

void keeper_drain(struct store *store)
{
	pthread_mutex_lock(&store->lock_keeper);
	while (store->seals || store->sealing)
		if (!keeper_seal_next(store))
			pthread_cond_wait(&store->sealed, &store->lock_keeper);
	pthread_mutex_unlock(&store->lock_keeper);
}

uint64_t keeper_room(const struct store *store)
{
	struct statvfs fs;

	return fstatvfs(store->dir, &fs) ? UINT64_MAX / 2 : (uint64_t)fs.f_bavail * fs.f_frsize;
}

static int keeper_allocate(struct store *store, uint64_t size, uint64_t void_first, uint64_t void_last,
			   struct segment **out)
{
	int r = -ENOSPC;

	/* Segments are allocated whole, so here is where the reserve is kept: for deletes, the index and compaction. */
	pthread_mutex_lock(&store->lock_room);
	if (keeper_room(store) >= store->config.reserve + size)
		r = segment_create(&store->segments, size, void_first, void_last, false, out);
	pthread_mutex_unlock(&store->lock_room);
	return r;
}

static void watch_space(struct store *store)
{
	uint64_t left;
	int was = atomic_load(&store->writable), now;

	pthread_mutex_lock(&store->lock_index);
	keel_gauge_set(&store_metric.index_backlog, (int64_t)store->n_pending);
	bool behind = store->n_pending > ENOUGH_BEHIND || store->index_error;
	pthread_mutex_unlock(&store->lock_index);
	if (was == -EROFS)
		return;
	left = keeper_room(store);
	now = left < store->config.reserve || behind ? -ENOSPC : 0;
	/* A writer may have turned the store read-only meanwhile: that stays. */
	if (now != was && atomic_compare_exchange_strong(&store->writable, &was, now))
		keel_log(now ? KEEL_LOG_ERROR : KEEL_LOG_NOTICE,
			 now ? "store: deferring new mail: disk full or index lagging"
			     : "store: accepting new mail again",
			 "free", KEEL_N(left), "reserve", KEEL_N(store->config.reserve), NULL);
}

int keeper_create(struct store *store, uint64_t size, uint64_t void_first, uint64_t void_last, struct segment **out)
{
	const int r = keeper_allocate(store, size, void_first, void_last, out);

	/* Until the next tick, new mail would fill the small segment that a change without a body gets instead. */
	if (r == -ENOSPC)
		watch_space(store);
	return r;
}

static void prepare_spare(struct store *store)
{
	struct segment *s;

	if (atomic_load(&store->writable) || keeper_allocate(store, keeper_segment_size(store), 0, 0, &s))
		return;
	pthread_mutex_lock(&store->lock_keeper);
	store->spare = s;
	pthread_mutex_unlock(&store->lock_keeper);
}

/* The caller holds the keeper's lock. */
static bool spare_is_due(const struct store *store)
{
	return !store->spare && !store->keeper_ending && (store->filled || !(store->incompat & FEATURE_RANGE));
}

static void keeper_run(struct keel_work *work)
{
	struct store *store = KEEL_CONTAINER_OF(work, struct store, keeper);
	bool due;

	pthread_mutex_lock(&store->lock_keeper);
	while (keeper_seal_next(store) || digest_compute_next(store))
		;
	due = spare_is_due(store);
	pthread_mutex_unlock(&store->lock_keeper);
	if (due)
		prepare_spare(store);
}

/* True for one of a node's many stores if it is healthy, and has committed nothing since the last tick. */
static bool keeper_is_idle(struct store *store)
{
	const uint64_t before = store->tick_lsn;

	pthread_mutex_lock(&store->lock_index);
	store->tick_lsn = store->promised_lsn;
	pthread_mutex_unlock(&store->lock_index);
	return store->tick_lsn == before && store->incompat & FEATURE_RANGE && !store_writable(store);
}

static void keeper_tick(struct keel_work *work)
{
	struct store *store = KEEL_CONTAINER_OF(work, struct store, ticker);
	const uint64_t now = keel_clock_ms(CLOCK_MONOTONIC);
	bool idle;

	watch_space(store);
	pthread_mutex_lock(&store->lock_keeper);
	if (spare_is_due(store))
		keel_work_queue(&store->keeper); /* the last attempt has failed */
	pthread_mutex_unlock(&store->lock_keeper);
	/* Before the check, so that keeper_wake() sees it after any later commit. */
	store->dozing = true;
	idle = !manifest_flush(store) && keeper_is_idle(store);
	if (!space_update(store))
		idle = false;
	if (!idle)
		store->dozing = false;
	if (store->compaction_due || (now >= store->compact_ms && store->config.background_compaction)) {
		store->compact_ms = now + COMPACT_EVERY_MS;
		compact_in_background(store);
	}
	if (store->compaction_due || store->gauge.is_compacted)
		idle = false;
	keel_work_queue_after(work, idle ? COMPACT_EVERY_MS : TICK_MS);
}

void keeper_start(struct store *store)
{
	store->seals_end = &store->seals;
	store->compact_ms = keel_clock_ms(CLOCK_MONOTONIC) + COMPACT_EVERY_MS;
	store->keeper = (struct keel_work){ store->config.workqueue, keeper_run, KEEL_WORK_BACKGROUND };
	store->ticker = (struct keel_work){ store->config.workqueue, keeper_tick, KEEL_WORK_BACKGROUND };
	keel_work_queue(&store->keeper);
	keel_work_queue_after(&store->ticker, TICK_MS);
}

void keeper_stop(struct store *store)
{
	store->keeper_ending = true;
	keel_work_stop(&store->ticker);
	keel_work_stop(&store->keeper);
	keeper_run(&store->keeper);
	keeper_shrink(store);
	space_withdraw(store);
}
