/* SPDX-License-Identifier: GPL-2.0-or-later */
/* For how long a store's threads have been at their current batches. */
#ifndef PORCUPINED_STORE_PROGRESS_H
#define PORCUPINED_STORE_PROGRESS_H

#include "porcupined/store/store.h"

/* 0 for a thread that has no work. */
struct store_progress {
	uint64_t commit_ms, index_ms;
	bool paused; /* the commit thread splits the store or waits for the index, so commit_ms is 0 */
};

/* Any thread. Takes no lock, and does no I/O. */
struct store_progress store_progress_get(struct store *store);

/* For the store's commit thread, before each batch and when it runs out of work. */
void progress_batch_begin(struct store *store);
void progress_batch_end(struct store *store);
/* Enclose work whose duration says nothing about the disk. They have no effect on any other thread. */
void progress_pause(struct store *store);
void progress_resume(struct store *store);

#endif
