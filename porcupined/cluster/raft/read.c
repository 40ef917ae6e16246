// SPDX-License-Identifier: GPL-2.0-or-later
/* The commit index as reads need it. */
#include "porcupined/cluster/raft/driver.h"

uint64_t replica_read_index(const struct replica *replica)
{
	if (replica->raft.state != RAFT_LEADER)
		return 0;
	/* A new leader does not know how much of its log its predecessors have committed. */
	return journal_entry_term(replica->log, replica->commit) == replica->raft.current_term ? replica->commit : 0;
}

int replica_commit_learn(struct replica *replica, const struct replica_position *position, uint64_t now)
{
	struct raft *raft = &replica->raft;
	const uint64_t index = position->index < raft->last_stored ? position->index : raft->last_stored;

	if (replica_enter(replica, now))
		return -ESHUTDOWN;
	/* Logs that share an entry share all entries before it. */
	if (raft->state != RAFT_FOLLOWER || index <= replica->commit ||
	    journal_entry_term(replica->log, position->index) != position->term)
		return 0;
	raft->commit_index = replica->commit = index;
	return replica_advance(replica);
}
