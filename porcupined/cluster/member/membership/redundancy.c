// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The number of replicas that the cluster keeps, which must not depend on the node that plans. It is the stored
 * cluster.replicas, or else the greatest in the nodes' files. While a node's file is unknown, the number does not fall.
 */
#include "porcupined/cluster/member/membership/settings.h"
#include "porcupined/cluster/member/state.h"

#define KEY_SETTING MEMBER_SETTING_PREFIX "cluster.replicas"
#define KEY_KEPT "replicas" /* the number so far, for a later leader */
#define REPLICAS_MAX 5

/* Returns 0 if the map has no valid number under that key. */
static unsigned record_replicas(const struct cluster_map *map, const char *key)
{
	const struct cluster_record *record = cluster_records_find(&map->records, key);

	if (!record || record->len != 1 || *record->value < '1' || *record->value > '0' + REPLICAS_MAX)
		return 0;
	return (unsigned)(*record->value - '0');
}

/* The fewest ready replicas that any shard has on nodes that are to keep them. */
static unsigned map_count_held(const struct cluster_map *map)
{
	unsigned fewest = REPLICAS_MAX;

	for (const struct cluster_shard *shard = map->shards; shard < map->shards + map->shard_count; shard++) {
		unsigned held = 0;

		for (const struct cluster_replica *replica = shard->replicas; replica < shard->replicas + shard->count;
		     replica++) {
			const struct cluster_node *node = cluster_map_find(map, cluster_replica_node(replica->id));
			/* A map that is not placed lists every replica as joining. */
			const bool ready = replica->state == CLUSTER_REPLICA_READY || !map->placed;

			held += ready && cluster_node_is_usable(node);
		}
		if (held < fewest)
			fewest = held;
	}
	return fewest;
}

/* Until the map has the record, only the shards themselves show the number. */
static unsigned replicas_so_far(const struct member *member, bool leading)
{
	const unsigned kept = record_replicas(&member->map, KEY_KEPT);
	unsigned held;

	if (kept)
		return kept;
	held = map_count_held(&member->map);
	/* The surplus during a leader's own moves is no precedent. */
	if (leading && held > member->options.policy.replicas)
		return member->options.policy.replicas;
	return held;
}

static unsigned replicas_choose(const struct member *member, bool leading)
{
	const unsigned stored = record_replicas(&member->map, KEY_SETTING);
	unsigned greatest = member->options.replicas, so_far;
	bool all_known = member->peers.count + 1 == member->map.node_count;

	/* Fewer would take a store from the pair. */
	if (cluster_map_find_tiebreaker(&member->map))
		return CLUSTER_PAIR + 1;
	if (stored)
		return stored;
	for (unsigned i = 0; i < member->peers.count; i++) {
		const unsigned announced = member->peers.all[i]->replicas;

		if (!announced || announced > REPLICAS_MAX)
			all_known = false;
		else if (announced > greatest)
			greatest = announced;
	}
	if (all_known)
		return greatest;
	so_far = replicas_so_far(member, leading);
	return so_far > greatest ? so_far : greatest;
}

void member_redundancy_review(struct member *member)
{
	const struct member_group *root = member_group_running(member, CLUSTER_ROOT_GROUP);
	struct replica_status status = { .role = REPLICA_FOLLOWER };
	const bool leading_before = member->root.leading;

	member_check_thread(member);
	if (root)
		shard_status(root->shard, &status);
	member->root.leading = status.role == REPLICA_LEADER;
	member->options.policy.replicas = replicas_choose(member, leading_before && member->root.leading);
}

bool member_command_would_apply(const struct member *member, const struct cluster_command *command)
{
	KEEL_CLEANUP(cluster_map_free) struct cluster_map trial = { 0 };

	if (cluster_map_copy(&trial, &member->map))
		return false;
	return cluster_map_apply(&trial, trial.index + 1, command) == CLUSTER_OK;
}

bool member_redundancy_record(const struct member *member, struct cluster_command *command)
{
	const unsigned replicas = member->options.policy.replicas;

	if (replicas == record_replicas(&member->map, KEY_KEPT))
		return false;
	/* A new leader may not have applied the latest number yet; 'planned' refuses its command then. */
	*command = (struct cluster_command){ .type = CLUSTER_PUT,
					     .planned = member->map.index,
					     .key = KEY_KEPT,
					     .value_len = 1,
					     .value = { (uint8_t)('0' + replicas) } };
	return member_command_would_apply(member, command);
}
