// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/cluster/placement/disk.h"

/* In tenths of the election timeout. */
#define SLOW_OPERATION 3
#define DEBT_ASKING 10
#define DEBT_FULL 40
#define PROBE_TIME 17
#define REPORT_AGE_MAX 15

/* A node steps back at the first ratio to its peers, and may return below the second. */
#define RATIO_SLOW 4
#define RATIO_SIMILAR 2

#define HOLD_FIRST_MS 5000
#define HOLD_MAX_MS 60000
#define RELAPSE_MS 30000       /* after a return; a verdict within it doubles the hold */
#define TIME_MAX_MS UINT16_MAX /* that a status can carry */
/* The candidate and then the voter each wait for a running sync and for their own. */
#define SYNCS_PER_ELECTION 4

static uint32_t tenths(const struct cluster_disk *disk, unsigned count)
{
	return disk->unit_ms * count / 10;
}

static uint32_t sum_capped(uint32_t a, uint32_t b, uint32_t cap)
{
	return (uint64_t)a + b < cap ? a + b : cap;
}

void cluster_disk_compare(const struct cluster_disk *disk, struct cluster_disk_peers *peers,
			  const struct cluster_report *report, uint64_t age_ms)
{
	/* An idle disk has no delay to report, and a starved node reports late. Neither shows a fast disk. */
	const bool current = (report->flags & CLUSTER_NODE_PROBED) && age_ms <= tenths(disk, REPORT_AGE_MAX);

	peers->count++;
	peers->fast += current && (uint64_t)report->disk_ms * RATIO_SLOW <= disk->delay_ms;
	peers->similar += (uint64_t)report->disk_ms * RATIO_SIMILAR > disk->delay_ms;
	peers->asking |= (report->flags & CLUSTER_NODE_ASKING) != 0;
}

static void disk_measure(struct cluster_disk *disk, const struct cluster_disk_sample *sample)
{
	const bool idle = !sample->pending && !sample->completed;
	uint32_t delay_ms;

	if (sample->completed)
		disk->last_ms = sample->completed_ms;
	delay_ms = sample->pending && sample->pending_ms > disk->last_ms ? sample->pending_ms : disk->last_ms;
	disk->stalled = sample->pending && sample->pending_ms >= CLUSTER_STALL_MS;
	if (idle)
		disk->delay_ms = disk->delay_ms * 15 / 16;
	else
		disk->delay_ms = (3 * disk->delay_ms + sum_capped(delay_ms, 0, TIME_MAX_MS)) / 4;
	if (!idle && delay_ms >= tenths(disk, SLOW_OPERATION))
		disk->debt_ms = sum_capped(disk->debt_ms, sample->elapsed_ms, tenths(disk, DEBT_FULL));
	else
		disk->debt_ms -= disk->debt_ms < sample->elapsed_ms ? disk->debt_ms : sample->elapsed_ms;
}

static bool disk_is_sluggish(const struct cluster_disk *disk)
{
	return disk->debt_ms >= tenths(disk, DEBT_ASKING);
}

static void disk_step_back(struct cluster_disk *disk)
{
	const bool relapse = disk->hold_ms && disk->calm_ms < RELAPSE_MS;

	disk->hold_ms = relapse ? sum_capped(disk->hold_ms, disk->hold_ms, HOLD_MAX_MS) : HOLD_FIRST_MS;
	disk->slow = true;
	disk->calm_ms = 0;
}

void cluster_disk_update(struct cluster_disk *disk, const struct cluster_disk_sample *sample,
			 const struct cluster_disk_peers *peers)
{
	const bool probing = cluster_disk_needs_probe(disk);

	disk->probed_ms = probing ? sum_capped(disk->probed_ms, sample->elapsed_ms, TIME_MAX_MS) : 0;
	disk->asked = peers->asking;
	/* Without peers there is no node to step back for. */
	disk->shared = 2 * peers->similar >= peers->count;
	disk_measure(disk, sample);
	disk->calm_ms = sum_capped(disk->calm_ms, sample->elapsed_ms, TIME_MAX_MS);
	if (!disk->slow) {
		if (disk->debt_ms == tenths(disk, DEBT_FULL) && 2 * peers->fast > peers->count)
			disk_step_back(disk);
	} else if (disk_is_sluggish(disk) && !disk->shared) {
		disk->calm_ms = 0;
	} else if (disk->calm_ms >= disk->hold_ms) {
		disk->slow = false;
		disk->calm_ms = 0;
	}
}

/* A probe delays the next commit, so disks that are all slow are left alone. */
bool cluster_disk_needs_probe(const struct cluster_disk *disk)
{
	return disk->slow || disk->asked || (disk->debt_ms && !disk->shared);
}

bool cluster_disk_may_block(const struct cluster_disk *disk, const struct cluster_disk_sample *sample)
{
	return disk->slow || disk->debt_ms || sample->completed_ms >= tenths(disk, SLOW_OPERATION);
}

unsigned cluster_disk_flags(const struct cluster_disk *disk)
{
	unsigned flags = 0;

	if (disk->slow)
		flags |= CLUSTER_NODE_SLOW;
	if (disk->stalled)
		flags |= CLUSTER_NODE_STALLED;
	if (!disk->slow && !disk->shared && disk_is_sluggish(disk))
		flags |= CLUSTER_NODE_ASKING;
	if (disk->probed_ms >= tenths(disk, PROBE_TIME))
		flags |= CLUSTER_NODE_PROBED;
	return flags;
}

unsigned cluster_disk_vote_ms(const struct cluster_disk *disk, uint32_t delay_ms)
{
	if (delay_ms < tenths(disk, SLOW_OPERATION))
		return 0;
	return SYNCS_PER_ELECTION * sum_capped(delay_ms, 0, CLUSTER_STALL_MS);
}
