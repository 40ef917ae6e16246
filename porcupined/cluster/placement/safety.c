// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The figures follow from the map alone, so a node that is down changes none of them. Only complete replicas raise the
 * remembered figures, and only a change of the members or of cluster.replicas lowers the present ones.
 */
#include "porcupined/cluster/placement/safety.h"

#include <strings.h>
#include <sys/param.h>

#include "porcupined/cluster/placement/tiebreaker.h"

#define RECORD_SIZE 2

static struct cluster_safety safety_count(unsigned stores, unsigned tiebreakers, unsigned replicas)
{
	/* A move has a surplus replica for a while. */
	const unsigned copies = MIN(stores, replicas);
	const unsigned voters = copies + tiebreakers;

	return (struct cluster_safety){ .copies = copies, .survives = voters ? (voters - 1) / 2 : 0 };
}

static struct cluster_safety safety_min(struct cluster_safety one, struct cluster_safety other)
{
	return (struct cluster_safety){ .copies = MIN(one.copies, other.copies),
					.survives = MIN(one.survives, other.survives) };
}

static struct cluster_safety safety_max(struct cluster_safety one, struct cluster_safety other)
{
	return (struct cluster_safety){ .copies = MAX(one.copies, other.copies),
					.survives = MAX(one.survives, other.survives) };
}

static bool safety_is_below(struct cluster_safety one, struct cluster_safety other)
{
	return one.copies < other.copies || one.survives < other.survives;
}

static struct cluster_safety shard_count_reached(const struct cluster_map *map, const struct cluster_shard *shard,
						 unsigned replicas)
{
	unsigned stores = 0, tiebreakers = 0;

	for (unsigned i = 0; i < shard->count; i++) {
		const struct cluster_node *node = cluster_map_find(map, cluster_replica_node(shard->replicas[i].id));

		if (shard->replicas[i].state != CLUSTER_REPLICA_READY || node->leaving)
			continue;
		stores += !node->tiebreaker;
		tiebreakers += node->tiebreaker;
	}
	return safety_count(stores, tiebreakers, replicas);
}

static struct cluster_safety map_count_reached(const struct cluster_map *map, unsigned replicas)
{
	struct cluster_safety weakest = shard_count_reached(map, map->shards, replicas);

	for (unsigned i = 1; i < map->shard_count; i++)
		weakest = safety_min(weakest, shard_count_reached(map, &map->shards[i], replicas));
	return weakest;
}

/* A node that is being replaced counts, since it is only down. */
static struct cluster_safety map_count_planned(const struct cluster_map *map, unsigned replicas)
{
	unsigned stores = 0, tiebreakers = 0;

	for (const struct cluster_node *node = map->nodes; node < map->nodes + map->node_count; node++) {
		if (node->leaving || node->draining)
			continue;
		stores += !node->tiebreaker;
		tiebreakers += node->tiebreaker;
	}
	return safety_count(stores, tiebreakers, replicas);
}

static struct cluster_safety record_read(const struct cluster_map *map)
{
	const struct cluster_record *record = cluster_records_find(&map->records, CLUSTER_KEY_SAFETY);

	if (!record || record->len < RECORD_SIZE)
		return (struct cluster_safety){ .copies = 1 };
	return (struct cluster_safety){ .copies = (uint8_t)record->value[0], .survives = (uint8_t)record->value[1] };
}

static void record_command_fill(struct cluster_command *command, struct cluster_safety safety)
{
	*command = (struct cluster_command){ .type = CLUSTER_PUT,
					     .key = CLUSTER_KEY_SAFETY,
					     .value_len = RECORD_SIZE,
					     .value = { (uint8_t)safety.copies, (uint8_t)safety.survives } };
}

struct cluster_safety_verdict cluster_safety_assess(const struct cluster_map *map, unsigned replicas)
{
	const struct cluster_safety reached = map_count_reached(map, replicas);
	struct cluster_safety_verdict verdict = {
		/* A draining node keeps the replicas that no other node can take. */
		.present = safety_max(map_count_planned(map, replicas), reached),
		.remembered = safety_max(record_read(map), reached),
	};

	/* To add a tiebreaker is to choose two copies. Such a site has three only while it replaces a server. */
	if (cluster_map_find_tiebreaker(map))
		verdict.remembered.copies = MIN(verdict.remembered.copies, CLUSTER_PAIR);
	verdict.is_reduced = safety_is_below(verdict.present, verdict.remembered);
	return verdict;
}

bool cluster_safety_remember(const struct cluster_map *map, unsigned replicas, struct cluster_command *command)
{
	const struct cluster_safety remembered = cluster_safety_assess(map, replicas).remembered;
	const struct cluster_safety stored = record_read(map);

	if (remembered.copies == stored.copies && remembered.survives == stored.survives)
		return false;
	record_command_fill(command, remembered);
	/* It must not undo an acceptance that is in flight, or that a new leader has not applied yet. */
	command->planned = map->index;
	return true;
}

bool cluster_safety_accept(const struct cluster_map *map, unsigned replicas, struct cluster_command *command)
{
	const struct cluster_safety_verdict verdict = cluster_safety_assess(map, replicas);

	record_command_fill(command, verdict.present);
	return verdict.is_reduced;
}

bool cluster_safety_has_node(const struct cluster_map *map, uint64_t id, const char *name)
{
	if (id)
		return cluster_map_find(map, id) != NULL;
	/* A machine that was renamed has its old name in the map. */
	for (unsigned i = 0; i < map->node_count; i++)
		if (!strcasecmp(map->nodes[i].host, name))
			return true;
	return cluster_map_find_name(map, name) != NULL;
}
