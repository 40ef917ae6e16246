// SPDX-License-Identifier: GPL-2.0-or-later
/* Gives every group the right number of replicas on nodes that may have them, and completes running moves. */
#include "porcupined/cluster/placement/survey.h"
#include "porcupined/cluster/placement/tiebreaker.h"

#define VOTERS_MAX 5

static unsigned number_min(unsigned a, unsigned b)
{
	return a < b ? a : b;
}

static unsigned group_target(const struct survey *survey, const struct survey_group *group)
{
	return group->root ? CLUSTER_ROOT_VOTERS : survey->policy->replicas;
}

bool cluster_repair_keeps(const struct survey *survey, const struct survey_replica *replica)
{
	const struct survey_node *node = replica->node;

	if (replica->state == CLUSTER_REPLICA_JOINING && !replica->good && !survey->doubtful &&
	    (node->silent_ms >= RESTART_MS || (node->up && node->full)))
		return false;
	return replica->state != CLUSTER_REPLICA_LEAVING && node->eligible && !replica->damaged;
}

unsigned cluster_repair_zone_count(const struct survey *survey, const struct survey_group *group,
				   const struct survey_node *node)
{
	unsigned count = 0;

	for (unsigned i = 0; i < group->count; i++) {
		const struct survey_replica *replica = &group->replicas[i];

		count += replica->node != node && replica->node->zone == node->zone &&
			 cluster_repair_keeps(survey, replica);
	}
	return count;
}

/* Only 'leaving' counts a tiebreaker. */
struct group_tally {
	unsigned kept, kept_ready, good, leaving;
	uint64_t newest; /* id of a kept replica */
};

static struct group_tally group_tally(const struct survey *survey, const struct survey_group *group)
{
	struct group_tally tally = { 0 };

	for (unsigned i = 0; i < group->count; i++) {
		const struct survey_replica *replica = &group->replicas[i];

		tally.leaving += replica->state == CLUSTER_REPLICA_LEAVING;
		if (replica->tiebreaker)
			continue;
		tally.good += replica->state == CLUSTER_REPLICA_READY && replica->good;
		if (!cluster_repair_keeps(survey, replica))
			continue;
		tally.kept++;
		tally.kept_ready += replica->state == CLUSTER_REPLICA_READY;
		if (replica->id > tally.newest)
			tally.newest = replica->id;
	}
	return tally;
}

/* ---- Retiring ---- */

/* The reasons to lose a replica, the strongest in the highest bits. */
static uint64_t victim_rank(const struct survey *survey, const struct survey_group *group,
			    const struct survey_replica *replica, const struct survey_node *added)
{
	const struct survey_node *node = replica->node;
	const uint64_t crowd = cluster_repair_zone_count(survey, group, node) + (added && added->zone == node->zone);
	const bool hot = group->rate && survey_node_is_hot(survey, node);

	return (uint64_t)(replica->state == CLUSTER_REPLICA_JOINING) << 62 | (uint64_t)!replica->good << 61 |
	       crowd << 56 | (uint64_t)survey_node_is_cramped(node) << 55 | (hot ? (uint64_t)node->pressure << 36 : 0) |
	       (uint64_t)node->weight << 1 | (node != group->leader);
}

struct survey_replica *cluster_repair_victim(const struct survey *survey, struct survey_group *group,
					     const struct survey_node *added)
{
	const struct group_tally tally = group_tally(survey, group);
	struct survey_replica *victim = NULL;
	uint64_t best = 0;

	for (unsigned i = 0; i < group->count; i++) {
		struct survey_replica *replica = &group->replicas[i];
		const bool joining = replica->state == CLUSTER_REPLICA_JOINING;
		uint64_t rank;

		if (replica->tiebreaker)
			continue;
		/* Choosing the newest would undo the move that made the surplus. */
		if (!cluster_repair_keeps(survey, replica) ||
		    (!added && replica->id == tally.newest && (joining || replica->good)) ||
		    (joining && tally.kept_ready < group_target(survey, group)))
			continue;
		rank = victim_rank(survey, group, replica, added);
		if (!victim || rank > best) {
			victim = replica;
			best = rank;
		}
	}
	return victim;
}

/* Whether the voters without 'victim' have a majority that works, and a good copy. */
static bool group_survives(const struct survey_group *group, const struct survey_replica *victim)
{
	unsigned voters = 0, working = 0, good = 0, ready = 0;

	for (unsigned i = 0; i < group->count; i++) {
		const struct survey_replica *replica = &group->replicas[i];

		if (replica == victim)
			continue;
		ready += replica->state == CLUSTER_REPLICA_READY;
		if (!replica->voter)
			continue;
		voters++;
		working += replica->good || (replica->damaged && replica->node->up);
		good += replica->good && !replica->tiebreaker;
	}
	return ready && good && 2 * working > voters;
}

/* The replicas that stand in for 'victim'. */
static unsigned group_count_rest(const struct survey *survey, const struct survey_group *group,
				 const struct survey_replica *victim)
{
	unsigned voters = 0, rest = 0;

	for (unsigned i = 0; i < group->count; i++)
		voters += group->replicas[i].voter;
	for (unsigned i = 0; i < group->count; i++) {
		const struct survey_replica *replica = &group->replicas[i];
		const bool kept = cluster_repair_keeps(survey, replica);

		if (replica == victim)
			continue;
		if (replica->state == CLUSTER_REPLICA_READY)
			rest += kept || replica->good;
		else /* It has its copy, and waits only for a voter's seat. */
			rest += kept && replica->good && replica->member && voters >= VOTERS_MAX;
	}
	return rest;
}

static bool node_fits(const struct survey_group *group, const struct survey_node *node)
{
	if (node->node->tiebreaker && !group->root)
		return false;
	return survey_node_accepts(node) && node->room >= group->bytes + group->bytes / 4 &&
	       !cluster_survey_find(group, node);
}

static bool group_has_destination(const struct survey *survey, const struct survey_group *group)
{
	for (unsigned i = 0; i < survey->map->node_count; i++)
		if (node_fits(group, &survey->nodes[i]))
			return true;
	return false;
}

/* The replicas that must remain if 'victim', which is not to be kept, goes now. */
static unsigned group_floor(const struct survey *survey, const struct survey_group *group,
			    const struct survey_replica *victim)
{
	const unsigned target = group_target(survey, group), possible = number_min(target, survey->eligible);
	const unsigned root_least = number_min(survey->policy->replicas, 3);

	if (victim->state == CLUSTER_REPLICA_JOINING)
		return 0;
	/* Another voter may have died unnoticed, so one that may be back soon is replaced before it goes. */
	if (victim->node->node->leaving)
		return victim->good || (!victim->node->up && victim->node->silent_ms < RESTART_MS) ? possible : 0;
	/* It can only be rebuilt in its place. */
	if (victim->damaged && victim->node->up && group_tally(survey, group).good == group->count - 1 &&
	    !group_has_destination(survey, group))
		return 0;
	if (group->root)
		return possible > root_least ? possible : root_least;
	return target;
}

static bool group_retire(struct survey *survey, struct survey_group *group, struct survey_replica *victim,
			 unsigned floor)
{
	if (group_count_rest(survey, group, victim) < floor || !group_survives(group, victim) ||
	    !cluster_survey_step(survey, CLUSTER_STEP_RETIRE, group, victim->node))
		return false;
	victim->state = CLUSTER_REPLICA_LEAVING;
	if (group->preferred == victim->node && !group->root) {
		victim->node->leaders--;
		victim->node->exposed -= group->exposed;
		group->preferred = NULL;
	}
	return true;
}

/* Retires at most one replica, since the majority is judged from the configuration as it is. */
static void group_shrink(struct survey *survey, struct survey_group *group)
{
	const struct group_tally tally = group_tally(survey, group);
	const unsigned target = group_target(survey, group);
	struct survey_replica *victim = tally.kept > target ? cluster_repair_victim(survey, group, NULL) : NULL;

	if (victim) {
		group->surplus = victim->node;
		cluster_survey_charge(group, victim->node, -1);
	}
	if (!group->settled || tally.leaving)
		return;
	for (unsigned good = 0; good <= 1; good++)
		for (unsigned i = 0; i < group->count; i++) {
			struct survey_replica *replica = &group->replicas[i];

			if (replica->good == good && !cluster_repair_keeps(survey, replica) &&
			    group_retire(survey, group, replica, group_floor(survey, group, replica))) {
				cluster_survey_charge(group, replica->node, -1);
				return;
			}
		}
	if (victim)
		group_retire(survey, group, victim, victim->state == CLUSTER_REPLICA_JOINING ? 0 : target);
}

static void group_record(struct survey *survey, struct survey_group *group)
{
	for (unsigned i = group->count; i-- > 0;) {
		struct survey_replica *replica = &group->replicas[i];

		if (replica->state == CLUSTER_REPLICA_JOINING && replica->voter &&
		    cluster_survey_step(survey, CLUSTER_STEP_READY, group, replica->node)) {
			replica->state = CLUSTER_REPLICA_READY;
			replica->node->copies -= !group->root;
		} else if (replica->state == CLUSTER_REPLICA_LEAVING && !replica->member &&
			   cluster_survey_step(survey, CLUSTER_STEP_DROP, group, replica->node)) {
			replica->node->listed--;
			group->count--;
			memmove(replica, replica + 1, (group->count - i) * sizeof(*replica));
		}
	}
}

void cluster_repair_advance(struct survey *survey)
{
	for (unsigned i = survey->map->shard_count + 1; i-- > 0;) {
		struct survey_group *group = &survey->groups[i];

		if (group->splitting)
			continue;
		if (group->settled)
			group_record(survey, group);
		group_shrink(survey, group);
	}
}

/* ---- Adding ---- */

/* Urgent copies go to as many nodes as possible; others go where they will stay. */
static uint64_t destination_rank(const struct survey *survey, const struct survey_group *group,
				 const struct survey_node *node, bool urgent)
{
	return (uint64_t)survey_node_is_cramped(node) << 62 |
	       (uint64_t)!survey_node_stays_cool(survey, node, group->rate * WORK_REPLICA) << 61 |
	       (urgent ? (uint64_t)node->copies << 40 : 0) | (uint64_t)node->weight;
}

/* Returns NULL, and sets 'repairing', also if the nodes of the best zones are all busy with copies. */
static struct survey_node *destination_choose(struct survey *survey, const struct survey_group *group, bool urgent)
{
	struct survey_node *best = NULL;
	unsigned least_crowd = CLUSTER_REPLICAS_MAX;
	uint64_t best_rank = 0;

	for (unsigned i = 0; i < survey->map->node_count; i++) {
		struct survey_node *node = &survey->nodes[i];
		unsigned crowd;
		uint64_t rank;

		if (!node_fits(group, node))
			continue;
		survey->repairing |= !group->root;
		crowd = cluster_repair_zone_count(survey, group, node);
		if (crowd < least_crowd) {
			least_crowd = crowd;
			best = NULL;
		}
		if (crowd > least_crowd || (!group->root && node->copies >= survey->policy->copies_per_node))
			continue;
		rank = destination_rank(survey, group, node, urgent);
		if (!best || rank < best_rank) {
			best = node;
			best_rank = rank;
		}
	}
	return best;
}

static unsigned copies_count_free(const struct survey *survey)
{
	unsigned count = 0;

	for (unsigned i = 0; i < survey->map->node_count; i++)
		if (survey_node_accepts(&survey->nodes[i]) && survey->nodes[i].copies < survey->policy->copies_per_node)
			count += survey->policy->copies_per_node - survey->nodes[i].copies;
	return count;
}

/* It needs no space for a copy, and is of use only beside two stores. */
static void tiebreaker_place(struct survey *survey)
{
	const struct cluster_node *tiebreaker = cluster_map_find_tiebreaker(survey->map);
	struct survey_group *group = survey->groups;
	struct survey_node *node;

	if (!tiebreaker || !group->leader || group->count == CLUSTER_REPLICAS_MAX)
		return;
	node = &survey->nodes[tiebreaker - survey->map->nodes];
	if (survey_node_accepts(node) && !cluster_survey_find(group, node) &&
	    group_tally(survey, group).good == CLUSTER_PAIR)
		cluster_survey_add(survey, group, node);
}

void cluster_repair_start(struct survey *survey)
{
	unsigned slots = copies_count_free(survey);

	tiebreaker_place(survey);
	/* The groups with the fewest good replicas come first. One without any has nothing to copy. */
	for (unsigned good = 1; good <= CLUSTER_REPLICAS_MAX; good++)
		for (unsigned i = survey->map->shard_count + 1; i-- > 0;) {
			struct survey_group *group = &survey->groups[i];
			const unsigned target = group_target(survey, group);
			const struct group_tally tally = group_tally(survey, group);

			if (tally.good != good || !group->leader || group->splitting)
				continue;
			survey->repairing |= !group->root && tally.kept_ready < number_min(tally.kept, target);
			for (unsigned kept = tally.kept; kept < target && group->count < CLUSTER_REPLICAS_MAX; kept++) {
				struct survey_node *node =
					slots || group->root ? destination_choose(survey, group, good < target) : NULL;

				if (!node)
					break;
				if (!cluster_survey_add(survey, group, node))
					return;
				slots -= !group->root;
			}
		}
}
