// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/cluster/member/membership/roster.h"

#include "porcupined/cluster/member/state.h"

static void roster_fill(struct member *member, void *peers)
{
	for (unsigned i = 0; i < member->map.node_count; i++) {
		const struct cluster_node *node = &member->map.nodes[i];
		const struct member_peer *peer = member_peer_find(member, node->id);
		struct queue_peer row = { .id = node->id };

		/* A tiebreaker sends no mail: SPF does not list its address. */
		if (node->id == member->id || node->tiebreaker)
			continue;
		row.answers = peer && member_peer_is_up(peer);
		row.impaired = peer && (peer->report.flags & (CLUSTER_NODE_UNSENT | CLUSTER_NODE_IMPAIRED));
		keel_buffer_append(peers, &row, sizeof(row));
	}
}

bool member_roster(struct member *member, struct keel_buffer *peers)
{
	return member_call(member, roster_fill, peers);
}
