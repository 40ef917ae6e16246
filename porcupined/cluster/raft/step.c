// SPDX-License-Identifier: GPL-2.0-or-later
/* Steps of the library, and the work that follows them. */
#include <inttypes.h>

#include "porcupined/cluster/raft/driver.h"

/* Entries applied per call, so that a replica that is catching up does not starve the others on its thread. */
#define APPLY_BURST_MAX 1024

int replica_fail(struct replica *replica, const char *format, ...)
{
	va_list arguments;

	va_start(arguments, format);
	if (!replica->error[0])
		vsnprintf(replica->error, sizeof(replica->error), format, arguments);
	va_end(arguments);
	return -ESHUTDOWN;
}

int replica_enter(struct replica *replica, uint64_t now)
{
	if (replica->error[0])
		return -ESHUTDOWN;
	if (now > replica->now)
		replica->now = now;
	replica_send_held(replica);
	return 0;
}

int replica_state_save(struct replica *replica, const struct journal_state *state)
{
	const struct journal_state *old = replica->state;
	int err;

	/* The term never falls, and a replica votes once in a term. */
	keel_assert(state->term >= old->term);
	keel_assert(state->term > old->term || !old->vote || state->vote == old->vote);
	err = journal_group_update(replica->log, state);
	if (err)
		return replica_fail(replica, "cannot record term %" PRIu64 " in the journal: %s", state->term,
				    strerror(-err));
	replica->state_ticket = journal_ticket(replica->journal);
	return 0;
}

static int step_save_vote(struct replica *replica)
{
	struct journal_state state;

	if (replica->state->term == replica->raft.current_term && replica->state->vote == replica->raft.voted_for)
		return 0;
	state = *replica->state;
	state.term = replica->raft.current_term;
	state.vote = replica->raft.voted_for;
	replica->vote_time = replica->now;
	return replica_state_save(replica, &state);
}

int replica_step(struct replica *replica, struct raft_event *event, struct raft_update *update)
{
	bool was_leader = replica->raft.state == RAFT_LEADER;
	struct raft_update own;
	int err;

	if (!update)
		update = &own;
	event->time = replica->now;
	err = raft_step(&replica->raft, event, update);
	if (err)
		return replica_fail(replica, "Raft event %d failed: %s", event->type, raft_strerror(err));
	if (!was_leader && replica->raft.state == RAFT_LEADER)
		replica->elected_time = replica->now;

	err = step_save_vote(replica);
	if (update->flags & RAFT_UPDATE_ENTRIES) {
		if (!err)
			err = replica_log_append(replica, update->entries.index, update->entries.batch,
						 update->entries.n);
		if (event->type != RAFT_SUBMIT)
			raft_free(update->entries.batch[0].batch);
	}
	if (replica->raft.commit_index > replica->commit)
		replica->commit = replica->raft.commit_index;
	for (unsigned i = 0; !err && i < update->messages.n; i++)
		err = replica_send(replica, &update->messages.batch[i]);
	return err;
}

int replica_entry_submit(struct replica *replica, enum raft_entry_type type, void *data, size_t len)
{
	/* The library requires a batch pointer, and does not free that of a submission. */
	struct raft_entry entry = { replica->raft.current_term, type, { data, len }, replica };
	struct raft_event event = { .type = RAFT_SUBMIT, .submit = { &entry, 1 } };

	return replica_step(replica, &event, NULL);
}

int replica_configuration_commit(struct replica *replica)
{
	const struct raft_configuration *latest = &replica->raft.configuration;
	struct raft_event event = { .type = RAFT_CONFIGURATION };

	event.configuration.index = replica->raft.configuration_uncommitted_index;
	raft_configuration_init(&event.configuration.conf);
	for (unsigned i = 0; i < latest->n; i++) {
		const struct raft_server *server = &latest->servers[i];

		if (raft_configuration_add(&event.configuration.conf, server->id, server->address, server->role)) {
			raft_configuration_close(&event.configuration.conf);
			return replica_fail(replica, "cannot copy the configuration: out of memory");
		}
	}
	return replica_step(replica, &event, NULL);
}

static int advance_stored(struct replica *replica)
{
	struct raft_event event = { .type = RAFT_PERSISTED_ENTRIES };

	replica_log_collect(replica);
	if (replica->stored <= replica->raft.last_stored)
		return 0;
	event.persisted_entries.index = replica->stored;
	return replica_step(replica, &event, NULL);
}

/* Membership changes wait for a commit in the leader's term, and the library does not always append an entry. */
static int advance_leader(struct replica *replica)
{
	if (replica->raft.state != RAFT_LEADER ||
	    journal_entry_term(replica->log, replica->state->last) == replica->raft.current_term)
		return 0;
	return replica_entry_submit(replica, RAFT_BARRIER, NULL, 0);
}

static int advance_configuration(struct replica *replica)
{
	raft_index index = replica->raft.configuration_uncommitted_index;

	return index && index <= replica->commit ? replica_configuration_commit(replica) : 0;
}

/* The journal switches to a received snapshot first; the machine follows, after a crash too. */
static int advance_install(struct replica *replica)
{
	uint64_t index = replica->state->snapshot_index;
	int err;

	if (journal_durable(replica->journal) < replica->install_ticket)
		return -EAGAIN;
	err = replica->ops->install(replica->context, index);
	if (err && err != -EAGAIN)
		return replica_fail(replica,
				    "the state is at index %" PRIu64 " and cannot switch to snapshot %" PRIu64 ": %s",
				    replica->applied, index, strerror(-err));
	if (!err)
		replica->applied = index;
	return err;
}

static int advance_entry(struct replica *replica)
{
	uint64_t index = replica->applied + 1;
	struct replica_entry entry;
	int err;

	keel_buffer_clear(&replica->scratch);
	err = replica_log_read(replica, index, &entry);
	if (err)
		return err;
	entry.data = replica->scratch.data;
	err = replica->ops->apply(replica->context, index, &entry);
	if (err && err != -EAGAIN)
		return replica_fail(replica, "cannot apply entry %" PRIu64 ": %s", index, strerror(-err));
	if (!err)
		replica->applied = index;
	return err;
}

/* Only locally durable entries are applied, so that no crash leaves the machine ahead of the journal. */
static int advance_machine(struct replica *replica)
{
	uint64_t target = replica->commit < replica->stored ? replica->commit : replica->stored;
	int err = replica->applied < replica->state->snapshot_index ? advance_install(replica) : 0;

	for (unsigned burst = 0; !err && replica->applied < target && burst < APPLY_BURST_MAX; burst++)
		err = advance_entry(replica);
	keel_assert(replica->applied <= replica->commit);
	keel_assert(replica->applied <= replica->stored);
	keel_assert(replica->stored <= replica->state->last);
	replica->apply_unfinished = !err && replica->applied < target;
	return err == -EAGAIN ? 0 : err;
}

int replica_advance(struct replica *replica)
{
	if (advance_stored(replica) || advance_leader(replica) || advance_configuration(replica) ||
	    replica_transfer_advance(replica))
		return -ESHUTDOWN;
	return advance_machine(replica);
}
