// SPDX-License-Identifier: GPL-2.0-or-later
/* Stopping the timer of an idle replica. */
#include "porcupined/cluster/raft/driver.h"

void replica_suspend(struct replica *replica)
{
	replica->suspended = true;
}

/*
 * Gives the library each follower's last acknowledgement again, as the network might. Its next timeout would otherwise
 * stop pipelining to them, and the first entry would wait for a heartbeat.
 */
static void acknowledgements_repeat(struct replica *replica)
{
	struct replica_status status;

	replica_status(replica, &status);
	for (unsigned i = 0; i < status.configuration.count; i++) {
		const uint64_t id = status.configuration.members[i].id;
		struct raft_message result = { .type = RAFT_APPEND_ENTRIES_RESULT };

		if (id == status.id || !status.match[i])
			continue;
		result.append_entries_result.term = status.term;
		result.append_entries_result.last_log_index = status.match[i];
		if (replica_deliver(replica, id, &result, NULL))
			return;
	}
}

void replica_wake(struct replica *replica, unsigned silent_ms, uint64_t now)
{
	if (!replica->suspended || replica_enter(replica, now))
		return;
	replica->suspended = false;
	if (replica->raft.state == RAFT_FOLLOWER) {
		replica->leader_time = replica->now - (silent_ms < replica->now ? silent_ms : 0);
		replica->raft.election_timer_start = replica->leader_time;
	}
	if (replica->raft.state != RAFT_LEADER)
		return;
	/* The followers were not asked. Taken for silent, they would get no entries, and cost the leader its quorum. */
	replica->elected_time = replica->now;
	for (unsigned i = 0; i < REPLICA_MEMBERS_MAX; i++)
		if (replica->contacts[i].id)
			replica->contacts[i].time = replica->now;
	acknowledgements_repeat(replica);
}
