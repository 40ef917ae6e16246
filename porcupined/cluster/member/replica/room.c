// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/cluster/member/replica/room.h"

#include <pthread.h>

#include "porcupined/cluster/member/state.h"
#include "tools/lib/keel/cursor.h"

static pthread_mutex_t own_lock = PTHREAD_MUTEX_INITIALIZER;
static struct member_room own_room;

void member_room_set(struct member_room room)
{
	pthread_mutex_lock(&own_lock);
	own_room = room;
	pthread_mutex_unlock(&own_lock);
}

static struct member_room own_room_get(void)
{
	struct member_room room;

	pthread_mutex_lock(&own_lock);
	room = own_room;
	pthread_mutex_unlock(&own_lock);
	return room;
}

/* Release 0.4.0 sends only the shortfall. It takes a longer answer for room, and so erases nothing because of it. */
bool member_room_answer(const char *question, struct keel_buffer *answer)
{
	const struct member_room room = own_room_get();

	if (strcmp(question, MEMBER_ROOM_QUESTION) != 0)
		return false;
	keel_buffer_puts(answer, MEMBER_ROOM_QUESTION);
	keel_buffer_le64(answer, room.shortfall);
	keel_buffer_le16(answer, room.is_surveyed);
	keel_buffer_le64(answer, room.kept_bytes);
	keel_buffer_le16(answer, room.kept_bucket);
	return true;
}

static struct member_room answer_parse(const struct keel_buffer *text)
{
	const size_t prefix = strlen(MEMBER_ROOM_QUESTION);
	struct member_room room = { .is_surveyed = true };
	struct keel_cursor in;

	if (text->len < prefix || memcmp(text->data, MEMBER_ROOM_QUESTION, prefix) != 0)
		return (struct member_room){ 0 };
	keel_cursor_init(&in, text->data + prefix, text->len - prefix);
	room.shortfall = keel_cursor_le64(&in);
	if (keel_cursor_left(&in)) {
		room.is_surveyed = keel_cursor_le16(&in);
		room.kept_bytes = keel_cursor_le64(&in);
		room.kept_bucket = keel_cursor_le16(&in);
	}
	return in.failed ? (struct member_room){ 0 } : room;
}

static struct member_room node_room(const struct member *member, const struct member_answers *answers, uint64_t node)
{
	if (node == member->id)
		return own_room_get();
	for (unsigned i = 0; i < answers->n; i++)
		if (answers->of[i].node == node)
			return answer_parse(&answers->of[i].text);
	return (struct member_room){ 0 };
}

/* Whether the room's node may have an account that keeps more than any of this node, in a shard that is not here. */
static bool room_has_larger_account(const struct member *member, const struct cluster_map *map, struct member_room room)
{
	const struct cluster_shard *shard = cluster_map_find_bucket(map, room.kept_bucket);
	const struct cluster_replica *own = shard ? cluster_shard_find_node(shard, member->id) : NULL;

	if (!room.is_surveyed)
		return true;
	if (own && own->state != CLUSTER_REPLICA_JOINING)
		return false;
	return room.kept_bytes > own_room_get().kept_bytes;
}

enum counted { COUNT_ALL, COUNT_WITHOUT_LARGER_ACCOUNT };

static uint64_t majority_shortfall(struct member *member, const struct member_answers *answers, uint16_t bucket,
				   enum counted counted)
{
	KEEL_CLEANUP(cluster_map_free) struct cluster_map map = { 0 };
	uint64_t sorted[CLUSTER_REPLICAS_MAX];
	const struct cluster_shard *shard;
	unsigned voters = 0, lacking = 0;

	if (member_map_copy(member, &map))
		return 0;
	shard = cluster_map_find_bucket(&map, bucket);
	for (unsigned i = 0; shard && i < shard->count; i++) {
		const struct member_room room = node_room(member, answers, cluster_replica_node(shard->replicas[i].id));
		const bool counts = counted == COUNT_ALL || !room_has_larger_account(member, &map, room);
		const uint64_t bytes = counts ? room.shortfall : 0;
		unsigned at = voters;

		if (shard->replicas[i].state == CLUSTER_REPLICA_JOINING)
			continue;
		for (; at && sorted[at - 1] > bytes; at--)
			sorted[at] = sorted[at - 1];
		sorted[at] = bytes;
		voters++;
		lacking += bytes > 0;
	}
	return lacking > voters / 2 ? sorted[voters / 2] : 0;
}

bool member_shard_lacks_room(struct member *member, const struct member_answers *answers, uint16_t bucket)
{
	return majority_shortfall(member, answers, bucket, COUNT_ALL) > 0;
}

uint64_t member_shard_shortfall(struct member *member, const struct member_answers *answers, uint16_t bucket)
{
	return majority_shortfall(member, answers, bucket, COUNT_WITHOUT_LARGER_ACCOUNT);
}
