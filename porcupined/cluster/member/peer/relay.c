// SPDX-License-Identifier: GPL-2.0-or-later
/* The way of frames to a peer: its own link or, while that is down, the links of a third node. */
#include "porcupined/cluster/member/state.h"
#include "porcupined/node/metrics.h"
#include "tools/lib/keel/cursor.h"

#define RELAYS_ASKED 2 /* in each round of a search */

enum { RELAY_DEAF = 1 /* the sender does not hear the recipient on their link */ };

struct member_peer *member_peer_relay(struct member_peer *peer)
{
	if (!cluster_contact_relays(&peer->contact, peer->member->now))
		return NULL;
	return member_peer_find(peer->member, peer->contact.relay);
}

bool member_frame_begin(struct member_frame *frame, struct member_peer *peer, struct member_peer *relay)
{
	struct member_peer *carrier = relay ? relay : peer;

	member_check_thread(peer->member);
	*frame = (struct member_frame){ .out = peer_link_output(carrier->link), .relayed = relay };
	if (!carrier->unflushed)
		LIST_INSERT_HEAD(&peer->member->peers.unflushed, carrier, flush_link);
	carrier->unflushed = true;
	if (!frame->out)
		return false;
	frame->start = frame->out->len;
	if (!relay)
		return true;
	peer_frame_begin(frame->out, PEER_RELAY);
	keel_buffer_le64(frame->out, peer->member->id);
	keel_buffer_le64(frame->out, peer->id);
	keel_buffer_putc(frame->out, peer->contact.deaf ? RELAY_DEAF : 0);
	return true;
}

void member_frame_end(struct member_frame *frame)
{
	if (frame->relayed)
		peer_frame_end(frame->out, frame->start);
	keel_count(&node_metric.cluster_sent_frames);
	keel_count_by(&node_metric.cluster_sent_bytes, frame->out->len - frame->start);
}

/* The router's messages rely on the order and the life of one link. */
static bool relayed_receive(struct member_peer *sender, const uint8_t *data, size_t len)
{
	struct peer_frame frame;

	if (peer_frame_decode(&frame, data, len) != PEER_OK || frame.size != len)
		return false;
	if (frame.type == PEER_RELAY || frame.type == PEER_MAIL)
		return false;
	return member_frame_receive(sender, &frame);
}

/* A relay of the previous release accepts links that this node refuses. */
static bool node_is_too_old(const struct member *member, uint64_t id)
{
	const struct cluster_node *node = cluster_map_find(&member->map, id);

	return node && node->version < CLUSTER_VERSION_OLDEST;
}

bool member_relay_receive(struct member_peer *relay, const struct peer_frame *frame)
{
	struct member *member = relay->member;
	struct member_peer *peer;
	struct keel_cursor in;
	uint64_t from, to;
	unsigned flags;

	member_check_thread(member);
	keel_cursor_init(&in, frame->body, frame->len);
	from = keel_cursor_le64(&in);
	to = keel_cursor_le64(&in);
	flags = keel_cursor_u8(&in);
	if (!keel_cursor_ok(&in) || from == to)
		return false;
	if (to != member->id) {
		/* A frame passes one relay at most, and under its sender's own name. */
		if (from != relay->id)
			return false;
		peer = member_peer_find(member, to);
		if (peer && member_peer_is_linked(peer))
			member_peer_send_through(peer, NULL, PEER_RELAY, frame->body, frame->len);
		return true;
	}
	peer = member_peer_find(member, from);
	if (!peer || peer == relay || node_is_too_old(member, from))
		return true;
	peer->heard_time = member->now;
	cluster_contact_hear_relayed(&peer->contact, relay->id, flags & RELAY_DEAF, member->now);
	/* The relay has not looked inside, so its link stays. */
	if (!relayed_receive(peer, frame->body + PEER_RELAY_HEADER_SIZE, frame->len - PEER_RELAY_HEADER_SIZE))
		member_log_refusal(member_peer_address(peer), "relayed frame is malformed");
	return true;
}

bool member_peer_await(struct member_peer *peer)
{
	member_check_thread(peer->member);
	cluster_contact_await(&peer->contact, peer->member->now);
	/* Only a tick can tell a silent peer from a pause of this node. */
	return !peer->contact.unanswered || !cluster_contact_is_overdue(&peer->contact, peer->member->now);
}

static void relay_search(struct member_peer *peer)
{
	const struct member *member = peer->member;
	unsigned asked = 0;

	for (unsigned i = 0; i < member->peers.count && asked < RELAYS_ASKED; i++) {
		struct member_peer *relay = member->peers.all[peer->search_turn++ % member->peers.count];

		if (relay == peer || relay->contact.deaf)
			continue;
		member_status_send(peer, relay, true);
		asked++;
	}
}

void member_contact_tick(struct member_peer *peer)
{
	struct member *member = peer->member;
	const struct cluster_contact before = peer->contact;
	const unsigned actions = cluster_contact_update(&peer->contact, member_peer_is_linked(peer), member->now);
	const bool detours = peer->contact.relayed && !before.relayed;
	const struct cluster_node *node = detours ? cluster_map_find(&member->map, peer->id) : NULL;

	member->routes_changed |= peer->contact.unanswered != before.unanswered;
	if (node)
		keel_log(KEEL_LOG_WARNING, "cluster: the link to a peer is down; a third node relays", "name",
			 node->name, "address", member_peer_address(peer), NULL);
	if (actions & CLUSTER_CONTACT_LOST)
		member_queries_forget(peer);
	if ((actions & CLUSTER_CONTACT_PING) && peer->link) {
		member_status_send(peer, NULL, true);
		/* Each ping postpones the regular status, which would otherwise start the wait for a silent peer. */
		member_peer_expect(peer);
	}
	if (actions & CLUSTER_CONTACT_RELAY)
		member_status_send(peer, member_peer_relay(peer), false);
	if (actions & CLUSTER_CONTACT_SEARCH)
		relay_search(peer);
}
