// SPDX-License-Identifier: GPL-2.0-or-later
/* The links to the other nodes, and the frames on them. */
#include "porcupined/member/state.h"
#include "porcupined/node/metrics.h"
#include "tools/lib/keel/cursor.h"

#define LINK_DEAD_MS 5000
#define LINK_YOUNG_MS 1000

void member_log_refusal(const char *address, const char *why)
{
	static struct keel_log_limit limit = { .burst = 60, .interval = 60 };

	keel_count(&node_metric.cluster_refused);
	keel_log_limited(&limit, KEEL_LOG_WARNING, "peer refused", "address", address, "why", why, NULL);
}

struct member_peer *member_peer_find(struct member *member, uint64_t id)
{
	for (unsigned i = 0; i < CLUSTER_NODES_MAX; i++)
		if (member->peers[i].id == id)
			return &member->peers[i];
	return NULL;
}

bool member_peer_is_up(const struct member_peer *peer)
{
	return peer->link && peer->heard_time + PEER_SILENT_MS > peer->member->now;
}

static void peer_detach(struct member_peer *peer, const char *why)
{
	const struct cluster_node *node;

	if (!peer->link)
		return;
	node = cluster_map_find(&peer->member->map, peer->id);
	peer_link_free(keel_take(peer->link));
	if (node && why)
		keel_log(KEEL_LOG_NOTICE, "cluster: peer disconnected", "name", node->name, "why", why, NULL);
	member_locks_review(peer->member);
	member_queries_review(peer->member);
}

void member_peers_close(struct member *member)
{
	for (unsigned i = 0; i < CLUSTER_NODES_MAX; i++)
		peer_detach(&member->peers[i], NULL);
}

void member_peers_update(struct member *member)
{
	member->removed |= cluster_map_has_removed(&member->map, member->id);
	for (unsigned i = 0; i < CLUSTER_NODES_MAX; i++) {
		struct member_peer *peer = &member->peers[i];

		if (member->removed || !cluster_map_find(&member->map, peer->id)) {
			peer_detach(peer, NULL);
			*peer = (struct member_peer){ .member = member };
		}
	}
	for (unsigned i = 0; i < member->map.node_count && !member->removed; i++) {
		const uint64_t id = member->map.nodes[i].id;

		if (id != member->id && !member_peer_find(member, id))
			member_peer_find(member, 0)->id = id;
	}
}

/* ---- sending ---- */

static struct keel_buffer *peer_output(struct member *member, uint64_t id)
{
	struct member_peer *peer = member_peer_find(member, id);

	return peer ? peer_link_output(peer->link) : NULL;
}

void member_peer_send(struct member_peer *peer, enum peer_type type, const void *body, size_t len)
{
	struct keel_buffer *out = peer_link_output(peer->link);
	size_t start;

	if (!out)
		return;
	start = peer_frame_begin(out, type);
	keel_buffer_append(out, body, len);
	peer_frame_end(out, start);
}

void member_send_raft(void *group, const struct replica_message *message)
{
	struct keel_buffer *out = peer_output(((struct member_group *)group)->member, message->to);

	if (out)
		peer_frame_encode(out, message);
}

void member_send_forward(void *group, const struct shard_message *message)
{
	struct keel_buffer *out = peer_output(((struct member_group *)group)->member, message->to);
	size_t start;

	if (!out)
		return;
	start = peer_frame_begin(out, PEER_SHARD);
	shard_message_encode(message, out);
	peer_frame_end(out, start);
}

static void status_send(struct member_peer *peer)
{
	uint64_t applied;
	const unsigned flags = member_status_flags(peer->member, &applied);
	const uint64_t fields[] = { htole64(peer->member->map.index), htole64(applied), htole64(flags) };

	member_peer_send(peer, PEER_STATUS, fields, sizeof(fields));
}

void member_peers_flush(struct member *member)
{
	for (unsigned i = 0; i < CLUSTER_NODES_MAX; i++)
		if (member->peers[i].link)
			peer_link_flush(member->peers[i].link);
}

void member_peers_tick(struct member *member)
{
	for (unsigned i = 0; i < CLUSTER_NODES_MAX; i++) {
		struct member_peer *peer = &member->peers[i];

		if (peer->link && peer->heard_time + LINK_DEAD_MS < member->now)
			peer_detach(peer, "silent for 5 s");
		if (peer->link)
			status_send(peer);
		else if (peer->id && !peer->dialing && member->now >= peer->dial_time)
			member_dial(peer);
	}
}

/* ---- receiving ---- */

/* A node that was down may not know the root group's leader, and would refuse it; any peer can tell it. */
static bool status_receive(struct member_peer *peer, const struct peer_frame *frame)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer map = { 0 };
	struct member *member = peer->member;
	uint64_t map_index, applied, flags;
	struct keel_cursor in;

	keel_cursor_init(&in, frame->body, frame->len);
	map_index = keel_cursor_le64(&in);
	applied = keel_cursor_le64(&in);
	flags = keel_cursor_le64(&in);
	if (!keel_cursor_ok(&in))
		return false;
	peer->status = (unsigned)flags;
	if (!(flags & STATUS_FAILED))
		peer->applied = applied;
	if (!flags && applied > peer->copy_index && applied >= member->commits[0])
		peer->copy_index = 0;
	if (map_index < member->map.index && !cluster_map_encode(&member->map, &map))
		member_peer_send(peer, PEER_MAP, map.data, map.len);
	return true;
}

static bool map_receive(struct member *member, const struct peer_frame *frame)
{
	KEEL_CLEANUP(cluster_map_free) struct cluster_map map = { 0 };

	if (!cluster_map_decode(&map, frame->body, frame->len) || map.store_base != member->map.store_base)
		return false;
	/* The map could overtake a command whose result an operator is waiting for. */
	if (!member->root_waiters)
		member_map_adopt(member, &map);
	return true;
}

static bool forward_receive(struct member_peer *peer, const struct peer_frame *frame)
{
	struct shard_message message;
	struct shard *shard;

	if (!shard_message_decode(&message, frame->body, frame->len) || message.from != peer->id)
		return false;
	shard = member_shard(peer->member, message.group);
	return !shard || shard_receive_forward(shard, &message, peer->heard_time) != -EBADMSG;
}

static bool raft_receive(struct member_peer *peer, const struct replica_message *message)
{
	struct shard *shard = member_shard(peer->member, message->group);

	return message->from == peer->id && (!shard || shard_receive(shard, message, peer->heard_time) != -EBADMSG);
}

static const char *link_on_frame(void *arg, const struct peer_frame *frame)
{
	struct member_peer *peer = arg;
	bool valid;

	peer->heard_time = member_clock();
	if (frame->type < PEER_HELLO)
		valid = raft_receive(peer, &frame->message);
	else if (frame->type == PEER_SHARD)
		valid = forward_receive(peer, frame);
	else if (frame->type == PEER_STATUS)
		valid = status_receive(peer, frame);
	else if (frame->type == PEER_MAP)
		valid = map_receive(peer->member, frame);
	else if (frame->type == PEER_QUERY || frame->type == PEER_ANSWER)
		valid = member_query_receive(peer, frame);
	else
		valid = member_lock_receive(peer, frame);
	return valid ? NULL : "frame is malformed, or not meant for this link";
}

static void link_on_close(void *arg, const char *why, bool refused)
{
	struct member_peer *peer = arg;

	if (refused)
		member_log_refusal(member_peer_address(peer), why);
	peer_detach(peer, why);
}

void member_peer_attach(struct member_peer *peer, struct peer_stream *stream, bool dialed)
{
	static const struct peer_link_ops ops = { link_on_frame, link_on_close };
	struct member *member = peer->member;
	const bool lower = member->id < peer->id, replaces = peer->link != NULL;
	const struct cluster_node *node = cluster_map_find(&member->map, peer->id);

	/* If both nodes dial at once, both keep the link of the lower id. Otherwise the new one shows that the old is dead. */
	if (!node ||
	    (replaces && peer->dialed == lower && dialed != lower && member->now < peer->linked_time + LINK_YOUNG_MS))
		return;
	peer_detach(peer, NULL);
	peer->link = peer_link_new(member->base, stream, &ops, peer);
	peer->dialed = dialed;
	peer->linked_time = peer->heard_time = member->now;
	status_send(peer);
	if (!replaces)
		keel_log(KEEL_LOG_NOTICE, "cluster: peer connected", "name", node->name, NULL);
}
