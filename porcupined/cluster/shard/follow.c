// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/cluster/shard/follow.h"

#include "porcupined/cluster/shard/state.h"

/* A transfer blocks requests until its target has the whole log. */
#define TRANSFER_LAG_MAX 64

/* Whether the map is recent enough to have listed that replica. */
static bool map_knows(const struct cluster_map *map, uint64_t replica)
{
	return replica >> 32 <= map->index && cluster_replica_node(replica) <= map->index;
}

/* The fit voters that have a store, as bits like those of 'fit'. */
static unsigned stores_select(const struct replica_status *status, const struct cluster_map *map,
			      const struct cluster_shard *placement, unsigned fit)
{
	unsigned stores = 0;

	for (unsigned i = 0; i < placement->count; i++) {
		const uint64_t id = placement->replicas[i].id;
		const struct replica_member *member = replica_configuration_find(&status->configuration, id);

		if (!member || !member->voter || cluster_replica_is_tiebreaker(map, id))
			continue;
		if (id == status->id || (fit >> i & 1))
			stores |= 1u << i;
	}
	return stores;
}

static void leadership_follow(struct shard *shard, const struct replica_status *status,
			      const struct cluster_shard *placement, uint64_t node, unsigned fit, uint64_t now)
{
	const struct cluster_replica *wanted = cluster_shard_find_node(placement, node);
	const struct replica_member *member = wanted ? replica_configuration_find(&status->configuration, wanted->id)
						     : NULL;

	if (member && member->voter && member->id != status->id && (fit >> (wanted - placement->replicas) & 1) &&
	    status->match[member - status->configuration.members] + TRANSFER_LAG_MAX >= status->last_index)
		replica_transfer(shard->replica, member->id, now);
}

/* A tiebreaker leads only until any store has its log. A transfer that has begun makes the later attempts fail. */
static void leadership_yield(struct shard *shard, const struct replica_status *status,
			     const struct cluster_shard *placement, unsigned stores, uint64_t now)
{
	for (unsigned i = 0; i < placement->count; i++)
		if (placement->replicas[i].state != CLUSTER_REPLICA_LEAVING)
			leadership_follow(shard, status, placement, cluster_replica_node(placement->replicas[i].id),
					  stores, now);
}

/* A removal may run seconds after it was planned, and a configuration without a live majority can never be undone. */
static bool removal_is_safe(const struct replica_status *status, const struct cluster_map *map,
			    const struct cluster_shard *placement, unsigned fit, uint64_t id)
{
	const struct replica_member *leaving = replica_configuration_find(&status->configuration, id);
	unsigned alive = 0, stores = stores_select(status, map, placement, fit);

	if (!leaving || !leaving->voter)
		return true;
	for (unsigned i = 0; i < placement->count; i++) {
		const uint64_t other = placement->replicas[i].id;
		const struct replica_member *member = replica_configuration_find(&status->configuration, other);

		if (other == id)
			stores &= ~(1u << i);
		alive += other != id && member && member->voter && (other == status->id || (fit >> i & 1));
	}
	return stores && alive > (replica_configuration_voters(&status->configuration) - 1) / 2;
}

int shard_follow(struct shard *shard, const struct cluster_map *map, const struct cluster_shard *placement,
		 unsigned fit, uint64_t now)
{
	struct shard_node nodes[CLUSTER_REPLICAS_MAX + REPLICA_MEMBERS_MAX];
	struct replica_status status;
	unsigned count = 0, stores;

	shard_status(shard, &status);
	if (status.role != REPLICA_LEADER)
		return 0;
	for (unsigned i = 0; i < status.configuration.count; i++) {
		const uint64_t id = status.configuration.members[i].id;
		const struct cluster_replica *listed = cluster_shard_find_node(placement, cluster_replica_node(id));

		/* An earlier leader had a newer map, whose changes this one would undo. */
		if (!map_knows(map, id))
			return 0;
		if ((!listed || listed->id != id) && removal_is_safe(&status, map, placement, fit, id))
			nodes[count++] = (struct shard_node){ id, .leaving = true };
	}
	stores = stores_select(&status, map, placement, fit);
	for (unsigned i = 0; i < placement->count; i++) {
		const struct cluster_replica *replica = &placement->replicas[i];
		struct shard_node node = { .id = replica->id,
					   .leaving = replica->state == CLUSTER_REPLICA_LEAVING,
					   .up = (fit >> i & 1) != 0 };

		/* A new tiebreaker acknowledges entries that it has never had, so both stores must have those. */
		if (placement->group != CLUSTER_ROOT_GROUP && cluster_replica_is_tiebreaker(map, node.id))
			node.up &= (stores & (stores - 1)) != 0; /* at least two */
		if (!node.leaving || removal_is_safe(&status, map, placement, fit, node.id))
			nodes[count++] = node;
	}
	if (shard_reconcile(shard, nodes, count, now))
		return -ESHUTDOWN;
	shard_status(shard, &status);
	if (status.role == REPLICA_LEADER && status.configuration.index <= status.commit) {
		leadership_follow(shard, &status, placement, placement->leader, stores, now);
		if (cluster_replica_is_tiebreaker(map, status.id))
			leadership_yield(shard, &status, placement, stores, now);
	}
	return shard_error(shard) ? -ESHUTDOWN : 0;
}

void shard_row_fill(struct shard *shard, const struct cluster_shard *placement, struct cluster_row *row)
{
	const struct replica_member *self;
	struct replica_status status;

	shard_status(shard, &status);
	row->replica = status.id;
	row->term = status.term;
	row->applied = status.applied;
	row->members = row->voters = 0;
	self = replica_configuration_find(&status.configuration, status.id);
	if (self && self->voter)
		row->flags |= CLUSTER_ROW_VOTER;
	if (status.role != REPLICA_LEADER)
		return;
	row->flags |= CLUSTER_ROW_LEADER;
	if (!placement || status.configuration.index > status.commit)
		return;
	row->flags |= CLUSTER_ROW_SETTLED;
	for (unsigned i = 0; i < placement->count; i++) {
		const struct replica_member *member =
			replica_configuration_find(&status.configuration, placement->replicas[i].id);

		row->members |= (member != NULL) << i;
		row->voters |= (member && member->voter) << i;
	}
}
