// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/cluster/map.h"

#include <strings.h>

const char *cluster_result_text(enum cluster_result result)
{
	static const char *const texts[] = {
#define X(name, text) text,
		CLUSTER_RESULTS(X)
#undef X
	};

	return texts[result];
}

const struct cluster_node *cluster_map_find(const struct cluster_map *map, uint64_t id)
{
	for (unsigned i = 0; i < map->node_count; i++)
		if (map->nodes[i].id == id)
			return &map->nodes[i];
	return NULL;
}

const struct cluster_node *cluster_map_find_name(const struct cluster_map *map, const char *name)
{
	for (unsigned i = 0; i < map->node_count; i++)
		if (!strcasecmp(map->nodes[i].name, name))
			return &map->nodes[i];
	return NULL;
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

static bool word_valid(const char *word)
{
	for (const char *at = word; *at; at++)
		if ((unsigned char)*at <= ' ' || (unsigned char)*at > '~')
			return false;
	return *word != '\0';
}

bool cluster_node_valid(const struct cluster_node *node)
{
	return word_valid(node->name) && word_valid(node->host) && word_valid(node->address);
}

static enum cluster_result token_add(struct cluster_map *map, const struct cluster_command *command)
{
	unsigned kept = 0;

	for (unsigned i = 0; i < map->token_count; i++)
		if (map->tokens[i].expires > command->time)
			map->tokens[kept++] = map->tokens[i];
	if (kept == CLUSTER_TOKENS_MAX)
		return CLUSTER_TOKENS;
	map->tokens[kept] = command->token;
	map->token_count = kept + 1;
	return CLUSTER_OK;
}

static enum cluster_result node_join(struct cluster_map *map, uint64_t index, const struct cluster_command *command)
{
	const struct cluster_node *node = &command->node;
	unsigned at = 0;

	while (at < map->token_count && memcmp(map->tokens[at].digest, command->token.digest, CLUSTER_DIGEST_SIZE) != 0)
		at++;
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
	if (node->version < cluster_map_version(map))
		return CLUSTER_OLD_VERSION;
	map->tokens[at] = map->tokens[--map->token_count];
	map->nodes[map->node_count] = *node;
	map->nodes[map->node_count].id = index;
	map->nodes[map->node_count++].leaving = false;
	return CLUSTER_OK;
}

static enum cluster_result node_update(struct cluster_node *node, const struct cluster_node *update)
{
	if (!word_valid(update->host) || !word_valid(update->address))
		return CLUSTER_BAD_NODE;
	node->version = update->version;
	memcpy(node->host, update->host, sizeof(node->host));
	memcpy(node->address, update->address, sizeof(node->address));
	return CLUSTER_OK;
}

static enum cluster_result node_leave(struct cluster_map *map, struct cluster_node *node)
{
	for (unsigned i = 0; i < map->node_count; i++) {
		if (&map->nodes[i] != node && !map->nodes[i].leaving) {
			node->leaving = true;
			return CLUSTER_OK;
		}
	}
	return CLUSTER_LAST_NODE;
}

static enum cluster_result node_edit(struct cluster_map *map, const struct cluster_command *command)
{
	const struct cluster_node *found = cluster_map_find(map, command->node.id);
	const size_t at = found ? (size_t)(found - map->nodes) : 0;

	if (!found || (command->type == CLUSTER_REMOVE && !found->leaving))
		return CLUSTER_NO_NODE;
	if (command->type == CLUSTER_UPDATE)
		return node_update(&map->nodes[at], &command->node);
	if (command->type == CLUSTER_LEAVE)
		return node_leave(map, &map->nodes[at]);
	map->node_count--;
	memmove(&map->nodes[at], &map->nodes[at + 1], (map->node_count - at) * sizeof(*map->nodes));
	return CLUSTER_OK;
}

enum cluster_result cluster_map_apply(struct cluster_map *map, uint64_t index, const struct cluster_command *command)
{
	enum cluster_result result;

	if (command->type == CLUSTER_TOKEN)
		result = token_add(map, command);
	else if (command->type == CLUSTER_JOIN)
		result = node_join(map, index, command);
	else
		result = node_edit(map, command);
	if (result == CLUSTER_OK)
		map->index = index;
	return result;
}
