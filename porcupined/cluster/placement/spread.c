// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/cluster/placement/spread.h"

#include <errno.h>

#include "porcupined/cluster/placement/survey.h"

/* A queue whose service takes this long delays by as much again at half its capacity. */
#define DELAY_HALF_US 50000
/* Storing a smaller body elsewhere saves its home less than the reference costs. */
#define BODY_NOTABLE (16 << 10)
#define PRESSURE_GAIN_MIN 200
/* Costs above all pressures, rising. */
enum { COST_SHORT = 2000, COST_UNKNOWN = 3000, COST_NO_ROOM = 4000 };

unsigned cluster_report_pressure(const struct cluster_report *report)
{
	const unsigned delay = (unsigned)(1000ull * report->delay_us / ((uint64_t)report->delay_us + DELAY_HALF_US));
	const unsigned busy = report->busy < 1000 ? report->busy : 1000;

	return delay > busy ? delay : busy;
}

uint16_t cluster_spread_bucket(uint16_t home, unsigned i)
{
	/* The top four bits differ, the highest first, so that a spread covers different shards as soon as it can. */
	const unsigned top = (i & 1) << 3 | (i & 2) << 1 | (i & 4) >> 1 | (i & 8) >> 3;
	const unsigned low = (home * CLUSTER_SPREAD_MAX + i) * 0x9e3779b1u >> 24;

	return i ? (uint16_t)(home ^ top << 8 ^ low) : home;
}

/* The pressure of the shard's worst node, or a COST_ value. */
static unsigned holder_cost(const struct cluster_map *map, const struct cluster_sighting *sightings, uint16_t bucket,
			    uint64_t size)
{
	const struct cluster_shard *shard = cluster_map_find_bucket(map, bucket);
	unsigned count = 0, heard = 0, full = 0, worst = 0;

	for (unsigned i = 0; shard && i < shard->count; i++) {
		const struct cluster_node *node = cluster_map_find(map, cluster_replica_node(shard->replicas[i].id));
		const struct cluster_sighting *sighting = node ? &sightings[node - map->nodes] : NULL;
		const struct cluster_report *report = sighting ? sighting->report : NULL;

		if (shard->replicas[i].state != CLUSTER_REPLICA_READY)
			continue;
		count++;
		if (!report || !sighting->up || !report->map_index || (report->flags & CLUSTER_NODE_IMPAIRED))
			continue;
		heard++;
		full += (report->flags & CLUSTER_NODE_FULL) || report->free_bytes < size;
		if (cluster_report_pressure(report) > worst)
			worst = cluster_report_pressure(report);
	}
	if (full && 2 * full >= count)
		return COST_NO_ROOM;
	if (2 * (heard - full) <= count)
		return COST_UNKNOWN;
	return full ? COST_SHORT : worst;
}

int cluster_holder_choose(const struct cluster_map *map, const struct cluster_sighting *sightings, uint16_t home,
			  unsigned spread, uint64_t size, uint32_t random)
{
	const unsigned own = holder_cost(map, sightings, home, size);
	unsigned gains[CLUSTER_SPREAD_MAX] = { 0 }, sum = 0, i;
	unsigned limit = own;

	/* Without its home the message cannot be delivered in time, wherever the body is. */
	if (own < PRESSURE_HOT || own == COST_UNKNOWN || (own < COST_SHORT && size < BODY_NOTABLE))
		return home;
	for (i = 1; i < spread && i < CLUSTER_SPREAD_MAX; i++) {
		gains[i] = holder_cost(map, sightings, cluster_spread_bucket(home, i), size);
		if (gains[i] < COST_SHORT && limit > COST_SHORT)
			limit = COST_SHORT;
	}
	/* Reports are seconds old. If all nodes chose the best holder, they would swamp it. */
	for (unsigned k = 1; k < i; k++) {
		gains[k] = gains[k] != COST_UNKNOWN && gains[k] + PRESSURE_GAIN_MIN <= limit ? limit - gains[k] : 0;
		sum += gains[k];
	}
	if (!sum)
		return own == COST_NO_ROOM ? -ENOSPC : home;
	for (random %= sum, i = 1; random >= gains[i]; i++)
		random -= gains[i];
	return cluster_spread_bucket(home, i);
}
