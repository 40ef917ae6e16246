// SPDX-License-Identifier: GPL-2.0-or-later
/* The root group's machine, and its leader's plans, as in porcupined/cluster/member/membership/root.c. */
#include "tests/sim/cluster/world.h"

#define PLAN_NODES_PER_MS 2
#define CHANGE_PREFIX_SIZE 16

struct root_request {
	struct shard_request request;
	struct keel_buffer command;
};

void root_adopt(struct world_node *node, const struct world_map *map)
{
	if (map->map.index <= node->map->map.index)
		return;
	node->map = map;
	node->map_changed = true;
	node->tick_time = 0;
}

static void steps_count(struct world *world, const struct cluster_command *command)
{
	static const char *const names[] = { "",      "add",       "ready",   "retire", "drop",  "lead",
					     "split", "split end", "replace", "return", "forget" };

	for (const struct cluster_step *step = command->steps; step < command->steps + command->step_count; step++) {
		world_trace(world, "map %" PRIu64 ": %s, group %" PRIu64 ", node %" PRIu64, world->latest->map.index,
			    names[step->type], step->group, step->node);
		world->counters.moves += step->type == CLUSTER_STEP_DROP;
		world->counters.replacements += step->type == CLUSTER_STEP_REPLACE;
		world->counters.returns += step->type == CLUSTER_STEP_RETURN;
		world->counters.departures += step->type == CLUSTER_STEP_FORGET;
	}
}

/* Returns the version that the command makes of the node's map, or NULL if it is refused. */
static const struct world_map *command_apply(struct world_node *node, uint64_t index, const void *data, size_t len)
{
	struct world *world = node->world;
	const unsigned known = world->node_count;
	struct cluster_command command;
	enum cluster_result result;
	struct cluster_map map;

	if (!cluster_command_decode(&command, data, len) || cluster_map_copy(&map, &node->map->map))
		abort();
	result = command.type == CLUSTER_JOIN && known == world->settings.node_limit
			 ? CLUSTER_NODES
			 : cluster_map_apply(&map, index, &command);
	if (result == CLUSTER_BAD_STEP)
		world_violate(world, "the planner's steps do not fit map %" PRIu64, map.index);
	else if (result == CLUSTER_OK && node->map != world->latest)
		world_violate(world, "node %" PRIu64 " forks the map at index %" PRIu64, node->id, index);
	if (result != CLUSTER_OK || !world_ok(world)) {
		cluster_map_free(&map);
		return NULL;
	}
	world_map_add(world, &map);
	steps_count(world, &command);
	if (command.type != CLUSTER_STEPS)
		world_trace(world, "map %" PRIu64 ": command %d, node %" PRIu64, index, command.type, command.node.id);
	world->counters.joins += command.type == CLUSTER_JOIN;
	world->counters.drains += command.type == CLUSTER_DRAIN;
	if (world->node_count > known)
		node_boot(&world->nodes[known]);
	if (world->on_map)
		world->on_map(world);
	return world->latest;
}

static void root_end(void *context, struct shard_request *own, int error)
{
	struct root_request *request = (struct root_request *)own;

	((struct world_replica *)context)->node->root_busy = false;
	keel_buffer_free(&request->command);
	free(request);
}

static void change_send(struct world_replica *root, uint64_t index, size_t len)
{
	struct replica_status status = { 0 };

	if (root->shard)
		shard_status(root->shard, &status);
	for (unsigned n = 0; status.role == REPLICA_LEADER && n < root->node->world->node_count; n++)
		link_send(root->node, n, LINK_CHANGE, &index, sizeof(index),
			  PEER_HEADER_SIZE + CHANGE_PREFIX_SIZE + len);
}

static int root_apply(void *context, uint64_t index, const void *data, size_t len, struct shard_request *own)
{
	struct world_replica *root = context;
	struct world_node *node = root->node;
	const struct world_map *version = NULL;

	index += node->world->root_base;
	if (index > node->map->map.index)
		version = node->world->maps[index] ? node->world->maps[index] : command_apply(node, index, data, len);
	if (version) {
		if (version->before != node->map->map.index)
			world_violate(node->world, "node %" PRIu64 " skips a version of the map", node->id);
		root_adopt(node, version);
		change_send(root, index, len);
	}
	if (own)
		root_end(root, own, 0);
	return 0;
}

/* The copy has replaced the map already. */
static int root_install(void *context, uint64_t index)
{
	return 0;
}

const struct shard_ops root_ops = {
	root_apply, root_end, copy_request, root_install, link_send_raft, link_send_forward
};

bool root_submit(struct world_node *node, const struct cluster_command *command)
{
	struct world_replica *root = group_find(node, CLUSTER_ROOT_GROUP);
	struct root_request *request;

	if (!root || !root->shard)
		return false;
	request = world_calloc(1, sizeof(*request));
	if (cluster_command_encode(command, &request->command))
		abort();
	request->request =
		(struct shard_request){ request->command.data, request->command.len, node->now + CALL_TIMEOUT_MS };
	root->dirty = node->root_busy = true;
	shard_submit(root->shard, &request->request);
	return true;
}

static uint64_t root_term_led(const struct world_node *node)
{
	const struct world_replica *root = group_find(node, CLUSTER_ROOT_GROUP);
	struct replica_status status = { 0 };

	if (root && root->shard)
		shard_status(root->shard, &status);
	return status.role == REPLICA_LEADER ? status.term : 0;
}

void root_tick(struct world_node *node)
{
	struct cluster_command command;

	if (node->root_busy || !node->plan_due || node->now < node->plan_time || !root_term_led(node))
		return;
	node->plan_due = false;
	node->plan_time = node->now + node->map->map.node_count / PLAN_NODES_PER_MS;
	if (!cluster_plan(&node->map->map, status_view(node), &node->world->settings.policy, &command) &&
	    command.step_count)
		root_submit(node, &command);
}
