/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef PORCUPINED_STORE_UPKEEP_RECLAIM_H
#define PORCUPINED_STORE_UPKEEP_RECLAIM_H

#include "porcupined/store/store.h"

/*
 * As store_compact() with min_dead 0, but leaves a segment alone if a rewrite would neither erase deleted data nor free
 * 1 % of it. The next backup would have to copy the new segment. [blocks]
 */
int store_reclaim(struct store *store, store_progress_fn progress, void *arg, uint64_t *freed);
/*
 * Seals the open segment if at least min_dead percent of it are dead, and at least 1, so that a compaction can include
 * it. Does nothing while a snapshot is held, or if the disk has no room for that compaction. [blocks]
 */
int store_seal_if_dead(struct store *store, unsigned min_dead);

/* The work on one store's bound. The caller sets the first three fields, and zeroes the others at the start. */
struct store_bound {
	unsigned percent;           /* of the bytes in the segments that may be dead */
	store_progress_fn progress; /* may be NULL */
	void *arg;
	bool is_unfinished; /* the last step has rewritten segments, so another should follow */
	uint64_t freed;     /* by all steps */
};

/*
 * If the store exceeds the bound, rewrites its deadest segments; the steps end at two thirds of the bound. A step never
 * uses the reserve. Returns 0, -EBUSY (a snapshot, a split or another compaction goes first) or -errno. [blocks]
 */
int store_bound_step(struct store *store, struct store_bound *bound);

#endif
