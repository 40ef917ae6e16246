// SPDX-License-Identifier: GPL-2.0-or-later
/* The links between nodes. A packet is what one round sends to one peer; packets arrive in order, or not at all. */
#include "porcupined/cluster/shard/state.h"
#include "tests/sim/cluster/world.h"

struct link_header {
	uint32_t kind, len;
};

struct link_packet {
	unsigned from;
	size_t len;
	uint8_t *data;
};

/* ---- Sending ---- */

void link_send(struct world_node *node, unsigned to, enum link_kind kind, const void *data, size_t len, size_t wire)
{
	struct world_peer *peer = &node->peers[to];
	const struct link_header header = { kind, (uint32_t)len };

	/* A status frame to a node without a link stands for dialing it. */
	if (!peer->listed || (!peer->linked && kind != LINK_STATUS))
		return;
	if (!peer->out.len)
		world_append(&node->outgoing, &to, sizeof(to));
	world_append(&peer->out, &header, sizeof(header));
	world_append(&peer->out, data, len);
	if (!peer->linked)
		return;
	node->cost += node->world->settings.frame_us;
	node->sent_bytes += wire;
	node->world->counters.frames++;
	node->world->counters.bytes += wire;
}

static size_t part_padding(const struct world *world, const void *data, size_t len)
{
	struct shard_part part;

	return shard_part_decode(&part, data, len) ? store_command_padding(world, part.data, part.len) : 0;
}

static void leader_check(struct world_replica *replica, uint64_t term)
{
	struct world *world = replica->node->world;
	struct keel_buffer *leaders = &world->groups[replica->group].leaders;
	uint64_t *leader;

	while (leaders->len <= term * sizeof(*leader))
		world_append(leaders, &(uint64_t){ 0 }, sizeof(*leader));
	leader = (uint64_t *)leaders->data + term;
	if (!*leader)
		world_trace(world, "group %" PRIu64 " has node %" PRIu64 " as leader in term %" PRIu64, replica->group,
			    replica->node->id, term);
	else if (*leader != replica->id)
		world_violate(world, "group %" PRIu64 " has two leaders in term %" PRIu64, replica->group, term);
	*leader = replica->id;
}

void link_send_raft(void *context, const struct replica_message *message)
{
	struct world_replica *replica = context;
	struct world *world = replica->node->world;
	size_t padding = 0;

	keel_buffer_clear(&world->scratch);
	if (peer_frame_encode(&world->scratch, message)) {
		world_violate(world, "group %" PRIu64 " sends an invalid message", replica->group);
		return;
	}
	if (message->type == REPLICA_APPEND) {
		leader_check(replica, message->term);
		shard_suspension_send(&replica->idle.suspension, message);
		for (unsigned i = 0; replica->group != CLUSTER_ROOT_GROUP && i < message->append.count; i++)
			if (message->append.entries[i].type == REPLICA_ENTRY_COMMAND)
				padding += part_padding(world, message->append.entries[i].data,
							message->append.entries[i].len);
	}
	link_send(replica->node, world_node(world, message->to)->number, LINK_RAFT, world->scratch.data,
		  world->scratch.len, world->scratch.len + padding);
}

void link_send_forward(void *context, const struct shard_message *message)
{
	struct world_replica *replica = context;
	struct world *world = replica->node->world;
	const bool has_commands = message->type == SHARD_DATA && replica->group != CLUSTER_ROOT_GROUP;
	const uint8_t *data = message->data;
	size_t padding = 0;
	uint32_t len;

	for (size_t at = 0; has_commands && at + SHARD_LENGTH_SIZE <= message->len; at += len) {
		memcpy(&len, data + at, sizeof(len));
		len = le32toh(len);
		at += SHARD_LENGTH_SIZE;
		if (len <= message->len - at)
			padding += part_padding(world, data + at, len);
	}
	keel_buffer_clear(&world->scratch);
	shard_message_encode(message, &world->scratch);
	link_send(replica->node, world_node(world, message->to)->number, LINK_FORWARD, world->scratch.data,
		  world->scratch.len, PEER_HEADER_SIZE + world->scratch.len + padding);
}

static void packet_arrive(struct world *world, struct world_event *event)
{
	const struct link_packet packet = { (unsigned)(event->value >> 32), (uint32_t)event->value, event->data };

	if (!event->node->journal)
		return;
	event->data = NULL;
	world_append(&event->node->inbox.items, &packet, sizeof(packet));
	node_wake(event->node);
}

void link_flush(struct world_node *node, uint64_t time)
{
	struct world *world = node->world;
	const unsigned mean = world->settings.network_us;

	for (size_t i = 0; i < node->outgoing.len / sizeof(unsigned); i++) {
		struct world_node *to = &world->nodes[((const unsigned *)node->outgoing.data)[i]];
		struct world_peer *peer = &node->peers[to->number];
		const uint64_t arrival = time + random_range(&world->random, mean / 2, mean * 3 / 2);

		if (!to->journal) {
			keel_buffer_free(&peer->out);
			continue;
		}
		peer->arrival = arrival > peer->arrival ? arrival : peer->arrival;
		world_schedule(world, peer->arrival,
			       (struct world_event){ .run = packet_arrive,
						     .node = to,
						     .value = (uint64_t)node->number << 32 | peer->out.len,
						     .data = peer->out.data });
		peer->out = (struct keel_buffer){ 0 };
	}
	keel_buffer_clear(&node->outgoing);
}

/* ---- Receiving ---- */

static struct shard *addressee_find(struct world_node *node, uint64_t group, uint64_t id)
{
	struct world_replica *replica = group_find(node, group);

	if (!replica || replica->id != id || !replica->shard)
		return NULL;
	replica->dirty = true;
	return replica->shard;
}

static bool raft_receive(struct world_node *node, const uint8_t *data, size_t len)
{
	struct peer_frame frame;
	struct shard *shard;

	if (peer_frame_decode(&frame, data, len) != PEER_OK)
		return false;
	shard = addressee_find(node, frame.message.group, frame.message.to);
	if (shard)
		idle_receive(group_find(node, frame.message.group), &frame.message);
	return !shard || shard_receive(shard, &frame.message, node->now) != -EBADMSG;
}

static bool forward_receive(struct world_node *node, const uint8_t *data, size_t len)
{
	struct shard_message message;
	struct shard *shard;

	if (!shard_message_decode(&message, data, len))
		return false;
	shard = addressee_find(node, message.group, message.to);
	if (shard)
		idle_hear(group_find(node, message.group), message.from);
	return !shard || shard_receive_forward(shard, &message, node->now) != -EBADMSG;
}

static bool frame_receive(struct world_node *node, unsigned from, const struct link_header *header, const uint8_t *data)
{
	uint64_t index;

	if (header->kind == LINK_RAFT)
		return raft_receive(node, data, header->len);
	if (header->kind == LINK_FORWARD)
		return forward_receive(node, data, header->len);
	if (header->kind == LINK_STATUS) {
		status_receive(node, from, data, header->len);
	} else if (header->kind == LINK_MAIL) {
		mail_receive(node, from, data);
	} else {
		memcpy(&index, data, sizeof(index));
		if (header->kind == LINK_MAP || node->world->maps[index]->before == node->map->map.index)
			root_adopt(node, node->world->maps[index]);
	}
	return true;
}

static bool packet_pop(struct world_node *node, struct link_packet *packet)
{
	if (node->inbox.head == node->inbox.items.len)
		return false;
	memcpy(packet, node->inbox.items.data + node->inbox.head, sizeof(*packet));
	node->inbox.head += sizeof(*packet);
	if (2 * node->inbox.head >= node->inbox.items.len) {
		keel_buffer_drop(&node->inbox.items, node->inbox.head);
		node->inbox.head = 0;
	}
	return true;
}

bool link_receive(struct world_node *node)
{
	struct link_packet packet;
	struct link_header header;
	struct world_peer *peer;

	if (!packet_pop(node, &packet))
		return false;
	peer = &node->peers[packet.from];
	if (peer->listed && !peer->linked)
		peer->status_time = peer->map_time = node->tick_time = 0;
	for (size_t at = 0; peer->listed && at < packet.len; at += sizeof(header) + header.len) {
		peer->linked = true;
		peer->heard_time = node->now;
		peer->expect_time = 0;
		node->cost += node->world->settings.frame_us;
		memcpy(&header, packet.data + at, sizeof(header));
		if (!frame_receive(node, packet.from, &header, packet.data + at + sizeof(header)))
			world_violate(node->world, "node %" PRIu64 " refuses a frame", node->id);
	}
	free(packet.data);
	return true;
}

void link_reset(struct world_node *node)
{
	struct link_packet packet;

	while (packet_pop(node, &packet))
		free(packet.data);
	keel_buffer_free(&node->inbox.items);
	keel_buffer_free(&node->outgoing);
	for (unsigned n = 0; n < node->world->node_count; n++) {
		keel_buffer_free(&node->peers[n].out);
		cluster_report_free(&node->peers[n].report);
		node->peers[n] = (struct world_peer){ 0 };
	}
}
