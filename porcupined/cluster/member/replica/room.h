/* SPDX-License-Identifier: GPL-2.0-or-later */
/* How much disk space the replicas of a shard lack after each has compacted its stores. */
#ifndef PORCUPINED_CLUSTER_MEMBER_REPLICA_ROOM_H
#define PORCUPINED_CLUSTER_MEMBER_REPLICA_ROOM_H

#include "porcupined/cluster/member/member.h"

#define MEMBER_ROOM_QUESTION "\troom" /* release 0.3.0 takes it for the key of a trace, which matches nothing */

/* Any thread. Sets the bytes that this node lacks; 0 if it has room. */
void member_shortfall_set(uint64_t bytes);
/* Returns false for any other question. */
bool member_room_answer(const char *question, struct keel_buffer *answer);
/*
 * Returns the bytes that each replica of the bucket's shard must free for a majority to have room; 0 unless a majority
 * lacks it. answers are those to MEMBER_ROOM_QUESTION. A node that has given none does not lack room.
 */
uint64_t member_shard_shortfall(struct member *member, const struct member_answers *answers, uint16_t bucket);

#endif
