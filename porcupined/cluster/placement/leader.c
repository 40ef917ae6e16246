// SPDX-License-Identifier: GPL-2.0-or-later
/* Chooses the node that is to lead each shard. The root group leads itself. */
#include "porcupined/cluster/placement/survey.h"

static bool replica_can_lead(const struct survey *survey, const struct survey_group *group,
			     const struct survey_replica *replica)
{
	if (!replica || replica->tiebreaker)
		return false;
	return replica->state == CLUSTER_REPLICA_READY && replica->good && !replica->relayed &&
	       cluster_repair_keeps(survey, replica) && replica->node != group->surplus;
}

/* A change of leader interrupts the group's copies. */
static bool group_is_copying(const struct survey_group *group)
{
	for (unsigned i = 0; i < group->count; i++)
		if (group->replicas[i].state == CLUSTER_REPLICA_JOINING)
			return true;
	return false;
}

/* Leaders send the copies, so the shards of a silent node spread their leaders before it is replaced. */
static unsigned leader_count(const struct survey_group *group, const struct survey_node *node)
{
	return group->exposed ? node->exposed : node->leaders;
}

static uint64_t leader_rank(const struct survey *survey, const struct survey_group *group,
			    const struct survey_node *node)
{
	return (uint64_t)!survey_node_stays_cool(survey, node, group->rate * WORK_LEADER) << 48 |
	       (uint64_t)leader_count(group, node) << 32 | node->leaders << 1 | (node != group->leader);
}

static struct survey_node *leader_choose(const struct survey *survey, const struct survey_group *group)
{
	struct survey_node *best = NULL;

	for (unsigned i = 0; i < group->count; i++) {
		struct survey_node *node = group->replicas[i].node;

		if (replica_can_lead(survey, group, &group->replicas[i]) &&
		    (!best || leader_rank(survey, group, node) < leader_rank(survey, group, best)))
			best = node;
	}
	return best;
}

static struct survey_node *leader_relieve(const struct survey *survey, const struct survey_group *group)
{
	struct survey_node *best = NULL;

	for (unsigned i = 0; i < group->count; i++) {
		struct survey_node *node = group->replicas[i].node;

		if (replica_can_lead(survey, group, &group->replicas[i]) && (!best || node->pressure < best->pressure))
			best = node;
	}
	if (!best ||
	    (survey_node_is_dominated(group->preferred, group) && 2 * best->pressure > group->preferred->pressure))
		return NULL;
	return survey_node_relieves(group->preferred, best, group->rate * WORK_LEADER) ? best : NULL;
}

/* Returns NULL if the preference is to stay. */
static struct survey_node *leader_revise(const struct survey *survey, const struct survey_group *group)
{
	const struct survey_replica *leader = cluster_survey_find(group, group->leader);
	struct survey_node *preferred = group->preferred, *best;

	if (!leader || (group_is_copying(group) && !leader->damaged && !leader->relayed))
		return NULL;
	if (!replica_can_lead(survey, group, cluster_survey_find(group, preferred)))
		return leader_choose(survey, group);
	if (survey->doubtful || survey->repairing || group->splitting)
		return NULL;
	if (survey_node_is_hot(survey, preferred))
		return preferred == group->leader && !preferred->moving ? leader_relieve(survey, group) : NULL;
	best = leader_choose(survey, group);
	if (leader_count(group, best) + 2 > leader_count(group, preferred) ||
	    !survey_node_stays_cool(survey, best, group->rate * WORK_LEADER))
		return NULL;
	return best;
}

void cluster_balance_leaders(struct survey *survey)
{
	for (unsigned i = 0; i < survey->map->shard_count; i++) {
		struct survey_group *group = &survey->groups[i];
		struct survey_node *node = leader_revise(survey, group);

		if (node && node != group->preferred && !cluster_survey_lead(survey, group, node))
			return;
	}
}
