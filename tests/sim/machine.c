// SPDX-License-Identifier: GPL-2.0-or-later
/* The state machine, a running checksum of its entries, and the copying of its state between nodes. */
#include "porcupined/mail/value/crc32c.h"
#include "tests/sim/shard.h"

static struct sim_event machine_event(const struct sim_replica *replica, enum sim_event_type type)
{
	return (struct sim_event){
		.type = type, .node = replica->node, .group = replica->group->number, .id = replica->id
	};
}

bool machine_busy(struct sim_replica *replica)
{
	struct sim *sim = replica->node->sim;

	if (!random_permille(&sim->random, sim->settings.machine_busy))
		return false;
	sim_schedule(sim, random_range(&sim->random, 1, 30), machine_event(replica, SIM_WAKE));
	return true;
}

void machine_record(struct sim_replica *replica, uint64_t index, const struct replica_entry *entry)
{
	struct sim *sim = replica->node->sim;

	if (index != replica->state.index + 1) {
		sim_violate(sim, "replica %" PRIu64 " applies entry %" PRIu64 " after %" PRIu64, replica->id, index,
			    replica->state.index);
		return;
	}
	sim_trace(sim, "group %u replica %" PRIu64 " applies %" PRIu64 "/%" PRIu64 " type %d", replica->group->number,
		  replica->id, index, entry->term, entry->type);
	replica->state.index = index;
	replica->state.checksum =
		crc32c(replica->state.checksum + (uint32_t)entry->term * 4 + entry->type, entry->data, entry->len);
	sim->digest = crc32c(sim->digest + (uint32_t)sim->now, &replica->state.checksum, sizeof(uint32_t));
	invariant_check_applied(replica, entry);
}

static int machine_apply(void *context, uint64_t index, const struct replica_entry *entry)
{
	struct sim_replica *replica = context;

	if (machine_busy(replica))
		return -EAGAIN;
	machine_record(replica, index, entry);
	if (random_permille(&replica->node->sim->random, 20))
		replica->durable = replica->state;
	return 0;
}

static int machine_install(void *context, uint64_t index)
{
	struct sim_replica *replica = context;
	struct sim *sim = replica->node->sim;

	if (replica->fetched.index != index)
		return -ENOENT;
	if (machine_busy(replica))
		return -EAGAIN;
	sim_trace(sim, "group %u replica %" PRIu64 " installs %" PRIu64, replica->group->number, replica->id, index);
	replica->state = replica->durable = replica->fetched;
	sim->counters.installs++;
	sim->counters.installs_at_start += !replica->replica;
	invariant_check_state(replica);
	return 0;
}

static void machine_fetch(void *context, uint64_t leader)
{
	struct sim_replica *replica = context;
	struct sim *sim = replica->node->sim;
	struct sim_event event = machine_event(replica, SIM_FETCH_SERVE);

	event.value = leader;
	sim_schedule(sim, random_range(&sim->random, 1, sim->settings.network_ms), event);
}

static void machine_send(void *context, const struct replica_message *message)
{
	network_send(context, message);
}

const struct replica_ops machine_ops = {
	.apply = machine_apply,
	.fetch = machine_fetch,
	.install = machine_install,
	.send = machine_send,
};

/* The leader takes the copy now; it arrives later, or the attempt fails. */
static void fetch_serve(struct sim_replica *replica, uint64_t leader)
{
	struct sim *sim = replica->node->sim;
	struct sim_replica *source = node_find_replica(sim, replica->group->number, leader);
	struct sim_event event = machine_event(replica, SIM_FETCH_END);
	struct replica_message offer;

	if (source && source->replica && !sim->cut[source->node->number][replica->node->number] &&
	    !random_permille(&sim->random, sim->settings.fetch_failure) &&
	    (source->shard ? member_offer(source, replica->id, &offer, &event.value)
			   : replica_offer(source->replica, replica->id, &offer)) == 0) {
		if (offer.snapshot.index != source->state.index || peer_frame_encode(&event.frame, &offer))
			sim_violate(sim, "the offer of replica %" PRIu64 " does not describe its state", leader);
		if (!source->shard)
			event.value = source->state.checksum;
	}
	sim_schedule(sim, random_range(&sim->random, 1, sim->settings.fetch_ms), event);
}

static void fetch_end(struct sim_replica *replica, const struct sim_event *event)
{
	struct peer_frame frame;
	bool copied = peer_frame_decode(&frame, event->frame.data, event->frame.len) == PEER_OK;
	const struct replica_message *offer = copied ? &frame.message : NULL;

	if (copied)
		replica->fetched = (struct sim_state){ frame.message.snapshot.index, (uint32_t)event->value };
	node_settle(replica, replica->shard ? member_fetch_end(replica, offer, event->value)
					    : replica_fetch_end(replica->replica, offer, node_now(replica->node)));
	invariant_check_configuration(replica);
}

void machine_handle(struct sim_event *event)
{
	struct sim_replica *replica = node_find_replica(event->node->sim, event->group, event->id);

	if (!replica)
		return;
	if (event->type == SIM_FETCH_SERVE)
		fetch_serve(replica, event->value);
	else
		fetch_end(replica, event);
}
