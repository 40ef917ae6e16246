// SPDX-License-Identifier: GPL-2.0-or-later
/* Requests to the leader: commands, barriers, membership changes and leadership transfers. */
#include "porcupined/cluster/raft/driver.h"

/* The library abandons an attempt after one election timeout. */
#define TRANSFER_ATTEMPTS 3

static int leader_admit(struct replica *replica, uint64_t now)
{
	if (replica_enter(replica, now))
		return -ESHUTDOWN;
	if (replica->raft.state != RAFT_LEADER)
		return -EPERM;
	return replica->transferee || raft_transferee(&replica->raft) ? -EAGAIN : 0;
}

static int request_admit(struct replica *replica, uint64_t now, size_t bytes)
{
	const int err = leader_admit(replica, now);

	if (err)
		return err;
	if (journal_backlog(replica->journal) + bytes > REPLICA_BACKLOG_MAX ||
	    replica->state->last - replica->applied >= REPLICA_UNAPPLIED_MAX)
		return -EAGAIN;
	return 0;
}

static struct replica_position request_position(const struct replica *replica)
{
	return (struct replica_position){ replica->state->last + 1, replica->raft.current_term };
}

int replica_submit(struct replica *replica, const struct replica_command *commands, unsigned count, uint64_t now,
		   struct replica_position *position)
{
	struct raft_entry entries[REPLICA_BATCH_MAX];
	struct raft_event event = { .type = RAFT_SUBMIT, .submit = { entries, count } };
	size_t bytes = 0;
	int err;

	if (count == 0 || count > REPLICA_BATCH_MAX)
		return count ? -EMSGSIZE : -EINVAL;
	for (unsigned i = 0; i < count; i++) {
		bytes += commands[i].len;
		if (commands[i].len > REPLICA_COMMAND_MAX || bytes > REPLICA_BACKLOG_MAX)
			return -EMSGSIZE;
		entries[i] = (struct raft_entry){
			replica->raft.current_term, RAFT_COMMAND, { (void *)commands[i].data, commands[i].len }, replica
		};
	}
	err = request_admit(replica, now, bytes);
	if (err)
		return err;
	*position = request_position(replica);
	err = replica_step(replica, &event, NULL);
	return err ? err : replica_advance(replica);
}

int replica_barrier(struct replica *replica, uint64_t now, struct replica_position *position)
{
	int err = request_admit(replica, now, 0);

	if (err)
		return err;
	*position = request_position(replica);
	err = replica_entry_submit(replica, RAFT_BARRIER, NULL, 0);
	return err ? err : replica_advance(replica);
}

static uint64_t member_match(const struct replica *replica, uint64_t id)
{
	raft_index match = 0;

	raft_match_index(&replica->raft, id, &match);
	return match;
}

/* A standby votes only if its own log names it, so it must hold the current configuration before it is promoted. */
static bool standby_caught_up(const struct replica *replica, const struct replica_configuration *configuration,
			      uint64_t id)
{
	uint64_t match = member_match(replica, id);

	return match >= configuration->index && match + REPLICA_BATCH_MAX >= replica->commit;
}

/*
 * There is no demotion. A voter that alone received its demotion would refuse its vote to the others, whose logs are
 * shorter, and would never stand itself. A removed voter does not receive its removal.
 */
static int configuration_edit(const struct replica *replica, struct replica_configuration *configuration,
			      enum replica_change change, uint64_t id)
{
	struct replica_member *members = configuration->members;
	unsigned at = 0;

	while (at < configuration->count && members[at].id != id)
		at++;
	if (change == REPLICA_ADD_STANDBY) {
		if (at < configuration->count)
			return -EEXIST;
		if (at == REPLICA_MEMBERS_MAX)
			return -E2BIG;
		members[configuration->count++] = (struct replica_member){ .id = id };
	} else if (at == configuration->count) {
		return -ENOENT;
	} else if (change == REPLICA_PROMOTE) {
		if (members[at].voter)
			return -EALREADY;
		if (!standby_caught_up(replica, configuration, id))
			return -EAGAIN;
		members[at].voter = true;
	} else {
		configuration->count--;
		memmove(&members[at], &members[at + 1], (configuration->count - at) * sizeof(*members));
	}
	return 0;
}

int replica_change(struct replica *replica, enum replica_change change, uint64_t id, uint64_t now,
		   struct replica_position *position)
{
	struct replica_status status;
	struct keel_buffer data;
	int err = request_admit(replica, now, 0);

	if (err)
		return err;
	if (!id || id == replica->raft.id)
		return -EINVAL;
	/* Without a commit in this term, an uncommitted change of an earlier leader could still win. */
	if (journal_entry_term(replica->log, replica->commit) != replica->raft.current_term ||
	    replica->raft.configuration_uncommitted_index)
		return -EAGAIN;
	replica_status(replica, &status);
	err = configuration_edit(replica, &status.configuration, change, id);
	if (err)
		return err;

	keel_buffer_init(&data, 0);
	*position = request_position(replica);
	err = replica_configuration_encode(&status.configuration, &data);
	if (!err)
		err = replica_entry_submit(replica, RAFT_CHANGE, data.data, data.len);
	keel_buffer_free(&data);
	return err ? err : replica_advance(replica);
}

int replica_transfer(struct replica *replica, uint64_t id, uint64_t now)
{
	const struct replica_member *member;
	struct replica_status status;
	int err = leader_admit(replica, now);

	if (err)
		return err;
	replica_status(replica, &status);
	member = replica_configuration_find(&status.configuration, id);
	if (!member || !member->voter || id == status.id)
		return -EINVAL;
	/* A new leader would otherwise block its group for the predecessor whose silence caused the election. */
	if (!replica_contact_is_recent(replica, id))
		return -EAGAIN;
	replica->transferee = id;
	replica->transfer_deadline = replica->now + (uint64_t)TRANSFER_ATTEMPTS * replica->raft.election_timeout;
	return replica_advance(replica);
}

/*
 * Left alone, the library sends TimeoutNow at the transferee's next acknowledgement. A transferee with entries still
 * to persist ignores it, so each attempt waits until the whole log is durable there.
 */
int replica_transfer_advance(struct replica *replica)
{
	struct raft_event event = { .type = RAFT_TRANSFER, .transfer.server_id = replica->transferee };

	if (replica->raft.state != RAFT_LEADER || replica->now >= replica->transfer_deadline)
		replica->transferee = 0;
	if (!replica->transferee || raft_transferee(&replica->raft) ||
	    member_match(replica, replica->transferee) != replica->state->last)
		return 0;
	return replica_step(replica, &event, NULL);
}
