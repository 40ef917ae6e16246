// SPDX-License-Identifier: GPL-2.0-or-later
/* The root group's machine, the way of the map to all nodes, and the leader's plans. */
#include <unistd.h>

#include "porcupined/cluster/member/membership/safety.h"
#include "porcupined/cluster/member/membership/settings.h"
#include "porcupined/cluster/member/state.h"
#include "tools/lib/keel/cursor.h"

#define PLAN_NODES_PER_MS 2 /* planning takes longer in a large cluster, and happens less often */
#define MAP_POLL_US 10000

int member_map_copy(struct member *member, struct cluster_map *map)
{
	int err;

	pthread_mutex_lock(&member->lock);
	err = cluster_map_copy(map, &member->map);
	pthread_mutex_unlock(&member->lock);
	return err;
}

static void node_log(const struct cluster_node *node, const char *event)
{
	keel_log(KEEL_LOG_NOTICE, event, "name", node->name, "address", node->address, NULL);
}

static void map_log_changes(const struct cluster_map *from, const struct cluster_map *to)
{
	for (unsigned i = 0; i < to->node_count; i++) {
		const struct cluster_node *node = &to->nodes[i], *before = cluster_map_find(from, node->id);

		if (!before)
			node_log(node, "cluster: node added");
		else if (before->replaced != node->replaced)
			node_log(node, node->replaced ? "cluster: replacing a silent node" : "cluster: node returned");
	}
	for (unsigned i = 0; i < from->node_count; i++)
		if (!cluster_map_find(to, from->nodes[i].id))
			node_log(&from->nodes[i], "cluster: node removed");
}

/* The table of peers follows in the next round, when no link is delivering a frame. */
int member_map_adopt(struct member *member, struct cluster_map *map)
{
	int err;

	member_check_thread(member);
	if (map->index <= member->map.index)
		return 0;
	err = member_map_persist(member, map);
	if (err == -EAGAIN)
		return err;
	if (!err)
		err = member_view_switch(member, map);
	if (err) {
		member_fail(member, "cannot write the cluster map: %s", strerror(-err));
		return err;
	}
	map_log_changes(map, &member->map);
	member_refound_note(member);
	member_authority_review(member, map);
	member_addresses_review(member, map);
	if (member_settings_differ(map, &member->map))
		member->options.directory_changed(member->options.arg);
	member->peers.outdated = member->routes_changed = true;
	member->tick_time = 0;
	return 0;
}

/* Returns an enum cluster_result, or -errno for a local error. */
static int command_apply(struct member *member, uint64_t index, const void *data, size_t len)
{
	KEEL_CLEANUP(cluster_map_free) struct cluster_map map = { 0 };
	struct cluster_command command;
	enum cluster_result result;
	int err;

	keel_assert(index > member->map.index);
	if (!cluster_command_decode(&command, data, len))
		return -EPROTONOSUPPORT;
	result = cluster_map_copy(&map, &member->map) ? CLUSTER_NO_MEMORY : cluster_map_apply(&map, index, &command);
	err = result == CLUSTER_NO_MEMORY ? -ENOMEM : member_map_adopt(member, &map);
	return err ? err : (int)result;
}

/* A change is the index of the map that it applies to, its own index, and the command. */
static void change_send(struct member_group *root, uint64_t before, const void *data, size_t len)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer body = { 0 };
	struct member *member = root->member;
	struct replica_status status;

	shard_status(root->shard, &status);
	if (status.role != REPLICA_LEADER)
		return;
	keel_buffer_le64(&body, before);
	keel_buffer_le64(&body, member->map.index);
	keel_buffer_append(&body, data, len);
	for (unsigned i = 0; !body.failed && i < member->peers.count; i++)
		member_peer_send(member->peers.all[i], PEER_CHANGE, body.data, body.len);
}

/* Either could overtake a command whose result an operator is waiting for. */
bool member_change_receive(struct member *member, const struct peer_frame *frame)
{
	struct keel_cursor in;
	uint64_t before, index;

	member_check_thread(member);
	keel_cursor_init(&in, frame->body, frame->len);
	before = keel_cursor_le64(&in);
	index = keel_cursor_le64(&in);
	if (!keel_cursor_ok(&in) || index <= before)
		return false;
	if (before == member->map.index && !member->root.waiters)
		command_apply(member, index, frame->body + 2 * sizeof(index), keel_cursor_left(&in));
	return true;
}

bool member_map_receive(struct member *member, const struct peer_frame *frame)
{
	KEEL_CLEANUP(cluster_map_free) struct cluster_map map = { 0 };

	member_check_thread(member);
	if (!cluster_map_decode(&map, frame->body, frame->len) || map.store_base != member->store_base)
		return false;
	if (!member->root.waiters)
		member_map_adopt(member, &map);
	return true;
}

int member_root_apply(void *context, uint64_t index, const void *data, size_t len, struct shard_request *own)
{
	struct member_group *group = context;
	const uint64_t before = group->member->map.index;
	int result = -ETIMEDOUT; /* if a peer has sent a later map, the result is lost */

	member_check_thread(group->member);
	if (index > before) {
		result = command_apply(group->member, index, data, len);
		if (result < 0)
			return result;
		if (result == CLUSTER_OK && group->shard)
			change_send(group, before, data, len);
	}
	if (own)
		member_root_end(group, own, result);
	return 0;
}

void member_root_end(void *group, struct shard_request *own, int error)
{
	member_request_end(KEEL_CONTAINER_OF(own, struct member_request, request), error);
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
	member_submit(member, NULL, &data, call);
}

static int local_submit(struct member *member, const struct cluster_command *command)
{
	struct keel_completion completion;
	const struct store_command_call call = member_completion_call(&completion);
	int result;

	member->root.waiters++;
	root_submit(member, command, &call);
	result = keel_completion_wait(&completion);
	member->root.waiters--;
	return result;
}

static uint64_t map_index_get(struct member *member)
{
	uint64_t index;

	pthread_mutex_lock(&member->lock);
	index = member->closed ? UINT64_MAX : member->map.index;
	pthread_mutex_unlock(&member->lock);
	return index;
}

/* The question is a command, or empty for a barrier. The answer is the result and the index of the map. */
void member_root_answer(struct member *member, const void *question, size_t len, struct keel_buffer *answer)
{
	struct cluster_command command;
	const int result = len && !cluster_command_decode(&command, question, len)
				   ? CLUSTER_UPGRADING
				   : local_submit(member, len ? &command : NULL);
	const uint64_t index = map_index_get(member);

	keel_buffer_le32(answer, (uint32_t)(index == UINT64_MAX && result != -EAGAIN ? -ETIMEDOUT : result));
	keel_buffer_le64(answer, index);
}

unsigned member_root_nodes(struct member *member, uint64_t nodes[CLUSTER_REPLICAS_MAX])
{
	unsigned count = 0;

	pthread_mutex_lock(&member->lock);
	for (unsigned i = 0; i < member->map.root.count; i++) {
		const struct cluster_replica *replica = &member->map.root.replicas[i];
		const struct cluster_node *node = cluster_map_find(&member->map, cluster_replica_node(replica->id));

		if (replica->state == CLUSTER_REPLICA_READY && node->id != member->id &&
		    member->view.loads.sightings[node - member->map.nodes].up)
			nodes[count++] = node->id;
	}
	pthread_mutex_unlock(&member->lock);
	return count;
}

/* Returns when this node's map has the command, too. */
static int remote_submit(struct member *member, uint64_t node, const struct cluster_command *command, uint64_t deadline)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer question = { 0 };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer answer = { 0 };
	struct keel_cursor in;
	uint64_t index;
	int result;

	if (command && cluster_command_encode(command, &question))
		return -ENOMEM;
	result = member_ask(member, node, PEER_ROOT, question.len ? question.data : (const void *)"", question.len,
			    &answer);
	if (result)
		return result == -ENOTCONN ? -EAGAIN : result;
	keel_cursor_init(&in, answer.data, answer.len);
	result = (int)keel_cursor_le32(&in);
	index = keel_cursor_le64(&in);
	if (!keel_cursor_ok(&in) || result > CLUSTER_RESULT_MAX)
		return command ? -ETIMEDOUT : -EAGAIN;
	while (!result && map_index_get(member) < index) {
		if (member_clock() > deadline + member->options.timeout_ms)
			return -ETIMEDOUT;
		usleep(MAP_POLL_US);
	}
	return result;
}

static void sight_check(struct member *member, void *sees_all)
{
	*(bool *)sees_all = member_sees_all(member);
}

bool member_is_root(struct member *member)
{
	bool root = true;

	member_call(member, sight_check, &root);
	return root;
}

int member_root_submit(struct member *member, const struct cluster_command *command)
{
	const uint64_t deadline = member_clock() + member->options.timeout_ms;

	for (unsigned attempt = 0; !member_is_root(member); attempt++) {
		uint64_t nodes[CLUSTER_REPLICAS_MAX];
		const unsigned count = member_root_nodes(member, nodes);
		const int result = count ? remote_submit(member, nodes[attempt % count], command, deadline) : -EAGAIN;

		if (result != -EAGAIN || member_clock() >= deadline)
			return result;
		usleep(TICK_MS * 1000);
	}
	return local_submit(member, command);
}

/* ---- upkeep ---- */

void member_describe_self(const struct member_options *options, struct cluster_node *node)
{
	*node = (struct cluster_node){ .version = CLUSTER_VERSION_LATEST };
	memcpy(node->name, options->name, sizeof(node->name));
	memcpy(node->host, options->host, sizeof(node->host));
	memcpy(node->address, options->address, sizeof(node->address));
	memcpy(node->zone, options->zone, sizeof(node->zone));
}

static void names_set(struct member *member, void *arg)
{
	const struct member_options *options = arg;

	memcpy(member->options.host, options->host, sizeof(options->host));
	memcpy(member->options.address, options->address, sizeof(options->address));
}

void member_rename(struct member *member, struct member_options *options)
{
	member_call(member, names_set, options);
}

static void upkeep_done(void *arg, int result)
{
	struct member *member = arg;

	member_check_thread(member);
	keel_assert(member->root.busy);
	member->root.busy = false;
}

static void upkeep_submit(struct member *member, const struct cluster_command *command)
{
	keel_assert(!member->root.busy);
	member->root.busy = true;
	root_submit(member, command, &(struct store_command_call){ .done = upkeep_done, .arg = member });
}

struct update_task {
	struct member_task task;
	struct cluster_command command;
};

static void update_run(struct member_task *task)
{
	member_root_submit(task->member, &KEEL_CONTAINER_OF(task, struct update_task, task)->command);
}

static void update_done(struct member_task *task)
{
	task->member->root.update_time = task->member->now + SLOW_TICK_MS;
	free(KEEL_CONTAINER_OF(task, struct update_task, task));
}

/* Returns whether the map lacks something about this node, with the command that adds it. */
static bool update_plan(const struct member *member, struct cluster_command *command)
{
	const struct cluster_node *listed = cluster_map_find(&member->map, member->id);
	struct cluster_node *self = &command->node;

	if (!listed)
		return false;
	if (cluster_map_finish_oldest(&member->map, command))
		return true;
	*command = (struct cluster_command){ .type = CLUSTER_UPDATE };
	member_describe_self(&member->options, self);
	self->id = member->id;
	return listed->version != self->version || strcmp(listed->host, self->host) != 0 ||
	       strcmp(listed->address, self->address) != 0 || strcmp(listed->zone, self->zone) != 0;
}

static void self_update(struct member *member)
{
	struct cluster_command command;
	struct update_task *work;

	if (!update_plan(member, &command))
		return;
	work = malloc(sizeof(*work));
	if (!work)
		return;
	*work = (struct update_task){ .task = { .run = update_run, .done = update_done }, .command = command };
	if (member_task_start(member, &work->task, "map-update"))
		member->root.update_time = UINT64_MAX;
	else
		free(work);
}

void member_root_tick(struct member *member)
{
	const struct member_group *root = member_group_running(member, CLUSTER_ROOT_GROUP);
	struct cluster_command command;
	struct replica_status status;
	struct cluster_view view;

	member_check_thread(member);
	if (!member->error[0] && member->now >= member->root.update_time)
		self_update(member);
	member_authority_tick(member);
	member_redundancy_review(member);
	if (!root || member->root.busy || !member->root.plan_due || member->now < member->root.plan_time)
		return;
	member->root.plan_due = false;
	shard_status(root->shard, &status);
	if (status.role != REPLICA_LEADER)
		return;
	view = member_view(member);
	if (member_redundancy_record(member, &command) || member_safety_record(member, &command) ||
	    cluster_tiebreaker_dismiss(&view, &command)) {
		upkeep_submit(member, &command);
		return;
	}
	member->root.plan_time = member->now + member->map.node_count / PLAN_NODES_PER_MS;
	if (cluster_plan(&member->map, view.sightings, &member->options.policy, &command))
		return;
	if (command.step_count)
		upkeep_submit(member, &command);
}
