// SPDX-License-Identifier: GPL-2.0-or-later
/* From the library's messages to the transport. */
#include "porcupined/cluster/raft/driver.h"

/* Further messages are dropped while the journal stalls; Raft repeats them. */
#define HELD_MAX 64
#define WINDOW_BYTES (8u << 20) /* a quarter of what a link buffers for all groups */

struct held_message {
	uint64_t ticket;
	struct replica_message message;
};

void replica_contact_record(struct replica *replica, uint64_t id)
{
	struct replica_contact *slot = replica->contacts;

	for (unsigned i = 1; i < REPLICA_MEMBERS_MAX && slot->id != id; i++) {
		struct replica_contact *contact = &replica->contacts[i];

		if (contact->id == id || !contact->id || (slot->id && contact->time < slot->time))
			slot = contact;
	}
	if (slot->id != id)
		*slot = (struct replica_contact){ .id = id };
	slot->time = replica->now;
}

bool replica_contact_is_recent(const struct replica *replica, uint64_t id)
{
	/* The followers have not been asked. */
	if (replica->suspended)
		return true;
	for (unsigned i = 0; i < REPLICA_MEMBERS_MAX; i++) {
		if (replica->contacts[i].id == id)
			return replica->now - replica->contacts[i].time < replica->raft.election_timeout;
	}
	return false;
}

/* Returns how many of the entries after that index fill the window, or 0 if a whole batch fits. */
static unsigned window_measure(const struct replica *replica, uint64_t index)
{
	struct journal_entry entry;
	size_t bytes = 0;

	for (unsigned count = 1; count < REPLICA_BATCH_MAX && journal_entry_peek(replica->log, index + count, &entry);
	     count++) {
		bytes += entry.len;
		if (bytes >= WINDOW_BYTES)
			return count;
	}
	return 0;
}

/*
 * The library limits the entries in flight, with one number for all followers, but not their bytes. A link drops what
 * exceeds its buffer, so a follower that catches up on large mail would be sent most of it several times.
 */
void replica_window_adjust(struct replica *replica, uint64_t id, uint64_t last_index)
{
	unsigned least = REPLICA_BATCH_MAX;

	for (struct replica_contact *at = replica->contacts; at < replica->contacts + REPLICA_MEMBERS_MAX; at++) {
		if (at->id == id)
			at->window = window_measure(replica, last_index);
		if (at->window && at->window < least && replica_contact_is_recent(replica, at->id))
			least = at->window;
	}
	raft_set_max_inflight_entries(&replica->raft, least);
}

static bool state_durable(const struct replica *replica)
{
	return journal_durable(replica->journal) >= replica->state_ticket;
}

void replica_send_held(struct replica *replica)
{
	const struct held_message *held = (const struct held_message *)replica->held.data;
	size_t count = replica->held.len / sizeof(*held);
	size_t sent = 0;

	while (sent < count && held[sent].ticket <= journal_durable(replica->journal))
		replica->ops->send(replica->context, &held[sent++].message);
	if (sent)
		keel_buffer_drop(&replica->held, sent * sizeof(*held));
}

/* No message leaves before the term, the vote and the snapshot that it may reflect are durable. */
static void message_transmit(struct replica *replica, const struct replica_message *message)
{
	keel_assert(state_durable(replica));
	replica->ops->send(replica->context, message);
}

static int message_emit(struct replica *replica, const struct replica_message *message)
{
	struct held_message held;

	if (state_durable(replica)) {
		message_transmit(replica, message);
		return 0;
	}
	held = (struct held_message){ replica->state_ticket, *message };
	if (replica->held.len < HELD_MAX * sizeof(held) && keel_buffer_append(&replica->held, &held, sizeof(held)))
		return replica_fail(replica, "cannot queue a message: out of memory");
	return 0;
}

/* Reads as many of the 'wanted' entries after append->previous_index as fit into one message. */
static int append_fill(struct replica *replica, struct replica_append *append, struct replica_entry *entries,
		       unsigned wanted)
{
	struct journal_entry next;
	size_t offset = 0;
	unsigned count = 0;

	keel_buffer_clear(&replica->scratch);
	for (; count < wanted && count < REPLICA_BATCH_MAX; count++) {
		uint64_t index = append->previous_index + 1 + count;

		if (count && journal_entry_peek(replica->log, index, &next) &&
		    replica->scratch.len + next.len > REPLICA_COMMAND_MAX)
			break;
		if (replica_log_read(replica, index, &entries[count]))
			return -ESHUTDOWN;
	}
	for (unsigned i = 0; i < count; offset += entries[i++].len)
		entries[i].data = entries[i].len ? replica->scratch.data + offset : NULL;
	append->entries = entries;
	append->count = count;
	return 0;
}

static int append_send(struct replica *replica, struct replica_message *message, const struct raft_append_entries *args)
{
	struct replica_append *append = &message->append;
	struct replica_entry entries[REPLICA_BATCH_MAX];
	unsigned left = args->n_entries;

	message->type = REPLICA_APPEND;
	message->term = args->term;
	*append = (struct replica_append){ args->prev_log_index, args->prev_log_term, args->leader_commit };
	/*
	 * The library would send a dead follower its whole window with every heartbeat. A held message cannot keep
	 * its entries. Both become heartbeats, which Raft treats like the loss of those entries.
	 */
	if (!left || !replica_contact_is_recent(replica, message->to) || !state_durable(replica))
		return message_emit(replica, message);
	while (left) {
		if (append_fill(replica, append, entries, left))
			return -ESHUTDOWN;
		message_transmit(replica, message);
		left -= append->count;
		append->previous_index += append->count;
		append->previous_term = journal_entry_term(replica->log, append->previous_index);
	}
	return 0;
}

int replica_send(struct replica *replica, struct raft_message *in)
{
	struct replica_message out = {
		.group = journal_group_id(replica->log),
		.from = replica->raft.id,
		.to = in->server_id,
	};

	if (replica->request)
		replica_rule_stale_reply(replica->request, in);
	replica_rule_higher_term(&replica->raft, in);
	switch (in->type) {
	case RAFT_APPEND_ENTRIES:
		return append_send(replica, &out, &in->append_entries);
	case RAFT_APPEND_ENTRIES_RESULT:
		replica->answer_time = replica->now;
		out.type = REPLICA_APPEND_RESULT;
		out.term = in->append_entries_result.term;
		out.append_result.rejected = in->append_entries_result.rejected;
		out.append_result.last_index = in->append_entries_result.last_log_index;
		break;
	case RAFT_REQUEST_VOTE:
		out.type = REPLICA_VOTE;
		out.term = in->request_vote.term;
		out.vote.last_index = in->request_vote.last_log_index;
		out.vote.last_term = in->request_vote.last_log_term;
		out.vote.pre_vote = in->request_vote.pre_vote;
		out.vote.disrupt_leader = in->request_vote.disrupt_leader;
		if (replica_rival_excels(replica, &out))
			return 0;
		break;
	case RAFT_REQUEST_VOTE_RESULT:
		out.type = REPLICA_VOTE_RESULT;
		out.term = in->request_vote_result.term;
		out.vote_result.granted = in->request_vote_result.vote_granted;
		out.vote_result.pre_vote = in->request_vote_result.pre_vote;
		break;
	case RAFT_INSTALL_SNAPSHOT:
		out.type = REPLICA_SNAPSHOT;
		out.term = in->install_snapshot.term;
		if (!replica_snapshot_load(replica->state, &out.snapshot))
			return replica_fail(replica, "the journal's snapshot has no valid configuration");
		break;
	case RAFT_TIMEOUT_NOW:
		out.type = REPLICA_TIMEOUT_NOW;
		out.term = in->timeout_now.term;
		out.timeout_now.last_index = in->timeout_now.last_log_index;
		out.timeout_now.last_term = in->timeout_now.last_log_term;
		break;
	}
	return message_emit(replica, &out);
}
