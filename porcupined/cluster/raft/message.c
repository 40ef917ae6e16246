// SPDX-License-Identifier: GPL-2.0-or-later
/* Validation of messages. The library only asserts these conditions, and Debian compiles its assertions out. */
#include "porcupined/cluster/raft/message.h"

/* Whether the log of a replica in 'current_term' can have an entry with this index and term. */
static bool position_valid(uint64_t index, uint64_t term, uint64_t current_term)
{
	return index >= REPLICA_BOOTSTRAP_INDEX && index <= REPLICA_NUMBER_MAX && term >= 1 && term <= current_term;
}

static bool entry_valid(const struct replica_entry *entry)
{
	struct replica_configuration configuration;

	switch (entry->type) {
	case REPLICA_ENTRY_COMMAND:
		return true;
	case REPLICA_ENTRY_BARRIER:
		return entry->len == 0;
	case REPLICA_ENTRY_CONFIGURATION:
		return replica_configuration_decode(&configuration, entry->data, entry->len);
	}
	return false;
}

static bool append_valid(const struct replica_append *append, uint64_t current_term)
{
	uint64_t term = append->previous_term;
	uint64_t bytes = 0;

	if (!position_valid(append->previous_index, term, current_term) || append->commit > REPLICA_NUMBER_MAX ||
	    append->count > REPLICA_BATCH_MAX)
		return false;
	for (unsigned i = 0; i < append->count; i++) {
		const struct replica_entry *entry = &append->entries[i];

		bytes += entry->len;
		if (entry->term < term || entry->term > current_term || bytes > REPLICA_COMMAND_MAX ||
		    !entry_valid(entry))
			return false;
		term = entry->term;
	}
	return true;
}

static bool snapshot_valid(const struct replica_snapshot *snapshot, uint64_t current_term)
{
	return position_valid(snapshot->index, snapshot->term, current_term) &&
	       snapshot->configuration.index >= REPLICA_BOOTSTRAP_INDEX &&
	       snapshot->configuration.index <= snapshot->index &&
	       replica_configuration_valid(&snapshot->configuration);
}

bool replica_message_valid(const struct replica_message *message)
{
	if (!message->from || !message->to || message->from == message->to || message->term > REPLICA_NUMBER_MAX)
		return false;
	switch (message->type) {
	case REPLICA_APPEND:
		return append_valid(&message->append, message->term);
	case REPLICA_APPEND_RESULT:
		return message->append_result.rejected <= REPLICA_NUMBER_MAX &&
		       message->append_result.last_index <= REPLICA_NUMBER_MAX;
	case REPLICA_VOTE:
		return position_valid(message->vote.last_index, message->vote.last_term, message->term);
	case REPLICA_VOTE_RESULT:
		return true;
	case REPLICA_SNAPSHOT:
		return snapshot_valid(&message->snapshot, message->term);
	case REPLICA_TIMEOUT_NOW:
		return position_valid(message->timeout_now.last_index, message->timeout_now.last_term, message->term);
	}
	return false;
}
