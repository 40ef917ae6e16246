/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A shard's replica on a tiebreaker. Everything here belongs to the member's thread. */
#ifndef PORCUPINED_CLUSTER_MEMBER_REPLICA_TIEBREAKER_H
#define PORCUPINED_CLUSTER_MEMBER_REPLICA_TIEBREAKER_H

#include "porcupined/cluster/member/state.h"

/* Lets the journal drop the entries that every store has. */
void member_tiebreaker_checkpoint(struct member_group *group);
/* Sets the group's bytes and backlog, given the disk's available bytes and the reserve that a server would keep. */
void member_tiebreaker_measure(struct member_group *group, uint64_t available, uint64_t reserve);

#endif
