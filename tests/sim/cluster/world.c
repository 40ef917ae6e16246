// SPDX-License-Identifier: GPL-2.0-or-later
/* Simulated time, and the versions of the map. */
#include "tests/sim/cluster/world.h"

void *world_calloc(size_t count, size_t size)
{
	void *memory = calloc(count ? count : 1, size);

	if (!memory)
		abort();
	return memory;
}

void world_append(struct keel_buffer *buffer, const void *data, size_t len)
{
	if (keel_buffer_append(buffer, data, len))
		abort();
}

void world_trace(struct world *world, const char *format, ...)
{
	va_list arguments;

	if (!world->tracing)
		return;
	printf("%9.3f ", (double)world->now / SECOND);
	va_start(arguments, format);
	vprintf(format, arguments);
	va_end(arguments);
	putchar('\n');
}

void world_violate(struct world *world, const char *format, ...)
{
	va_list arguments;

	if (!world_ok(world))
		return;
	va_start(arguments, format);
	vsnprintf(world->violation, sizeof(world->violation), format, arguments);
	va_end(arguments);
	world_trace(world, "VIOLATION: %s", world->violation);
}

/* ---- Events ---- */

static bool event_precedes(const struct world_event *a, const struct world_event *b)
{
	return a->time != b->time ? a->time < b->time : a->sequence < b->sequence;
}

void world_schedule(struct world *world, uint64_t time, struct world_event event)
{
	size_t at = world->events.len / sizeof(event);
	struct world_event *heap;

	event.time = time;
	event.sequence = world->sequence++;
	event.boot = event.node ? event.node->boot : 0;
	world_append(&world->events, &event, sizeof(event));
	heap = (struct world_event *)world->events.data;
	for (; at && event_precedes(&event, &heap[(at - 1) / 2]); at = (at - 1) / 2)
		heap[at] = heap[(at - 1) / 2];
	heap[at] = event;
}

static struct world_event event_pop(struct world *world)
{
	struct world_event *heap = (struct world_event *)world->events.data;
	const struct world_event first = heap[0];
	size_t count, at = 0;

	world->events.len -= sizeof(first);
	count = world->events.len / sizeof(first);
	for (size_t child = 1; child < count; child = 2 * at + 1) {
		if (child + 1 < count && event_precedes(&heap[child + 1], &heap[child]))
			child++;
		if (!event_precedes(&heap[child], &heap[count]))
			break;
		heap[at] = heap[child];
		at = child;
	}
	heap[at] = heap[count];
	return first;
}

void world_run(struct world *world, uint64_t duration)
{
	const uint64_t end = world->now + duration;

	while (world_ok(world) && world->events.len && ((struct world_event *)world->events.data)->time <= end) {
		struct world_event event = event_pop(world);

		world->now = event.time;
		if (event.node)
			event.node->now = (world->now + event.node->clock_offset) / MS;
		if (!event.node || event.boot == event.node->boot)
			event.run(world, &event);
		free(event.data);
	}
	world->now = end;
}

/* ---- Maps ---- */

static void node_create(struct world *world, uint64_t id, const struct world_map *map)
{
	struct world_node *node = &world->nodes[world->node_count];

	*node = (struct world_node){ .world = world, .number = world->node_count, .id = id, .slowness = 1, .map = map };
	node->clock_offset = random_range(&world->random, SECOND * 100, SECOND * 200);
	node->peers = world_calloc(world->settings.node_limit, sizeof(*node->peers));
	sim_disk_init(&node->disk, random_next(&world->random));
	world->numbers[id] = (uint16_t)world->node_count++;
}

static void map_index(struct world *world, struct world_map *version)
{
	const struct cluster_map *map = &version->map;
	unsigned *starts = world_calloc(world->settings.node_limit + 2, sizeof(*starts));

	version->groups = (const struct cluster_shard **)world_calloc(map->next_group, sizeof(void *));
	version->groups[CLUSTER_ROOT_GROUP] = &map->root;
	for (const struct cluster_shard *shard = map->shards; shard < map->shards + map->shard_count; shard++) {
		version->groups[shard->group] = shard;
		if (shard->split_group)
			version->groups[shard->split_group] = shard;
		for (unsigned i = 0; i < shard->count; i++)
			starts[world_node(world, shard->replicas[i].id)->number + 2]++;
	}
	for (unsigned n = 2; n < world->settings.node_limit + 2; n++)
		starts[n] += starts[n - 1];
	version->starts = starts;
	version->shards = world_calloc(starts[world->settings.node_limit + 1], sizeof(*version->shards));
	for (unsigned at = 0; at < map->shard_count; at++)
		for (unsigned i = 0; i < map->shards[at].count; i++)
			version->shards[starts[world_node(world, map->shards[at].replicas[i].id)->number + 1]++] = at;
	keel_buffer_clear(&world->scratch);
	cluster_map_encode(map, &world->scratch);
	version->size = world->scratch.len;
}

const struct world_map *world_map_add(struct world *world, struct cluster_map *map)
{
	struct world_map *version = world_calloc(1, sizeof(*version));

	if (map->index >= INDEXES_MAX)
		abort();
	version->map = *map;
	version->before = world->latest ? world->latest->map.index : 0;
	world->latest = world->maps[map->index] = version;
	for (unsigned i = 0; i < map->node_count; i++)
		if (map->nodes[i].id > version->before)
			node_create(world, map->nodes[i].id, version);
	map_index(world, version);
	return version;
}

/* ---- Lifecycle ---- */

struct world *world_alloc(const struct world_settings *settings, uint64_t seed)
{
	struct world *world = world_calloc(1, sizeof(*world));

	world->settings = *settings;
	world->random = seed;
	world->nodes = world_calloc(settings->node_limit, sizeof(*world->nodes));
	world->sightings = world_calloc(settings->node_limit, sizeof(*world->sightings));
	return world;
}

void world_populate(struct world *world, unsigned accounts)
{
	while (accounts--)
		world->accounts[1 + random_next(&world->random) % CLUSTER_BUCKETS]++;
	for (unsigned i = 1; i <= CLUSTER_BUCKETS; i++)
		world->accounts[i] += world->accounts[i - 1];
}

static void group_found(struct world *world, const struct cluster_shard *shard)
{
	struct replica_configuration founders = { .count = shard->count };

	world->groups[shard->group] = (struct world_group){ shard->first, shard->last };
	for (unsigned i = 0; i < shard->count; i++)
		founders.members[i] = (struct replica_member){ shard->replicas[i].id, true };
	for (unsigned i = 0; i < shard->count; i++)
		group_create(world_node(world, shard->replicas[i].id), shard->group, shard->replicas[i].id, &founders)
			->stored = true;
}

void world_found(struct world *world, const struct cluster_map *map)
{
	struct cluster_map copy;

	if (cluster_map_copy(&copy, map))
		abort();
	/* The map is older than every entry of the new root group. */
	world->root_base = map->index - REPLICA_BOOTSTRAP_INDEX;
	map = &world_map_add(world, &copy)->map;
	for (unsigned n = 0; n < world->node_count; n++)
		node_boot(&world->nodes[n]);
	group_found(world, &map->root);
	for (unsigned i = 0; i < map->shard_count; i++)
		group_found(world, &map->shards[i]);
	for (struct world_node *node = world->nodes; node < world->nodes + world->node_count; node++) {
		journal_commit(node->journal);
		status_assume(node);
	}
}

static void node_free(struct world_node *node)
{
	node_crash(node, false);
	for (unsigned i = 0; i < node->count; i++)
		free(node->replicas[i]);
	free((void *)node->replicas);
	keel_buffer_free(&node->splits);
	sim_disk_erase(&node->disk);
}

void world_free(struct world *world)
{
	const uint64_t last = world->latest ? world->latest->map.index : 0;

	world->tracing = false;
	for (unsigned n = 0; n < world->node_count; n++)
		node_free(&world->nodes[n]);
	for (unsigned n = 0; n < world->node_count; n++)
		free(world->nodes[n].peers);
	for (size_t i = 0; i < world->events.len / sizeof(struct world_event); i++)
		free(((struct world_event *)world->events.data)[i].data);
	for (uint64_t i = 0; world->latest && i < world->latest->map.next_group; i++) {
		keel_buffer_free(&world->groups[i].ledger);
		keel_buffer_free(&world->groups[i].leaders);
		keel_buffer_free(&world->groups[i].deleted);
	}
	for (uint64_t i = 0; i <= last; i++) {
		struct world_map *version = world->maps[i];

		if (!version)
			continue;
		cluster_map_free(&version->map);
		free((void *)version->groups);
		free(version->starts);
		free(version->shards);
		free(version);
	}
	keel_buffer_free(&world->events);
	keel_buffer_free(&world->scratch);
	keel_buffer_free(&world->outcomes);
	free(world->sightings);
	free(world->nodes);
	free(world);
}
