/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The keeper: seals full segments, keeps the next one ready, watches free space, compacts in the background. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>
#include <time.h>

#include "porcupined/store/state.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/clock.h"
#include "tools/lib/keel/log.h"

#define COMPACT_EVERY 60u     /* seconds between looks for something to compact */
#define ENOUGH_BEHIND 100000u /* transactions the index may lag before mail is refused */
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
	pthread_cond_signal(&store->wake_keeper);
	pthread_mutex_unlock(&store->lock_keeper);
}

struct segment *keeper_spare(struct store *store, uint64_t size)
{
	struct segment *s = NULL;

	pthread_mutex_lock(&store->lock_keeper);
	if (store->spare && store->spare->size >= size)
		s = keel_take(store->spare);
	pthread_cond_signal(&store->wake_keeper);
	pthread_mutex_unlock(&store->lock_keeper);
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
	pthread_mutex_lock(&store->lock_keeper);
	store->compaction_due = true;
	pthread_cond_signal(&store->wake_keeper);
	pthread_mutex_unlock(&store->lock_keeper);
}

void keeper_wake(struct store *store)
{
	if (!store->dozing)
		return;
	pthread_mutex_lock(&store->lock_keeper);
	pthread_cond_signal(&store->wake_keeper);
	pthread_mutex_unlock(&store->lock_keeper);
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

int keeper_create(struct store *store, uint64_t size, uint64_t void_first, uint64_t void_last, struct segment **out)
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

static void prepare_spare(struct store *store)
{
	struct segment *s;

	if (atomic_load(&store->writable) || keeper_create(store, keeper_segment_size(store), 0, 0, &s))
		return;
	pthread_mutex_lock(&store->lock_keeper);
	store->spare = s;
	pthread_mutex_unlock(&store->lock_keeper);
}

/* True for one of a node's many stores if it is healthy and its last LSN is still *seen. */
static bool keeper_is_idle(struct store *store, uint64_t *seen)
{
	const uint64_t before = *seen;

	pthread_mutex_lock(&store->lock_index);
	*seen = store->promised_lsn;
	pthread_mutex_unlock(&store->lock_index);
	return *seen == before && store->incompat & FEATURE_RANGE && !store_writable(store);
}

/* Waits for a signal or the next tick. Returns the seconds to count; a signal counts as a tick only when idle. */
static unsigned keeper_wait(struct store *store, bool idle)
{
	const unsigned seconds = idle ? COMPACT_EVERY : 1;
	const struct timespec until = keel_clock_deadline(CLOCK_MONOTONIC, seconds * 1000);
	int r;

	store->dozing = idle;
	r = pthread_cond_timedwait(&store->wake_keeper, &store->lock_keeper, &until);
	store->dozing = false;
	return r == ETIMEDOUT ? seconds : idle;
}

static void *keeper_main(void *arg)
{
	struct store *store = arg;
	unsigned ticks = 0, waited;
	uint64_t seen = 0;
	bool idle = false;

	pthread_mutex_lock(&store->lock_keeper);
	for (;;) {
		if (keeper_seal_next(store) || digest_compute_next(store))
			continue;
		if (store->keeper_ending)
			break;
		if (!store->spare && (store->filled || !(store->incompat & FEATURE_RANGE))) {
			pthread_mutex_unlock(&store->lock_keeper);
			prepare_spare(store);
			pthread_mutex_lock(&store->lock_keeper);
			if (store->seals || store->keeper_ending || store->digests_done != store->digests_taken)
				continue;
		}
		waited = keeper_wait(store, idle && !store->compaction_due);
		if (!waited || store->keeper_ending)
			continue;
		pthread_mutex_unlock(&store->lock_keeper);
		watch_space(store);
		idle = !manifest_flush(store) && keeper_is_idle(store, &seen);
		ticks += waited;
		if (store->compaction_due || (ticks >= COMPACT_EVERY && store->config.background_compaction)) {
			ticks = 0;
			compact_in_background(store);
		}
		pthread_mutex_lock(&store->lock_keeper);
	}
	pthread_mutex_unlock(&store->lock_keeper);
	return NULL;
}

int keeper_start(struct store *store)
{
	store->seals_end = &store->seals;
	return store_thread_start(store, &store->keeper, "store-maintain", keeper_main);
}

void keeper_stop(struct store *store)
{
	pthread_mutex_lock(&store->lock_keeper);
	store->keeper_ending = true;
	pthread_cond_signal(&store->wake_keeper);
	pthread_mutex_unlock(&store->lock_keeper);
	pthread_join(store->keeper, NULL);
	keeper_shrink(store);
}
