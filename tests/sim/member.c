// SPDX-License-Identifier: GPL-2.0-or-later
/* A member of a shard: what the daemon does around the shard's functions. */
#include "porcupined/cluster/shard/state.h"
#include "tests/sim/shard.h"

static void member_set_entry(struct sim_replica *member, uint64_t index)
{
	const struct sim_committed *log = (const struct sim_committed *)member->group->log.data;

	if (index > group_committed(member->group))
		sim_violate(member->node->sim, "member %" PRIu64 " skips to the uncommitted index %" PRIu64, member->id,
			    index);
	else
		member->state = (struct sim_state){ index, log[index].checksum };
}

/* ---- The entries pass the simulator on their way to the shard, so the replicas' invariants are checked too. ---- */

static const struct replica_ops *shard_own_ops;

static int entry_observe(void *context, uint64_t index, const struct replica_entry *entry)
{
	const int err = shard_own_ops->apply(context, index, entry);

	if (!err)
		machine_record(((struct shard *)context)->options.context, index, entry);
	return err;
}

typeof(replica_start) __real_replica_start, __wrap_replica_start;

int __wrap_replica_start(struct replica **replica, const struct replica_options *options, uint64_t now,
			 char error[REPLICA_ERROR_SIZE])
{
	static struct replica_ops observing;
	struct replica_options observed = *options;

	if (options->ops != &machine_ops) {
		shard_own_ops = options->ops;
		observing = *options->ops;
		observing.apply = entry_observe;
		observed.ops = &observing;
	}
	return __real_replica_start(replica, &observed, now, error);
}

/* ---- The shard's callbacks ---- */

static int member_apply(void *context, uint64_t index, const void *command, size_t len, struct shard_request *request)
{
	struct sim_replica *member = context;

	if (machine_busy(member))
		return -EAGAIN;
	ledger_apply(member, index, command, len, request);
	return 0;
}

static void member_end(void *context, struct shard_request *request, int error)
{
	ledger_end(context, request, error);
}

static void member_adopt_copy(struct sim_replica *member)
{
	sim_trace(member->node->sim, "group %u member %" PRIu64 " installs %" PRIu64, member->group->number, member->id,
		  member->fetched.index);
	member->commands = member->durable_commands = member->fetched_commands;
	member_set_entry(member, member->fetched.index);
	member->fetched.index = 0;
	member->node->sim->counters.installs++;
}

static int member_install(void *context, uint64_t index)
{
	struct sim_replica *member = context;

	if (member->fetched.index != index)
		return -ENOENT;
	if (machine_busy(member))
		return -EAGAIN;
	member_adopt_copy(member);
	return 0;
}

static void member_fetch(void *context, uint64_t leader)
{
	machine_ops.fetch(context, leader);
}

static void member_send(void *context, const struct replica_message *message)
{
	network_send(context, message);
}

static void forward_trace(struct sim *sim, const char *action, const struct shard_message *m)
{
	static const char *const names[] = { NULL, "data", "ack", "read", "read result" };

	sim_trace(sim,
		  "group %" PRIu64 " %s %" PRIu64 " > %" PRIu64 " term %" PRIu64 " session %" PRIu64 " %s %" PRIu64
		  "+%zu",
		  m->group, action, m->from, m->to, m->term, m->session, names[m->type], m->offset, m->len);
}

static void member_forward(void *context, const struct shard_message *message)
{
	struct sim_replica *member = context;
	struct sim *sim = member->node->sim;
	struct keel_buffer frame = { 0 };

	forward_trace(sim, "sends", message);
	sim->counters.forwards++;
	if (shard_message_encode(message, &frame))
		abort();
	network_transmit(member->node, node_of(message->to), SIM_FORWARD, &frame);
	keel_buffer_free(&frame);
}

void member_receive_forward(struct sim_node *node, const struct keel_buffer *frame)
{
	struct shard_message message;
	struct sim_replica *member;

	if (!shard_message_decode(&message, frame->data, frame->len)) {
		sim_violate(node->sim, "a forwarded message does not decode");
		return;
	}
	member = node_find_replica(node->sim, message.group, message.to);
	if (!member || !member->shard)
		return;
	forward_trace(node->sim, "receives", &message);
	node_settle(member, shard_receive_forward(member->shard, &message, node_now(node)));
}

/* ---- Lifecycle, checkpoints and copies ---- */

int member_start(struct sim_replica *member, char error[REPLICA_ERROR_SIZE])
{
	static const struct shard_ops ops = { member_apply,   member_end,  member_fetch,
					      member_install, member_send, member_forward };
	struct sim_node *node = member->node;
	const uint64_t snapshot = shard_snapshot_index(node->journal, member->group->number);
	struct shard_options options = {
		.journal = node->journal,
		.group = member->group->number,
		.ops = &ops,
		.context = member,
		.seed = (uint32_t)random_next(&node->sim->random),
		.heartbeat_ms = 50,
		.election_ms = 300,
	};
	int err;

	if (snapshot && member->fetched.index == snapshot) {
		member_adopt_copy(member);
		node->sim->counters.installs_at_start++;
	}
	member->fetched.index = 0;
	member->checkpoint.index = 0;
	member_set_entry(member, snapshot);
	options.progress = ledger_progress(member->group, member->commands);
	err = shard_start(&member->shard, &options, node_now(node), error);
	if (!err)
		member->replica = member->shard->replica;
	return err;
}

void member_crash(struct sim_replica *member)
{
	member->commands = random_range(&member->node->sim->random, member->durable_commands, member->commands);
}

/* As in the daemon, the shard goes on while the machine syncs: one call starts a checkpoint, the next one ends it. */
void member_checkpoint(struct sim_replica *member)
{
	struct shard_checkpoint *checkpoint = &member->checkpoint;
	struct sim *sim = member->node->sim;
	int err;

	if (checkpoint->index) {
		checkpoint->keep_index = checkpoint->index - random_range(&sim->random, 0, 1) * (checkpoint->index / 4);
		checkpoint->keep_bytes = random_range(&sim->random, 0, 3000);
		err = shard_checkpoint(member->shard, checkpoint);
		sim_trace(sim, "group %u member %" PRIu64 " checkpoints at %" PRIu64 ": %d", member->group->number,
			  member->id, checkpoint->index, err);
		sim->counters.compactions += !err;
		node_settle(member, err);
		checkpoint->index = 0;
		return;
	}
	member->durable_commands = member->commands;
	checkpoint->index = shard_boundary(member->shard);
	checkpoint->progress = ledger_progress(member->group, member->commands);
}

int member_offer(struct sim_replica *source, uint64_t to, struct replica_message *offer, uint64_t *commands)
{
	uint64_t *random = &source->node->sim->random;

	*commands = source->commands;
	/* The copy is taken after the offer, and may have later commands. */
	if (random_permille(random, 500))
		*commands = random_range(random, source->commands, ledger_length(source->group));
	return shard_offer(source->shard, to, offer);
}

int member_fetch_end(struct sim_replica *member, const struct replica_message *offer, uint64_t commands)
{
	int err;

	if (offer)
		member->fetched_commands = commands;
	err = shard_fetch_end(member->shard, offer, ledger_progress(member->group, commands), node_now(member->node));
	if (err && offer)
		member->fetched.index = 0;
	return err;
}
