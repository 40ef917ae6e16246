// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/cluster/shard/suspend.h"

#include "porcupined/cluster/shard/state.h"

bool shard_has_commands(const struct shard *shard)
{
	return shard->busy || shard_proposer_deadline(&shard->proposer) != UINT64_MAX;
}

void shard_suspend(struct shard *shard)
{
	replica_suspend(shard->replica);
}

void shard_wake(struct shard *shard, unsigned silent_ms, uint64_t now)
{
	replica_wake(shard->replica, silent_ms, now);
}
