// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/cluster/shard/suspend.h"

#include "porcupined/cluster/shard/state.h"

void shard_suspend(struct shard_suspension *suspension)
{
	*suspension = (struct shard_suspension){ .active = true };
}

void shard_wake(struct shard *shard, struct shard_suspension *suspension, unsigned silent_ms, uint64_t now)
{
	if (shard)
		replica_wake(shard->replica, silent_ms, now);
	*suspension = (struct shard_suspension){ 0 };
}

void shard_suspension_send(struct shard_suspension *suspension, const struct replica_message *message)
{
	if (!suspension->settled || message->type != REPLICA_APPEND || message->append.commit < suspension->settled)
		return;
	for (unsigned i = 0; i < suspension->told_count; i++)
		if (suspension->told[i] == message->to)
			return;
	if (suspension->told_count < REPLICA_MEMBERS_MAX)
		suspension->told[suspension->told_count++] = message->to;
}

void shard_suspension_hear(struct shard_suspension *suspension)
{
	suspension->asked_time = 0;
}

/* A follower takes a commit index only as far as its own log is durable, so earlier messages do not count. */
static bool leader_is_finished(struct shard_suspension *suspension, const struct replica_status *status)
{
	uint64_t settled = status->commit == status->last_index ? status->commit : 0;

	for (unsigned i = 0; i < status->configuration.count; i++)
		if (status->configuration.members[i].id != status->id && status->match[i] != status->last_index)
			settled = 0;
	if (settled != suspension->settled)
		suspension->told_count = 0;
	suspension->settled = settled;
	return settled && suspension->told_count + 1 >= status->configuration.count;
}

uint64_t shard_suspension_poll(struct shard *shard, struct shard_suspension *suspension, uint64_t now)
{
	struct replica_status status;

	if (!suspension->active)
		return UINT64_MAX;
	replica_status(shard->replica, &status);
	suspension->stopped = status.role != REPLICA_LEADER || leader_is_finished(suspension, &status);
	if (suspension->stopped)
		replica_suspend(shard->replica);
	else
		replica_wake(shard->replica, 0, now);
	/* With the timer stopped, only requests have deadlines. */
	if (!suspension->stopped || shard_deadline(shard) == UINT64_MAX) {
		suspension->asked_time = 0;
		return UINT64_MAX;
	}
	if (!suspension->asked_time)
		suspension->asked_time = now;
	return suspension->asked_time + shard->options.election_ms / 2;
}
