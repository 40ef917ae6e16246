// SPDX-License-Identifier: GPL-2.0-or-later
/* The network: every message travels as a frame, and may be lost, delayed, reordered or duplicated. */
#include "porcupined/mail/value/crc32c.h"
#include "tests/sim/sim.h"

#define LONG_DELAY_MS 3000

static void message_trace(struct sim *sim, const char *action, const struct replica_message *m)
{
	char text[120] = "";

	if (!sim->tracing)
		return;
	switch (m->type) {
	case REPLICA_APPEND:
		snprintf(text, sizeof(text), "append %u after %" PRIu64 "/%" PRIu64 ", commit %" PRIu64,
			 m->append.count, m->append.previous_index, m->append.previous_term, m->append.commit);
		break;
	case REPLICA_APPEND_RESULT:
		snprintf(text, sizeof(text), "result: last %" PRIu64 ", rejected %" PRIu64, m->append_result.last_index,
			 m->append_result.rejected);
		break;
	case REPLICA_VOTE:
		snprintf(text, sizeof(text), "%svote? last %" PRIu64 "/%" PRIu64, m->vote.pre_vote ? "pre-" : "",
			 m->vote.last_index, m->vote.last_term);
		break;
	case REPLICA_VOTE_RESULT:
		snprintf(text, sizeof(text), "%svote %s", m->vote_result.pre_vote ? "pre-" : "",
			 m->vote_result.granted ? "granted" : "refused");
		break;
	case REPLICA_SNAPSHOT:
		snprintf(text, sizeof(text), "snapshot %" PRIu64 "/%" PRIu64, m->snapshot.index, m->snapshot.term);
		break;
	case REPLICA_TIMEOUT_NOW:
		snprintf(text, sizeof(text), "timeout now");
		break;
	}
	sim_trace(sim, "group %" PRIu64 " %s %" PRIu64 " > %" PRIu64 " term %" PRIu64 " %s", m->group, action, m->from,
		  m->to, m->term, text);
}

static void frame_schedule(struct sim *sim, unsigned to, enum sim_event_type type, const struct keel_buffer *frame)
{
	struct sim_event event = { .type = type, .node = &sim->nodes[to] };
	bool late = random_permille(&sim->random, sim->settings.long_delay);

	keel_buffer_append(&event.frame, frame->data, frame->len);
	sim_schedule(sim, random_range(&sim->random, 1, late ? LONG_DELAY_MS : sim->settings.network_ms), event);
}

void network_transmit(struct sim_node *from, unsigned to, enum sim_event_type type, const struct keel_buffer *frame)
{
	struct sim *sim = from->sim;

	if (sim->cut[from->number][to] || random_permille(&sim->random, sim->settings.loss))
		return;
	frame_schedule(sim, to, type, frame);
	if (random_permille(&sim->random, sim->settings.duplication))
		frame_schedule(sim, to, type, frame);
}

void network_send(struct sim_replica *sender, const struct replica_message *message)
{
	struct sim *sim = sender->node->sim;
	enum sim_verdict verdict = sim->filter ? sim->filter(sim, message) : SIM_DELIVER;
	unsigned to = node_of(message->to);
	struct keel_buffer frame = { 0 };

	sim->counters.messages++;
	message_trace(sim, "sends", message);
	invariant_check_sent(sender, message);
	if (peer_frame_encode(&frame, message)) {
		sim_violate(sim, "replica %" PRIu64 " sent an invalid message of type %d", sender->id, message->type);
		return;
	}
	sim->digest = crc32c(sim->digest + (uint32_t)sim->now, frame.data, frame.len);
	if (verdict == SIM_CAPTURE && !sim->captured.len)
		keel_buffer_append(&sim->captured, frame.data, frame.len);
	if (verdict == SIM_DELIVER)
		network_transmit(sender->node, to, SIM_FRAME, &frame);
	keel_buffer_free(&frame);
}

/* Delivers a frame to the replica that it names, if that is running. */
static void frame_deliver(struct sim *sim, const struct keel_buffer *data)
{
	struct peer_frame frame;
	enum peer_result result = peer_frame_decode(&frame, data->data, data->len);
	struct sim_replica *replica;

	if (result != PEER_OK || frame.size != data->len) {
		sim_violate(sim, "a frame does not decode: %s", peer_result_text(result));
		return;
	}
	replica = node_find_replica(sim, frame.message.group, frame.message.to);
	if (!replica || !replica->replica)
		return;
	message_trace(sim, "receives", &frame.message);
	node_settle(replica, replica->shard
				     ? shard_receive(replica->shard, &frame.message, node_now(replica->node))
				     : replica_receive(replica->replica, &frame.message, node_now(replica->node)));
	if (replica->replica && frame.message.type == REPLICA_APPEND && frame.message.append.count)
		invariant_check_configuration(replica);
}

void network_deliver(struct sim_node *node, const struct keel_buffer *frame)
{
	if (node->journal)
		frame_deliver(node->sim, frame);
}

void network_release(struct sim *sim)
{
	struct keel_buffer frame = sim->captured;

	keel_buffer_init(&sim->captured, 0);
	if (frame.len)
		frame_deliver(sim, &frame);
	else
		sim_violate(sim, "script: no message was captured");
	keel_buffer_free(&frame);
}

void network_isolate(struct sim *sim, unsigned node)
{
	for (unsigned other = 0; other < SIM_NODES; other++)
		sim->cut[node][other] = sim->cut[other][node] = true;
}

void network_heal(struct sim *sim)
{
	memset(sim->cut, 0, sizeof(sim->cut));
}
