// SPDX-License-Identifier: GPL-2.0-or-later
/* The random scenario: mail, administration and faults for some seconds, and then the cluster must put itself right. */
#include "tests/sim/cluster/chaos.h"

#include "tests/sim/cluster/model.h"

#define CHAOS_US (10 * SECOND)
#define RECOVERY_US (120 * SECOND)
#define NODES_MAX 10

static unsigned chaos_pick(struct world *world, unsigned a, unsigned b, unsigned c)
{
	const unsigned choices[] = { a, b, c };

	return choices[random_range(&world->random, 0, 2)];
}

static struct world_node *node_pick(struct world *world)
{
	struct world_node *node = &world->nodes[random_range(&world->random, 0, world->node_count - 1)];

	node->now = (world->now + node->clock_offset) / MS;
	return node;
}

/* A quarter of the faults hit the root group's leader. */
static struct world_node *victim_pick(struct world *world)
{
	struct world_node *leader = random_permille(&world->random, 250) ? root_leader(world) : NULL;

	return leader ? leader : node_pick(world);
}

static struct world_replica *replica_pick(struct world *world)
{
	struct world_node *node = node_pick(world);
	struct world_replica *replica = node->count ? node->replicas[random_range(&world->random, 0, node->count - 1)]
						    : NULL;

	return replica && replica->shard && node->paused_until <= world->now ? replica : NULL;
}

/* ---- The administrator ---- */

static void admin_submit(struct world *world, const struct cluster_command *command)
{
	struct world_node *leader = root_leader(world);

	if (leader && root_submit(leader, command))
		node_wake(leader);
}

static void chaos_join(struct world *world)
{
	struct cluster_command command = { CLUSTER_TOKEN, .token.expires = 1, .node = world->latest->map.nodes[0] };
	const unsigned name = (unsigned)random_next(&world->random);

	memcpy(command.token.digest, &name, sizeof(name));
	command.node.leaving = command.node.draining = command.node.replaced = false;
	snprintf(command.node.name, sizeof(command.node.name), "n%u", name);
	snprintf(command.node.address, sizeof(command.node.address), "n%u:1", name);
	if (command.node.zone[0])
		snprintf(command.node.zone, sizeof(command.node.zone), "z%u", name % 3);
	admin_submit(world, &command);
	command.type = CLUSTER_JOIN;
	admin_submit(world, &command);
}

/* The first three nodes stay, so that every node can learn of the others and a group can keep three voters. */
static bool node_is_spare(const struct world_node *node)
{
	return node->number >= 3 || (node->number && node->world->settings.policy.replicas < 3);
}

static void chaos_drain(struct world *world)
{
	const struct world_node *node = node_pick(world);
	const struct cluster_node *listed = cluster_map_find(&world->latest->map, node->id);

	if (listed && node_is_spare(node))
		admin_submit(world, &(struct cluster_command){
					    CLUSTER_DRAIN, .node = { .id = node->id, .draining = !listed->draining } });
}

static void chaos_leave(struct world *world)
{
	const struct world_node *node = node_pick(world);

	if (node_is_spare(node))
		admin_submit(world, &(struct cluster_command){ CLUSTER_LEAVE, .node.id = node->id });
}

static void nodes_dismiss(struct world *world)
{
	for (struct world_node *node = world->nodes; node < world->nodes + world->node_count; node++) {
		if (!node->gone && cluster_map_has_removed(&world->latest->map, node->id)) {
			node->gone = true;
			node_crash(node, false);
		}
	}
}

/* ---- Faults ---- */

/* Whether the group has three ready replicas with state, and none that is lost. It must then survive any one loss. */
static bool group_is_whole(const struct world *world, const struct cluster_shard *shard)
{
	unsigned ready = 0;

	for (unsigned i = 0; i < shard->count; i++) {
		const struct world_node *node = world_node(world, shard->replicas[i].id);
		const struct world_replica *replica = group_find(node, shard->group);
		const bool stored = replica && replica->id == shard->replicas[i].id &&
				    (replica->stored || shard->group == CLUSTER_ROOT_GROUP);

		if (node->gone || (replica && replica->damaged))
			return false;
		ready += shard->replicas[i].state == CLUSTER_REPLICA_READY && stored;
	}
	return ready >= 3;
}

static bool cluster_is_whole(const struct world *world)
{
	const struct cluster_map *map = &world->latest->map;

	for (unsigned i = 0; i < map->shard_count; i++)
		if (!group_is_whole(world, &map->shards[i]))
			return false;
	return world->settings.policy.replicas >= 3 && group_is_whole(world, &map->root);
}

static void chaos_death(struct world *world)
{
	struct world_node *node = victim_pick(world);

	if (node->gone || !cluster_is_whole(world) || !node_is_spare(node))
		return;
	world_trace(world, "node %" PRIu64 " dies", node->id);
	node->gone = true;
	node_crash(node, true);
	world->counters.deaths++;
}

static void chaos_damage(struct world *world)
{
	struct world_replica *replica = replica_pick(world);

	if (!replica || !replica->open || !cluster_is_whole(world))
		return;
	world_trace(world, "group %" PRIu64 " is damaged on node %" PRIu64, replica->group, replica->node->id);
	replica->damaged = true;
	world->counters.damages++;
}

static void chaos_crash(struct world *world)
{
	struct world_node *node = victim_pick(world);
	const unsigned longest = chaos_pick(world, 20 * MS, 600 * MS, 6 * SECOND);
	const bool power = random_permille(&world->random, 500);

	node_restart(node, power, random_range(&world->random, 1, longest));
}

static void chaos_blackout(struct world *world)
{
	for (unsigned n = 0; n < world->node_count; n++)
		node_restart(&world->nodes[n], true, random_range(&world->random, 1, SECOND));
}

static void chaos_disk_error(struct world *world)
{
	struct world_node *node = victim_pick(world);

	node->disk.fail_countdown = random_range(&world->random, 1, 8);
}

static void chaos_pause(struct world *world)
{
	struct world_node *node = victim_pick(world);

	node->paused_until = world->now + random_range(&world->random, 1, 3 * SECOND);
	world_trace(world, "node %" PRIu64 " pauses for %" PRIu64 " ms", node->id,
		    (node->paused_until - world->now) / MS);
}

static void chaos_partition(struct world *world)
{
	const unsigned kind = random_range(&world->random, 0, 3), victim = 1u << victim_pick(world)->number;
	const unsigned side = kind ? victim : random_range(&world->random, 0, (1u << NODES_MAX) - 1);

	for (unsigned n = 0; n < NODES_MAX; n++)
		world->cuts[n] = side >> n & 1 ? (kind == 2 ? 0 : ~side) : (kind == 3 ? 0 : side);
	world->counters.partitions++;
	world_trace(world, "partition of kind %u, side %#x", kind, side);
}

static void chaos_heal(struct world *world)
{
	memset(world->cuts, 0, NODES_MAX * sizeof(*world->cuts));
}

/* Without entries for the other replicas, one that lags gets a copy, and so may miss a split. */
static void chaos_checkpoint(struct world *world)
{
	struct world_replica *replica = replica_pick(world);

	if (replica && (replica->open || replica->group == CLUSTER_ROOT_GROUP)) {
		store_checkpoint(replica, false);
		node_wake(replica->node);
	}
}

static const struct {
	void (*run)(struct world *world);
	unsigned permille; /* per step, in a run that enables the action fully */
} chaos_actions[] = {
	{ chaos_join, 12 },  { chaos_drain, 8 },      { chaos_leave, 4 },        { chaos_death, 10 },
	{ chaos_damage, 8 }, { chaos_crash, 25 },     { chaos_blackout, 1 },     { chaos_disk_error, 10 },
	{ chaos_pause, 8 },  { chaos_partition, 10 }, { chaos_checkpoint, 900 },
};

#define ACTION_COUNT (sizeof(chaos_actions) / sizeof(chaos_actions[0]))

/* ---- Recovery ---- */

static const char *shard_fault(struct world *world, const struct cluster_shard *shard, unsigned eligible)
{
	const unsigned replicas = world->settings.policy.replicas;

	if (shard->count < (eligible < replicas ? eligible : replicas) ||
	    (eligible >= replicas && shard->count > replicas))
		return "a shard has the wrong number of replicas";
	for (unsigned i = 0; i < shard->count; i++) {
		const struct world_node *node = world_node(world, shard->replicas[i].id);
		const struct world_replica *replica = group_find(node, shard->group);

		if (eligible >= replicas && (node->gone || cluster_map_find(&world->latest->map, node->id)->draining))
			return "a dead or drained node keeps a replica";
		if (node->gone)
			continue;
		if (!replica || !replica->open || replica->position != store_length(world, shard->group))
			return "a replica lacks mail";
		if (replica->damaged && eligible >= replicas)
			return "a replica stays damaged";
		if (world->groups[shard->group].first != shard->first || store_last(replica) != shard->last)
			return "a replica's buckets are not those of the map";
	}
	return NULL;
}

/* NULL if the cluster is as it should be. */
static const char *cluster_fault(struct world *world)
{
	const struct cluster_map *map = &world->latest->map;
	struct world_node *leader = root_leader(world);
	const char *fault = NULL;
	unsigned eligible = 0;

	if (!leader || leader->map != world->latest)
		return "the root group has no leader";
	for (unsigned i = 0; i < map->node_count; i++) {
		const struct world_node *node = world_node(world, map->nodes[i].id);
		const unsigned listed = world->latest->starts[node->number + 1] - world->latest->starts[node->number];

		if (map->nodes[i].leaving || map->nodes[i].replaced != node->gone)
			return "a node has not left, returned or been replaced";
		if (!node->gone && (node->map != world->latest || node->splits.len ||
				    node->count != listed + (cluster_shard_find_node(&map->root, node->id) != NULL)))
			return "a node has an old map, or other replicas than the map lists";
		eligible += !node->gone && !map->nodes[i].draining;
	}
	for (unsigned i = 0; !fault && i < map->shard_count; i++)
		fault = shard_fault(world, &map->shards[i], eligible);
	if (!fault && eligible > world->settings.policy.replicas &&
	    map->shard_count < eligible * world->settings.policy.shards_per_node)
		return "shards have not split";
	if (!fault && !cluster_plan_is_balanced(map, status_view(leader), &world->settings.policy))
		return "the cluster is not balanced";
	return fault || !world->open_calls ? fault : "a call has not ended";
}

static void cluster_dump(struct world *world)
{
	for (const struct world_node *node = world->nodes; node < world->nodes + world->node_count; node++)
		for (const struct cluster_row *row = node->report.rows;
		     row && row < node->report.rows + node->report.count; row++)
			world_trace(world,
				    "node %" PRIu64 ", map %" PRIu64 ": group %" PRIu64 " replica %" PRIx64
				    " flags %#x term %" PRIu64 " applied %" PRIu64 " last %u members %#x voters %#x",
				    node->id, node->report.map_index, row->group, row->replica, row->flags, row->term,
				    row->applied, row->last, row->members, row->voters);
}

static void cluster_expect_rest(struct world *world)
{
	const uint64_t end = world->now + RECOVERY_US;

	for (const char *fault; world_ok(world) && (fault = cluster_fault(world));) {
		if (world->now >= end) {
			cluster_dump(world);
			world_violate(world, "long after the last fault, %s", fault);
		}
		world_run(world, 100 * MS);
		nodes_dismiss(world);
	}
}

static void cluster_expect_recovery(struct world *world)
{
	struct world_settings *settings = &world->settings;
	uint64_t expected;

	world_trace(world, "faults end");
	chaos_heal(world);
	settings->loss = settings->long_delay = settings->slow_disk = settings->copy_failure = 0;
	settings->slow_open = settings->rate = 0;
	for (struct world_node *node = world->nodes; node < world->nodes + world->node_count; node++) {
		node->disk.fail_countdown = 0;
		if (node->disk.failed)
			node_crash(node, false);
		node_boot(node);
	}
	cluster_expect_rest(world);
	/* Every shard takes mail, and a read before it finds all earlier mail. */
	expected = world->counters.mails + world->latest->map.shard_count;
	for (unsigned i = 0; i < world->latest->map.shard_count;) {
		struct world_node *node = node_pick(world);

		if (!node->gone) {
			mail_send(node, world->latest->map.shards[i++].last);
			node_wake(node);
		}
	}
	cluster_expect_rest(world);
	if (world->counters.mails != expected)
		world_violate(world, "a mail fails without faults");
}

/* ---- A run ---- */

static void settings_pick(struct world *world)
{
	struct world_settings *settings = &world->settings;

	settings->policy.replicas = random_permille(&world->random, 700) ? 3 : chaos_pick(world, 1, 2, 5);
	settings->policy.shards_per_node = chaos_pick(world, 1, 1, 2);
	settings->policy.copies_per_node = chaos_pick(world, 1, 2, 4);
	settings->policy.replace_after_ms = chaos_pick(world, 500, 2000, 4000);
	settings->segment_bytes = chaos_pick(world, 2048, 8192, 65536);
	settings->copy_rate = (uint64_t)chaos_pick(world, 8, 32, 1000) << 20;
	settings->rate = chaos_pick(world, 10, 30, 80);
	settings->network_us = chaos_pick(world, 200, 3 * MS, 15 * MS);
	settings->disk_us = chaos_pick(world, 500, 5 * MS, 20 * MS);
	settings->loss = chaos_pick(world, 0, 10, 80);
	settings->long_delay = chaos_pick(world, 0, 0, 2);
	settings->slow_disk = chaos_pick(world, 0, 2, 10);
	settings->copy_failure = chaos_pick(world, 0, 100, 500);
	settings->slow_open = chaos_pick(world, 0, 100, 500);
}

/* A run starts from one node, from a balanced cluster, or from one whose first splits and moves are due. */
static void cluster_found(struct world *world)
{
	const unsigned nodes = random_permille(&world->random, 150) ? 1 : random_range(&world->random, 3, 7);
	struct model *model = model_alloc(nodes, chaos_pick(world, 0, 0, 3));

	model->policy = world->settings.policy;
	model->policy.shards_per_node *= random_permille(&world->random, 400);
	if (nodes > 1)
		model_settle(model, 200);
	world_populate(world, 1000);
	world_found(world, &model->map);
	model_free(model);
}

struct world *chaos_run(uint64_t seed, bool tracing)
{
	const struct world_settings settings = { .node_limit = NODES_MAX, .account_bytes = 8000, .mail_bytes = 4700 };
	struct world *world = world_alloc(&settings, seed);
	uint32_t cuts[NODES_MAX] = { 0 };
	unsigned rates[ACTION_COUNT];

	world->tracing = tracing;
	world->cuts = cuts;
	/* Each run leaves some actions out, so that the others reach states that a mix of all would prevent. */
	for (size_t i = 0; i < ACTION_COUNT; i++)
		rates[i] = chaos_pick(world, 0, (chaos_actions[i].permille + 2) / 3, chaos_actions[i].permille);
	settings_pick(world);
	world_trace(world, "%u replicas, %u shards per node", world->settings.policy.replicas,
		    world->settings.policy.shards_per_node);
	cluster_found(world);
	mail_start(world);
	while (world_ok(world) && world->now < CHAOS_US) {
		world_run(world, random_range(&world->random, 0, 40 * MS));
		nodes_dismiss(world);
		for (size_t i = 0; world_ok(world) && i < ACTION_COUNT; i++)
			if (random_permille(&world->random, rates[i]))
				chaos_actions[i].run(world);
		if (world->node_count < 4 && random_permille(&world->random, 30))
			chaos_join(world);
		if (random_permille(&world->random, 10))
			chaos_heal(world);
	}
	if (world_ok(world))
		cluster_expect_recovery(world);
	world->cuts = NULL;
	return world;
}
