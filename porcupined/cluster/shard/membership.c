// SPDX-License-Identifier: GPL-2.0-or-later
/* Moves a group, one change at a time, towards the nodes that the cluster's map lists. */
#include "porcupined/cluster/shard/state.h"

static const struct shard_node *node_find(const struct shard_node *nodes, unsigned count, uint64_t id)
{
	for (unsigned i = 0; i < count; i++)
		if (nodes[i].id == id)
			return &nodes[i];
	return NULL;
}

/* The voter that is to stay and has the most of the log, or 0. */
static uint64_t successor_choose(const struct replica_status *status, const struct shard_node *nodes, unsigned count)
{
	uint64_t best = 0, best_match = 0;

	for (unsigned i = 0; i < status->configuration.count; i++) {
		const struct replica_member *member = &status->configuration.members[i];
		const struct shard_node *node = node_find(nodes, count, member->id);

		if (member->voter && node && node->up && !node->leaving && status->match[i] > best_match) {
			best = member->id;
			best_match = status->match[i];
		}
	}
	return best;
}

/* Returns -EALREADY if the node needs no change. */
static int node_reconcile(struct shard *shard, const struct replica_status *status, const struct shard_node *node,
			  uint64_t now)
{
	const struct replica_member *member = replica_configuration_find(&status->configuration, node->id);
	struct replica_position position;

	if (node->id == shard->id)
		return -EALREADY;
	if (node->leaving)
		return member ? replica_change(shard->replica, REPLICA_REMOVE, node->id, now, &position) : -EALREADY;
	if (!member)
		return replica_change(shard->replica, REPLICA_ADD_STANDBY, node->id, now, &position);
	if (!member->voter && node->up && replica_configuration_voters(&status->configuration) < SHARD_VOTERS_MAX)
		return replica_change(shard->replica, REPLICA_PROMOTE, node->id, now, &position);
	return -EALREADY;
}

int shard_reconcile(struct shard *shard, const struct shard_node *nodes, unsigned count, uint64_t now)
{
	const struct shard_node *self = node_find(nodes, count, shard->id);
	struct replica_status status;

	replica_status(shard->replica, &status);
	if (status.role == REPLICA_LEADER && self && self->leaving) {
		const uint64_t successor = successor_choose(&status, nodes, count);

		if (successor)
			replica_transfer(shard->replica, successor, now);
	}
	for (unsigned i = 0; status.role == REPLICA_LEADER && !shard_error(shard) && i < count; i++)
		if (!node_reconcile(shard, &status, &nodes[i], now))
			break;
	return shard_error(shard) ? -ESHUTDOWN : 0;
}
