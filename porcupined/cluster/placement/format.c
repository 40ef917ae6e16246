// SPDX-License-Identifier: GPL-2.0-or-later
/* The encodings of the map and its commands. Documentation/abi/cluster.md has the layouts. */
#include <stdlib.h>

#include "porcupined/cluster/placement/map.h"
#include "porcupined/mail/value/crc32c.h"
#include "tools/lib/keel/cursor.h"

#define MAP_MAGIC "PORCCMAP"
#define COMMAND_RESERVED 5

enum { NODE_LEAVING = 1, NODE_DRAINING = 2, NODE_REPLACED = 4, NODE_TIEBREAKER = 8, NODE_FLAGS = 15 };

/* Maps and commands have the lowest version that can express them. */
enum { ENCODING_FIRST = 1, ENCODING_PLACED, ENCODING_TOKENS, ENCODING_RECORDS, ENCODING_FINISHED, ENCODING_TIEBREAKER };

static unsigned map_encoding(const struct cluster_map *map)
{
	if (cluster_map_find_tiebreaker(map))
		return ENCODING_TIEBREAKER;
	if (map->finished)
		return ENCODING_FINISHED;
	if (map->records.count)
		return ENCODING_RECORDS;
	for (unsigned i = 0; i < map->token_count; i++)
		if (map->tokens[i].issuer)
			return ENCODING_TOKENS;
	return map->placed ? ENCODING_PLACED : ENCODING_FIRST;
}

static unsigned command_encoding(const struct cluster_command *command)
{
	if (command->node.tiebreaker)
		return ENCODING_TIEBREAKER;
	if (command->type == CLUSTER_FINISH)
		return ENCODING_FINISHED;
	if (command->type >= CLUSTER_PUT)
		return ENCODING_RECORDS;
	if (command->type == CLUSTER_REVOKE)
		return ENCODING_TOKENS;
	return cluster_command_is_placing(command) ? ENCODING_PLACED : ENCODING_FIRST;
}

static void text_encode(struct keel_buffer *out, const char *text)
{
	keel_buffer_le16(out, (uint16_t)strlen(text));
	keel_buffer_puts(out, text);
}

/* 'text' is zeroed. */
static bool text_decode(struct keel_cursor *in, char *text, size_t size)
{
	const size_t len = keel_cursor_le16(in);

	return len < size && keel_cursor_copy(in, text, len) && strlen(text) == len;
}

static void node_encode(struct keel_buffer *out, const struct cluster_node *node, bool placed)
{
	keel_buffer_le64(out, node->id);
	keel_buffer_putc(out, (node->leaving ? NODE_LEAVING : 0) | (node->draining ? NODE_DRAINING : 0) |
				      (node->replaced ? NODE_REPLACED : 0) | (node->tiebreaker ? NODE_TIEBREAKER : 0));
	keel_buffer_le16(out, node->version);
	keel_buffer_append(out, node->key, sizeof(node->key));
	text_encode(out, node->name);
	text_encode(out, node->host);
	text_encode(out, node->address);
	if (placed)
		text_encode(out, node->zone);
}

static bool node_decode(struct keel_cursor *in, struct cluster_node *node, bool placed)
{
	unsigned flags;

	*node = (struct cluster_node){ .id = keel_cursor_le64(in) };
	flags = keel_cursor_u8(in);
	node->leaving = (flags & NODE_LEAVING) != 0;
	node->draining = (flags & NODE_DRAINING) != 0;
	node->replaced = (flags & NODE_REPLACED) != 0;
	node->tiebreaker = (flags & NODE_TIEBREAKER) != 0;
	node->version = keel_cursor_le16(in);
	return flags <= (placed ? NODE_FLAGS : NODE_LEAVING) && keel_cursor_copy(in, node->key, sizeof(node->key)) &&
	       text_decode(in, node->name, sizeof(node->name)) && text_decode(in, node->host, sizeof(node->host)) &&
	       text_decode(in, node->address, sizeof(node->address)) &&
	       (!placed || text_decode(in, node->zone, sizeof(node->zone)));
}

static void token_encode(struct keel_buffer *out, const struct cluster_token *token)
{
	keel_buffer_append(out, token->digest, sizeof(token->digest));
	keel_buffer_le64(out, token->expires);
}

static void token_decode(struct keel_cursor *in, struct cluster_token *token)
{
	keel_cursor_copy(in, token->digest, sizeof(token->digest));
	token->expires = keel_cursor_le64(in);
}

static void shard_encode(struct keel_buffer *out, const struct cluster_shard *shard)
{
	keel_buffer_le64(out, shard->group);
	keel_buffer_le16(out, shard->first);
	keel_buffer_le16(out, shard->last);
	keel_buffer_le64(out, shard->leader);
	keel_buffer_le64(out, shard->split_group);
	keel_buffer_le16(out, shard->split_at);
	keel_buffer_putc(out, (uint8_t)shard->count);
	for (unsigned i = 0; i < shard->count; i++) {
		keel_buffer_le64(out, shard->replicas[i].id);
		keel_buffer_putc(out, shard->replicas[i].state);
	}
}

/* The map has its nodes. */
static bool shard_decode(struct keel_cursor *in, const struct cluster_map *map, struct cluster_shard *shard)
{
	unsigned count;

	*shard = (struct cluster_shard){ .group = keel_cursor_le64(in) };
	shard->first = keel_cursor_le16(in);
	shard->last = keel_cursor_le16(in);
	shard->leader = keel_cursor_le64(in);
	shard->split_group = keel_cursor_le64(in);
	shard->split_at = keel_cursor_le16(in);
	count = keel_cursor_u8(in);
	if (!count || count > CLUSTER_REPLICAS_MAX || shard->first > shard->last || shard->last >= CLUSTER_BUCKETS ||
	    shard->group >= map->next_group || shard->split_group >= map->next_group ||
	    (shard->split_group && (shard->split_at <= shard->first || shard->split_at > shard->last)))
		return false;
	while (shard->count < count) {
		const uint64_t id = keel_cursor_le64(in), node = cluster_replica_node(id);
		const unsigned state = keel_cursor_u8(in);

		if (state > CLUSTER_REPLICA_LEAVING || !cluster_map_find(map, node) ||
		    cluster_shard_find_node(shard, node))
			return false;
		shard->replicas[shard->count++] = (struct cluster_replica){ id, state };
	}
	return true;
}

static void record_encode(struct keel_buffer *out, const char *key, const void *value, size_t len)
{
	text_encode(out, key);
	keel_buffer_le16(out, (uint16_t)len);
	keel_buffer_append(out, value, len);
}

static bool record_decode(struct keel_cursor *in, char key[CLUSTER_KEY_SIZE], uint8_t value[CLUSTER_VALUE_MAX],
			  size_t *len)
{
	memset(key, 0, CLUSTER_KEY_SIZE);
	if (!text_decode(in, key, CLUSTER_KEY_SIZE))
		return false;
	*len = keel_cursor_le16(in);
	return *len <= CLUSTER_VALUE_MAX && keel_cursor_copy(in, value, *len);
}

static void records_encode(struct keel_buffer *out, const struct cluster_records *records)
{
	keel_buffer_le16(out, (uint16_t)records->count);
	for (unsigned i = 0; i < records->count; i++)
		record_encode(out, records->of[i].key, records->of[i].value, records->of[i].len);
}

static bool records_decode(struct keel_cursor *in, struct cluster_records *records)
{
	const unsigned count = keel_cursor_le16(in);
	uint8_t value[CLUSTER_VALUE_MAX];
	char key[CLUSTER_KEY_SIZE];
	size_t len;

	for (unsigned i = 0; i < count; i++) {
		if (!record_decode(in, key, value, &len) ||
		    (i && memcmp(records->of[i - 1].key, key, sizeof(key)) >= 0))
			return false;
		if (cluster_records_put(records, key, value, len))
			return false;
	}
	return true;
}

int cluster_map_encode(const struct cluster_map *map, struct keel_buffer *out)
{
	const unsigned encoding = map_encoding(map);
	const size_t start = out->len;

	keel_buffer_puts(out, MAP_MAGIC);
	keel_buffer_le16(out, (uint16_t)encoding);
	keel_buffer_le64(out, map->index);
	keel_buffer_le64(out, map->store_base);
	if (map->placed)
		keel_buffer_le16(out, (uint16_t)map->node_count);
	else
		keel_buffer_putc(out, (uint8_t)map->node_count);
	keel_buffer_putc(out, (uint8_t)map->token_count);
	for (unsigned i = 0; i < map->node_count; i++)
		node_encode(out, &map->nodes[i], map->placed);
	for (unsigned i = 0; i < map->token_count; i++) {
		token_encode(out, &map->tokens[i]);
		if (encoding >= ENCODING_TOKENS)
			keel_buffer_le64(out, map->tokens[i].issuer);
	}
	if (map->placed) {
		keel_buffer_le64(out, map->next_group);
		keel_buffer_le16(out, (uint16_t)map->shard_count);
		shard_encode(out, &map->root);
		for (unsigned i = 0; i < map->shard_count; i++)
			shard_encode(out, &map->shards[i]);
	}
	if (encoding >= ENCODING_RECORDS)
		records_encode(out, &map->records);
	if (encoding >= ENCODING_FINISHED)
		keel_buffer_le16(out, map->finished);
	return out->failed ? out->failed : keel_buffer_le32(out, crc32c(0, out->data + start, out->len - start));
}

static bool placement_decode(struct keel_cursor *in, struct cluster_map *map)
{
	unsigned next = 0;

	map->next_group = keel_cursor_le64(in);
	map->shard_count = keel_cursor_le16(in);
	if (!map->shard_count || map->shard_count > CLUSTER_BUCKETS || !shard_decode(in, map, &map->root) ||
	    map->root.group != CLUSTER_ROOT_GROUP)
		return false;
	map->shards = malloc(map->shard_count * sizeof(*map->shards));
	for (unsigned i = 0; map->shards && i < map->shard_count; i++) {
		struct cluster_shard *shard = &map->shards[i];

		if (!shard_decode(in, map, shard) || shard->first != next || shard->group < CLUSTER_FIRST_GROUP)
			return false;
		next = shard->last + 1u;
	}
	return next == CLUSTER_BUCKETS;
}

static bool map_decode(struct cluster_map *map, const void *data, size_t len)
{
	char magic[sizeof(MAP_MAGIC) - 1];
	struct keel_cursor in;
	unsigned encoding;

	keel_cursor_init(&in, data, len);
	if (!keel_cursor_copy(&in, magic, sizeof(magic)) || memcmp(magic, MAP_MAGIC, sizeof(magic)) != 0)
		return false;
	encoding = keel_cursor_le16(&in);
	if (encoding < ENCODING_FIRST || encoding > ENCODING_TIEBREAKER)
		return false;
	map->placed = encoding >= ENCODING_PLACED;
	map->index = keel_cursor_le64(&in);
	map->store_base = keel_cursor_le64(&in);
	map->node_count = map->placed ? keel_cursor_le16(&in) : keel_cursor_u8(&in);
	map->token_count = keel_cursor_u8(&in);
	if (!map->node_count || map->node_count > (map->placed ? CLUSTER_NODES_MAX : CLUSTER_REPLICAS_MAX) ||
	    map->token_count > CLUSTER_TOKENS_MAX)
		return false;
	map->nodes = malloc(map->node_count * sizeof(*map->nodes));
	if (!map->nodes)
		return false;
	for (unsigned i = 0; i < map->node_count; i++) {
		struct cluster_node *node = &map->nodes[i];

		if (!node_decode(&in, node, map->placed) || !cluster_node_valid(node) || node->id > map->index ||
		    node->id > UINT32_MAX || node->id <= (i ? node[-1].id : 0))
			return false;
		if (node->tiebreaker && encoding < ENCODING_TIEBREAKER)
			return false;
	}
	for (unsigned i = 0; i < map->token_count; i++) {
		struct cluster_token *token = &map->tokens[i];
		const struct cluster_node *issuer;

		token_decode(&in, token);
		token->issuer = encoding >= ENCODING_TOKENS ? keel_cursor_le64(&in) : 0;
		issuer = cluster_map_find(map, token->issuer);
		if (token->issuer && (!issuer || issuer->leaving))
			return false;
	}
	if (map->placed && !placement_decode(&in, map))
		return false;
	if (!map->placed && cluster_map_imply(map))
		return false;
	if (encoding >= ENCODING_RECORDS && !records_decode(&in, &map->records))
		return false;
	if (encoding >= ENCODING_FINISHED)
		map->finished = keel_cursor_le16(&in);
	/* A later release has finished its upgrade. */
	if (map->finished > CLUSTER_VERSION_LATEST)
		return false;
	return encoding == map_encoding(map) && keel_cursor_left(&in) == sizeof(uint32_t) &&
	       keel_cursor_le32(&in) == crc32c(0, data, len - sizeof(uint32_t));
}

bool cluster_map_decode(struct cluster_map *map, const void *data, size_t len)
{
	*map = (struct cluster_map){ 0 };
	if (map_decode(map, data, len))
		return true;
	cluster_map_free(map);
	return false;
}

int cluster_command_encode(const struct cluster_command *command, struct keel_buffer *out)
{
	const bool placing = cluster_command_is_placing(command);

	keel_buffer_le16(out, (uint16_t)command_encoding(command));
	keel_buffer_putc(out, command->type);
	keel_buffer_le64(out, command->time);
	if (command->type != CLUSTER_STEPS) {
		token_encode(out, &command->token);
		node_encode(out, &command->node, placing);
	}
	if (command->type >= CLUSTER_PUT)
		record_encode(out, command->key, command->value, command->value_len);
	else if (command->type != CLUSTER_STEPS)
		return out->failed;
	keel_buffer_le64(out, command->planned);
	keel_buffer_putc(out, (uint8_t)command->step_count);
	for (unsigned i = 0; i < command->step_count; i++) {
		keel_buffer_putc(out, command->steps[i].type);
		keel_buffer_le16(out, command->steps[i].bucket);
		keel_buffer_le64(out, command->steps[i].group);
		keel_buffer_le64(out, command->steps[i].node);
	}
	return out->failed;
}

static bool steps_decode(struct keel_cursor *in, struct cluster_command *command)
{
	command->planned = keel_cursor_le64(in);
	command->step_count = keel_cursor_u8(in);
	if (command->step_count > CLUSTER_STEPS_MAX)
		return false;
	for (unsigned i = 0; i < command->step_count; i++) {
		struct cluster_step *step = &command->steps[i];
		const unsigned type = keel_cursor_u8(in);

		if (type < CLUSTER_STEP_ADD || type > CLUSTER_STEP_FORGET)
			return false;
		step->type = type;
		step->bucket = keel_cursor_le16(in);
		step->group = keel_cursor_le64(in);
		step->node = keel_cursor_le64(in);
	}
	return true;
}

bool cluster_command_decode(struct cluster_command *command, const void *data, size_t len)
{
	struct keel_cursor in;
	unsigned encoding, type;
	bool placing;

	keel_cursor_init(&in, data, len);
	encoding = keel_cursor_le16(&in);
	placing = encoding >= ENCODING_PLACED;
	type = keel_cursor_u8(&in);
	if (type < CLUSTER_TOKEN || type >= CLUSTER_COMMAND_END || type == COMMAND_RESERVED)
		return false;
	*command = (struct cluster_command){ .type = type, .time = keel_cursor_le64(&in) };
	if (type != CLUSTER_STEPS) {
		token_decode(&in, &command->token);
		if (!node_decode(&in, &command->node, placing))
			return false;
	}
	if (type >= CLUSTER_PUT && !record_decode(&in, command->key, command->value, &command->value_len))
		return false;
	if ((type == CLUSTER_STEPS || type >= CLUSTER_PUT) && !steps_decode(&in, command))
		return false;
	/* A node that misses the formats of a later release must stop here. */
	if (type == CLUSTER_FINISH && command->node.version > CLUSTER_VERSION_LATEST)
		return false;
	return keel_cursor_ok(&in) && !keel_cursor_left(&in) && encoding == command_encoding(command);
}
