// SPDX-License-Identifier: GPL-2.0-or-later
/* The group's entries in the journal, and how far they are durable. */
#include <inttypes.h>

#include "porcupined/cluster/raft/driver.h"

_Static_assert((int)REPLICA_ENTRY_COMMAND == (int)RAFT_COMMAND && (int)REPLICA_ENTRY_BARRIER == (int)RAFT_BARRIER &&
		       (int)REPLICA_ENTRY_CONFIGURATION == (int)RAFT_CHANGE,
	       "entry types pass to the library unchanged");

int replica_log_read(struct replica *replica, uint64_t index, struct replica_entry *entry)
{
	int err = journal_entry_read(replica->log, index, &replica->scratch);
	struct journal_entry stored = { 0 };

	journal_entry_peek(replica->log, index, &stored);
	*entry = (struct replica_entry){ .term = stored.term, .len = stored.len, .type = stored.type };
	if (err)
		return replica_fail(replica, "cannot read entry %" PRIu64 " from the journal: %s", index,
				    strerror(-err));
	return 0;
}

int replica_log_configuration(struct replica *replica, uint64_t index, struct replica_configuration *configuration)
{
	struct replica_snapshot snapshot;
	struct journal_entry stored;
	struct replica_entry entry;

	for (; index > replica->state->snapshot_index; index--) {
		if (!journal_entry_peek(replica->log, index, &stored) || stored.type != REPLICA_ENTRY_CONFIGURATION)
			continue;
		keel_buffer_clear(&replica->scratch);
		if (replica_log_read(replica, index, &entry))
			return -ESHUTDOWN;
		if (!replica_configuration_decode(configuration, replica->scratch.data, entry.len))
			return replica_fail(replica, "entry %" PRIu64 " is not a valid configuration", index);
		configuration->index = index;
		return 0;
	}
	if (!replica_snapshot_load(replica->state, &snapshot))
		return replica_fail(replica, "the journal's snapshot has no valid configuration");
	*configuration = snapshot.configuration;
	return 0;
}

void replica_log_collect(struct replica *replica)
{
	while (replica->mark_count && replica->marks[0].ticket <= journal_durable(replica->journal)) {
		replica->stored = replica->marks[0].index;
		replica->marks[0] = replica->marks[1];
		replica->mark_count--;
	}
}

/* A commit that covered truncated entries says nothing about the entries that replace them. */
static void log_truncate(struct replica *replica, uint64_t last)
{
	if (replica->stored > last)
		replica->stored = last;
	for (unsigned i = 0; i < replica->mark_count; i++) {
		if (replica->marks[i].index > last)
			replica->marks[i].index = last;
	}
}

static void log_mark(struct replica *replica)
{
	struct replica_mark mark = { journal_ticket(replica->journal), replica->state->last };

	/* This leaves at most the marks of the batch in flight and of the waiting one. */
	replica_log_collect(replica);
	if (replica->mark_count && replica->marks[replica->mark_count - 1].ticket == mark.ticket)
		replica->mark_count--;
	keel_assert(replica->mark_count < sizeof(replica->marks) / sizeof(*replica->marks));
	replica->marks[replica->mark_count++] = mark;
}

int replica_log_append(struct replica *replica, uint64_t index, const struct raft_entry *entries, unsigned count)
{
	if (index <= replica->commit)
		return replica_fail(replica, "the leader's entry %" PRIu64 " conflicts with a committed entry", index);
	log_truncate(replica, index - 1);
	for (unsigned i = 0; i < count; i++) {
		struct journal_entry entry = { .term = entries[i].term, .type = entries[i].type };
		int err;

		/* The library's own barriers carry padding. */
		if (entries[i].type != RAFT_BARRIER) {
			entry.data = entries[i].buf.base;
			entry.len = entries[i].buf.len;
		}
		err = journal_entry_append(replica->log, index + i, &entry);
		if (err)
			return replica_fail(replica, "cannot append entry %" PRIu64 " to the journal: %s", index + i,
					    strerror(-err));
	}
	log_mark(replica);
	return 0;
}
