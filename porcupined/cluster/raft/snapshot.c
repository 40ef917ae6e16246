// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Compaction, and snapshots between replicas. The library's snapshot message only tells a follower to fetch a copy.
 * The leader describes the state that it actually copied in an offer, and the library sees that offer as the message.
 */
#include <inttypes.h>

#include "porcupined/cluster/raft/driver.h"

bool replica_snapshot_load(const struct journal_state *state, struct replica_snapshot *snapshot)
{
	uint64_t index;

	if (state->metadata_len < sizeof(index) ||
	    !replica_configuration_decode(&snapshot->configuration, state->metadata + sizeof(index),
					  state->metadata_len - sizeof(index)))
		return false;
	memcpy(&index, state->metadata, sizeof(index));
	snapshot->configuration.index = le64toh(index);
	snapshot->index = state->snapshot_index;
	snapshot->term = state->snapshot_term;
	return snapshot->configuration.index >= REPLICA_BOOTSTRAP_INDEX &&
	       snapshot->configuration.index <= snapshot->index && snapshot->term >= 1;
}

int replica_snapshot_store(struct journal_state *state, const struct replica_snapshot *snapshot)
{
	struct keel_buffer metadata;
	int err;

	keel_buffer_init(&metadata, sizeof(state->metadata));
	keel_buffer_le64(&metadata, snapshot->configuration.index);
	err = replica_configuration_encode(&snapshot->configuration, &metadata);
	if (!err) {
		state->snapshot_index = snapshot->index;
		state->snapshot_term = snapshot->term;
		state->metadata_len = metadata.len;
		memcpy(state->metadata, metadata.data, metadata.len);
	}
	keel_buffer_free(&metadata);
	return err;
}

int replica_snapshot_export(struct replica *replica, const struct replica_snapshot *snapshot,
			    struct raft_snapshot_metadata *metadata)
{
	char address[REPLICA_ADDRESS_SIZE];

	metadata->index = snapshot->index;
	metadata->term = snapshot->term;
	metadata->configuration_index = snapshot->configuration.index;
	raft_configuration_init(&metadata->configuration);
	for (unsigned i = 0; i < snapshot->configuration.count; i++) {
		const struct replica_member *member = &snapshot->configuration.members[i];

		if (raft_configuration_add(&metadata->configuration, member->id,
					   replica_address_format(address, member->id),
					   member->voter ? RAFT_VOTER : RAFT_STANDBY)) {
			raft_configuration_close(&metadata->configuration);
			return replica_fail(replica, "cannot copy the configuration: out of memory");
		}
	}
	return 0;
}

static int snapshot_describe(struct replica *replica, uint64_t index, struct replica_snapshot *snapshot)
{
	snapshot->index = index;
	snapshot->term = journal_entry_term(replica->log, index);
	return replica_log_configuration(replica, index, &snapshot->configuration);
}

/* Makes 'snapshot' the journal's, with the entries first..last. */
static int snapshot_record(struct replica *replica, const struct replica_snapshot *snapshot, uint64_t first,
			   uint64_t last)
{
	struct journal_state state = *replica->state;
	int err = replica_snapshot_store(&state, snapshot);

	state.first = first;
	state.last = last;
	if (!err)
		err = journal_group_update(replica->log, &state);
	if (err)
		return replica_fail(replica, "cannot record snapshot %" PRIu64 " in the journal: %s", snapshot->index,
				    strerror(-err));
	return 0;
}

int replica_compact(struct replica *replica, uint64_t index, unsigned trailing)
{
	struct raft_event event = { .type = RAFT_SNAPSHOT, .snapshot.trailing = trailing };
	uint64_t first = replica->state->first;
	struct replica_snapshot snapshot;

	if (replica->error[0])
		return -ESHUTDOWN;
	if (index > replica->applied)
		return -EINVAL;
	if (index <= replica->state->snapshot_index)
		return -EALREADY;
	if (index + 1 > first + trailing)
		first = index + 1 - trailing;
	if (snapshot_describe(replica, index, &snapshot) ||
	    snapshot_record(replica, &snapshot, first, replica->state->last) ||
	    replica_snapshot_export(replica, &snapshot, &event.snapshot.metadata))
		return -ESHUTDOWN;
	return replica_step(replica, &event, NULL);
}

int replica_offer(struct replica *replica, uint64_t to, struct replica_message *offer)
{
	if (replica->error[0])
		return -ESHUTDOWN;
	if (replica->raft.state != RAFT_LEADER)
		return -EPERM;
	if (replica->applied < replica->state->snapshot_index ||
	    journal_durable(replica->journal) < replica->state_ticket)
		return -EAGAIN;
	*offer = (struct replica_message){
		.type = REPLICA_SNAPSHOT,
		.group = journal_group_id(replica->log),
		.from = replica->raft.id,
		.to = to,
		.term = replica->raft.current_term,
	};
	return snapshot_describe(replica, replica->applied, &offer->snapshot);
}

/* Whether the library would replace the log with this snapshot. */
static bool snapshot_needed(const struct replica *replica, const struct replica_message *message)
{
	const struct replica_snapshot *snapshot = &message->snapshot;

	return message->term >= replica->raft.current_term && snapshot->index > replica->state->snapshot_index &&
	       journal_entry_term(replica->log, snapshot->index) != snapshot->term;
}

/*
 * The library hears at once that the snapshot is persisted, so it is never in its half-installed state between steps.
 * Its acknowledgement is held until that is true.
 */
static int snapshot_adopt(struct replica *replica, const struct replica_snapshot *snapshot,
			  struct raft_snapshot_metadata *metadata)
{
	struct raft_event event = { .type = RAFT_PERSISTED_SNAPSHOT, .persisted_snapshot = { *metadata, 0, true } };

	if (snapshot->index <= replica->commit)
		replica_fail(replica, "the leader's snapshot %" PRIu64 " conflicts with a committed entry",
			     snapshot->index);
	if (replica->error[0] || snapshot_record(replica, snapshot, snapshot->index + 1, snapshot->index)) {
		raft_configuration_close(&metadata->configuration);
		return -ESHUTDOWN;
	}
	replica->state_ticket = replica->install_ticket = journal_ticket(replica->journal);
	replica->stored = snapshot->index;
	replica->mark_count = 0;
	return replica_step(replica, &event, NULL);
}

static int snapshot_deliver(struct replica *replica, const struct replica_message *message)
{
	struct raft_message out = { .type = RAFT_INSTALL_SNAPSHOT };
	struct raft_snapshot_metadata metadata;
	struct raft_update update;

	if (replica_snapshot_export(replica, &message->snapshot, &metadata))
		return -ESHUTDOWN;
	out.install_snapshot = (struct raft_install_snapshot){
		.term = message->term,
		.last_index = metadata.index,
		.last_term = metadata.term,
		.conf = metadata.configuration,
		.conf_index = metadata.configuration_index,
	};
	replica_deliver(replica, message->from, &out, &update);
	if (update.flags & RAFT_UPDATE_SNAPSHOT)
		return snapshot_adopt(replica, &message->snapshot, &update.snapshot.metadata);
	return replica->error[0] ? -ESHUTDOWN : 0;
}

int replica_snapshot_receive(struct replica *replica, const struct replica_message *message)
{
	if (!snapshot_needed(replica, message))
		return snapshot_deliver(replica, message);
	/* The leader repeats its message with every heartbeat, and a new copy must not replace an uninstalled one. */
	if (!replica->fetching && replica->applied >= replica->state->snapshot_index) {
		replica->fetching = true;
		replica->fetch_cause = *message;
		replica->ops->fetch(replica->context, message->from);
	}
	return 0;
}

int replica_fetch_end(struct replica *replica, const struct replica_message *offer, uint64_t now)
{
	bool expected = replica->fetching;
	bool needed;

	if (replica_enter(replica, now))
		return -ESHUTDOWN;
	replica->fetching = false;
	if (!offer || !expected)
		return -ESTALE;
	if (offer->type != REPLICA_SNAPSHOT || !replica_accepts(replica, offer))
		return -EBADMSG;
	needed = snapshot_needed(replica, offer);
	if (snapshot_deliver(replica, offer) || replica_advance(replica))
		return -ESHUTDOWN;
	return needed ? 0 : -ESTALE;
}
