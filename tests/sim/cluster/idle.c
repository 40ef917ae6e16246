// SPDX-License-Identifier: GPL-2.0-or-later
/* Groups without heartbeats, by the rules of porcupined/cluster/member/replica/idle.c. */
#include "tests/sim/cluster/world.h"

#define IDLE_AFTER_MS 1000
#define STATUS_LATE_MS 150

static struct world_peer *replica_peer(const struct world_replica *own, uint64_t id)
{
	return &own->node->peers[world_node(own->node->world, id)->number];
}

static void replica_rouse(struct world_replica *replica, unsigned silent_ms, bool announces)
{
	const struct cluster_shard *placement = group_placement(replica->node->map, replica->group);
	struct world_idle *idle = &replica->idle;

	idle->active_time = replica->node->now;
	if (!idle->agreed)
		return;
	shard_wake(replica->shard, &idle->suspension, silent_ms, idle->active_time);
	idle->agreed = false;
	replica->dirty = true;
	for (unsigned i = 0; placement && i < placement->count; i++) {
		struct world_peer *peer = replica_peer(replica, placement->replicas[i].id);

		peer->relaxing = false;
		if (announces && placement->replicas[i].id != replica->id)
			peer->status_due = replica->node->statuses_due = true;
	}
}

void idle_wake(struct world_replica *replica)
{
	replica_rouse(replica, 0, true);
}

void idle_hear(struct world_replica *replica, uint64_t from)
{
	if (from == replica->idle.leader || replica->id == replica->idle.leader)
		shard_suspension_hear(&replica->idle.suspension);
}

void idle_receive(struct world_replica *replica, const struct replica_message *message)
{
	if (message->type == REPLICA_APPEND || message->type == REPLICA_APPEND_RESULT)
		idle_hear(replica, message->from);
	else
		idle_wake(replica);
}

void idle_compare(struct world_node *node, const struct cluster_report *before, const struct cluster_report *next)
{
	for (const struct cluster_row *old = before->rows; old < before->rows + before->count; old++) {
		const struct cluster_row *row = old->flags & CLUSTER_ROW_IDLE ? cluster_report_find(next, old->group)
									      : NULL;
		struct world_replica *replica;
		bool fellow;

		if (!(old->flags & CLUSTER_ROW_IDLE) || (row && (row->flags & CLUSTER_ROW_IDLE)))
			continue;
		replica = group_find(node, old->group);
		if (!replica || !replica->idle.agreed)
			continue;
		fellow = replica->idle.leader != replica->id && replica->idle.leader != old->replica;
		replica_rouse(replica, fellow ? ELECTION_MS / 2 : 0, fellow);
	}
}

static bool group_is_connected(const struct world_replica *replica)
{
	const struct cluster_shard *placement = group_placement(replica->node->map, replica->group);

	for (unsigned i = 0; placement && i < placement->count; i++) {
		const struct world_peer *peer = replica_peer(replica, placement->replicas[i].id);

		if (placement->replicas[i].id == replica->id)
			continue;
		if (!peer->linked)
			return false;
		if (placement->replicas[i].id == replica->idle.leader &&
		    replica->node->now >= peer->report_time + STATUS_SHARED_MS + STATUS_LATE_MS)
			return false;
	}
	return placement != NULL;
}

static bool leader_update(struct world_idle *idle, const struct replica_status *status)
{
	const bool changed = status->term != idle->term || status->leader != idle->leader;

	idle->term = status->term;
	idle->leader = status->leader;
	return changed;
}

uint64_t idle_polled(struct world_replica *replica)
{
	struct replica_status status;
	uint64_t limit;

	if (!replica->idle.agreed)
		return NEVER;
	shard_status(replica->shard, &status);
	if (leader_update(&replica->idle, &status)) {
		idle_wake(replica);
		return NEVER;
	}
	limit = shard_suspension_poll(replica->shard, &replica->idle.suspension, replica->node->now);
	if (replica->node->now < limit)
		return limit;
	replica_rouse(replica, ELECTION_MS / 2, true);
	return NEVER;
}

static bool replica_agrees(const struct world_replica *own, uint64_t id)
{
	const struct cluster_row *row = status_row(own->node, own->group, id);

	if (!row || !(row->flags & CLUSTER_ROW_IDLE))
		return false;
	return row->term == own->idle.term;
}

static bool followers_agree(const struct world_replica *leader, const struct replica_status *status)
{
	for (unsigned i = 0; i < status->configuration.count; i++) {
		const uint64_t id = status->configuration.members[i].id;

		if (id != leader->id && !replica_agrees(leader, id))
			return false;
	}
	return true;
}

static bool group_may_idle(const struct world_replica *replica, const struct replica_status *status)
{
	if (replica->reopening)
		return false;
	if (!status->leader || !group_is_connected(replica))
		return false;
	return status->role == REPLICA_LEADER ? replica->placed : replica_agrees(replica, status->leader);
}

void idle_review(struct world_replica *replica)
{
	struct world_idle *idle = &replica->idle;
	struct replica_status status;
	bool suspends;

	if (idle->agreed && !group_is_connected(replica))
		replica_rouse(replica, ELECTION_MS / 2, true);
	shard_status(replica->shard, &status);
	if (leader_update(idle, &status))
		idle_wake(replica);
	if (!group_may_idle(replica, &status)) {
		if (idle->agreed)
			idle_wake(replica);
		return;
	}
	if (replica->node->now < idle->active_time + IDLE_AFTER_MS)
		return;
	idle->agreed = true;
	suspends = status.role != REPLICA_LEADER || followers_agree(replica, &status);
	if (idle->suspension.active && !suspends) {
		idle_wake(replica);
	} else if (!idle->suspension.active && suspends) {
		shard_suspend(&idle->suspension);
		replica->dirty = true;
		replica->node->world->counters.suspensions++;
	}
}
