// SPDX-License-Identifier: GPL-2.0-or-later
/* The operator's two ways to get rid of nodes: removal, and forced recovery when no majority is left. */
#include <unistd.h>

#include "porcupined/member/state.h"

#define REMOVAL_WAIT_MS 60000
#define REMOVAL_POLL_US 50000

int member_root_explain(int result, const char *operation, struct keel_buffer *error)
{
	const char *why = result > 0 ? cluster_result_text(result) : strerror(-result);

	if (!result)
		return 0;
	if (result == -EAGAIN)
		why = "this node reaches no majority of the cluster (see porcupinectl cluster status)";
	else if (result == -ETIMEDOUT)
		why = "the change could not be confirmed, and may still take effect";
	keel_buffer_printf(error, "cannot %s: %s", operation, why);
	return result > 0 ? -EINVAL : result;
}

struct removal {
	const char *name;
	uint64_t id;
	const char *obstacle;
};

static void removal_check(struct member *member, void *arg)
{
	struct removal *removal = arg;
	const struct cluster_node *node = cluster_map_find_name(&member->map, removal->name);
	unsigned voters = 0, up = 0;
	struct cluster_view view;

	member_view(member, &view);
	for (unsigned i = 0; i < view.count; i++) {
		const bool stays = view.nodes[i].voter && view.nodes[i].node != node;

		voters += stays;
		up += stays && view.nodes[i].up;
	}
	if (!node)
		removal->obstacle = "the cluster has no node of that name (see porcupinectl cluster status)";
	else if (member->map.node_count == 1)
		removal->obstacle = cluster_result_text(CLUSTER_LAST_NODE);
	else if (node->id == member->id)
		removal->obstacle = "it is this node; run the command on another";
	else if (up <= voters / 2)
		removal->obstacle = "too few of the other nodes are up to form a majority";
	else
		removal->id = node->id;
}

struct removal_wait {
	uint64_t id;
	bool removed;
};

static void removal_observe(struct member *member, void *arg)
{
	struct removal_wait *wait = arg;

	wait->removed = cluster_map_has_removed(&member->map, wait->id);
}

int member_remove(struct member *member, const char *name, struct keel_buffer *error)
{
	const uint64_t deadline = member_clock() + REMOVAL_WAIT_MS;
	struct removal removal = { .name = name };
	struct removal_wait wait = { 0 };
	int result = member_root_submit(member, NULL);

	if (!result && !member_call(member, removal_check, &removal))
		result = -ECANCELED;
	if (removal.obstacle) {
		keel_buffer_printf(error, "cannot remove %s: %s", name, removal.obstacle);
		return -EINVAL;
	}
	wait.id = removal.id;
	if (!result)
		result = member_root_submit(member,
					    &(struct cluster_command){ .type = CLUSTER_LEAVE, .node.id = wait.id });
	while (!result && !wait.removed) {
		usleep(REMOVAL_POLL_US);
		if (member_clock() > deadline || !member_call(member, removal_observe, &wait))
			result = -ETIMEDOUT;
	}
	return member_root_explain(result, "remove the node", error);
}

static void replica_has_mail(struct member *member, void *has_mail)
{
	*(bool *)has_mail = shard_snapshot_index(member->journal.journal, GROUP_ID(MAIL)) != 0;
}

int member_recover(struct member *member, struct keel_buffer *error)
{
	struct cluster_health health;
	struct member_waiter waiter;
	struct store_command_call call;
	bool has_mail = false;
	int err;

	if (!member_health(member, &health, NULL) || !member_call(member, replica_has_mail, &has_mail))
		return -ECANCELED;
	if (!has_mail || health.state == CLUSTER_FAILED) {
		keel_buffer_printf(error, "cannot recover from this node: %s", health.summary);
		return -EINVAL;
	}
	/* An election in progress is no reason to give up the other nodes. */
	call = member_waiter_init(&waiter);
	member_submit(member, MAIL, NULL, &call);
	/* A barrier also fails on a node that is merely behind. */
	if (!member_waiter_wait(&waiter) || (member_health(member, &health, NULL) &&
					     health.state != CLUSTER_UNAVAILABLE && health.state != CLUSTER_REMOVED)) {
		keel_buffer_puts(error, "the cluster has a majority; use porcupinectl cluster remove for a lost node");
		return -EINVAL;
	}
	err = member_file_write(member->options.path, MEMBER_DIRECTORY, MEMBER_RECOVER, "", 0);
	if (err)
		keel_buffer_printf(error, "cannot write to %s/" MEMBER_DIRECTORY ": %s", member->options.path,
				   strerror(-err));
	return err;
}
