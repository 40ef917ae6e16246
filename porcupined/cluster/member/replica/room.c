// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/cluster/member/replica/room.h"

#include "porcupined/cluster/member/state.h"
#include "tools/lib/keel/cursor.h"

static _Atomic uint64_t own_shortfall;

void member_shortfall_set(uint64_t bytes)
{
	own_shortfall = bytes;
}

bool member_room_answer(const char *question, struct keel_buffer *answer)
{
	if (strcmp(question, MEMBER_ROOM_QUESTION) != 0)
		return false;
	keel_buffer_puts(answer, MEMBER_ROOM_QUESTION);
	keel_buffer_le64(answer, own_shortfall);
	return true;
}

static uint64_t answer_parse(const struct keel_buffer *text)
{
	const size_t prefix = strlen(MEMBER_ROOM_QUESTION);
	struct keel_cursor in;

	if (text->len != prefix + sizeof(uint64_t) || memcmp(text->data, MEMBER_ROOM_QUESTION, prefix) != 0)
		return 0;
	keel_cursor_init(&in, text->data + prefix, sizeof(uint64_t));
	return keel_cursor_le64(&in);
}

static uint64_t node_shortfall(const struct member *member, const struct member_answers *answers, uint64_t node)
{
	if (node == member->id)
		return own_shortfall;
	for (unsigned i = 0; i < answers->n; i++)
		if (answers->of[i].node == node)
			return answer_parse(&answers->of[i].text);
	return 0;
}

uint64_t member_shard_shortfall(struct member *member, const struct member_answers *answers, uint16_t bucket)
{
	KEEL_CLEANUP(cluster_map_free) struct cluster_map map = { 0 };
	uint64_t sorted[CLUSTER_REPLICAS_MAX];
	const struct cluster_shard *shard;
	unsigned voters = 0, lacking = 0;

	if (member_map_copy(member, &map))
		return 0;
	shard = cluster_map_find_bucket(&map, bucket);
	for (unsigned i = 0; shard && i < shard->count; i++) {
		const uint64_t bytes = node_shortfall(member, answers, cluster_replica_node(shard->replicas[i].id));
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
