// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/cluster/member/copy/space.h"

#include "porcupined/cluster/member/state.h"

/* With fewer, the outdated store is the only second copy of the older mail. */
#define CURRENT_STORES_MIN 2

struct current_stores {
	unsigned count;
	uint64_t bytes; /* of the largest */
};

static struct current_stores stores_survey(const struct member_group *group)
{
	const unsigned unfit = CLUSTER_ROW_EMPTY | CLUSTER_ROW_BEHIND | CLUSTER_ROW_DAMAGED;
	const struct cluster_shard *placement = member_group_placement(group);
	struct current_stores stores = { 0 };

	for (unsigned i = 0; placement && i < placement->count; i++) {
		const struct cluster_replica *replica = &placement->replicas[i];
		const struct member_peer *peer = member_peer_find(group->member, cluster_replica_node(replica->id));
		const struct cluster_row *row;

		if (replica->state != CLUSTER_REPLICA_READY || !peer || !member_peer_is_up(peer))
			continue;
		if (peer->report.flags & (CLUSTER_NODE_FAILED | CLUSTER_NODE_STALLED | CLUSTER_NODE_DAMAGED))
			continue;
		row = cluster_report_find(&peer->report, group->id);
		if (!row || (row->flags & unfit) || cluster_replica_is_tiebreaker(&group->member->map, replica->id))
			continue;
		stores.count++;
		if (row->bytes > stores.bytes)
			stores.bytes = row->bytes;
	}
	return stores;
}

bool member_copy_displaces_store(const struct member_group *group)
{
	const uint64_t available = group->member->report.free_bytes + group->fetched;
	struct current_stores stores;

	member_check_thread(group->member);
	if (!group->shard || !group->store || group->reopening)
		return false;
	if (group->stuck_index != shard_boundary(group->shard))
		return false;
	stores = stores_survey(group);
	if (stores.count < CURRENT_STORES_MIN || available >= stores.bytes)
		return false;
	/* The planner gives a replica only to a node with a quarter to spare. */
	return available + group->bytes >= stores.bytes + stores.bytes / 4;
}
