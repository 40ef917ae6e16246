// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/cluster/placement/zone.h"

static const char *replica_zone(const struct cluster_view *view, const struct cluster_replica *replica)
{
	return cluster_map_find(view->map, cluster_replica_node(replica->id))->zone;
}

static bool replica_works(const struct cluster_view *view, const struct cluster_shard *shard,
			  const struct cluster_replica *replica)
{
	const struct cluster_sighting *node = cluster_view_sighting(view, cluster_replica_node(replica->id));
	const struct cluster_row *row = cluster_view_row(view, shard, replica);

	if (!node->up || (node->report->flags & (CLUSTER_NODE_FAILED | CLUSTER_NODE_STALLED)))
		return false;
	return row && !(row->flags & CLUSTER_ROW_EMPTY);
}

static bool shard_survives(const struct cluster_view *view, const struct cluster_shard *shard, const char *zone)
{
	unsigned voters = 0, working = 0;

	for (unsigned i = 0; i < shard->count; i++) {
		const struct cluster_replica *replica = &shard->replicas[i];

		if (!cluster_view_votes(view, shard, replica))
			continue;
		voters++;
		working += strcmp(replica_zone(view, replica), zone) != 0 && replica_works(view, shard, replica);
	}
	return 2 * working > voters;
}

unsigned cluster_shard_vital_zones(const struct cluster_view *view, const struct cluster_shard *shard,
				   const char *zones[CLUSTER_REPLICAS_MAX])
{
	unsigned count = 0;

	for (unsigned i = 0; i < shard->count; i++) {
		const char *zone = replica_zone(view, &shard->replicas[i]);
		bool listed = false;

		for (unsigned j = 0; j < count; j++)
			listed |= !strcmp(zones[j], zone);
		if (*zone && !listed && !shard_survives(view, shard, zone))
			zones[count++] = zone;
	}
	return count;
}
