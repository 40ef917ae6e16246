// SPDX-License-Identifier: GPL-2.0-or-later
/* What a group's leader does about its placement. */
#include "porcupined/cluster/member/state.h"

static bool replica_is_fit(const struct cluster_view *view, const struct cluster_shard *placement,
			   const struct cluster_replica *replica)
{
	const struct cluster_sighting *node = cluster_view_sighting(view, cluster_replica_node(replica->id));
	const struct cluster_row *row = cluster_view_row(view, placement, replica);

	if (!node->up || (node->report->flags & CLUSTER_NODE_FAILED))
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

void member_group_lead(struct member_group *group)
{
	struct member *member = group->member;
	const struct cluster_shard *listed = member_group_placement(group);
	struct cluster_shard placement;
	struct replica_status status;
	struct cluster_view view;
	unsigned fit = 0;

	member_check_thread(member);
	shard_status(group->shard, &status);
	if (status.role != REPLICA_LEADER || !listed)
		return;
	view = member_view(member);
	placement = *listed;
	group->yielding = false;
	for (unsigned i = 0; i < placement.count; i++) {
		struct cluster_replica *replica = &placement.replicas[i];

		fit |= (unsigned)replica_is_fit(&view, listed, replica) << i;
		/* Copies come from the leader. Without a successor, a damaged one is better than none. */
		if (group->damaged && replica->state == CLUSTER_REPLICA_READY && (fit >> i & 1)) {
			placement.leader = cluster_replica_node(replica->id);
			group->yielding = status.configuration.index <= status.commit; /* that may need a copy, too */
		}
		if (replica->state == CLUSTER_REPLICA_LEAVING && replica_is_in_use(&view, listed, replica, &status))
			replica->state = CLUSTER_REPLICA_READY;
	}
	group->dirty = true;
	if (!shard_follow(group->shard, &member->map, &placement, fit, member->now) && listed->split_group)
		member_split_propose(group, listed);
}
