// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/cluster/placement/map.h"

#include <errno.h>
#include <stdlib.h>
#include <strings.h>

#include "porcupined/cluster/placement/recovery.h"
#include "porcupined/cluster/placement/tiebreaker.h"

/* The versions that decide the outcome of a command. An old journal must give the same map again, on every node. */
enum { VERSION_TOKENS = 5, VERSION_FINISH = 10, VERSION_TIEBREAKER = 11 };

const char *cluster_result_text(enum cluster_result result)
{
	static const char *const texts[] = {
#define X(name, text) text,
		CLUSTER_RESULTS(X)
#undef X
	};

	return texts[result];
}

/* ---- memory ---- */

int cluster_map_imply(struct cluster_map *map)
{
	if (!map->shards)
		map->shards = malloc(sizeof(*map->shards));
	if (!map->shards)
		return -ENOMEM;
	map->root = (struct cluster_shard){ .group = CLUSTER_ROOT_GROUP, .count = map->node_count };
	for (unsigned i = 0; i < map->node_count; i++)
		map->root.replicas[i] = (struct cluster_replica){ map->nodes[i].id, map->nodes[i].leaving
											    ? CLUSTER_REPLICA_LEAVING
											    : CLUSTER_REPLICA_JOINING };
	map->shards[0] = map->root;
	map->shards[0].group = CLUSTER_FIRST_GROUP;
	map->shards[0].last = CLUSTER_BUCKETS - 1;
	map->shard_count = 1;
	map->next_group = CLUSTER_FIRST_GROUP + 1;
	return 0;
}

int cluster_map_found(struct cluster_map *map, uint64_t index, const struct cluster_node *founder)
{
	*map = (struct cluster_map){ .index = index, .node_count = 1, .nodes = malloc(sizeof(*map->nodes)) };
	if (map->nodes)
		map->nodes[0] = *founder;
	if (!map->nodes || cluster_map_imply(map)) {
		cluster_map_free(map);
		return -ENOMEM;
	}
	map->root.replicas[0].state = CLUSTER_REPLICA_READY;
	map->shards[0].replicas[0].state = CLUSTER_REPLICA_READY;
	map->placed = true;
	return 0;
}

int cluster_map_copy(struct cluster_map *copy, const struct cluster_map *map)
{
	*copy = *map;
	copy->nodes = malloc(map->node_count * sizeof(*map->nodes));
	copy->shards = malloc(map->shard_count * sizeof(*map->shards));
	if (cluster_records_copy(&copy->records, &map->records) || !copy->nodes || !copy->shards) {
		cluster_map_free(copy);
		return -ENOMEM;
	}
	memcpy(copy->nodes, map->nodes, map->node_count * sizeof(*map->nodes));
	memcpy(copy->shards, map->shards, map->shard_count * sizeof(*map->shards));
	return 0;
}

void cluster_map_free(struct cluster_map *map)
{
	free(map->nodes);
	free(map->shards);
	cluster_records_free(&map->records);
	*map = (struct cluster_map){ 0 };
}

/* ---- look-ups ---- */

const struct cluster_node *cluster_map_find(const struct cluster_map *map, uint64_t id)
{
	for (unsigned low = 0, high = map->node_count; low < high;) {
		const unsigned middle = (low + high) / 2;

		if (map->nodes[middle].id == id)
			return &map->nodes[middle];
		if (map->nodes[middle].id < id)
			low = middle + 1;
		else
			high = middle;
	}
	return NULL;
}

const struct cluster_shard *cluster_map_find_bucket(const struct cluster_map *map, uint16_t bucket)
{
	unsigned low = 0, high = map->shard_count - 1;

	while (low < high) {
		const unsigned middle = (low + high) / 2;

		if (map->shards[middle].last < bucket)
			low = middle + 1;
		else
			high = middle;
	}
	return &map->shards[low];
}

const struct cluster_shard *cluster_map_find_group(const struct cluster_map *map, uint64_t group)
{
	if (group == CLUSTER_ROOT_GROUP)
		return &map->root;
	for (unsigned i = 0; i < map->shard_count; i++)
		if (map->shards[i].group == group)
			return &map->shards[i];
	return NULL;
}

const struct cluster_replica *cluster_shard_find_node(const struct cluster_shard *shard, uint64_t node)
{
	for (unsigned i = 0; i < shard->count; i++)
		if (cluster_replica_node(shard->replicas[i].id) == node)
			return &shard->replicas[i];
	return NULL;
}

const struct cluster_node *cluster_map_find_name(const struct cluster_map *map, const char *name)
{
	for (unsigned i = 0; i < map->node_count; i++)
		if (!strcasecmp(map->nodes[i].name, name))
			return &map->nodes[i];
	return NULL;
}

const struct cluster_node *cluster_map_find_tiebreaker(const struct cluster_map *map)
{
	/* No shard splits beside a tiebreaker, which spares a large cluster the search. */
	for (unsigned i = 0; map->shard_count == 1 && i < map->node_count; i++)
		if (map->nodes[i].tiebreaker)
			return &map->nodes[i];
	return NULL;
}

bool cluster_replica_is_tiebreaker(const struct cluster_map *map, uint64_t replica)
{
	const struct cluster_node *node = cluster_map_find(map, cluster_replica_node(replica));

	return node && node->tiebreaker;
}

bool cluster_map_has_removed(const struct cluster_map *map, uint64_t id)
{
	return id <= map->index && !cluster_map_find(map, id);
}

unsigned cluster_map_version(const struct cluster_map *map)
{
	unsigned version = UINT16_MAX;

	for (unsigned i = 0; i < map->node_count; i++)
		if (map->nodes[i].version < version)
			version = map->nodes[i].version;
	return version;
}

unsigned cluster_map_active_version(const struct cluster_map *map)
{
	return map->finished > CLUSTER_VERSION_OLDEST ? map->finished : CLUSTER_VERSION_OLDEST;
}

bool cluster_map_finish_oldest(const struct cluster_map *map, struct cluster_command *command)
{
	if (!map->placed || map->finished >= CLUSTER_VERSION_OLDEST)
		return false;
	*command = (struct cluster_command){ .type = CLUSTER_FINISH, .node.version = CLUSTER_VERSION_OLDEST };
	return cluster_map_version(map) >= CLUSTER_VERSION_OLDEST;
}

static bool word_valid(const char *word)
{
	for (const char *at = word; *at; at++)
		if ((unsigned char)*at <= ' ' || (unsigned char)*at > '~')
			return false;
	return *word != '\0';
}

bool cluster_node_valid(const struct cluster_node *node)
{
	return word_valid(node->name) && word_valid(node->host) && word_valid(node->address) &&
	       (!node->zone[0] || word_valid(node->zone));
}

/* ---- commands ---- */

static bool map_tracks_tokens(const struct cluster_map *map)
{
	return map->placed && cluster_map_version(map) >= VERSION_TOKENS;
}

/* Returns token_count if there is none. */
static unsigned token_find(const struct cluster_map *map, const uint8_t *digest)
{
	unsigned at = 0;

	while (at < map->token_count && memcmp(map->tokens[at].digest, digest, CLUSTER_DIGEST_SIZE) != 0)
		at++;
	return at;
}

static enum cluster_result token_revoke(struct cluster_map *map, const struct cluster_command *command)
{
	const unsigned at = token_find(map, command->token.digest);

	if (at == map->token_count)
		return CLUSTER_BAD_TOKEN;
	map->tokens[at] = map->tokens[--map->token_count];
	return CLUSTER_OK;
}

static void tokens_drop(struct cluster_map *map, uint64_t issuer)
{
	unsigned kept = 0;

	for (unsigned i = 0; i < map->token_count; i++)
		if (map->tokens[i].issuer != issuer)
			map->tokens[kept++] = map->tokens[i];
	map->token_count = kept;
}

static enum cluster_result token_add(struct cluster_map *map, const struct cluster_command *command)
{
	const uint64_t issuer = map_tracks_tokens(map) ? command->node.id : 0;
	const struct cluster_node *node = cluster_map_find(map, issuer);
	unsigned kept = 0;

	if (issuer && (!node || node->leaving))
		return CLUSTER_NO_NODE;
	for (unsigned i = 0; i < map->token_count; i++)
		if (map->tokens[i].expires > command->time)
			map->tokens[kept++] = map->tokens[i];
	if (kept == CLUSTER_TOKENS_MAX)
		return CLUSTER_TOKENS;
	map->tokens[kept] = command->token;
	map->tokens[kept].issuer = issuer;
	map->token_count = kept + 1;
	return CLUSTER_OK;
}

static enum cluster_result tiebreaker_admit(const struct cluster_map *map)
{
	unsigned servers = 0;

	if (map->finished < VERSION_TIEBREAKER)
		return CLUSTER_UNFINISHED;
	if (cluster_map_find_tiebreaker(map))
		return CLUSTER_HAS_TIEBREAKER;
	for (unsigned i = 0; i < map->node_count; i++)
		servers += !map->nodes[i].leaving && !map->nodes[i].draining;
	if (servers != CLUSTER_PAIR || map->shard_count > 1 || map->shards->split_group)
		return CLUSTER_NOT_A_PAIR;
	return CLUSTER_OK;
}

static enum cluster_result node_join(struct cluster_map *map, uint64_t index, const struct cluster_command *command)
{
	const struct cluster_node *node = &command->node;
	const unsigned at = token_find(map, command->token.digest);
	const enum cluster_result admission = node->tiebreaker ? tiebreaker_admit(map) : CLUSTER_OK;
	struct cluster_node *nodes;

	if (at == map->token_count || map->tokens[at].expires <= command->time)
		return CLUSTER_BAD_TOKEN;
	if (!cluster_node_valid(node))
		return CLUSTER_BAD_NODE;
	if (cluster_map_find_name(map, node->name))
		return CLUSTER_NAME_TAKEN;
	for (unsigned i = 0; i < map->node_count; i++)
		if (!strcasecmp(map->nodes[i].address, node->address))
			return CLUSTER_ADDRESS_TAKEN;
	if (map->node_count == CLUSTER_NODES_MAX)
		return CLUSTER_NODES;
	if (!map->placed && map->node_count == CLUSTER_REPLICAS_MAX)
		return CLUSTER_UPGRADING;
	if (node->version < cluster_map_version(map))
		return CLUSTER_OLD_VERSION;
	if (admission != CLUSTER_OK)
		return admission;
	nodes = realloc(map->nodes, (map->node_count + 1) * sizeof(*nodes));
	if (!nodes)
		return CLUSTER_NO_MEMORY;
	map->tokens[at] = map->tokens[--map->token_count];
	map->nodes = nodes;
	nodes += map->node_count++;
	*nodes = *node;
	nodes->id = index;
	nodes->leaving = nodes->draining = nodes->replaced = false;
	return CLUSTER_OK;
}

static enum cluster_result node_update(struct cluster_node *node, const struct cluster_node *update)
{
	if (!word_valid(update->host) || !word_valid(update->address) || (update->zone[0] && !word_valid(update->zone)))
		return CLUSTER_BAD_NODE;
	node->version = update->version;
	memcpy(node->host, update->host, sizeof(node->host));
	memcpy(node->address, update->address, sizeof(node->address));
	memcpy(node->zone, update->zone, sizeof(node->zone));
	return CLUSTER_OK;
}

static enum cluster_result node_leave(struct cluster_map *map, struct cluster_node *node)
{
	for (unsigned i = 0; i < map->node_count; i++) {
		if (&map->nodes[i] != node && !map->nodes[i].leaving && !map->nodes[i].tiebreaker) {
			node->leaving = true;
			tokens_drop(map, node->id);
			return CLUSTER_OK;
		}
	}
	return cluster_map_find_tiebreaker(map) ? CLUSTER_LAST_STORE : CLUSTER_LAST_NODE;
}

static enum cluster_result node_edit(struct cluster_map *map, const struct cluster_command *command)
{
	struct cluster_node *node = (struct cluster_node *)cluster_map_find(map, command->node.id);

	if (!node)
		return CLUSTER_NO_NODE;
	if (command->type == CLUSTER_UPDATE && command->node.version < map->finished)
		return CLUSTER_OLD_VERSION;
	if (command->type == CLUSTER_UPDATE)
		return node_update(node, &command->node);
	if (command->type == CLUSTER_LEAVE)
		return node_leave(map, node);
	node->draining = command->node.draining;
	return CLUSTER_OK;
}

static enum cluster_result steps_apply(struct cluster_map *map, uint64_t index, const struct cluster_command *command)
{
	enum cluster_result result = CLUSTER_OK;
	struct cluster_map next;

	if (command->planned != map->index)
		return CLUSTER_OUTDATED;
	if (cluster_map_copy(&next, map))
		return CLUSTER_NO_MEMORY;
	for (unsigned i = 0; result == CLUSTER_OK && i < command->step_count; i++)
		result = cluster_map_step(&next, index, &command->steps[i]);
	cluster_map_free(result == CLUSTER_OK ? map : &next);
	if (result == CLUSTER_OK)
		*map = next;
	return result;
}

static enum cluster_result record_put(struct cluster_map *map, const char *key, const struct cluster_command *command)
{
	const int err = cluster_records_put(&map->records, key, command->value, command->value_len);

	if (err == -EINVAL)
		return CLUSTER_BAD_RECORD;
	if (err == -ENOSPC)
		return CLUSTER_RECORDS;
	return err ? CLUSTER_NO_MEMORY : CLUSTER_OK;
}

static enum cluster_result record_edit(struct cluster_map *map, const struct cluster_command *command)
{
	if (command->planned && command->planned != map->index)
		return CLUSTER_OUTDATED;
	if (command->type == CLUSTER_PUT)
		return record_put(map, command->key, command);
	cluster_records_delete(&map->records, command->key);
	return CLUSTER_OK;
}

static enum cluster_result authority_replace(struct cluster_map *map, const struct cluster_command *command)
{
	enum cluster_result result;

	for (unsigned i = 0; i < map->node_count; i++)
		if (map->nodes[i].leaving)
			return CLUSTER_LEAVING;
	result = record_put(map, CLUSTER_KEY_AUTHORITY, command);
	if (result == CLUSTER_OK)
		map->token_count = 0;
	return result;
}

static enum cluster_result upgrade_finish(struct cluster_map *map, const struct cluster_command *command)
{
	const uint16_t version = command->node.version;

	if (version < VERSION_FINISH || cluster_map_version(map) < version)
		return CLUSTER_UPGRADING;
	if (version > map->finished)
		map->finished = version;
	return CLUSTER_OK;
}

bool cluster_command_is_placing(const struct cluster_command *command)
{
	return command->type >= CLUSTER_DRAIN || command->node.zone[0] || command->node.tiebreaker;
}

enum cluster_result cluster_map_apply(struct cluster_map *map, uint64_t index, const struct cluster_command *command)
{
	enum cluster_result result;

	if (command->type == CLUSTER_TOKEN)
		result = token_add(map, command);
	else if (command->type == CLUSTER_REVOKE)
		result = token_revoke(map, command);
	else if (command->type == CLUSTER_JOIN)
		result = node_join(map, index, command);
	else if (command->type == CLUSTER_STEPS)
		result = steps_apply(map, index, command);
	else if (command->type == CLUSTER_RECOVER)
		result = cluster_recovery_apply(map, index, command);
	else if (command->type == CLUSTER_PUT || command->type == CLUSTER_DELETE)
		result = record_edit(map, command);
	else if (command->type == CLUSTER_AUTHORITY)
		result = authority_replace(map, command);
	else if (command->type == CLUSTER_FINISH)
		result = upgrade_finish(map, command);
	else
		result = node_edit(map, command);
	if (result != CLUSTER_OK)
		return result;
	map->index = index;
	if (!map->placed && command->type != CLUSTER_STEPS)
		cluster_map_imply(map); /* it has its shard, so this cannot fail */
	map->placed |= cluster_command_is_placing(command);
	return CLUSTER_OK;
}
