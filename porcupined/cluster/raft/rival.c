// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * A leader that returns from a rollback looks like one that has lost only unsynced entries, so no follower can prove the
 * loss. Its vote could then elect a replica that lacks committed entries. For a while, a starting replica therefore
 * leaves the election to the best log that it knows of. To Raft, that is a loss of messages.
 */
#include "porcupined/cluster/raft/driver.h"

/* In election timeouts. The rival may die before it is elected, but may also stand late, as after stepping back. */
#define RIVAL_ELECTIONS 30

static bool position_precedes(const struct replica_position *one, const struct replica_position *other)
{
	if (one->term != other->term)
		return one->term < other->term;
	return one->index < other->index;
}

bool replica_rival_note(struct replica *replica, const struct replica_position *last, uint64_t now)
{
	if (now < replica->rival_deadline && !position_precedes(&replica->rival, last))
		return false;
	replica->rival = *last;
	replica->rival_deadline = now + (uint64_t)RIVAL_ELECTIONS * replica->raft.election_timeout;
	return true;
}

void replica_rival_await(struct replica *replica, uint64_t now)
{
	if (now < replica->rival_deadline)
		replica->rival_deadline = now + (uint64_t)RIVAL_ELECTIONS * replica->raft.election_timeout;
}

bool replica_rival_excels(const struct replica *replica, const struct replica_message *request)
{
	const struct replica_position last = { request->vote.last_index, request->vote.last_term };

	return replica->now < replica->rival_deadline && position_precedes(&last, &replica->rival);
}

struct replica_position replica_rival_offer(struct replica *replica)
{
	const struct replica_member *self;
	struct replica_status status;

	replica_status(replica, &status);
	self = replica_configuration_find(&status.configuration, status.id);
	if (!self || !self->voter)
		return (struct replica_position){ 0 };
	return (struct replica_position){ status.last_index, journal_entry_term(replica->log, status.last_index) };
}
