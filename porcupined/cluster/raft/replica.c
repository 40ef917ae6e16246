// SPDX-License-Identifier: GPL-2.0-or-later
/* Creating, starting and stopping a replica, its timer and its status. */
#include <inttypes.h>
#include <stdlib.h>

#include "porcupined/cluster/raft/driver.h"

#define HEARTBEAT_DEFAULT_MS 50
#define ELECTION_DEFAULT_MS 300

int replica_create(struct journal *journal, uint64_t group, uint64_t id, const struct replica_configuration *founders)
{
	return replica_found(journal, group, id, founders, REPLICA_BOOTSTRAP_INDEX);
}

int replica_found(struct journal *journal, uint64_t group, uint64_t id, const struct replica_configuration *founders,
		  uint64_t index)
{
	struct replica_snapshot snapshot = { .index = index, .term = 1 };
	struct journal_state state = { .replica = id, .first = 1 };
	int err = 0;

	if (!id || (founders && !(replica_configuration_valid(founders) && replica_configuration_find(founders, id))))
		return -EINVAL;
	if (founders) {
		snapshot.configuration = *founders;
		snapshot.configuration.index = snapshot.index;
		state.term = snapshot.term;
		state.first = snapshot.index + 1;
		state.last = snapshot.index;
		err = replica_snapshot_store(&state, &snapshot);
	}
	return err ? err : journal_group_add(journal, group, &state);
}

static int term_raise(struct replica *replica, uint64_t term)
{
	struct journal_state state = *replica->state;

	replica->raft.current_term = state.term = term;
	replica->raft.voted_for = state.vote = state.replica;
	return replica_state_save(replica, &state);
}

/* The library needs the term and type of every entry, but the data of configurations only; that goes to 'scratch'. */
static int start_read_entries(struct replica *replica, struct raft_entry *entries, unsigned count)
{
	struct replica_configuration configuration;
	uint64_t term = 1;
	size_t offset = 0;

	keel_buffer_clear(&replica->scratch);
	for (unsigned i = 0; i < count; i++) {
		uint64_t index = replica->state->first + i;
		struct journal_entry stored = { 0 };
		struct replica_entry entry = { 0 };

		journal_entry_peek(replica->log, index, &stored);
		if (stored.type == REPLICA_ENTRY_CONFIGURATION && replica_log_read(replica, index, &entry))
			return -ESHUTDOWN;
		if (stored.term < term || stored.term > replica->state->term || stored.len > REPLICA_COMMAND_MAX ||
		    stored.type < REPLICA_ENTRY_COMMAND || stored.type > REPLICA_ENTRY_CONFIGURATION)
			return replica_fail(replica, "entry %" PRIu64 " has an invalid term, type or size", index);
		term = stored.term;
		entries[i] = (struct raft_entry){ .term = term, .type = stored.type, .buf.len = entry.len };
	}
	for (unsigned i = 0; i < count; offset += entries[i++].buf.len) {
		if (entries[i].type != RAFT_CHANGE)
			continue;
		entries[i].buf.base = entries[i].buf.len ? replica->scratch.data + offset : NULL;
		if (!replica_configuration_decode(&configuration, entries[i].buf.base, entries[i].buf.len))
			return replica_fail(replica, "entry %" PRIu64 " is not a valid configuration",
					    replica->state->first + i);
	}
	return 0;
}

static int start_with_snapshot(struct replica *replica, struct raft_event *event)
{
	const struct journal_state *state = replica->state;
	unsigned count = state->last + 1 - state->first;
	struct replica_configuration latest;
	struct raft_snapshot_metadata metadata;
	struct replica_snapshot snapshot;
	struct raft_entry *entries = NULL;
	int err;

	if (!replica_snapshot_load(state, &snapshot) || snapshot.term > state->term)
		return replica_fail(replica, "the journal's snapshot %" PRIu64 " is invalid", state->snapshot_index);
	if (replica_log_configuration(replica, state->last, &latest) ||
	    (replica_rule_sole_voter(&latest, state->replica) && term_raise(replica, state->term + 1)))
		return -ESHUTDOWN;
	if (count) {
		entries = raft_calloc(count, sizeof(*entries));
		if (!entries)
			return replica_fail(replica, "cannot load %u entries: out of memory", count);
	}
	if (start_read_entries(replica, entries, count) || replica_snapshot_export(replica, &snapshot, &metadata)) {
		raft_free(entries);
		return -ESHUTDOWN;
	}
	event->start.term = state->term;
	event->start.voted_for = state->vote;
	event->start.metadata = &metadata;
	event->start.entries = entries;
	event->start.n_entries = count;
	err = replica_step(replica, event, NULL);
	event->start.metadata = NULL;
	/* The library frees the array on some of its failures, all for lack of memory; then it is left alone. */
	if (!err)
		raft_free(entries);
	return err;
}

static int start_run(struct replica *replica)
{
	const struct journal_state *state = replica->state;
	struct raft_event event = { .type = RAFT_START, .start = { state->term, state->vote } };

	if (replica->applied > state->last)
		return replica_fail(replica,
				    "the state is at index %" PRIu64 " but the journal ends at %" PRIu64
				    "; the replica must rejoin under a new id",
				    replica->applied, state->last);
	if (!state->replica || (state->last && !state->snapshot_index))
		return replica_fail(replica, "the journal's group is not a replica");
	event.start.start_index = state->first;
	if (state->snapshot_index ? start_with_snapshot(replica, &event) : replica_step(replica, &event, NULL))
		return -ESHUTDOWN;
	return replica_advance(replica);
}

static struct replica *replica_alloc(const struct replica_options *options, struct journal_group *log, uint64_t now)
{
	unsigned election_ms = options->election_ms ? options->election_ms : ELECTION_DEFAULT_MS;
	const struct journal_state *state = journal_group_state(log);
	struct replica *replica = calloc(1, sizeof(*replica));
	char address[REPLICA_ADDRESS_SIZE];

	if (!replica ||
	    raft_init(&replica->raft, NULL, NULL, state->replica, replica_address_format(address, state->replica))) {
		free(replica);
		return NULL;
	}
	/* Even when disabled, the default tracer formats every message into a static buffer. */
	replica->raft.tracer = NULL;
	raft_seed(&replica->raft, options->seed);
	raft_set_heartbeat_timeout(&replica->raft,
				   options->heartbeat_ms ? options->heartbeat_ms : HEARTBEAT_DEFAULT_MS);
	raft_set_election_timeout(&replica->raft, election_ms);
	/* Repeated snapshot messages cost nothing, and a failed copy restarts only with the next one. */
	raft_set_install_snapshot_timeout(&replica->raft, election_ms);
	raft_set_max_inflight_entries(&replica->raft, REPLICA_BATCH_MAX);
	raft_set_pre_vote(&replica->raft, true);

	replica->journal = options->journal;
	replica->log = log;
	replica->state = state;
	replica->ops = options->ops;
	replica->context = options->context;
	replica->now = replica->leader_time = now;
	replica->commit = replica->applied = options->applied;
	replica->stored = state->last;
	keel_buffer_init(&replica->held, 0);
	keel_buffer_init(&replica->scratch, 0);
	return replica;
}

int replica_start(struct replica **result, const struct replica_options *options, uint64_t now,
		  char error[REPLICA_ERROR_SIZE])
{
	struct journal_group *log = journal_group_find(options->journal, options->group);
	struct replica *replica;

	*result = NULL;
	if (!log) {
		snprintf(error, REPLICA_ERROR_SIZE, "the journal has no group %" PRIu64, options->group);
		return -ENOENT;
	}
	/* The library takes every entry that it starts with for durable. */
	if (journal_group_ticket(log) > journal_durable(options->journal)) {
		snprintf(error, REPLICA_ERROR_SIZE,
			 "group %" PRIu64 " has changes that the journal has not committed yet", options->group);
		return -EAGAIN;
	}
	replica = replica_alloc(options, log, now);
	if (!replica) {
		snprintf(error, REPLICA_ERROR_SIZE, "cannot start group %" PRIu64 ": out of memory", options->group);
		return -ENOMEM;
	}
	if (start_run(replica)) {
		memcpy(error, replica->error, REPLICA_ERROR_SIZE);
		replica_stop(replica);
		return -ESHUTDOWN;
	}
	*result = replica;
	return 0;
}

void replica_stop(struct replica *replica)
{
	if (!replica)
		return;
	raft_close(&replica->raft, NULL);
	keel_buffer_free(&replica->held);
	keel_buffer_free(&replica->scratch);
	free(replica);
}

const char *replica_error(const struct replica *replica)
{
	return replica->error[0] ? replica->error : NULL;
}

void replica_status(struct replica *replica, struct replica_status *status)
{
	struct raft *raft = &replica->raft;
	const char *address;
	raft_id leader = 0;

	raft_leader(raft, &leader, &address);
	*status = (struct replica_status){
		.id = raft->id,
		.role = REPLICA_FOLLOWER,
		.term = raft->current_term,
		.leader = leader,
		.invited = replica->invited_term == raft->current_term,
		.snapshot_index = replica->state->snapshot_index,
		.applied = replica->applied,
		.commit = replica->commit,
		.last_index = replica->state->last,
		.configuration.index = raft->configuration_uncommitted_index,
		.configuration.count = raft->configuration.n,
	};
	if (raft->state != RAFT_FOLLOWER)
		status->role = raft->state == RAFT_LEADER ? REPLICA_LEADER : REPLICA_CANDIDATE;
	if (!status->configuration.index)
		status->configuration.index = raft->configuration_committed_index;
	for (unsigned i = 0; i < raft->configuration.n; i++) {
		const struct raft_server *server = &raft->configuration.servers[i];
		raft_index match = 0;

		raft_match_index(raft, server->id, &match);
		status->configuration.members[i] = (struct replica_member){ server->id, server->role == RAFT_VOTER };
		status->match[i] = match;
	}
}

void replica_pace(struct replica *replica, unsigned reluctance_ms, unsigned vote_ms)
{
	replica->reluctance_ms = reluctance_ms;
	replica->vote_ms = vote_ms;
}

void replica_campaign(struct replica *replica)
{
	if (replica->raft.state != RAFT_LEADER)
		replica->raft.election_timer_start = 0;
}

void replica_skip_terms(struct replica *replica, uint64_t term, uint64_t now)
{
	struct replica_status status;

	if (replica_enter(replica, now))
		return;
	replica_status(replica, &status);
	if (!status.leader && status.role != REPLICA_LEADER && status.term < term)
		term_raise(replica, term);
}

void replica_resume(struct replica *replica, uint64_t pause_ms, uint64_t now)
{
	struct raft *raft = &replica->raft;
	const uint64_t start = raft->election_timer_start + pause_ms;

	if (replica_enter(replica, now))
		return;
	if (raft->state == RAFT_LEADER) {
		replica->elected_time = replica->now;
		return;
	}
	if (replica->vote_time >= raft->election_timer_start)
		replica->vote_time = replica->now;
	raft->election_timer_start = start < replica->now ? start : replica->now;
}

static uint64_t timeout_get(const struct replica *replica)
{
	const uint64_t timeout = raft_timeout(&replica->raft);
	const bool voting = replica->vote_time >= replica->raft.election_timer_start;

	if (replica->suspended)
		return UINT64_MAX;
	if (replica->raft.state == RAFT_LEADER)
		return timeout;
	return timeout + replica->reluctance_ms + (voting ? replica->vote_ms : 0);
}

uint64_t replica_deadline(const struct replica *replica)
{
	if (replica->error[0])
		return UINT64_MAX;
	return replica->apply_unfinished ? replica->now : timeout_get(replica);
}

static int timeout_run(struct replica *replica)
{
	struct raft_event event = { .type = RAFT_TIMEOUT };
	struct replica_status status;

	if (replica->raft.state == RAFT_LEADER)
		replica_rule_contact_window(&replica->raft, replica->elected_time, replica->now);
	/* A sole voter that has seen a higher term elects itself again when its timer expires. */
	if (replica->raft.state == RAFT_FOLLOWER && replica->raft.last_stored == replica->state->last) {
		replica_status(replica, &status);
		if (replica_rule_sole_voter(&status.configuration, status.id) && term_raise(replica, status.term + 1))
			return -ESHUTDOWN;
	}
	return replica_step(replica, &event, NULL);
}

void replica_trim(struct replica *replica)
{
	keel_buffer_free(&replica->scratch);
}

int replica_poll(struct replica *replica, uint64_t now)
{
	/* Durable entries are reported first: a follower with unreported ones lets its election timer pass. */
	if (replica_enter(replica, now) || replica_advance(replica))
		return -ESHUTDOWN;
	if (replica->now < timeout_get(replica))
		return 0;
	return timeout_run(replica) ? -ESHUTDOWN : replica_advance(replica);
}
