// SPDX-License-Identifier: GPL-2.0-or-later
/* The safety properties, checked as the replicas act. */
#include "porcupined/mail/value/crc32c.h"
#include "tests/sim/sim.h"

uint64_t group_committed(const struct sim_group *group)
{
	return group->log.len / sizeof(struct sim_committed) - 1;
}

static void leader_check(struct sim_replica *leader, const struct replica_message *message)
{
	struct sim *sim = leader->node->sim;
	struct keel_buffer *leaders = &leader->group->leaders;
	const struct replica_member *member;
	struct replica_status status;
	uint64_t *id;

	while (leaders->len / sizeof(*id) <= message->term)
		keel_buffer_le64(leaders, 0);
	id = (uint64_t *)leaders->data + message->term;
	if (*id && *id != leader->id)
		sim_violate(sim, "term %" PRIu64 " has the leaders %" PRIu64 " and %" PRIu64, message->term, *id,
			    leader->id);
	sim->counters.elections += !*id;
	*id = leader->id;

	/* An assertion of the library, which Debian compiles out. replica_status() is safe in a callback. */
	if (!leader->replica)
		return;
	/* A shard announces a commit with a heartbeat of its own, at the commit index. */
	if (leader->shard && !message->append.count && message->append.previous_index == message->append.commit)
		return;
	replica_status(leader->replica, &status);
	member = replica_configuration_find(&status.configuration, message->to);
	if (member && status.term == message->term &&
	    message->append.previous_index < status.match[member - status.configuration.members])
		sim_violate(sim, "leader %" PRIu64 " went back below the match index of %" PRIu64, leader->id,
			    message->to);
}

static void vote_check(struct sim_replica *voter, uint64_t term, uint64_t candidate)
{
	if (voter->vote_term == term && voter->vote != candidate)
		sim_violate(voter->node->sim, "replica %" PRIu64 " voted twice in term %" PRIu64, voter->id, term);
	voter->vote_term = term;
	voter->vote = candidate;
}

void invariant_check_sent(struct sim_replica *sender, const struct replica_message *message)
{
	if ((message->type == REPLICA_VOTE && message->vote.pre_vote) ||
	    (message->type == REPLICA_VOTE_RESULT && message->vote_result.pre_vote))
		return;
	if (message->term < sender->sent_term)
		sim_violate(sender->node->sim, "the term of replica %" PRIu64 " fell from %" PRIu64 " to %" PRIu64,
			    sender->id, sender->sent_term, message->term);
	sender->sent_term = message->term;
	if (message->type == REPLICA_APPEND)
		leader_check(sender, message);
	else if (message->type == REPLICA_VOTE)
		vote_check(sender, message->term, sender->id);
	else if (message->type == REPLICA_VOTE_RESULT && message->vote_result.granted)
		vote_check(sender, message->term, message->to);
}

void invariant_check_state(struct sim_replica *replica)
{
	const struct sim_committed *log = (const struct sim_committed *)replica->group->log.data;
	const struct sim_state *state = &replica->state;

	if (state->index > group_committed(replica->group) || log[state->index].checksum != state->checksum)
		sim_violate(replica->node->sim, "replica %" PRIu64 " diverged at index %" PRIu64, replica->id,
			    state->index);
}

/* A proposal can no longer win once an entry of a later term, or one at its index, is committed. */
static void proposals_prune(struct sim_group *group, uint64_t index, uint64_t term)
{
	struct sim_proposal *proposals = (struct sim_proposal *)group->proposals.data;
	size_t kept = 0;

	for (size_t i = 0; i < group->proposals.len / sizeof(*proposals); i++) {
		if (proposals[i].term >= term && proposals[i].configuration.index > index)
			proposals[kept++] = proposals[i];
	}
	group->proposals.len = kept * sizeof(*proposals);
}

static void group_record(struct sim_replica *replica, const struct replica_entry *entry)
{
	struct sim_committed committed = { entry->term, replica->state.checksum };
	struct sim_group *group = replica->group;
	struct sim *sim = replica->node->sim;

	keel_buffer_append(&group->log, &committed, sizeof(committed));
	proposals_prune(group, replica->state.index, entry->term);
	sim->counters.entries++;
	if (entry->type != REPLICA_ENTRY_CONFIGURATION)
		return;
	sim->counters.changes++;
	if (!replica_configuration_decode(&group->configuration, entry->data, entry->len))
		sim_violate(sim, "entry %" PRIu64 " is not a configuration", replica->state.index);
}

/* An entry with the position of a request is that request, and follows everything committed before it was made. */
static void request_check(struct sim_replica *replica, const struct replica_entry *entry)
{
	const struct sim_request *request = &replica->requests[replica->state.index % SIM_REQUESTS];
	struct sim *sim = replica->node->sim;

	if (request->position.index != replica->state.index || request->position.term != entry->term)
		return;
	if (request->checksum != crc32c(0, entry->data, entry->len))
		sim_violate(sim, "entry %" PRIu64 " is not the one that was submitted", replica->state.index);
	if (request->position.index <= request->committed)
		sim_violate(sim, "stale read: entry %" PRIu64 " was submitted after %" PRIu64 " was committed",
			    request->position.index, request->committed);
	sim->counters.commands += entry->type == REPLICA_ENTRY_COMMAND;
	sim->counters.barriers += entry->type == REPLICA_ENTRY_BARRIER;
}

void invariant_check_applied(struct sim_replica *replica, const struct replica_entry *entry)
{
	if (replica->state.index > group_committed(replica->group))
		group_record(replica, entry);
	invariant_check_state(replica);
	request_check(replica, entry);
}

/* The library's configuration is the last one in the log. */
void invariant_check_configuration(struct sim_replica *replica)
{
	const struct journal_group *log = journal_group_find(replica->node->journal, replica->group->number);
	const struct journal_state *state = journal_group_state(log);
	struct replica_status status;
	struct journal_entry entry;
	uint64_t index = state->last;

	while (index > state->snapshot_index && journal_entry_peek(log, index, &entry) &&
	       entry.type != REPLICA_ENTRY_CONFIGURATION)
		index--;
	if (index == state->snapshot_index) {
		memcpy(&index, state->metadata, sizeof(index));
		index = le64toh(index);
	}
	replica_status(replica->replica, &status);
	if (status.configuration.index != index)
		sim_violate(replica->node->sim,
			    "replica %" PRIu64 " uses configuration %" PRIu64 " instead of %" PRIu64, replica->id,
			    status.configuration.index, index);
}
