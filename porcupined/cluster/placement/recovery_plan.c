// SPDX-License-Identifier: GPL-2.0-or-later
/* Decides which groups a forced recovery continues, from which replicas, and which nodes it abandons. */
#include <errno.h>
#include <stdlib.h>

#include "porcupined/cluster/placement/recovery.h"

struct planner {
	struct cluster_recovery *plan;
	struct cluster_map map; /* with the splits that survivors have applied */
	const struct cluster_inventory *inventories;
	bool *abandoned; /* parallel to the nodes */
	bool discard;
	unsigned turn; /* the position of the node that got the last empty shard */
	/* The replica that continues the last shard so far that has one, and whether it has a majority. */
	const struct cluster_holding *previous;
	bool previous_kept;
};

/* The survivors' replicas of one group. */
struct remains {
	const struct cluster_holding *best; /* NULL if none has the state */
	uint64_t busy;                      /* a node whose replica is busy, or 0 */
	bool majority;
};

static bool node_survives(const struct planner *planner, unsigned at)
{
	return planner->inventories[at].map_index != 0;
}

/* The first obstacle is reported. */
static void planner_object(struct planner *planner, enum cluster_recovery_verdict verdict, uint64_t node)
{
	if (planner->plan->verdict != CLUSTER_RECOVERY_PLANNED)
		return;
	planner->plan->verdict = verdict;
	planner->plan->node = node;
}

static void planner_add(struct planner *planner, enum cluster_recovery_type type, const struct cluster_shard *shard,
			uint64_t node)
{
	struct cluster_recovery *plan = planner->plan;

	plan->actions[plan->count++] =
		(struct cluster_recovery_action){ type, shard->group, node, shard->first, shard->last };
	plan->waiting += type == CLUSTER_RECOVERY_WAIT;
	plan->recovering += type == CLUSTER_RECOVERY_SALVAGE || type == CLUSTER_RECOVERY_DISCARD;
}

static const struct cluster_holding *holding_find(const struct cluster_inventory *inventory, uint64_t group)
{
	for (unsigned i = 0; i < inventory->holding_count; i++)
		if (inventory->holdings[i].group == group)
			return &inventory->holdings[i];
	return NULL;
}

/* Raft's order of logs: the later one has every committed entry that the other has. */
static bool holding_is_better(const struct cluster_holding *holding, const struct cluster_holding *other)
{
	if (holding->last_term != other->last_term)
		return holding->last_term > other->last_term;
	if (holding->last_index != other->last_index)
		return holding->last_index > other->last_index;
	return (other->flags & CLUSTER_HOLDING_DAMAGED) && !(holding->flags & CLUSTER_HOLDING_DAMAGED);
}

static bool replica_survives(const struct planner *planner, uint64_t group, uint64_t replica)
{
	const struct cluster_node *node = cluster_map_find(&planner->map, cluster_replica_node(replica));
	const struct cluster_holding *holding =
		node ? holding_find(&planner->inventories[node - planner->map.nodes], group) : NULL;

	return holding && holding->replica == replica;
}

/* In the middle of a move the map does not tell who votes. The best log does: its replica can win an election. */
static struct remains remains_survey(const struct planner *planner, uint64_t group)
{
	struct remains remains = { 0 };
	unsigned votes = 0;

	for (unsigned i = 0; i < planner->map.node_count; i++) {
		const struct cluster_holding *holding = holding_find(&planner->inventories[i], group);

		if (!holding || cluster_replica_node(holding->replica) != planner->map.nodes[i].id)
			continue;
		if (holding->flags & CLUSTER_HOLDING_BUSY)
			remains.busy = planner->map.nodes[i].id;
		if (!(holding->flags & CLUSTER_HOLDING_STATE))
			continue;
		if (!remains.best || holding_is_better(holding, remains.best))
			remains.best = holding;
	}
	for (unsigned i = 0; remains.best && i < remains.best->voter_count; i++)
		votes += replica_survives(planner, group, remains.best->voters[i]);
	remains.majority = remains.best && votes > remains.best->voter_count / 2;
	return remains;
}

static bool split_is_applied(const struct planner *planner, const struct cluster_shard *shard)
{
	for (unsigned i = 0; i < planner->map.node_count; i++) {
		const struct cluster_holding *parent = holding_find(&planner->inventories[i], shard->group);

		if (parent && (parent->flags & CLUSTER_HOLDING_STATE) && parent->last < shard->split_at)
			return true;
		if (holding_find(&planner->inventories[i], shard->split_group))
			return true;
	}
	return false;
}

static int splits_end(struct planner *planner)
{
	for (unsigned i = 0; i < planner->map.shard_count; i++) {
		const struct cluster_shard *shard = &planner->map.shards[i];
		const struct cluster_step step = { .type = CLUSTER_STEP_SPLIT_END, .group = shard->group };

		if (!shard->split_group || !split_is_applied(planner, shard))
			continue;
		planner_add(planner, CLUSTER_RECOVERY_SPLIT_END, shard, 0);
		if (cluster_map_step(&planner->map, 0, &step) != CLUSTER_OK)
			return -ENOMEM;
	}
	return 0;
}

/* Survivors take turns; one that is full, draining or leaving is the last resort. */
static uint64_t host_choose(struct planner *planner)
{
	const unsigned count = planner->map.node_count;
	uint64_t fallback = 0;

	for (unsigned i = 1; i <= count; i++) {
		const unsigned at = (planner->turn + i) % count;

		if (!node_survives(planner, at) || planner->map.nodes[at].tiebreaker)
			continue;
		fallback = planner->map.nodes[at].id;
		if (!planner->inventories[at].full && cluster_node_is_usable(&planner->map.nodes[at])) {
			planner->turn = at;
			break;
		}
	}
	return fallback;
}

static void shard_plan_without_replica(struct planner *planner, const struct cluster_shard *shard)
{
	const struct cluster_holding *parent = planner->previous;

	/* A survivor that has missed a split has the shard's mail in the store of the parent. */
	if (parent && parent->last >= shard->last && planner->previous_kept)
		planner_object(planner, CLUSTER_RECOVERY_UNSETTLED, cluster_replica_node(parent->replica));
	else if (parent && parent->last >= shard->last)
		planner_add(planner, CLUSTER_RECOVERY_SALVAGE, shard, cluster_replica_node(parent->replica));
	else if (planner->discard)
		planner_add(planner, CLUSTER_RECOVERY_DISCARD, shard, host_choose(planner));
	else
		planner_add(planner, CLUSTER_RECOVERY_WAIT, shard, 0);
}

static void shard_plan(struct planner *planner, const struct cluster_shard *shard)
{
	const struct remains remains = remains_survey(planner, shard->group);

	if (remains.best && remains.best->last < shard->last)
		planner_object(planner, CLUSTER_RECOVERY_UNRECORDED, cluster_replica_node(remains.best->replica));
	/* A store with more buckets than its shard stays the source of the shards that follow. */
	if (remains.best && (!planner->previous || planner->previous->last <= remains.best->last)) {
		planner->previous = remains.best;
		planner->previous_kept = remains.majority;
	}
	if (remains.majority)
		return;
	if (remains.busy)
		planner_object(planner, CLUSTER_RECOVERY_UNSETTLED, remains.busy);
	else if (remains.best)
		planner_add(planner, CLUSTER_RECOVERY_SALVAGE, shard, cluster_replica_node(remains.best->replica));
	else
		shard_plan_without_replica(planner, shard);
	for (unsigned i = 0; i < shard->count; i++) {
		const struct cluster_node *node =
			cluster_map_find(&planner->map, cluster_replica_node(shard->replicas[i].id));
		const unsigned at = (unsigned)(node - planner->map.nodes);

		planner->abandoned[at] = !node_survives(planner, at);
	}
}

/*
 * The root group's state is the map, which every survivor has. The first survivor continues it, wherever the command
 * runs, so two commands cannot make two maps.
 */
static void root_plan(struct planner *planner)
{
	const struct remains remains = remains_survey(planner, CLUSTER_ROOT_GROUP);
	struct cluster_recovery *plan = planner->plan;

	if (remains.majority)
		return;
	if (remains.busy)
		planner_object(planner, CLUSTER_RECOVERY_UNSETTLED, remains.busy);
	for (unsigned i = 0; i < planner->map.node_count; i++) {
		/* A node that is down may have acted on a later map than the survivors know. */
		planner->abandoned[i] = !node_survives(planner, i);
		if (!node_survives(planner, i))
			continue;
		if (planner->inventories[i].map_index != planner->map.index)
			planner_object(planner, CLUSTER_RECOVERY_UNSETTLED, planner->map.nodes[i].id);
		if (!plan->founder && !planner->map.nodes[i].tiebreaker)
			plan->founder = planner->map.nodes[i].id;
	}
	planner_add(planner, CLUSTER_RECOVERY_SALVAGE, &planner->map.root, plan->founder);
}

static void survivor_check(struct planner *planner, unsigned at)
{
	static const uint8_t none[CLUSTER_UUID_SIZE];
	const struct cluster_inventory *inventory = &planner->inventories[at];

	if (inventory->failed)
		planner_object(planner, CLUSTER_RECOVERY_FAILED, planner->map.nodes[at].id);
	if (inventory->map_index > planner->map.index)
		planner_object(planner, CLUSTER_RECOVERY_UNSETTLED, planner->map.nodes[at].id);
	for (unsigned i = 0; i < inventory->peer_count; i++) {
		const struct cluster_node *peer = cluster_map_find(&planner->map, inventory->peers[i]);

		if (peer && !node_survives(planner, (unsigned)(peer - planner->map.nodes)))
			planner_object(planner, CLUSTER_RECOVERY_REACHABLE, peer->id);
	}
	if (memcmp(inventory->uuid, none, sizeof(none)) != 0)
		memcpy(planner->plan->uuid, inventory->uuid, sizeof(none));
}

static void planner_run(struct planner *planner)
{
	static const struct cluster_shard no_group;
	struct cluster_recovery *plan = planner->plan;

	for (unsigned i = 0; i < planner->map.node_count; i++)
		survivor_check(planner, i);
	root_plan(planner);
	for (unsigned i = 0; i < planner->map.shard_count; i++)
		shard_plan(planner, &planner->map.shards[i]);
	if (!plan->recovering && !plan->waiting)
		planner_object(planner, CLUSTER_RECOVERY_NEEDLESS, 0);
	for (unsigned i = 0; i < planner->map.node_count; i++) {
		const struct cluster_node *node = &planner->map.nodes[i];

		if (planner->abandoned[i])
			planner_add(planner, CLUSTER_RECOVERY_ABANDON, &no_group, node->id);
	}
}

int cluster_recovery_plan(struct cluster_recovery *plan, const struct cluster_map *map,
			  const struct cluster_inventory *inventories, bool discard)
{
	/* For a shard, the end of a split and an action on each half; one for the root group, and one for each node. */
	const size_t most = (size_t)3 * map->shard_count + 1 + map->node_count;
	struct planner planner = { .plan = plan, .inventories = inventories, .discard = discard };
	int err = -ENOMEM;

	*plan = (struct cluster_recovery){ .planned = map->index, .actions = calloc(most, sizeof(*plan->actions)) };
	planner.abandoned = calloc(map->node_count, sizeof(*planner.abandoned));
	if (plan->actions && planner.abandoned && !cluster_map_copy(&planner.map, map))
		err = splits_end(&planner);
	if (!err)
		planner_run(&planner);
	cluster_map_free(&planner.map);
	free(planner.abandoned);
	return err;
}

void cluster_recovery_free(struct cluster_recovery *plan)
{
	free(plan->actions);
	*plan = (struct cluster_recovery){ 0 };
}
