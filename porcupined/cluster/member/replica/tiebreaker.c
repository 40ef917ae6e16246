// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * While a store is absent, the tiebreaker's journal is the second copy of new mail. No shortage makes it drop an entry
 * that a store lacks: it reports its backlog instead, and the stores stop adding to it.
 */
#include "porcupined/cluster/member/replica/tiebreaker.h"

#include <sys/param.h>

/* The log's own configuration names the stores, since this node's map may be older or newer than its log. */
void member_tiebreaker_checkpoint(struct member_group *group)
{
	struct member *member = group->member;
	struct replica_status status;
	uint64_t index;

	member_check_thread(member);
	keel_assert(group->tiebreaker && !group->store);
	if (member->now < group->checkpoint_time + SLOW_TICK_MS)
		return;
	shard_status(group->shard, &status);
	/* The removal of a store may still be undone. */
	if (status.configuration.index > status.commit)
		return;
	index = status.applied;
	for (unsigned i = 0; i < status.configuration.count; i++) {
		const uint64_t replica = status.configuration.members[i].id;

		if (replica != group->replica)
			index = MIN(index, member_replica_progress(group, replica));
	}
	if (index <= status.snapshot_index)
		return;
	/* The snapshot itself stays behind, so that the limits on trailing entries never apply. */
	shard_checkpoint(group->shard, &(struct shard_checkpoint){ .index = index, .keep_index = index });
	group->checkpoint_time = member->now;
	group->dirty = true;
}

void member_tiebreaker_measure(struct member_group *group, uint64_t available, uint64_t reserve)
{
	const struct member *member = group->member;
	const struct journal_group *log = journal_group_find(member->journal.journal, group->id);
	struct cluster_backlog_usage usage = { .bytes = member_journal_bytes(member),
					       .available = available,
					       .reserve = CLUSTER_BACKLOG_RESERVE_FACTOR * reserve };

	member_check_thread(member);
	if (log)
		usage.entries = journal_group_state(log)->last + 1 - journal_group_state(log)->first;
	group->bytes = usage.bytes;
	group->backlog = cluster_backlog_assess(&usage);
}
