// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/cluster/member/replica/room.h"

#include <pthread.h>

#include "porcupined/cluster/member/state.h"
#include "tools/lib/keel/cursor.h"

#define SHORTFALL_QUESTION "\troom"
#define SURVEY_QUESTION "\tkept"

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

bool member_room_answer(const char *question, struct keel_buffer *answer)
{
	const struct member_room room = own_room_get();

	if (!strcmp(question, SHORTFALL_QUESTION)) {
		keel_buffer_puts(answer, question);
		keel_buffer_le64(answer, room.shortfall);
		return true;
	}
	if (!strcmp(question, SURVEY_QUESTION)) {
		keel_buffer_puts(answer, question);
		keel_buffer_le16(answer, room.is_surveyed);
		keel_buffer_le64(answer, room.kept_bytes);
		keel_buffer_le16(answer, room.kept_bucket);
		return true;
	}
	return false;
}

int member_rooms_query(struct member *member, struct member_rooms *rooms)
{
	const int ret = member_query(member, SURVEY_QUESTION, &rooms->surveys);

	return ret ? ret : member_query(member, SHORTFALL_QUESTION, &rooms->shortfalls);
}

void member_rooms_free(struct member_rooms *rooms)
{
	member_answers_free(&rooms->shortfalls);
	member_answers_free(&rooms->surveys);
}

/* Returns NULL if the node has not answered. */
static const struct keel_buffer *answer_find(const struct member_answers *answers, uint64_t node)
{
	for (unsigned i = 0; i < answers->n; i++)
		if (answers->of[i].node == node && answers->of[i].text.len)
			return &answers->of[i].text;
	return NULL;
}

/* Returns false if the node does not know the question. */
static bool answer_open(const struct keel_buffer *text, const char *question, struct keel_cursor *in)
{
	const size_t prefix = strlen(question);

	if (text->len < prefix || memcmp(text->data, question, prefix) != 0)
		return false;
	keel_cursor_init(in, text->data + prefix, text->len - prefix);
	return true;
}

static struct member_room peer_room(const struct member_rooms *rooms, uint64_t node)
{
	const struct keel_buffer *shortfall = answer_find(&rooms->shortfalls, node);
	const struct keel_buffer *survey = answer_find(&rooms->surveys, node);
	struct member_room room = { .is_surveyed = survey != NULL };
	struct keel_cursor in;

	if (shortfall && answer_open(shortfall, SHORTFALL_QUESTION, &in))
		room.shortfall = keel_cursor_le64(&in);
	if (survey && answer_open(survey, SURVEY_QUESTION, &in)) {
		room.is_surveyed = keel_cursor_le16(&in);
		room.kept_bytes = keel_cursor_le64(&in);
		room.kept_bucket = keel_cursor_le16(&in);
	}
	return room;
}

static uint64_t peer_shortfall(struct member_room room, member_room_filter *counts, void *arg)
{
	if (room.shortfall && counts && !counts(room, arg))
		return 0;
	return room.shortfall;
}

uint64_t member_shard_shortfall(struct member *member, const struct member_rooms *rooms, uint16_t bucket,
				member_room_filter *counts, void *arg)
{
	KEEL_CLEANUP(cluster_map_free) struct cluster_map map = { 0 };
	uint64_t sorted[CLUSTER_REPLICAS_MAX];
	const struct cluster_shard *shard;
	unsigned voters = 0, lacking = 0;

	if (member_map_copy(member, &map))
		return 0;
	shard = cluster_map_find_bucket(&map, bucket);
	for (unsigned i = 0; shard && i < shard->count; i++) {
		const uint64_t node = cluster_replica_node(shard->replicas[i].id);
		const uint64_t bytes = node == member->id ? own_room_get().shortfall
							  : peer_shortfall(peer_room(rooms, node), counts, arg);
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
