/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The answers to a member's rounds of reads, and the round that they confirm. Rounds are numbered from 1. An answer is
 * formed after its round has started, so it also stands for all earlier rounds.
 */
#ifndef PORCUPINED_CLUSTER_SHARD_QUORUM_H
#define PORCUPINED_CLUSTER_SHARD_QUORUM_H

#include "porcupined/cluster/raft/message.h"

/* The latest answer of one member. */
struct shard_witness {
	uint64_t id; /* 0: unused */
	uint64_t round;
	uint64_t term;
};

/* The latest answer of a leader that has committed an entry of its term. */
struct shard_claim {
	struct shard_witness leader;
	uint64_t index; /* its commit index */
	unsigned count;
	uint64_t voters[REPLICA_MEMBERS_MAX]; /* of its latest configuration */
};

struct shard_quorum {
	struct shard_claim claim;
	struct shard_witness witnesses[REPLICA_MEMBERS_MAX]; /* quickest first */
};

/* Records an answer, and returns its position in quorum->witnesses. A new member replaces the longest silent. */
unsigned shard_quorum_witness(struct shard_quorum *quorum, const struct shard_witness *witness);
/* Moves the witness at position 'from' up to position 'to'. */
void shard_quorum_promote(struct shard_quorum *quorum, unsigned from, unsigned to);
/* Keeps the claim if it is newer than the last one. */
void shard_quorum_claim(struct shard_quorum *quorum, const struct shard_claim *claim);
/* The last round for which claim.index covers all that was committed before it, or 0. 'self' is the caller, now. */
uint64_t shard_quorum_round(const struct shard_quorum *quorum, const struct shard_witness *self);

#endif
