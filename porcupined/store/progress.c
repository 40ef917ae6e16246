// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/store/progress.h"

#include "porcupined/store/state.h"
#include "tools/lib/keel/clock.h"

static uint64_t age_get(uint64_t began)
{
	return began ? keel_clock_ms(CLOCK_MONOTONIC) - began : 0;
}

struct store_progress store_progress_get(struct store *store)
{
	return (struct store_progress){ age_get(store->commit_began), age_get(store->index_began) };
}
