/* SPDX-License-Identifier: GPL-2.0-or-later */
/* For how long a store's threads have been at their current batches. */
#ifndef PORCUPINED_STORE_PROGRESS_H
#define PORCUPINED_STORE_PROGRESS_H

#include "porcupined/store/store.h"

/* 0 for a thread that has no work. */
struct store_progress {
	uint64_t commit_ms, index_ms;
};

/* Any thread. Takes no lock, and does no I/O. */
struct store_progress store_progress_get(struct store *store);

#endif
