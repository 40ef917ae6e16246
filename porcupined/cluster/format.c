// SPDX-License-Identifier: GPL-2.0-or-later
/* The encodings of the map and its commands. Documentation/design/cluster.md has the layouts. */
#include "porcupined/cluster/map.h"
#include "porcupined/store/crc32c.h"
#include "tools/lib/keel/cursor.h"

#define MAP_MAGIC "PORCCMAP"
#define FORMAT_VERSION 1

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

static void node_encode(struct keel_buffer *out, const struct cluster_node *node)
{
	keel_buffer_le64(out, node->id);
	keel_buffer_putc(out, node->leaving);
	keel_buffer_le16(out, node->version);
	keel_buffer_append(out, node->key, sizeof(node->key));
	text_encode(out, node->name);
	text_encode(out, node->host);
	text_encode(out, node->address);
}

static bool node_decode(struct keel_cursor *in, struct cluster_node *node)
{
	unsigned leaving;

	*node = (struct cluster_node){ .id = keel_cursor_le64(in) };
	leaving = keel_cursor_u8(in);
	node->leaving = leaving != 0;
	node->version = keel_cursor_le16(in);
	return leaving <= 1 && keel_cursor_copy(in, node->key, sizeof(node->key)) &&
	       text_decode(in, node->name, sizeof(node->name)) && text_decode(in, node->host, sizeof(node->host)) &&
	       text_decode(in, node->address, sizeof(node->address));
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

int cluster_map_encode(const struct cluster_map *map, struct keel_buffer *out)
{
	const size_t start = out->len;

	keel_buffer_puts(out, MAP_MAGIC);
	keel_buffer_le16(out, FORMAT_VERSION);
	keel_buffer_le64(out, map->index);
	keel_buffer_le64(out, map->store_base);
	keel_buffer_putc(out, (uint8_t)map->node_count);
	keel_buffer_putc(out, (uint8_t)map->token_count);
	for (unsigned i = 0; i < map->node_count; i++)
		node_encode(out, &map->nodes[i]);
	for (unsigned i = 0; i < map->token_count; i++)
		token_encode(out, &map->tokens[i]);
	return out->failed ? out->failed : keel_buffer_le32(out, crc32c(0, out->data + start, out->len - start));
}

bool cluster_map_decode(struct cluster_map *map, const void *data, size_t len)
{
	char magic[sizeof(MAP_MAGIC) - 1];
	struct keel_cursor in;

	keel_cursor_init(&in, data, len);
	if (!keel_cursor_copy(&in, magic, sizeof(magic)) || memcmp(magic, MAP_MAGIC, sizeof(magic)) != 0 ||
	    keel_cursor_le16(&in) != FORMAT_VERSION)
		return false;
	map->index = keel_cursor_le64(&in);
	map->store_base = keel_cursor_le64(&in);
	map->node_count = keel_cursor_u8(&in);
	map->token_count = keel_cursor_u8(&in);
	if (!map->node_count || map->node_count > CLUSTER_NODES_MAX || map->token_count > CLUSTER_TOKENS_MAX)
		return false;
	for (unsigned i = 0; i < map->node_count; i++) {
		struct cluster_node *node = &map->nodes[i];

		if (!node_decode(&in, node) || !cluster_node_valid(node) || node->id > map->index ||
		    node->id <= (i ? node[-1].id : 0))
			return false;
	}
	for (unsigned i = 0; i < map->token_count; i++)
		token_decode(&in, &map->tokens[i]);
	return keel_cursor_left(&in) == sizeof(uint32_t) &&
	       keel_cursor_le32(&in) == crc32c(0, data, len - sizeof(uint32_t));
}

int cluster_command_encode(const struct cluster_command *command, struct keel_buffer *out)
{
	keel_buffer_le16(out, FORMAT_VERSION);
	keel_buffer_putc(out, command->type);
	keel_buffer_le64(out, command->time);
	token_encode(out, &command->token);
	node_encode(out, &command->node);
	return out->failed;
}

bool cluster_command_decode(struct cluster_command *command, const void *data, size_t len)
{
	struct keel_cursor in;
	unsigned version, type;

	keel_cursor_init(&in, data, len);
	version = keel_cursor_le16(&in);
	type = keel_cursor_u8(&in);
	if (version != FORMAT_VERSION || type < CLUSTER_TOKEN || type > CLUSTER_REMOVE)
		return false;
	command->type = type;
	command->time = keel_cursor_le64(&in);
	token_decode(&in, &command->token);
	return node_decode(&in, &command->node) && keel_cursor_ok(&in) && !keel_cursor_left(&in);
}
