// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/store/progress.h"

#include "porcupined/store/state.h"
#include "tools/lib/keel/clock.h"

static _Thread_local const struct store *own_store; /* of a commit thread */

static uint64_t age_get(uint64_t began)
{
	return began ? keel_clock_ms(CLOCK_MONOTONIC) - began : 0;
}

struct store_progress store_progress_get(struct store *store)
{
	return (struct store_progress){ age_get(store->commit_began), age_get(store->index_began),
					store->commit_paused };
}

void progress_batch_begin(struct store *store)
{
	own_store = store;
	store->commit_began = keel_clock_ms(CLOCK_MONOTONIC);
}

void progress_batch_end(struct store *store)
{
	own_store = NULL;
	store->commit_began = 0;
}

void progress_pause(struct store *store)
{
	if (own_store != store)
		return;
	store->commit_began = 0;
	store->commit_paused = true;
}

void progress_resume(struct store *store)
{
	if (own_store != store)
		return;
	store->commit_began = keel_clock_ms(CLOCK_MONOTONIC);
	store->commit_paused = false;
}
