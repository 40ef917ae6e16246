// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/cluster/raft/rule.h"

/*
 * The library leaves last_log_index uninitialized and answers in its own term. If the sender has become the leader of
 * that term, it takes the reply for an acknowledgement.
 */
void replica_rule_stale_reply(const struct raft_message *request, struct raft_message *reply)
{
	raft_term term;

	if (reply->type != RAFT_APPEND_ENTRIES_RESULT)
		return;
	if (request->type == RAFT_APPEND_ENTRIES)
		term = request->append_entries.term;
	else if (request->type == RAFT_INSTALL_SNAPSHOT)
		term = request->install_snapshot.term;
	else
		return;
	if (term < reply->append_entries_result.term) {
		reply->append_entries_result.rejected = 0;
		reply->append_entries_result.last_log_index = 0;
	}
}

/*
 * A sole voter becomes leader without an election, in the term that it already has. Entries that it sent but lost in a
 * crash would be replaced by others with the same index and term.
 */
bool replica_rule_sole_voter(const struct replica_configuration *configuration, uint64_t id)
{
	const struct replica_member *member = replica_configuration_find(configuration, id);

	return member && member->voter && replica_configuration_voters(configuration) == 1;
}

/* The library records a received configuration under the index of the first new entry of its batch. */
unsigned replica_rule_split_batch(const struct replica_append *append)
{
	for (unsigned i = 1; i < append->count; i++) {
		if (append->entries[i].type == REPLICA_ENTRY_CONFIGURATION)
			return i;
	}
	return append->count;
}

/*
 * The library tracks one uncommitted configuration. If a second replaces it and is truncated, the library returns to
 * the one before both. The leader's commit index may not cover the first, but no leader appends a configuration before
 * its predecessor is committed.
 */
bool replica_rule_settle_configuration(const struct raft *raft, const struct replica_append *append)
{
	return append->count && append->entries[0].type == REPLICA_ENTRY_CONFIGURATION &&
	       raft->configuration_uncommitted_index && raft->configuration_uncommitted_index <= append->previous_index;
}

/*
 * A candidate may need the vote of a replica that has not received its own promotion. The library refuses twice: a
 * standby does not vote, and it never forgets its leader, because only becoming a candidate does that.
 */
struct raft_server *replica_rule_standby_vote(struct raft *raft, struct raft_request_vote *request,
					      uint64_t leader_silence_ms)
{
	if (raft->state != RAFT_FOLLOWER)
		return NULL;
	if (leader_silence_ms >= raft->election_timeout)
		request->disrupt_leader = true;
	for (unsigned i = 0; i < raft->configuration.n; i++) {
		struct raft_server *server = &raft->configuration.servers[i];

		if (server->id == raft->id && server->role == RAFT_STANDBY) {
			server->role = RAFT_VOTER;
			return server;
		}
	}
	return NULL;
}

/* The library echoes the request's term, so the replica with the best log may never learn that its term is too low. */
void replica_rule_higher_term(const struct raft *raft, struct raft_message *reply)
{
	if (reply->type == RAFT_REQUEST_VOTE_RESULT && !reply->request_vote_result.vote_granted &&
	    reply->request_vote_result.term < raft->current_term)
		reply->request_vote_result.term = raft->current_term;
}

/* The library rejects an append whose previous entry is compacted, although committed entries always match. */
void replica_rule_clip_append(struct replica_append *append, uint64_t snapshot_index, uint64_t snapshot_term)
{
	uint64_t covered;

	if (append->previous_index >= snapshot_index)
		return;
	covered = snapshot_index - append->previous_index;
	if (covered < append->count) {
		append->entries += covered;
		append->count -= covered;
	} else {
		append->count = 0;
	}
	append->previous_index = snapshot_index;
	append->previous_term = snapshot_term;
}

/* While it probes, the leader would move its next index to or below the match index. */
bool replica_rule_outdated_rejection(const struct raft *raft, const struct replica_message *result)
{
	raft_index match;

	if (!result->append_result.rejected || result->term != raft->current_term ||
	    raft_match_index(raft, result->from, &match))
		return false;
	return result->append_result.rejected <= match || result->append_result.last_index < match;
}

/*
 * At each timeout the leader stops pipelining to the followers that it has not heard since the previous timeout. Once
 * the heartbeats of two followers are out of step that applies to both, and new entries wait for the next heartbeat.
 * With the timer set back, the library asks instead who was heard within one election timeout.
 */
void replica_rule_contact_window(struct raft *raft, uint64_t elected, uint64_t now)
{
	raft->election_timer_start = now - elected > raft->election_timeout ? now - raft->election_timeout : elected;
}

/*
 * A follower answers entries after its sync, and a leader that sends entries sends no heartbeats. Under steady load,
 * slow syncs would therefore look like silence, and depose the leader.
 */
bool replica_rule_busy_follower(const struct raft *raft, const struct replica_append *append, uint64_t last_index,
				uint64_t unanswered_ms)
{
	return append->count && raft->last_stored < last_index && unanswered_ms >= raft->election_timeout / 3;
}
