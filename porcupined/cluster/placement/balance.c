// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Moves replicas of healthy shards. A move only adds a replica; a later round retires cluster_repair_victim(). No move
 * creates the condition for one of a stronger reason, so moves do not undo each other.
 */
#include "porcupined/cluster/placement/survey.h"
#include "tools/lib/keel/sort.h"

/* A node tries this many destinations, and as many again in its own zone. */
#define DESTINATIONS_MAX 8
#define OVERLAP_SHARDS_MAX 48 /* of a node, that are compared with one that may move */
#define LIGHT_PART 16         /* a node is light while it lacks one part in so many of the mean weight */

enum move_reason { MOVE_SPACE, MOVE_PRESSURE, MOVE_WEIGHT };

static bool node_is_open(const struct survey *survey, const struct survey_node *node)
{
	return survey_node_accepts(node) && !node->taken && node->copies < survey->policy->copies_per_node;
}

/* Twice the room below which a node is cramped. A copy can arrive before a leaving replica has freed its space. */
static bool node_stays_roomy(const struct survey_node *node, int64_t bytes)
{
	return node->room - node->freeing - bytes >= (node->bytes + bytes) / 5;
}

/* A copy from a leader that is about to hand over would be in vain. */
static bool group_can_move(const struct survey_group *group, unsigned replicas)
{
	return cluster_survey_is_calm(group, replicas) && (!group->preferred || group->preferred == group->leader);
}

static bool move_start(struct survey *survey, struct survey_group *group, struct survey_node *from,
		       struct survey_node *to)
{
	if (!cluster_survey_add(survey, group, to))
		return false;
	to->taken = true;
	group->surplus = from;
	cluster_survey_charge(group, from, -1);
	return true;
}

/* ---- Zones ---- */

static unsigned group_crowd(const struct survey *survey, const struct survey_group *group)
{
	unsigned most = 0;

	for (unsigned i = 0; i < group->count; i++) {
		const unsigned crowd = cluster_repair_zone_count(survey, group, group->replicas[i].node);

		most = crowd > most ? crowd : most;
	}
	return most;
}

/* The number of zones that can take a replica now, up to 'limit'. */
static unsigned zones_count_open(const struct survey *survey, unsigned limit)
{
	bool seen[CLUSTER_NODES_MAX] = { 0 };
	unsigned count = 0;

	for (unsigned i = 0; i < survey->map->node_count && count < limit; i++) {
		const struct survey_node *node = &survey->nodes[i];

		if (survey_node_accepts(node) && !seen[node->zone]) {
			seen[node->zone] = true;
			count++;
		}
	}
	return count;
}

static void zones_separate(struct survey *survey)
{
	const unsigned zones = zones_count_open(survey, CLUSTER_REPLICAS_MAX);

	for (unsigned i = survey->map->shard_count + 1; zones > 1 && i-- > 0;) {
		struct survey_group *group = &survey->groups[i];
		const unsigned target = group->root ? CLUSTER_ROOT_VOTERS : survey->policy->replicas;
		struct survey_node *best = NULL;
		unsigned crowd;

		if (!group_can_move(group, target))
			continue;
		crowd = group_crowd(survey, group);
		if (crowd < (target + zones - 1) / zones)
			continue;
		for (unsigned k = 0; k < survey->map->node_count; k++) {
			struct survey_node *node = &survey->nodes[k];

			if (survey_node_accepts(node) && node->copies < survey->policy->copies_per_node &&
			    (!best || node->weight < best->weight) && node_stays_roomy(node, group->bytes) &&
			    !cluster_survey_find(group, node) && cluster_repair_zone_count(survey, group, node) < crowd)
				best = node;
		}
		if (best && !move_start(survey, group, cluster_repair_victim(survey, group, best)->node, best))
			return;
	}
}

/* ---- Space, pressure and weight ---- */

/* How often the node's other shards meet the group's replicas, except that on 'from'. */
static int64_t move_overlap(const struct survey *survey, const struct survey_group *group,
			    const struct survey_node *node, const struct survey_node *from)
{
	int64_t overlap = 0;

	for (unsigned i = 0; i < node->shard_count && i < OVERLAP_SHARDS_MAX; i++) {
		const struct survey_group *other = &survey->groups[node->shards[i]];

		for (unsigned k = 0; other != group && k < group->count; k++)
			overlap += group->replicas[k].node != from &&
				   cluster_survey_find(other, group->replicas[k].node);
	}
	return overlap;
}

/* The gain of the move, or 0 if it is not to be made. */
static int64_t move_gain(const struct survey *survey, enum move_reason reason, const struct survey_group *group,
			 const struct survey_node *from, const struct survey_node *to)
{
	const int64_t work = group->rate * WORK_REPLICA, gap = from->weight - to->weight;

	if (!node_stays_roomy(to, group->bytes))
		return 0;
	if (reason == MOVE_SPACE)
		return group->bytes;
	if (reason == MOVE_PRESSURE)
		return !survey_node_is_dominated(from, group) && survey_node_relieves(from, to, work) ? work : 0;
	/* The margin keeps shards in place while their sizes drift. */
	if (gap < group->weight + group->weight / 2 || !survey_node_stays_cool(survey, to, work))
		return 0;
	/* The halves of a split start on the same nodes. Parting them lets more nodes share a repair. */
	return group->weight * (gap - group->weight) * (1 + move_overlap(survey, group, from, from)) /
	       (1 + move_overlap(survey, group, to, from));
}

static uint32_t move_hash(const struct survey_group *group, const struct survey_node *to)
{
	return (uint32_t)((group->shard->group * 0x9e3779b97f4a7c15 ^ to->node->id) * 0xd6e8feb86659fd93 >> 32);
}

static struct survey_group *move_choose(struct survey *survey, enum move_reason reason, const struct survey_node *from,
					const struct survey_node *to)
{
	struct survey_group *best = NULL;
	int64_t best_gain = 0;

	for (unsigned i = 0; i < from->shard_count; i++) {
		struct survey_group *group = &survey->groups[from->shards[i]];
		const int64_t gain = move_gain(survey, reason, group, from, to);

		/* Ties fall by a hash, or all nodes would give the same shards. */
		if (!gain || gain < best_gain || (gain == best_gain && move_hash(group, to) < move_hash(best, to)) ||
		    !group_can_move(group, survey->policy->replicas) || cluster_survey_find(group, to) ||
		    cluster_repair_victim(survey, group, to)->node != from ||
		    cluster_repair_zone_count(survey, group, to) - (to->zone == from->zone) >
			    cluster_repair_zone_count(survey, group, from))
			continue;
		best = group;
		best_gain = gain;
	}
	return best;
}

static bool node_sheds(const struct survey *survey, enum move_reason reason, const struct survey_node *node)
{
	if (reason == MOVE_SPACE)
		return survey_node_is_cramped(node) && !node->moving;
	/* Copies raise the pressure themselves, and the reports show the effect of a move late. */
	if (reason == MOVE_PRESSURE)
		return survey_node_is_hot(survey, node) && !node->moving;
	return true;
}

static int64_t weight_mean(const struct survey *survey)
{
	int64_t sum = 0;

	for (unsigned i = 0; i < survey->map->node_count; i++)
		if (survey->nodes[i].up && survey->nodes[i].eligible)
			sum += survey->nodes[i].weight;
	return survey->usable ? sum / survey->usable : 0;
}

/* Whether a node is light, as a new one is; with 'receiving', only those count that are getting a copy. */
static bool nodes_have_light(const struct survey *survey, bool receiving)
{
	const int64_t mean = weight_mean(survey);

	for (unsigned i = 0; i < survey->map->node_count; i++) {
		const struct survey_node *node = &survey->nodes[i];

		if (survey_node_accepts(node) && (node->copies || !receiving) &&
		    node->weight < mean - mean / LIGHT_PART)
			return true;
	}
	return false;
}

/* No destination is heavier than 'limit'. */
static bool node_unload(struct survey *survey, enum move_reason reason, struct survey_node *from, unsigned count,
			int64_t limit)
{
	unsigned tried[2] = { 0 };

	for (unsigned i = 0; i < count; i++) {
		struct survey_node *to = survey->order[i];
		struct survey_group *group;

		if (to == from && reason != MOVE_SPACE)
			break;
		if (to->weight > limit)
			continue;
		if (!node_is_open(survey, to) || survey_node_is_cramped(to) ||
		    (reason == MOVE_WEIGHT && from->weight - to->weight <= WEIGHT_UNIT) ||
		    tried[to->zone == from->zone]++ >= DESTINATIONS_MAX)
			continue;
		group = move_choose(survey, reason, from, to);
		if (group)
			return move_start(survey, group, from, to);
	}
	return false;
}

static int node_compare_weight(const void *a, const void *b)
{
	const struct survey_node *x = *(struct survey_node *const *)a, *y = *(struct survey_node *const *)b;

	if (x->weight != y->weight)
		return x->weight < y->weight ? -1 : 1;
	return x < y ? -1 : x > y;
}

static int node_compare_pressure(const void *a, const void *b)
{
	const struct survey_node *x = *(struct survey_node *const *)a, *y = *(struct survey_node *const *)b;

	if (x->pressure != y->pressure)
		return x->pressure < y->pressure ? -1 : 1;
	return node_compare_weight(a, b);
}

/* Lets each node give and take one replica. Returns whether any did. */
static bool moves_pass(struct survey *survey, enum move_reason reason, int64_t limit)
{
	unsigned count = 0;
	bool moved = false;

	for (unsigned i = 0; i < survey->map->node_count; i++) {
		survey->nodes[i].taken = false;
		if (survey->nodes[i].up && survey->nodes[i].eligible)
			survey->order[count++] = &survey->nodes[i];
	}
	keel_sort(survey->order, count, sizeof(struct survey_node *),
		  reason == MOVE_PRESSURE ? node_compare_pressure : node_compare_weight);
	for (unsigned i = count; i-- > 0 && survey->command->step_count < CLUSTER_STEPS_MAX;)
		if (node_sheds(survey, reason, survey->order[i]))
			moved |= node_unload(survey, reason, survey->order[i], count, limit);
	return moved;
}

void cluster_balance_replicas(struct survey *survey)
{
	zones_separate(survey);
	/* A full node does not report how much it lacks, so it gives one replica and reports again. */
	moves_pass(survey, MOVE_SPACE, INT64_MAX);
	if (survey->dividing)
		return;
	/* A node above the mean would pass a replica on to the light one. */
	while (nodes_have_light(survey, false) && moves_pass(survey, MOVE_WEIGHT, weight_mean(survey)))
		;
	/* Filling a node raises the pressure on all for a while, and lowers it for good. */
	if (nodes_have_light(survey, true))
		return;
	for (unsigned pass = 0; pass < survey->policy->copies_per_node; pass++)
		if (!moves_pass(survey, MOVE_PRESSURE, INT64_MAX))
			break;
	while (moves_pass(survey, MOVE_WEIGHT, INT64_MAX))
		;
}
