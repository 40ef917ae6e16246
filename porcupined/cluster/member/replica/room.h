/* SPDX-License-Identifier: GPL-2.0-or-later */
/* How much disk space the replicas of a shard lack after each has compacted its stores. */
#ifndef PORCUPINED_CLUSTER_MEMBER_REPLICA_ROOM_H
#define PORCUPINED_CLUSTER_MEMBER_REPLICA_ROOM_H

#include "porcupined/cluster/member/member.h"

#define MEMBER_ROOM_QUESTION "\troom" /* release 0.3.0 takes it for the key of a trace, which matches nothing */

struct member_room {
	uint64_t shortfall; /* bytes; 0 if the node has room */
	bool is_surveyed;   /* the next two are known */
	/* The most kept mail of one account in the node's stores, and a bucket of that account's shard. */
	uint64_t kept_bytes;
	uint16_t kept_bucket;
};

/* Any thread. Sets what this node answers. */
void member_room_set(struct member_room room);
/* Returns false for any other question. */
bool member_room_answer(const char *question, struct keel_buffer *answer);
/*
 * Whether a majority of the replicas of the bucket's shard lacks room. answers are those to MEMBER_ROOM_QUESTION. A node
 * that has given none does not lack room.
 */
bool member_shard_lacks_room(struct member *member, const struct member_answers *answers, uint16_t bucket);
/*
 * Returns the bytes that each replica of the shard must free for a majority to have room; 0 unless a majority lacks it.
 * A peer does not count if an account that this node does not store may have to lose mail first.
 */
uint64_t member_shard_shortfall(struct member *member, const struct member_answers *answers, uint16_t bucket);

#endif
