// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Disables one driver rule. sim.mk links with --wrap, so the driver's calls of replica_rule_X() arrive here; the
 * product's objects are unchanged.
 */
#include "porcupined/cluster/raft/driver.h"
#include "porcupined/cluster/shard/quorum.h"
#include "tests/sim/sim.h"

/* Declares real_X() and bypass_X() under the names that the linker expects. */
#define WRAP(name) \
	__typeof__(replica_rule_##name) real_##name __asm__("__real_replica_rule_" #name); \
	__typeof__(replica_rule_##name) bypass_##name __asm__("__wrap_replica_rule_" #name)

WRAP(stale_reply);
WRAP(sole_voter);
WRAP(split_batch);
WRAP(settle_configuration);
WRAP(standby_vote);
WRAP(higher_term);
WRAP(clip_append);
WRAP(outdated_rejection);
WRAP(contact_window);
WRAP(busy_follower);

const char *bypassed_rule;

static bool rule_active(const char *name)
{
	return !bypassed_rule || strcmp(bypassed_rule, name) != 0;
}

void bypass_stale_reply(const struct raft_message *request, struct raft_message *reply)
{
	if (rule_active("stale-reply")) {
		real_stale_reply(request, reply);
		return;
	}
	/* The library leaves stack content in this field. A fixed value stands for it, so that runs repeat. */
	if (reply->type == RAFT_APPEND_ENTRIES_RESULT &&
	    ((request->type == RAFT_INSTALL_SNAPSHOT &&
	      request->install_snapshot.term < reply->append_entries_result.term) ||
	     (request->type == RAFT_APPEND_ENTRIES && request->append_entries.term < reply->append_entries_result.term)))
		reply->append_entries_result.last_log_index = UINT64_C(0x7fffffffe000);
}

bool bypass_sole_voter(const struct replica_configuration *configuration, uint64_t id)
{
	return rule_active("sole-voter") && real_sole_voter(configuration, id);
}

unsigned bypass_split_batch(const struct replica_append *append)
{
	return rule_active("split-batch") ? real_split_batch(append) : append->count;
}

bool bypass_settle_configuration(const struct raft *raft, const struct replica_append *append)
{
	return rule_active("settle-configuration") && real_settle_configuration(raft, append);
}

struct raft_server *bypass_standby_vote(struct raft *raft, struct raft_request_vote *request,
					uint64_t leader_silence_ms)
{
	return rule_active("standby-vote") ? real_standby_vote(raft, request, leader_silence_ms) : NULL;
}

void bypass_higher_term(const struct raft *raft, struct raft_message *reply)
{
	if (rule_active("higher-term"))
		real_higher_term(raft, reply);
}

void bypass_clip_append(struct replica_append *append, uint64_t snapshot_index, uint64_t snapshot_term)
{
	if (rule_active("clip-append"))
		real_clip_append(append, snapshot_index, snapshot_term);
}

bool bypass_outdated_rejection(const struct raft *raft, const struct replica_message *result)
{
	return rule_active("outdated-rejection") && real_outdated_rejection(raft, result);
}

void bypass_contact_window(struct raft *raft, uint64_t elected, uint64_t now)
{
	if (rule_active("contact-window"))
		real_contact_window(raft, elected, now);
}

bool bypass_busy_follower(const struct raft *raft, const struct replica_append *append, uint64_t last_index,
			  uint64_t unanswered_ms)
{
	return rule_active("busy-follower") && real_busy_follower(raft, append, last_index, unanswered_ms);
}

/* ---- the conditions of a read ---- */

typeof(shard_quorum_round) __real_shard_quorum_round, __wrap_shard_quorum_round;
typeof(replica_read_index) __real_replica_read_index, __wrap_replica_read_index;

uint64_t __wrap_shard_quorum_round(const struct shard_quorum *quorum, const struct shard_witness *self)
{
	const struct shard_witness *leader = &quorum->claim.leader;

	if (!rule_active("read-confirmation"))
		return leader->round;
	/* A follower and its leader are a majority of three, but not of five. */
	if (!rule_active("read-minority") && self->id != leader->id && self->term == leader->term)
		return leader->round;
	return __real_shard_quorum_round(quorum, self);
}

uint64_t __wrap_replica_read_index(const struct replica *replica)
{
	if (!rule_active("read-own-term") && replica->raft.state == RAFT_LEADER)
		return replica->commit;
	return __real_replica_read_index(replica);
}
