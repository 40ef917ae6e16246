/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A shard without heartbeats and elections. It still answers messages and confirms reads. */
#ifndef PORCUPINED_CLUSTER_SHARD_SUSPEND_H
#define PORCUPINED_CLUSTER_SHARD_SUSPEND_H

#include "porcupined/cluster/shard/shard.h"

/* Whether a request of this member waits for the log. */
bool shard_has_commands(const struct shard *shard);
/* As replica_suspend() and replica_wake(). In between, shard_deadline() is that of the requests. */
void shard_suspend(struct shard *shard);
void shard_wake(struct shard *shard, unsigned silent_ms, uint64_t now);

#endif
