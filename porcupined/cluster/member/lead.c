// SPDX-License-Identifier: GPL-2.0-or-later
/* Which replica leads a group, and what the leader does about its placement. */
#include "porcupined/cluster/member/state.h"
#include "porcupined/cluster/placement/successor.h"
#include "porcupined/node/metrics.h"

/* By so many election timeouts a node with a slow disk lets the others go first. */
#define RELUCTANCE_ELECTIONS 10

static bool replica_is_fit(const struct cluster_view *view, const struct cluster_shard *placement,
			   const struct cluster_replica *replica)
{
	const struct cluster_sighting *node = cluster_view_sighting(view, cluster_replica_node(replica->id));
	const struct cluster_row *row = cluster_view_row(view, placement, replica);

	if (!node->up || (node->report->flags & (CLUSTER_NODE_FAILED | CLUSTER_NODE_STALLED)))
		return false;
	return row && !(row->flags & (CLUSTER_ROW_EMPTY | CLUSTER_ROW_DAMAGED));
}

/* A voter that is removed under its node's requests leaves their outcome unknown, so it stays until they have ended. */
static bool replica_is_in_use(const struct cluster_view *view, const struct cluster_shard *placement,
			      const struct cluster_replica *replica, const struct replica_status *status)
{
	const struct cluster_row *row = cluster_view_row(view, placement, replica);
	const struct replica_member *member = replica_configuration_find(&status->configuration, replica->id);

	return member && member->voter && row && !(row->flags & CLUSTER_ROW_RELEASED) &&
	       cluster_view_sighting(view, cluster_replica_node(replica->id))->up;
}

bool member_group_steps_back(struct member_group *group)
{
	struct member *member = group->member;
	const struct cluster_shard *placement = member_placement(member, group->id);
	struct cluster_view view;

	if (!member->progress.disk.slow || !placement)
		return false;
	view = member_view(member);
	return cluster_shard_spares(&view, placement, member->id);
}

static void group_pace(struct member_group *group, const struct replica_status *status)
{
	struct member *member = group->member;
	const struct cluster_shard *placement = member_placement(member, group->id);
	const unsigned reluctance_ms = member->progress.disk.slow ? RELUCTANCE_ELECTIONS * member->options.election_ms
								  : 0;
	unsigned vote_ms = 0;

	if (!status->leader && placement) {
		const struct cluster_view view = member_view(member);

		vote_ms = cluster_disk_vote_ms(&member->progress.disk, cluster_shard_disk_ms(&view, placement));
	}
	shard_pace(group->shard, reluctance_ms, vote_ms);
	/* The timeout may have become shorter. */
	if (status->role != REPLICA_LEADER && shard_deadline(group->shard) < group->deadline)
		group->dirty = true;
}

/* Whether the leader has nothing to do for this placement. */
static bool placement_is_reached(const struct member_group *group, const struct cluster_shard *placement,
				 const struct replica_status *status)
{
	if (placement->split_group || placement->count != status->configuration.count)
		return false;
	for (unsigned i = 0; i < placement->count; i++) {
		const struct cluster_replica *replica = &placement->replicas[i];
		const struct replica_member *member = replica_configuration_find(&status->configuration, replica->id);

		if (replica->state != CLUSTER_REPLICA_READY || !member || !member->voter)
			return false;
	}
	return !placement->leader || placement->leader == group->member->id;
}

static void leader_follow(struct member_group *group, const struct cluster_shard *listed,
			  const struct replica_status *status)
{
	struct member *member = group->member;
	const struct cluster_view view = member_view(member);
	struct cluster_shard placement = *listed;
	unsigned fit = 0;

	placement.leader = cluster_shard_successor(&view, listed, member->id);
	group->yielding = false;
	for (unsigned i = 0; i < placement.count; i++) {
		struct cluster_replica *replica = &placement.replicas[i];

		fit |= (unsigned)replica_is_fit(&view, listed, replica) << i;
		/* Copies come from the leader. Without a successor, a damaged one is better than none. */
		if (group->damaged && replica->state == CLUSTER_REPLICA_READY && (fit >> i & 1)) {
			placement.leader = cluster_replica_node(replica->id);
			group->yielding = status->configuration.index <= status->commit; /* that may need a copy, too */
		}
		if (replica->state == CLUSTER_REPLICA_LEAVING && replica_is_in_use(&view, listed, replica, status))
			replica->state = CLUSTER_REPLICA_READY;
	}
	group->placed = !group->damaged && placement_is_reached(group, listed, status) &&
			placement.leader == listed->leader;
	if (group->placed && group->idle.suspended)
		return;
	if (group->idle.suspended)
		member_group_wake(group);
	group->dirty = true;
	if (!shard_follow(group->shard, &member->map, &placement, fit, member->now) && listed->split_group)
		member_split_propose(group, listed);
}

void member_group_lead(struct member_group *group)
{
	const struct cluster_shard *listed = member_group_placement(group);
	struct replica_status status;

	member_check_thread(group->member);
	shard_status(group->shard, &status);
	group_pace(group, &status);
	if (status.role == REPLICA_LEADER && status.term != group->led_term) {
		group->led_term = status.term;
		keel_count(&node_metric.cluster_leader_changes);
		if (status.invited)
			keel_count(&node_metric.cluster_leader_transfers);
	}
	group->placed = false;
	if (status.role == REPLICA_LEADER && listed)
		leader_follow(group, listed, &status);
	member_idle_review(group, &status);
}
