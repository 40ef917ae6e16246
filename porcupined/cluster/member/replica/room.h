/* SPDX-License-Identifier: GPL-2.0-or-later */
/* How much disk space the replicas of a shard lack after each has compacted its stores. */
#ifndef PORCUPINED_CLUSTER_MEMBER_REPLICA_ROOM_H
#define PORCUPINED_CLUSTER_MEMBER_REPLICA_ROOM_H

#include "porcupined/cluster/member/member.h"

struct member_room {
	uint64_t shortfall; /* bytes; 0 if the node has room */
	bool is_surveyed;   /* the next two are known */
	/* The most kept mail of one account in the node's stores, and a bucket of that account's shard. */
	uint64_t kept_bytes;
	uint16_t kept_bucket;
};

/* The peers' answers. A node that has given none does not lack room. */
struct member_rooms {
	struct member_answers shortfalls, surveys;
};

typedef bool member_room_filter(struct member_room room, void *arg);

/* Any thread. Sets what this node answers. */
void member_room_set(struct member_room room);
/* Returns false for any other question. */
bool member_room_answer(const char *question, struct keel_buffer *answer);

/* Blocks, and returns as member_query() does. 'rooms' starts zeroed. */
int member_rooms_query(struct member *member, struct member_rooms *rooms);
void member_rooms_free(struct member_rooms *rooms);
/*
 * Returns the bytes that each replica of the bucket's shard must free for a majority to have room; 0 unless a majority
 * lacks it. If counts is not NULL, a peer lacks room only if it returns true.
 */
uint64_t member_shard_shortfall(struct member *member, const struct member_rooms *rooms, uint16_t bucket,
				member_room_filter *counts, void *arg);

#endif
