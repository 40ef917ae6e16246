// SPDX-License-Identifier: GPL-2.0-or-later
/* The command of a forced recovery, and the records that it leaves in the map. */
#include "porcupined/cluster/placement/recovery.h"

#include <errno.h>

#include "tools/lib/keel/cursor.h"

/* Shards never merge, so their groups stay below this. */
#define GROUPS_MAX (CLUSTER_BUCKETS * 2)
#define GROUPS_PER_RECORD 512
#define ORIGIN_SIZE 11
#define KEY_ORIGINS "recover/a" /* the last letter counts the records */
#define KEY_UUID "recover/uuid"

_Static_assert(GROUPS_PER_RECORD *ORIGIN_SIZE <= CLUSTER_VALUE_MAX, "the origins fit their record");

/* ---- origins ---- */

static const char *origins_key(char key[sizeof(KEY_ORIGINS)], uint64_t group)
{
	memcpy(key, KEY_ORIGINS, sizeof(KEY_ORIGINS));
	key[sizeof(KEY_ORIGINS) - 2] = (char)('a' + group / GROUPS_PER_RECORD);
	return key;
}

static bool origins_visit(const struct cluster_map *map, uint64_t group,
			  bool (*visit)(const struct cluster_origin *origin, void *arg), void *arg)
{
	char key[sizeof(KEY_ORIGINS)];
	const struct cluster_record *record = cluster_records_find(&map->records, origins_key(key, group));
	struct keel_cursor in;

	if (!record)
		return false;
	keel_cursor_init(&in, record->value, record->len);
	while (keel_cursor_left(&in) >= ORIGIN_SIZE) {
		struct cluster_origin origin = { .group = keel_cursor_le16(&in) };

		origin.index = keel_cursor_le32(&in);
		origin.first = keel_cursor_le16(&in);
		origin.last = keel_cursor_le16(&in);
		origin.empty = keel_cursor_u8(&in);
		if (origin.first <= origin.last && origin.last < CLUSTER_BUCKETS && visit(&origin, arg))
			return true;
	}
	return false;
}

bool cluster_origins_each(const struct cluster_map *map, bool (*visit)(const struct cluster_origin *origin, void *arg),
			  void *arg)
{
	for (unsigned group = 0; group < GROUPS_MAX; group += GROUPS_PER_RECORD)
		if (origins_visit(map, group, visit, arg))
			return true;
	return false;
}

static bool origin_match(const struct cluster_origin *origin, void *arg)
{
	struct cluster_origin *wanted = arg;

	if (origin->group != wanted->group || origin->index != wanted->index)
		return false;
	*wanted = *origin;
	return true;
}

bool cluster_origin_find(const struct cluster_map *map, uint64_t group, uint64_t replica, struct cluster_origin *origin)
{
	*origin = (struct cluster_origin){ .group = group, .index = replica >> 32 };
	return group < GROUPS_MAX && origins_visit(map, group, origin_match, origin);
}

bool cluster_origin_uuid(const struct cluster_map *map, uint8_t uuid[CLUSTER_UUID_SIZE])
{
	const struct cluster_record *record = cluster_records_find(&map->records, KEY_UUID);

	if (!record || record->len != CLUSTER_UUID_SIZE)
		return false;
	memcpy(uuid, record->value, CLUSTER_UUID_SIZE);
	return true;
}

struct origins_edit {
	uint64_t replaced; /* a group */
	struct keel_buffer value;
};

static bool origin_append(const struct cluster_origin *origin, void *arg)
{
	struct origins_edit *edit = arg;

	if (origin->group == edit->replaced)
		return false;
	keel_buffer_le16(&edit->value, (uint16_t)origin->group);
	keel_buffer_le32(&edit->value, (uint32_t)origin->index);
	keel_buffer_le16(&edit->value, origin->first);
	keel_buffer_le16(&edit->value, origin->last);
	keel_buffer_putc(&edit->value, origin->empty);
	return false;
}

static enum cluster_result record_put(struct cluster_map *map, const char *key, const void *value, size_t len)
{
	const int err = cluster_records_put(&map->records, key, value, len);

	if (err == -ENOMEM)
		return CLUSTER_NO_MEMORY;
	return err ? CLUSTER_RECORDS : CLUSTER_OK;
}

static enum cluster_result origin_put(struct cluster_map *map, const struct cluster_origin *origin)
{
	struct origins_edit edit = { .replaced = origin->group };
	enum cluster_result result = CLUSTER_NO_MEMORY;
	char key[sizeof(KEY_ORIGINS)];

	origins_visit(map, origin->group, origin_append, &edit);
	edit.replaced = 0;
	origin_append(origin, &edit);
	if (!edit.value.failed)
		result = record_put(map, origins_key(key, origin->group), edit.value.data, edit.value.len);
	keel_buffer_free(&edit.value);
	return result;
}

/* ---- the command ---- */

int cluster_recovery_command(const struct cluster_recovery *plan, const struct cluster_map *map,
			     struct cluster_command *command)
{
	struct keel_buffer value = { 0 };
	int err;

	*command = (struct cluster_command){ .type = CLUSTER_RECOVER, .planned = plan->planned };
	keel_buffer_append(&value, plan->uuid, sizeof(plan->uuid));
	for (unsigned i = 0; i < plan->count; i++) {
		const struct cluster_node *node = cluster_map_find(map, plan->actions[i].node);

		keel_buffer_putc(&value, plan->actions[i].type);
		keel_buffer_le16(&value, (uint16_t)plan->actions[i].group);
		keel_buffer_le16(&value, node ? (uint16_t)(node - map->nodes) : 0);
	}
	err = value.len > sizeof(command->value) ? -E2BIG : value.failed;
	if (!err) {
		memcpy(command->value, value.data, value.len);
		command->value_len = value.len;
	}
	keel_buffer_free(&value);
	return err;
}

struct application {
	struct cluster_map map;
	uint64_t index;
	bool waits[GROUPS_MAX];
};

/* The new replica's id is unknown to the old ones, so neither exchanges a message with the other. */
static enum cluster_result group_refound(struct application *work, struct cluster_shard *shard, uint64_t node,
					 bool empty)
{
	shard->count = 1;
	shard->replicas[0] = (struct cluster_replica){ work->index << 32 | node, CLUSTER_REPLICA_READY };
	shard->leader = 0;
	shard->split_group = 0;
	shard->split_at = 0;
	return origin_put(&work->map,
			  &(struct cluster_origin){ shard->group, work->index, shard->first, shard->last, empty });
}

/* Returns false if that would take the last replica. */
static bool shard_strip(struct cluster_shard *shard, uint64_t node)
{
	struct cluster_replica *replica = (struct cluster_replica *)cluster_shard_find_node(shard, node);

	if (!replica)
		return true;
	shard->count--;
	memmove(replica, replica + 1, (shard->count - (size_t)(replica - shard->replicas)) * sizeof(*replica));
	if (shard->leader == node)
		shard->leader = 0;
	return shard->count > 0;
}

static enum cluster_result node_abandon(struct application *work, uint64_t id)
{
	struct cluster_map *map = &work->map;
	struct cluster_node *node = (struct cluster_node *)cluster_map_find(map, id);
	unsigned tokens = 0;
	bool needed = false;

	if (!node || !shard_strip(&map->root, id))
		return CLUSTER_BAD_STEP;
	for (unsigned i = 0; i < map->shard_count; i++) {
		struct cluster_shard *shard = &map->shards[i];

		if (shard->group < GROUPS_MAX && work->waits[shard->group])
			needed |= cluster_shard_find_node(shard, id) != NULL;
		else if (!shard_strip(shard, id))
			return CLUSTER_BAD_STEP;
	}
	for (unsigned i = 0; i < map->token_count; i++)
		if (map->tokens[i].issuer != id)
			map->tokens[tokens++] = map->tokens[i];
	map->token_count = tokens;
	/* A node with the last replicas of a shard stays a member, so that the shard returns if the node does. */
	if (needed) {
		node->replaced = true;
		return CLUSTER_OK;
	}
	node->leaving = true;
	return cluster_map_step(map, work->index, &(struct cluster_step){ .type = CLUSTER_STEP_FORGET, .node = id });
}

static enum cluster_result action_apply(struct application *work, unsigned type, uint64_t group, uint64_t node)
{
	struct cluster_shard *shard = (struct cluster_shard *)cluster_map_find_group(&work->map, group);

	if (type == CLUSTER_RECOVERY_ABANDON)
		return node_abandon(work, node);
	if (!shard || group >= GROUPS_MAX || !cluster_map_find(&work->map, node))
		return CLUSTER_BAD_STEP;
	switch (type) {
	case CLUSTER_RECOVERY_SPLIT_END:
		return cluster_map_step(&work->map, work->index,
					&(struct cluster_step){ .type = CLUSTER_STEP_SPLIT_END, .group = group });
	case CLUSTER_RECOVERY_SALVAGE:
	case CLUSTER_RECOVERY_DISCARD:
		return group_refound(work, shard, node, type == CLUSTER_RECOVERY_DISCARD);
	case CLUSTER_RECOVERY_WAIT:
		work->waits[group] = true;
		return CLUSTER_OK;
	default:
		return CLUSTER_BAD_STEP;
	}
}

enum cluster_result cluster_recovery_apply(struct cluster_map *map, uint64_t index,
					   const struct cluster_command *command)
{
	struct application work = { .index = index };
	enum cluster_result result;
	struct keel_cursor in;

	if (command->planned != map->index)
		return CLUSTER_OUTDATED;
	if (command->value_len < CLUSTER_UUID_SIZE || index > UINT32_MAX)
		return CLUSTER_BAD_STEP;
	if (cluster_map_copy(&work.map, map))
		return CLUSTER_NO_MEMORY;
	keel_cursor_init(&in, command->value, command->value_len);
	result = record_put(&work.map, KEY_UUID, keel_cursor_take(&in, CLUSTER_UUID_SIZE), CLUSTER_UUID_SIZE);
	while (result == CLUSTER_OK && keel_cursor_left(&in)) {
		const unsigned type = keel_cursor_u8(&in);
		const unsigned group = keel_cursor_le16(&in);
		const unsigned at = keel_cursor_le16(&in);

		if (keel_cursor_ok(&in) && at < map->node_count)
			result = action_apply(&work, type, group, map->nodes[at].id);
		else
			result = CLUSTER_BAD_STEP;
	}
	cluster_map_free(result == CLUSTER_OK ? map : &work.map);
	if (result == CLUSTER_OK)
		*map = work.map;
	return result;
}
