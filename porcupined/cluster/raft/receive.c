// SPDX-License-Identifier: GPL-2.0-or-later
/* From the transport to the library. */
#include "porcupined/cluster/raft/driver.h"

/* The version of vote messages that has the pre-vote flag. */
#define VOTE_VERSION 2

int replica_deliver(struct replica *replica, uint64_t from, struct raft_message *message, struct raft_update *update)
{
	struct raft_event event = { .type = RAFT_RECEIVE, .receive.message = message };
	char address[REPLICA_ADDRESS_SIZE];
	int err;

	message->server_id = from;
	message->server_address = replica_address_format(address, from);
	replica->request = message;
	err = replica_step(replica, &event, update);
	replica->request = NULL;
	message->server_address = NULL;
	return err;
}

static int append_deliver(struct replica *replica, const struct replica_message *message,
			  const struct replica_append *append)
{
	struct raft_entry entries[REPLICA_BATCH_MAX];
	struct raft_message out = { .type = RAFT_APPEND_ENTRIES };
	/*
	 * The library frees the batch of entries that it ignores, and leaves that of accepted ones to replica_step().
	 * It gets a token to free; the data stays the caller's.
	 */
	void *token = append->count ? raft_malloc(1) : NULL;

	if (append->count && !token)
		return replica_fail(replica, "cannot receive entries: out of memory");
	for (unsigned i = 0; i < append->count; i++) {
		const struct replica_entry *entry = &append->entries[i];

		entries[i] = (struct raft_entry){
			entry->term, (enum raft_entry_type)entry->type, { (void *)entry->data, entry->len }, token
		};
	}
	out.append_entries = (struct raft_append_entries){
		.term = message->term,
		.prev_log_index = append->previous_index,
		.prev_log_term = append->previous_term,
		.leader_commit = append->commit,
		.entries = entries,
		.n_entries = append->count,
	};
	return replica_deliver(replica, message->from, &out, NULL);
}

static int append_receive(struct replica *replica, const struct replica_message *message)
{
	struct replica_append rest = message->append;

	replica_rule_clip_append(&rest, replica->state->snapshot_index, replica->state->snapshot_term);
	if (journal_backlog(replica->journal) > REPLICA_BACKLOG_MAX)
		rest.count = 0;
	if (replica_rule_busy_follower(&replica->raft, &rest, replica->state->last,
				       replica->now - replica->answer_time)) {
		struct replica_append heartbeat = rest;

		heartbeat.count = 0;
		if (append_deliver(replica, message, &heartbeat))
			return -ESHUTDOWN;
	}
	for (;;) {
		struct replica_append part = rest;
		bool matches = message->term >= replica->raft.current_term &&
			       journal_entry_term(replica->log, rest.previous_index) == rest.previous_term;

		part.count = replica_rule_split_batch(&rest);
		if (matches && replica_rule_settle_configuration(&replica->raft, &part) &&
		    replica_configuration_commit(replica))
			return -ESHUTDOWN;
		if (append_deliver(replica, message, &part))
			return -ESHUTDOWN;
		if (!matches || part.count == rest.count)
			return 0;
		rest.previous_index += part.count;
		rest.previous_term = rest.entries[part.count - 1].term;
		rest.entries += part.count;
		rest.count -= part.count;
	}
}

static int append_result_receive(struct replica *replica, const struct replica_message *message)
{
	struct raft_message out = { .type = RAFT_APPEND_ENTRIES_RESULT };

	if (replica_rule_outdated_rejection(&replica->raft, message))
		return 0;
	replica_window_adjust(replica, message->from, message->append_result.last_index);
	out.append_entries_result.term = message->term;
	out.append_entries_result.rejected = message->append_result.rejected;
	out.append_entries_result.last_log_index = message->append_result.last_index;
	return replica_deliver(replica, message->from, &out, NULL);
}

/*
 * A founder that has not got the founders' state is a voter without a configuration, which the library does not let
 * vote. If half of them are such, the others could never elect the leader that would give them a copy.
 */
static int vote_deliver_empty(struct replica *replica, uint64_t from, struct raft_message *request)
{
	const struct raft_configuration none = replica->raft.configuration;
	struct raft_server self = { replica->raft.id, replica->raft.address, RAFT_VOTER };
	int err;

	replica->raft.configuration = (struct raft_configuration){ &self, 1 };
	err = replica_deliver(replica, from, request, NULL);
	replica->raft.configuration = none;
	return err;
}

static int vote_receive(struct replica *replica, const struct replica_message *message)
{
	struct raft_message out = { .type = RAFT_REQUEST_VOTE };
	struct raft_server *standby;
	int err;

	if (replica_rival_excels(replica, message))
		return 0;
	out.request_vote = (struct raft_request_vote){
		.version = VOTE_VERSION,
		.term = message->term,
		.candidate_id = message->from,
		.last_log_index = message->vote.last_index,
		.last_log_term = message->vote.last_term,
		.disrupt_leader = message->vote.disrupt_leader,
		.pre_vote = message->vote.pre_vote,
	};
	standby = replica_rule_standby_vote(&replica->raft, &out.request_vote, replica->now - replica->leader_time);
	if (!replica->raft.configuration.n)
		return vote_deliver_empty(replica, message->from, &out);
	err = replica_deliver(replica, message->from, &out, NULL);
	if (standby)
		standby->role = RAFT_STANDBY;
	return err;
}

static int vote_result_receive(struct replica *replica, const struct replica_message *message)
{
	struct raft_message out = { .type = RAFT_REQUEST_VOTE_RESULT };

	/*
	 * The library reads the candidate's pre-vote flag in every role. In a follower that byte is part of a heap
	 * pointer, so the address layout would decide whether a late pre-vote result raises the term.
	 */
	if (replica->raft.state != RAFT_CANDIDATE)
		return 0;
	out.request_vote_result = (struct raft_request_vote_result){
		.version = VOTE_VERSION,
		.term = message->term,
		.vote_granted = message->vote_result.granted,
		.pre_vote = message->vote_result.pre_vote,
	};
	return replica_deliver(replica, message->from, &out, NULL);
}

static int timeout_now_receive(struct replica *replica, const struct replica_message *message)
{
	struct raft_message out = { .type = RAFT_TIMEOUT_NOW };

	out.timeout_now.term = message->term;
	out.timeout_now.last_log_index = message->timeout_now.last_index;
	out.timeout_now.last_log_term = message->timeout_now.last_term;
	if (message->term >= replica->raft.current_term)
		replica->invited_term = message->term + 1;
	return replica_deliver(replica, message->from, &out, NULL);
}

static bool message_from_leader(const struct replica_message *message)
{
	return message->type == REPLICA_APPEND || message->type == REPLICA_SNAPSHOT;
}

bool replica_accepts(const struct replica *replica, const struct replica_message *message)
{
	/* A second leader in one term would make the library use the leader's state as a follower's. */
	if (message_from_leader(message) && replica->raft.state == RAFT_LEADER &&
	    message->term == replica->raft.current_term)
		return false;
	return message->group == journal_group_id(replica->log) && message->to == replica->raft.id &&
	       replica_message_valid(message);
}

static int message_dispatch(struct replica *replica, const struct replica_message *message)
{
	switch (message->type) {
	case REPLICA_APPEND:
		return append_receive(replica, message);
	case REPLICA_APPEND_RESULT:
		return append_result_receive(replica, message);
	case REPLICA_VOTE:
		return vote_receive(replica, message);
	case REPLICA_VOTE_RESULT:
		return vote_result_receive(replica, message);
	case REPLICA_SNAPSHOT:
		return replica_snapshot_receive(replica, message);
	case REPLICA_TIMEOUT_NOW:
		return timeout_now_receive(replica, message);
	}
	return -EBADMSG;
}

int replica_receive(struct replica *replica, const struct replica_message *message, uint64_t now)
{
	int err = replica_enter(replica, now);

	if (err)
		return err;
	if (!replica_accepts(replica, message))
		return -EBADMSG;
	replica_contact_record(replica, message->from);
	if (message_from_leader(message) && message->term >= replica->raft.current_term) {
		replica->leader_time = replica->now;
		replica->rival_deadline = 0;
	}
	err = message_dispatch(replica, message);
	return err ? err : replica_advance(replica);
}

struct replica_position replica_backfill_end(const struct replica *replica)
{
	const struct replica_snapshot *snapshot = &replica->fetch_cause.snapshot;

	keel_assert(replica->fetching);
	return (struct replica_position){ snapshot->index, snapshot->term };
}

/* The leader could have sent this very message before it dropped the entries, and Raft allows for any delay. */
int replica_backfill(struct replica *replica, const struct replica_append *append, uint64_t now)
{
	const uint64_t end = replica_backfill_end(replica).index, last = append->previous_index + append->count;
	const uint64_t timer_start = replica->raft.election_timer_start;
	struct replica_message message = replica->fetch_cause;
	struct replica_status status;

	if (replica_enter(replica, now))
		return -ESHUTDOWN;
	replica_status(replica, &status);
	if (status.leader != message.from || status.term != message.term)
		return -ESTALE;
	message.type = REPLICA_APPEND;
	message.append = *append;
	message.append.commit = end;
	if (!append->count || last > end || !replica_message_valid(&message))
		return -EBADMSG;
	if (append_receive(replica, &message))
		return -ESHUTDOWN;
	/* The entries do not show that the leader is alive, and its successor may need this replica's vote. */
	replica->raft.election_timer_start = timer_start;
	if (replica_advance(replica))
		return -ESHUTDOWN;
	return journal_entry_term(replica->log, last) == append->entries[append->count - 1].term ? 0 : -EAGAIN;
}
