/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef PORCUPINED_STORE_UPKEEP_RECLAIM_H
#define PORCUPINED_STORE_UPKEEP_RECLAIM_H

#include "porcupined/store/store.h"

/*
 * As store_compact() with min_dead 0, but leaves a segment alone if a rewrite would neither erase deleted data nor free
 * 1 % of it. The next backup would have to copy the new segment. [blocks]
 */
int store_reclaim(struct store *store, store_progress_fn progress, void *arg, uint64_t *freed);

#endif
