// SPDX-License-Identifier: GPL-2.0-or-later
/* The root group's machine, the map, and the steps by which the groups follow it. */
#include "porcupined/member/state.h"

int member_map_copy(struct member *member, struct cluster_map *map)
{
	int err;

	pthread_mutex_lock(&member->lock);
	err = cluster_map_copy(map, &member->map);
	pthread_mutex_unlock(&member->lock);
	return err;
}

static void map_log_changes(const struct cluster_map *from, const struct cluster_map *to, const char *event)
{
	for (unsigned i = 0; i < to->node_count; i++)
		if (!cluster_map_find(from, to->nodes[i].id))
			keel_log(KEEL_LOG_NOTICE, event, "name", to->nodes[i].name, "address", to->nodes[i].address,
				 NULL);
}

/* The table of peers follows at the end of the round, when no link is delivering a frame. */
int member_map_adopt(struct member *member, struct cluster_map *map)
{
	const struct cluster_map old = member->map;
	int err;

	if (map->index <= member->map.index)
		return 0;
	err = member_map_save(member->options.path, MEMBER_DIRECTORY, map);
	if (err) {
		member_fail(member, "cannot write the cluster map: %s", strerror(-err));
		return err;
	}
	map_log_changes(&member->map, map, "cluster: node added");
	map_log_changes(map, &member->map, "cluster: node removed");
	pthread_mutex_lock(&member->lock);
	member->map = *map;
	pthread_mutex_unlock(&member->lock);
	*map = old;
	member->version = cluster_map_version(&member->map);
	member->tick_time = 0;
	return 0;
}

int member_root_apply(void *group, uint64_t index, const void *data, size_t len, struct shard_request *own)
{
	struct member *member = ((struct member_group *)group)->member;
	KEEL_CLEANUP(cluster_map_free) struct cluster_map map = { 0 };
	struct cluster_command command;
	int result = -ETIMEDOUT; /* if a peer has sent a later map, the result is lost */

	if (index > member->map.index) {
		int err;

		if (!cluster_command_decode(&command, data, len))
			return -EPROTONOSUPPORT;
		result = cluster_map_copy(&map, &member->map) ? CLUSTER_NO_MEMORY
							      : (int)cluster_map_apply(&map, index, &command);
		err = result == CLUSTER_NO_MEMORY ? -ENOMEM : member_map_adopt(member, &map);
		if (err)
			return err;
	}
	if (own)
		member_root_end(group, own, result);
	return 0;
}

void member_root_end(void *group, struct shard_request *own, int error)
{
	member_request_end(CONTAINER_OF(own, struct member_request, request), error);
}

static void root_submit(struct member *member, const struct cluster_command *command,
			const struct store_command_call *call)
{
	struct keel_buffer data = { 0 };

	if (command && cluster_command_encode(command, &data)) {
		keel_buffer_free(&data);
		call->done(call->arg, -ENOMEM);
		return;
	}
	member_submit(member, ROOT, &data, call);
}

int member_root_submit(struct member *member, const struct cluster_command *command)
{
	struct member_waiter waiter;
	const struct store_command_call call = member_waiter_init(&waiter);
	int result;

	member->root_waiters++;
	root_submit(member, command, &call);
	result = member_waiter_wait(&waiter);
	member->root_waiters--;
	return result;
}

/* ---- upkeep ---- */

void member_describe_self(const struct member_options *options, struct cluster_node *node)
{
	*node = (struct cluster_node){ .version = STORE_COMMAND_VERSION };
	memcpy(node->name, options->name, sizeof(node->name));
	memcpy(node->host, options->host, sizeof(node->host));
	memcpy(node->address, options->address, sizeof(node->address));
}

static void upkeep_done(void *member, int result)
{
	((struct member *)member)->root_busy = false;
}

static void upkeep_submit(struct member *member, const struct cluster_command *command)
{
	if (member->root_busy)
		return;
	member->root_busy = true;
	root_submit(member, command, &(struct store_command_call){ .done = upkeep_done, .arg = member });
}

static void self_update(struct member *member)
{
	const struct cluster_node *listed = cluster_map_find(&member->map, member->id);
	struct cluster_command command = { .type = CLUSTER_UPDATE };

	member_describe_self(&member->options, &command.node);
	command.node.id = member->id;
	if (listed && (listed->version != command.node.version || strcmp(listed->host, command.node.host) != 0 ||
		       strcmp(listed->address, command.node.address) != 0))
		upkeep_submit(member, &command);
}

static void group_reconcile(struct member *member, struct shard *shard, const struct replica_status *status)
{
	struct shard_node nodes[CLUSTER_NODES_MAX + REPLICA_MEMBERS_MAX];
	unsigned count = 0;

	for (unsigned i = 0; i < status->configuration.count; i++)
		if (cluster_map_has_removed(&member->map, status->configuration.members[i].id))
			nodes[count++] = (struct shard_node){ status->configuration.members[i].id, .leaving = true };
	for (unsigned i = 0; i < member->map.node_count; i++) {
		const struct cluster_node *node = &member->map.nodes[i];
		const struct member_peer *peer = member_peer_find(member, node->id);

		/* A node that is still copying the mail votes in no group: its loss must not stop the root group. */
		nodes[count++] = (struct shard_node){ node->id, node->leaving,
						      !peer || (member_peer_is_up(peer) &&
								!(peer->status & (STATUS_FAILED | STATUS_JOINING))) };
	}
	shard_reconcile(shard, nodes, count, member->now);
}

static bool group_has_dropped(const struct replica_status *status, uint64_t id)
{
	return status->leader && status->configuration.index <= status->commit &&
	       !replica_configuration_find(&status->configuration, id);
}

void member_root_tick(struct member *member)
{
	struct replica_status status[GROUPS];

	for (unsigned which = 0; which < GROUPS; which++) {
		if (!member->groups[which].shard)
			return;
		shard_status(member->groups[which].shard, &status[which]);
		group_reconcile(member, member->groups[which].shard, &status[which]);
	}
	/* The mail shard's leader has the newest view of that shard, and a leaving node never stays its leader. */
	for (unsigned i = 0; status[MAIL].role == REPLICA_LEADER && i < member->map.node_count; i++) {
		const struct cluster_node *node = &member->map.nodes[i];

		if (node->leaving && group_has_dropped(&status[ROOT], node->id) &&
		    group_has_dropped(&status[MAIL], node->id))
			upkeep_submit(member, &(struct cluster_command){ .type = CLUSTER_REMOVE, .node.id = node->id });
	}
	self_update(member);
}
