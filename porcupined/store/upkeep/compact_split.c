// SPDX-License-Identifier: GPL-2.0-or-later
/* When the stores of a split drop each other's mail: once, after the last split of a series, and one at a time. */
#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "porcupined/store/backup/snapshot.h"
#include "porcupined/store/upkeep/compact.h"
#include "tools/lib/keel/clock.h"
#include "tools/lib/keel/heap.h"
#include "tools/lib/keel/log.h"

#define SPLIT_DEAD 20u      /* percent of a segment */
#define SPLIT_PAUSE_MS 3000 /* within which the next split of a series starts */
#define REMAP_ATTEMPTS 20
#define REMAP_PAUSE_US 2000

/* Of all stores of the process. */
static _Atomic unsigned holds;
static _Atomic uint64_t released_ms;
static atomic_bool busy;

void compact_hold(void)
{
	holds++;
}

void compact_release(void)
{
	released_ms = keel_clock_ms(CLOCK_MONOTONIC);
	holds--;
}

/* LMDB keeps the pages of its largest transaction, such as a compaction's: about 1 MiB for each of dozens of stores. */
static void index_pages_free(struct store *store)
{
	int r = -EBUSY;

	for (unsigned attempt = 0; r == -EBUSY && attempt < REMAP_ATTEMPTS; attempt++) {
		if (attempt)
			usleep(REMAP_PAUSE_US);
		pthread_mutex_lock(&store->lock_rows);
		r = index_remap_idle(&store->index);
		pthread_mutex_unlock(&store->lock_rows);
	}
	/* The next command fails, which makes the node reopen its stores. */
	if (r && r != -EBUSY)
		keel_log(KEEL_LOG_ERROR, "store: cannot reopen the index", "error", strerror(-r), NULL);
}

void compact_if_due(struct store *store, store_progress_fn progress, void *arg)
{
	uint64_t runs;
	int r;

	if (store->splitting || store->snapshots || compact_claim_waits(store))
		return;
	if (!atomic_exchange(&store->compaction_due, false))
		return;
	runs = store_metric.compactions;
	r = compact_if_worthwhile(store, SPLIT_DEAD, true, progress, arg);
	if (r == -EINPROGRESS || r == -ECANCELED)
		store->compaction_due = true;
	else
		compact_claim_drop(store);
	if (!r && runs != store_metric.compactions)
		index_pages_free(store);
	keel_heap_trim();
}

int store_snapshot_prepare(struct store *store, store_progress_fn progress, void *arg)
{
	if (pthread_mutex_trylock(&store->lock_compact))
		return -EBUSY;
	compact_if_due(store, progress, arg);
	pthread_mutex_unlock(&store->lock_compact);
	return compact_claim_is_pending(store) ? -EBUSY : 0;
}

/* After splits all stores of a node have work, and together they would starve the clients. */
void compact_in_turn(struct store *store)
{
	if (holds || keel_clock_ms(CLOCK_MONOTONIC) < released_ms + SPLIT_PAUSE_MS || atomic_exchange(&busy, true))
		return;
	compact_if_due(store, NULL, NULL);
	busy = false;
}

void compact_schedule(struct store *store)
{
	struct segment_table *table = &store->segments;
	MDB_txn *txn = store->incompat & FEATURE_RANGE ? index_read(&store->index) : NULL;

	if (!txn)
		return;
	pthread_mutex_lock(&table->lock);
	for (size_t i = 0; i < table->n; i++) {
		struct segment *s = table->rows[i];
		struct index_segment row = { 0 };

		index_get(&store->index, txn, INDEX_SEGMENT, &s->id, sizeof(s->id), &row, sizeof(row), NULL, NULL);
		if (s->sealed && row.total)
			s->dead = row.dead < row.total
					  ? (uint64_t)((double)s->size * (double)row.dead / (double)row.total)
					  : s->size;
	}
	pthread_mutex_unlock(&table->lock);
	index_read_end(&store->index, &txn);
	if (store->config.background_compaction)
		compact_claim_begin(store);
	keeper_request_compaction(store);
}
