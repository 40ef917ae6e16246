// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/cluster/placement/outcomes.h"

#define INTERVAL_MS 500
#define COMPLETED_PER_FAILURE 4 /* at most, in a bad interval */
/* The crash of another node fails the requests in flight, all at once. */
#define SERIES_SPAN_MS 2000
#define SERIES_INTERVALS 3
#define SERIES_GAP_MS 15000
#define HOLD_FIRST_MS 5000
#define HOLD_MOST_MS 60000
#define RELAPSE_MS 60000

/* Ends the current interval if that is due. Returns whether it was a bad one. */
static bool interval_end(struct cluster_outcomes *outcomes, uint64_t now)
{
	const bool bad = outcomes->failed && outcomes->completed <= outcomes->failed * COMPLETED_PER_FAILURE;

	if (now < outcomes->interval_end)
		return false;
	/* Requests complete again, so the next failure begins a new series. */
	if (outcomes->completed > COMPLETED_PER_FAILURE && !outcomes->failed)
		outcomes->first_time = 0;
	outcomes->completed = outcomes->failed = 0;
	outcomes->interval_end = now + INTERVAL_MS;
	return bad;
}

static void failing_begin(struct cluster_outcomes *outcomes, bool relapse)
{
	outcomes->failing = true;
	outcomes->hold_ms = relapse ? 2 * outcomes->hold_ms : HOLD_FIRST_MS;
	if (outcomes->hold_ms > HOLD_MOST_MS)
		outcomes->hold_ms = HOLD_MOST_MS;
}

void cluster_outcomes_update(struct cluster_outcomes *outcomes, const struct cluster_outcomes_sample *sample,
			     uint64_t now)
{
	const bool shared = 2 * (sample->peers_failing + 1) > sample->nodes;
	const bool relapse = outcomes->return_time && now < outcomes->return_time + RELAPSE_MS;
	bool bad, lasting;

	outcomes->completed += sample->completed;
	if (!sample->outage)
		outcomes->failed += sample->failed;
	bad = interval_end(outcomes, now) || sample->links_fail;
	if (bad) {
		if (!outcomes->first_time || now > outcomes->last_time + SERIES_GAP_MS) {
			outcomes->first_time = now;
			outcomes->intervals = 0;
		}
		outcomes->intervals++;
		outcomes->last_time = now;
	}
	lasting = outcomes->intervals >= SERIES_INTERVALS && now >= outcomes->first_time + SERIES_SPAN_MS;
	if (bad && (lasting || sample->links_fail) && !outcomes->failing)
		failing_begin(outcomes, relapse);
	/* A node that is out gets no clients, so only a return can show whether it works. */
	if (outcomes->failing && now >= outcomes->last_time + outcomes->hold_ms) {
		outcomes->failing = false;
		outcomes->first_time = 0;
		outcomes->return_time = outcomes->out ? now : 0;
	}
	/* The nodes recover from a shared failure one after the other. The last ones are not to blame for that. */
	if (shared) {
		outcomes->out = false;
		outcomes->hold_ms = HOLD_FIRST_MS;
	} else {
		outcomes->out = outcomes->failing && (outcomes->out || bad);
	}
}

unsigned cluster_outcomes_flags(const struct cluster_outcomes *outcomes)
{
	return (outcomes->failing ? CLUSTER_NODE_FAILING : 0) | (outcomes->out ? CLUSTER_NODE_OUT : 0);
}
