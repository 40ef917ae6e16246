// SPDX-License-Identifier: GPL-2.0-or-later
/* Copies of a group's state from its leader. All copies of a node in one direction share the copy rate. */
#include "tests/sim/cluster/world.h"

#define CHUNK_BYTES (UINT64_C(1) << 20)
#define FAILURE_US (100 * MS)

enum { SENDING, RECEIVING };

struct copy {
	uint64_t group, run;
	struct world_node *source;
	uint64_t source_run; /* 0 until the source has made its offer */
	uint64_t left, position;
	bool failed;
	const struct world_map *map;
	struct replica_message offer;
};

void copy_request(void *replica, uint64_t leader)
{
	((struct world_replica *)replica)->fetch_from = leader;
}

static void copy_end(struct world_replica *replica, const struct copy *copy)
{
	struct world_node *node = replica->node;
	uint64_t progress;

	replica->dirty = true;
	node_wake(node);
	if (copy->failed) {
		shard_fetch_end(replica->shard, NULL, 0, node->now);
		return;
	}
	world_trace(node->world, "node %" PRIu64 " has a copy of group %" PRIu64, node->id, replica->group);
	node->world->counters.copies++;
	if (replica->group == CLUSTER_ROOT_GROUP)
		root_adopt(node, copy->map);
	progress = replica->group == CLUSTER_ROOT_GROUP ? node->map->map.index
							: store_progress(replica, copy->position);
	if (!shard_fetch_end(replica->shard, &copy->offer, progress, node->now)) {
		replica->incoming_index = copy->offer.snapshot.index;
		replica->incoming_position = copy->position;
	}
}

static bool copy_offer(struct copy *copy, struct world_replica *source, const struct world_replica *replica)
{
	struct replica_status status;

	shard_status(source->shard, &status);
	if (!replica_configuration_find(&status.configuration, replica->id) ||
	    shard_offer(source->shard, replica->id, &copy->offer))
		return false;
	copy->source_run = source->run;
	copy->left = store_bytes(source);
	return true;
}

static uint64_t copy_pace(struct world_node *node, unsigned direction, uint64_t len)
{
	uint64_t *clock = &node->copy_clocks[direction];

	*clock = (*clock > node->world->now ? *clock : node->world->now) +
		 len * SECOND / node->world->settings.copy_rate;
	return *clock;
}

/* Returns the time of the next step. */
static uint64_t copy_transfer(struct copy *copy, struct world_replica *replica)
{
	const uint64_t len = copy->left < CHUNK_BYTES ? copy->left : CHUNK_BYTES;
	const uint64_t sent = copy_pace(copy->source, SENDING, len),
		       received = copy_pace(replica->node, RECEIVING, len);

	copy->left -= len;
	replica->fetched += len;
	replica->node->world->counters.copied_bytes += len;
	return sent > received ? sent : received;
}

static void copy_step(struct world *world, struct world_event *event)
{
	struct copy *copy = event->data;
	struct world_replica *replica = group_find(event->node, copy->group);
	struct world_replica *source = group_find(copy->source, copy->group);
	const bool first = !copy->source_run;
	uint64_t time = world->now + FAILURE_US;

	if (!replica || replica->run != copy->run)
		return;
	if (copy->failed || (!first && !copy->left)) {
		copy_end(replica, copy);
		return;
	}
	copy->failed = !source || !source->shard ||
		       (first ? !copy_offer(copy, source, replica) : source->run != copy->source_run);
	if (!copy->failed) {
		if (first) {
			copy->position = source->position;
			copy->map = copy->source->map;
		}
		time = copy_transfer(copy, replica);
	}
	world_schedule(world, time, *event);
	event->data = NULL;
}

void copy_start(struct world_replica *replica)
{
	struct world *world = replica->node->world;
	struct copy *copy = world_calloc(1, sizeof(*copy));

	*copy = (struct copy){ replica->group, replica->run, world_node(world, replica->fetch_from) };
	replica->fetch_from = replica->fetched = 0;
	replica->stuck_index = shard_boundary(replica->shard);
	world_schedule(world, world->now + UINT64_C(4) * world->settings.network_us,
		       (struct world_event){ .run = copy_step, .node = replica->node, .data = copy });
}
