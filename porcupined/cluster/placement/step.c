// SPDX-License-Identifier: GPL-2.0-or-later
/* The steps by which the map's placement changes. */
#include <stdlib.h>

#include "porcupined/cluster/placement/map.h"

static unsigned shard_count_ready(const struct cluster_shard *shard)
{
	unsigned ready = 0;

	for (unsigned i = 0; i < shard->count; i++)
		ready += shard->replicas[i].state == CLUSTER_REPLICA_READY;
	return ready;
}

static bool replica_step(struct cluster_shard *shard, uint64_t index, const struct cluster_step *step)
{
	struct cluster_replica *replica = (struct cluster_replica *)cluster_shard_find_node(shard, step->node);

	if (step->type == CLUSTER_STEP_ADD) {
		if (replica || shard->count == CLUSTER_REPLICAS_MAX || index > UINT32_MAX)
			return false;
		shard->replicas[shard->count++] =
			(struct cluster_replica){ index << 32 | step->node, CLUSTER_REPLICA_JOINING };
		return true;
	}
	if (!replica)
		return false;
	if (step->type == CLUSTER_STEP_READY && replica->state == CLUSTER_REPLICA_JOINING) {
		replica->state = CLUSTER_REPLICA_READY;
	} else if (step->type == CLUSTER_STEP_LEAD && replica->state == CLUSTER_REPLICA_READY) {
		shard->leader = step->node;
	} else if (step->type == CLUSTER_STEP_RETIRE && replica->state != CLUSTER_REPLICA_LEAVING &&
		   shard_count_ready(shard) > (replica->state == CLUSTER_REPLICA_READY)) {
		replica->state = CLUSTER_REPLICA_LEAVING;
		if (shard->leader == step->node)
			shard->leader = 0;
	} else if (step->type == CLUSTER_STEP_DROP && replica->state == CLUSTER_REPLICA_LEAVING && shard->count > 1) {
		shard->count--;
		memmove(replica, replica + 1, (shard->count - (size_t)(replica - shard->replicas)) * sizeof(*replica));
	} else {
		return false;
	}
	return true;
}

static bool split_begin(struct cluster_map *map, struct cluster_shard *shard, uint16_t at)
{
	if (cluster_map_find_tiebreaker(map))
		return false;
	if (at <= shard->first || at > shard->last || shard_count_ready(shard) != shard->count)
		return false;
	shard->split_at = at;
	shard->split_group = map->next_group++;
	return true;
}

static enum cluster_result split_end(struct cluster_map *map, size_t at)
{
	struct cluster_shard *shards = realloc(map->shards, (map->shard_count + 1) * sizeof(*shards));
	struct cluster_shard *parent, *child;

	if (!shards)
		return CLUSTER_NO_MEMORY;
	map->shards = shards;
	parent = &shards[at];
	child = parent + 1;
	memmove(child, parent, (map->shard_count++ - at) * sizeof(*shards));
	child->group = parent->split_group;
	child->first = parent->split_at;
	parent->last = parent->split_at - 1;
	parent->split_group = child->split_group = 0;
	parent->split_at = child->split_at = 0;
	return CLUSTER_OK;
}

static bool node_step(struct cluster_map *map, struct cluster_node *node, enum cluster_step_type type)
{
	if (type != CLUSTER_STEP_FORGET) {
		node->replaced = type == CLUSTER_STEP_REPLACE;
		return true;
	}
	if (!node->leaving || cluster_shard_find_node(&map->root, node->id))
		return false;
	for (unsigned i = 0; i < map->shard_count; i++)
		if (cluster_shard_find_node(&map->shards[i], node->id))
			return false;
	map->node_count--;
	memmove(node, node + 1, (map->node_count - (size_t)(node - map->nodes)) * sizeof(*node));
	return true;
}

enum cluster_result cluster_map_step(struct cluster_map *map, uint64_t index, const struct cluster_step *step)
{
	struct cluster_node *node = (struct cluster_node *)cluster_map_find(map, step->node);
	struct cluster_shard *shard;
	bool done;

	if (step->type >= CLUSTER_STEP_REPLACE)
		return node && node_step(map, node, step->type) ? CLUSTER_OK : CLUSTER_BAD_STEP;
	shard = (struct cluster_shard *)cluster_map_find_group(map, step->group);
	if (!shard)
		return CLUSTER_BAD_STEP;
	if (step->type == CLUSTER_STEP_SPLIT_END)
		return shard->split_group && shard != &map->root ? split_end(map, (size_t)(shard - map->shards))
								 : CLUSTER_BAD_STEP;
	if (shard->split_group && step->type != CLUSTER_STEP_LEAD)
		return CLUSTER_BAD_STEP;
	if (step->type == CLUSTER_STEP_SPLIT)
		done = shard != &map->root && split_begin(map, shard, step->bucket);
	else
		done = node && replica_step(shard, index, step);
	return done ? CLUSTER_OK : CLUSTER_BAD_STEP;
}
