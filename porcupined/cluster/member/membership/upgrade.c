// SPDX-License-Identifier: GPL-2.0-or-later
/* Finishing the upgrade of a cluster. */
#include "porcupined/cluster/member/state.h"

struct finish_check {
	struct keel_buffer *error;
	int result;
};

/*
 * The map alone does not decide: it still has the later version for a node that has just returned to the earlier
 * release, or that is down and is about to. Nor do the peers alone: a command that the map refuses stays in the
 * journal, where it would stop a node that returns.
 */
static void nodes_check(struct member *member, void *arg)
{
	struct finish_check *check = arg;

	check->result = 0;
	for (unsigned i = 0; i < member->map.node_count && !check->result; i++) {
		const struct cluster_node *node = &member->map.nodes[i];
		const struct member_peer *peer = member_peer_find(member, node->id);

		if (node->id != member->id && (!peer || !member_peer_is_up(peer))) {
			keel_buffer_printf(check->error,
					   "cannot finish the upgrade: %s is down; start it, or remove it "
					   "(porcupinectl cluster remove %s)",
					   node->name, node->name);
			check->result = -EHOSTDOWN;
		} else if (node->version < CLUSTER_VERSION_LATEST || (peer && peer->version < CLUSTER_VERSION_LATEST)) {
			keel_buffer_printf(check->error,
					   "cannot finish the upgrade: %s runs an earlier release; upgrade it first",
					   node->name);
			check->result = -EOPNOTSUPP;
		}
	}
}

int member_upgrade_finish(struct member *member, struct keel_buffer *error)
{
	const struct cluster_command command = { .type = CLUSTER_FINISH, .node.version = CLUSTER_VERSION_LATEST };
	struct finish_check check = { error, -ECANCELED };
	/* Without a majority, a barrier fails for certain, while the outcome of a command could stay unknown. */
	const int err = member_root_explain(member_root_submit(member, NULL), "finish the upgrade", error);

	if (err)
		return err;
	if (member->version >= CLUSTER_VERSION_LATEST)
		return 0;
	member_call(member, nodes_check, &check);
	if (check.result)
		return check.result;
	return member_root_explain(member_root_submit(member, &command), "finish the upgrade", error);
}
