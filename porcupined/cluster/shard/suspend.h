/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A shard whose timer runs only while it is needed, because the caller watches the other members' nodes. It takes
 * commands and reads as usual. Stopped timers only delay elections, so nothing here affects safety.
 */
#ifndef PORCUPINED_CLUSTER_SHARD_SUSPEND_H
#define PORCUPINED_CLUSTER_SHARD_SUSPEND_H

#include "porcupined/cluster/shard/shard.h"

/* A zeroed one is not suspended. */
struct shard_suspension {
	bool active;
	bool stopped;        /* the timer; a leader's runs until its followers have its log and commit index */
	uint64_t asked_time; /* since when a request has waited without a message from the leader, or 0 */
	uint64_t settled;    /* the leader's last index, if that is committed and on all members; else 0 */
	unsigned told_count; /* of the followers that have been sent that commit index since */
	uint64_t told[REPLICA_MEMBERS_MAX];
};

/* The next shard_suspension_poll() stops the timer. */
void shard_suspend(struct shard_suspension *suspension);
/* As replica_wake(). */
void shard_wake(struct shard *shard, struct shard_suspension *suspension, unsigned silent_ms, uint64_t now);

/* For each message that the shard sends; and for each that it gets from its leader or, as the leader, from anyone. */
void shard_suspension_send(struct shard_suspension *suspension, const struct replica_message *message);
void shard_suspension_hear(struct shard_suspension *suspension);
/* Follows each shard_poll(). Returns the time at which a request will have waited for half an election timeout, or UINT64_MAX. */
uint64_t shard_suspension_poll(struct shard *shard, struct shard_suspension *suspension, uint64_t now);

#endif
