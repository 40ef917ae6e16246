// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/cluster/placement/successor.h"

static const struct cluster_sighting *replica_sighting(const struct cluster_view *view,
						       const struct cluster_replica *replica)
{
	return cluster_view_sighting(view, cluster_replica_node(replica->id));
}

static bool replica_works(const struct cluster_view *view, const struct cluster_shard *shard,
			  const struct cluster_replica *replica)
{
	const struct cluster_sighting *node = replica_sighting(view, replica);
	const struct cluster_row *row = cluster_view_row(view, shard, replica);

	if (!node->up || node->unanswered || (node->report->flags & CLUSTER_NODE_IMPAIRED))
		return false;
	if (!row || replica->state != CLUSTER_REPLICA_READY)
		return false;
	return !(row->flags & (CLUSTER_ROW_EMPTY | CLUSTER_ROW_DAMAGED | CLUSTER_ROW_BEHIND));
}

static bool replica_is_relayed(const struct cluster_view *view, const struct cluster_shard *shard,
			       const struct cluster_replica *replica)
{
	const struct cluster_row *row = cluster_view_row(view, shard, replica);

	return row && (row->flags & CLUSTER_ROW_RELAYED);
}

static bool replica_is_slow(const struct cluster_view *view, const struct cluster_replica *replica)
{
	return replica_sighting(view, replica)->report->flags & CLUSTER_NODE_AVOIDED;
}

bool cluster_shard_spares(const struct cluster_view *view, const struct cluster_shard *shard, uint64_t self)
{
	unsigned voters = 0, working = 0;

	for (unsigned i = 0; i < shard->count; i++) {
		const struct cluster_replica *replica = &shard->replicas[i];

		voters += cluster_view_votes(view, shard, replica);
		working += cluster_replica_node(replica->id) != self && replica_works(view, shard, replica);
	}
	return working > voters / 2;
}

/* The search starts at a place that differs between groups, which spreads the groups of one node. */
static uint64_t successor_find(const struct cluster_view *view, const struct cluster_shard *shard, bool relayed)
{
	for (unsigned i = 0; i < shard->count; i++) {
		const struct cluster_replica *replica = &shard->replicas[(shard->group + i) % shard->count];

		if (cluster_replica_is_tiebreaker(view->map, replica->id))
			continue;
		if (replica_works(view, shard, replica) && replica_is_relayed(view, shard, replica) == relayed)
			return cluster_replica_node(replica->id);
	}
	return 0;
}

uint64_t cluster_shard_successor(const struct cluster_view *view, const struct cluster_shard *shard, uint64_t self)
{
	const struct cluster_replica *own = cluster_shard_find_node(shard, self);
	const struct cluster_replica *preferred = cluster_shard_find_node(shard, shard->leader);
	const bool slow = own && replica_is_slow(view, own);
	uint64_t successor;

	if (!slow && !(own && replica_is_relayed(view, shard, own))) {
		if (preferred && (replica_is_slow(view, preferred) || replica_is_relayed(view, shard, preferred)))
			return self;
		return shard->leader;
	}
	if (preferred && replica_works(view, shard, preferred) && !replica_is_relayed(view, shard, preferred))
		return shard->leader;
	successor = successor_find(view, shard, false);
	/* A relay costs less than a slow disk. */
	if (!successor && slow)
		successor = successor_find(view, shard, true);
	return successor ? successor : self;
}

uint32_t cluster_shard_disk_ms(const struct cluster_view *view, const struct cluster_shard *shard)
{
	uint32_t best = UINT32_MAX;

	for (unsigned i = 0; i < shard->count; i++) {
		const uint32_t disk_ms = replica_sighting(view, &shard->replicas[i])->report->disk_ms;
		unsigned within = 0;

		for (unsigned j = 0; j < shard->count; j++) {
			const struct cluster_sighting *node = replica_sighting(view, &shard->replicas[j]);

			within += node->up && node->report->disk_ms <= disk_ms;
		}
		if (within > shard->count / 2 && disk_ms < best)
			best = disk_ms;
	}
	return best == UINT32_MAX ? 0 : best;
}
