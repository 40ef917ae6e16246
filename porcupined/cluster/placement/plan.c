// SPDX-License-Identifier: GPL-2.0-or-later
/* The order of a round, and its decisions on nodes and splits. */
#include "porcupined/cluster/placement/survey.h"

/* A shard is hot at this many times the rate of a shard under even load. */
#define HOT_FACTOR 3
/* Shards never merge, so hot ones may only multiply their number by this. */
#define HOT_SHARDS_FACTOR 4
/* No shard splits on a node with this many times its usual number of replicas. */
#define CROWDED_FACTOR 3

/* Nodes that could hold replicas and have none, as after joining. */
static unsigned spares_count(const struct survey *survey)
{
	unsigned count = 0;

	for (unsigned i = 0; i < survey->map->node_count; i++)
		count += survey_node_accepts(&survey->nodes[i]) && !survey->nodes[i].shard_count &&
			 !survey->nodes[i].node->tiebreaker;
	return count;
}

/* A spare node takes a dead one's place without the wait. */
static bool node_is_overdue(const struct survey *survey, const struct survey_node *node, unsigned spares)
{
	const uint64_t limit = survey->policy->replace_after_ms;

	if (!limit || survey->doubtful)
		return false;
	if (node->silent_ms >= limit)
		return true;
	return spares && node->eligible && node->shard_count && node->silent_ms >= RESTART_MS;
}

static void nodes_judge(struct survey *survey)
{
	unsigned spares = spares_count(survey);

	for (unsigned i = 0; i < survey->map->node_count; i++) {
		struct survey_node *node = &survey->nodes[i];
		const bool replaced = node->node->replaced;

		if (replaced && node->up && cluster_survey_step(survey, CLUSTER_STEP_RETURN, NULL, node)) {
			node->eligible = !node->node->leaving && !node->node->draining;
			survey->eligible += node->eligible;
			survey->usable += node->eligible;
		} else if (!replaced && node_is_overdue(survey, node, spares) &&
			   cluster_survey_step(survey, CLUSTER_STEP_REPLACE, NULL, node)) {
			spares -= spares > 0;
			survey->eligible -= node->eligible;
			node->eligible = false;
		}
	}
}

static void nodes_forget(struct survey *survey)
{
	for (unsigned i = 0; i < survey->map->node_count; i++)
		if (survey->nodes[i].node->leaving && !survey->nodes[i].listed)
			cluster_survey_step(survey, CLUSTER_STEP_FORGET, NULL, &survey->nodes[i]);
}

/* ---- Splits ---- */

struct split_round {
	unsigned target; /* shards */
	unsigned count;  /* once the running splits have ended */
	unsigned widest; /* likewise, in buckets */
};

static unsigned shard_width(const struct cluster_shard *shard)
{
	return shard->last - shard->first + 1u;
}

static void splits_end(struct survey *survey)
{
	for (unsigned i = 0; i < survey->map->shard_count; i++)
		if (survey->groups[i].split_applied)
			cluster_survey_step(survey, CLUSTER_STEP_SPLIT_END, &survey->groups[i], NULL);
}

/* Shards that must split anyway go first, so that a delayed one does not stay wide while narrow ones use the number. */
static bool shard_is_wide(const struct split_round *round, const struct cluster_shard *shard)
{
	const unsigned share = shard_width(shard) * round->target;

	if (round->widest * round->target >= 2 * CLUSTER_BUCKETS)
		return share >= 2 * CLUSTER_BUCKETS;
	return share > CLUSTER_BUCKETS && round->count < round->target;
}

static bool shard_is_hot(const struct survey *survey, const struct split_round *round, const struct survey_group *group)
{
	bool pressed = false;

	if (group->rate < CLUSTER_HOT_RATE_MIN || group->indivisible)
		return false;
	for (unsigned i = 0; i < group->count; i++)
		pressed |= group->replicas[i].node->pressure >= PRESSURE_WARM;
	return pressed && group->rate * round->target > HOT_FACTOR * survey->rate &&
	       round->count < HOT_SHARDS_FACTOR * round->target;
}

/* When many nodes join at once, moves must keep up, or the first nodes would host all shards. */
static bool shard_is_crowded(const struct survey *survey, const struct survey_group *group)
{
	const unsigned limit = CROWDED_FACTOR * survey->policy->shards_per_node * survey->policy->replicas;

	for (unsigned i = 0; i < group->count; i++)
		if (group->replicas[i].node->listed > limit)
			return true;
	return false;
}

/* Whether the shard is splitting or will, as soon as its nodes have reported the split that it came of. */
static bool shard_is_dividing(const struct survey *survey, const struct split_round *round,
			      const struct survey_group *group)
{
	for (unsigned i = 0; i < group->count; i++)
		if (!group->replicas[i].node->up || !group->replicas[i].node->eligible)
			return false;
	return group->splitting || (group->count == survey->policy->replicas && shard_is_wide(round, group->shard));
}

/* A move that starts earlier rests on sizes that are about to change, and is often undone. */
static bool splits_go_first(const struct survey *survey, const struct split_round *round)
{
	bool dividing = false;

	for (unsigned i = 0; i < survey->map->node_count; i++)
		if (survey->nodes[i].listed > 2 * survey->policy->shards_per_node * survey->policy->replicas)
			return false;
	for (unsigned i = 0; i < survey->map->shard_count; i++)
		dividing |= shard_is_dividing(survey, round, &survey->groups[i]);
	return dividing && survey->map->shard_count < round->target;
}

static void splits_start(struct survey *survey)
{
	const uint64_t wanted = (uint64_t)survey->usable * survey->policy->shards_per_node;
	struct split_round round = { .target = wanted < CLUSTER_BUCKETS ? (unsigned)wanted : CLUSTER_BUCKETS };
	struct cluster_command *command = survey->command;

	if (survey->usable <= survey->policy->replicas)
		return;
	for (unsigned i = 0; i < survey->map->shard_count; i++) {
		const struct cluster_shard *shard = &survey->map->shards[i];
		const unsigned parts = shard->split_group ? 2 : 1, width = (shard_width(shard) + parts - 1) / parts;

		round.count += parts;
		for (unsigned k = 0; shard->split_group && k < survey->groups[i].count; k++)
			survey->groups[i].replicas[k].node->listed++;
		round.widest = width > round.widest ? width : round.widest;
	}
	for (unsigned i = 0; i < survey->map->shard_count; i++) {
		struct survey_group *group = &survey->groups[i];
		const struct cluster_shard *shard = group->shard;

		if (shard->first == shard->last || !cluster_survey_is_calm(group, survey->policy->replicas))
			continue;
		if (shard_is_crowded(survey, group) ||
		    !(shard_is_wide(&round, shard) || shard_is_hot(survey, &round, group)))
			continue;
		if (!cluster_survey_step(survey, CLUSTER_STEP_SPLIT, group, NULL))
			return;
		command->steps[command->step_count - 1].bucket = (uint16_t)(shard->first + shard_width(shard) / 2);
		group->splitting = true;
		round.count++;
		for (unsigned k = 0; k < group->count; k++)
			group->replicas[k].node->listed++;
	}
	survey->dividing = splits_go_first(survey, &round);
}

/* ---- A round ---- */

static void plan_run(struct survey *survey)
{
	nodes_judge(survey);
	cluster_repair_advance(survey);
	cluster_repair_start(survey);
	splits_end(survey);
	if (!survey->doubtful && !survey->repairing && !cluster_map_find_tiebreaker(survey->map)) {
		splits_start(survey);
		cluster_balance_replicas(survey);
	}
	cluster_balance_leaders(survey);
	nodes_forget(survey);
}

int cluster_plan(const struct cluster_map *map, const struct cluster_sighting *sightings,
		 const struct cluster_policy *policy, struct cluster_command *command)
{
	struct survey survey;
	int error;

	*command = (struct cluster_command){ .type = CLUSTER_STEPS, .planned = map->index };
	if (!map->node_count)
		return 0;
	error = cluster_survey_init(&survey, map, sightings, policy, command);
	if (!error)
		plan_run(&survey);
	cluster_survey_free(&survey);
	return error;
}

static bool group_is_at_rest(const struct survey_group *group)
{
	const struct survey_replica *preferred = cluster_survey_find(group, group->preferred);

	for (unsigned i = 0; i < group->count; i++) {
		const struct survey_replica *replica = &group->replicas[i];

		if (replica->state != CLUSTER_REPLICA_READY ||
		    (replica->node->up && !replica->good && !replica->damaged))
			return false;
	}
	return group->leader && !group->splitting && !group->surplus &&
	       (!preferred || !preferred->good || group->preferred == group->leader);
}

static bool survey_is_at_rest(struct survey *survey)
{
	for (unsigned i = 0; i < survey->map->node_count; i++)
		if (survey->nodes[i].eligible && !survey->nodes[i].report->map_index)
			return false; /* It has just joined, and its share is due. */
	/* A step may wait only for a report on the present map. */
	for (unsigned i = 0; i <= survey->map->shard_count; i++)
		if (!survey->groups[i].settled)
			for (unsigned k = 0; k < survey->groups[i].count; k++)
				if (!cluster_repair_keeps(survey, &survey->groups[i].replicas[k]))
					return false;
	plan_run(survey);
	for (unsigned i = 0; i <= survey->map->shard_count; i++)
		if (!group_is_at_rest(&survey->groups[i]))
			return false;
	return !survey->command->step_count;
}

bool cluster_plan_is_balanced(const struct cluster_map *map, const struct cluster_sighting *sightings,
			      const struct cluster_policy *policy)
{
	struct cluster_command command = { 0 };
	struct survey survey;
	bool balanced;

	if (!map->node_count)
		return true;
	balanced = !cluster_survey_init(&survey, map, sightings, policy, &command) && survey_is_at_rest(&survey);
	cluster_survey_free(&survey);
	return balanced;
}
