// SPDX-License-Identifier: GPL-2.0-or-later
/* The links to the other nodes, and the frames on them. */
#include "porcupined/cluster/member/state.h"
#include "porcupined/node/metrics.h"

#define LINK_DEAD_MS 4500 /* of owing a frame */
#define LINK_YOUNG_MS 1000
#define RELAPSE_MS 20000 /* between two links that end in silence */
#define RELAPSE_COUNTS_MS 5000
#define PADDING_SIZE 10000 /* more than a jumbo frame */

void member_log_refusal(const char *address, const char *why)
{
	static struct keel_log_limit limit = { .burst = 60, .interval = 60 };

	keel_count(&node_metric.cluster_refused);
	keel_log_limited(&limit, KEEL_LOG_WARNING, "peer refused", "address", address, "why", why, NULL);
}

struct member_peer *member_peer_find(struct member *member, uint64_t id)
{
	member_check_thread(member);
	for (unsigned low = 0, high = member->peers.count; low < high;) {
		const unsigned middle = (low + high) / 2;

		if (member->peers.all[middle]->id == id)
			return member->peers.all[middle];
		if (member->peers.all[middle]->id < id)
			low = middle + 1;
		else
			high = middle;
	}
	return NULL;
}

bool member_peer_is_linked(const struct member_peer *peer)
{
	member_check_thread(peer->member);
	if (!peer->link || peer->unproven)
		return false;
	return !peer->expect_time || peer->expect_time + PEER_SILENT_MS > peer->member->now;
}

/* After a pause of this node, frames may be waiting unread. */
static bool link_is_silent(const struct member_peer *peer)
{
	return !member_peer_is_linked(peer) && peer->member->progress.resumed_time <= peer->linked_time;
}

bool member_peer_keeps_failing(const struct member_peer *peer)
{
	const uint64_t now = peer->member->now;

	if (peer->relapse_time && now < peer->relapse_time + RELAPSE_COUNTS_MS)
		return true;
	return peer->link && peer->unproven && link_is_silent(peer) && now >= peer->linked_time + LINK_YOUNG_MS;
}

bool member_peer_is_up(const struct member_peer *peer)
{
	return member_peer_is_linked(peer) || peer->contact.relayed;
}

void member_peer_expect(struct member_peer *peer)
{
	member_check_thread(peer->member);
	if (!peer->expect_time)
		peer->expect_time = peer->member->now;
}

/* The link is about to close. */
static void silence_note(struct member_peer *peer)
{
	const uint64_t now = peer->member->now;

	/* When both nodes dial at once, one link closes before its first frame. */
	if (link_is_silent(peer) && now >= peer->linked_time + LINK_YOUNG_MS) {
		if (peer->silence_time && now < peer->silence_time + RELAPSE_MS)
			peer->relapse_time = now;
		peer->silence_time = now;
	}
	peer->unproven = !member_peer_is_linked(peer);
}

static void peer_detach(struct member_peer *peer, const char *why)
{
	const struct cluster_node *node;

	if (!peer->link)
		return;
	node = cluster_map_find(&peer->member->map, peer->id);
	silence_note(peer);
	peer_link_free(keel_take(peer->link));
	if (node && why)
		keel_log(KEEL_LOG_NOTICE, "cluster: peer disconnected", "name", node->name, "why", why, NULL);
	peer->member->tick_time = 0;
	member_locks_review(peer->member);
	member_queries_review(peer->member);
	mail_router_disconnect(peer->member->router, peer->id);
}

void member_peers_close(struct member *member)
{
	member_check_thread(member);
	for (unsigned i = 0; i < member->peers.count; i++) {
		member->peers.all[i]->contact.relayed = false;
		peer_detach(member->peers.all[i], NULL);
	}
	member_locks_review(member);
	member_queries_review(member);
}

static void peer_free(struct member_peer *peer)
{
	if (peer->unflushed)
		LIST_REMOVE(peer, flush_link);
	cluster_report_free(&peer->report);
	free(peer);
}

void member_peers_free(struct member *member)
{
	member_check_thread(member);
	for (unsigned i = 0; i < member->peers.count; i++)
		peer_free(member->peers.all[i]);
	keel_assert(LIST_EMPTY(&member->peers.unflushed));
	free((void *)member->peers.all);
}

static void peers_prune(struct member *member)
{
	unsigned kept = 0;

	for (unsigned i = 0; i < member->peers.count; i++)
		if (member->removed || !cluster_map_find(&member->map, member->peers.all[i]->id))
			peer_detach(member->peers.all[i], NULL);
	for (unsigned i = 0; i < member->peers.count; i++) {
		if (!member->removed && cluster_map_find(&member->map, member->peers.all[i]->id))
			member->peers.all[kept++] = member->peers.all[i];
		else
			peer_free(member->peers.all[i]);
	}
	member->peers.count = kept;
}

/* New nodes have higher ids than all others, so appending keeps the order. */
int member_peers_update(struct member *member)
{
	struct member_peer **peers;

	member_check_thread(member);
	member->removed |= cluster_map_has_removed(&member->map, member->id);
	peers_prune(member);
	peers = (struct member_peer **)realloc((void *)member->peers.all, member->map.node_count * sizeof(void *));
	if (!peers)
		return -ENOMEM;
	member->peers.all = peers;
	for (unsigned i = 0; i < member->map.node_count && !member->removed; i++) {
		const uint64_t id = member->map.nodes[i].id;
		struct member_peer *peer;

		if (id == member->id || member_peer_find(member, id))
			continue;
		peer = malloc(sizeof(*peer));
		if (!peer)
			return -ENOMEM;
		*peer = (struct member_peer){ .member = member, .id = id, .heard_time = member->now };
		peer->contact.unit_ms = member->options.election_ms;
		peers[member->peers.count++] = peer;
	}
	member->peers.outdated = false;
	member_status_plan(member);
	return 0;
}

/* ---- sending ---- */

void member_peer_send_through(struct member_peer *peer, struct member_peer *relay, enum peer_type type,
			      const void *body, size_t len)
{
	struct member_frame frame;
	size_t start;

	if (!member_frame_begin(&frame, peer, relay))
		return;
	start = peer_frame_begin(frame.out, type);
	keel_buffer_append(frame.out, body, len);
	peer_frame_end(frame.out, start);
	member_frame_end(&frame);
}

void member_peer_send(struct member_peer *peer, enum peer_type type, const void *body, size_t len)
{
	member_peer_send_through(peer, member_peer_relay(peer), type, body, len);
}

static struct member_peer *replica_peer(const struct member_group *group, uint64_t replica)
{
	return member_peer_find(group->member, cluster_replica_node(replica));
}

void member_send_raft(void *group, const struct replica_message *message)
{
	struct member_peer *peer = replica_peer(group, message->to);
	struct member_frame frame;

	if (!member_fence_passes(((struct member_group *)group)->member, message))
		return;
	if (!peer || !member_frame_begin(&frame, peer, member_peer_relay(peer)))
		return;
	if (message->type == REPLICA_APPEND || message->type == REPLICA_VOTE)
		member_peer_await(peer);
	shard_suspension_send(&((struct member_group *)group)->idle.suspension, message);
	peer_frame_encode(frame.out, message);
	member_frame_end(&frame);
}

void member_send_forward(void *group, const struct shard_message *message)
{
	struct member_peer *peer = replica_peer(group, message->to);
	struct member_frame frame;
	size_t start;

	/* Abandoned nodes would confirm each other's reads. */
	if (peer && shard_message_is_read(message) && !peer->member->recovery.fence.confirmed)
		return;
	if (!peer || !member_frame_begin(&frame, peer, member_peer_relay(peer)))
		return;
	start = peer_frame_begin(frame.out, PEER_SHARD);
	shard_message_encode(message, frame.out);
	peer_frame_end(frame.out, start);
	member_frame_end(&frame);
}

void member_peers_flush(struct member *member)
{
	member_check_thread(member);
	while (!LIST_EMPTY(&member->peers.unflushed)) {
		struct member_peer *peer = LIST_FIRST(&member->peers.unflushed);

		keel_assert(peer->unflushed);
		LIST_REMOVE(peer, flush_link);
		peer->unflushed = false;
		if (peer->link)
			peer_link_flush(peer->link);
	}
}

void member_peers_tick(struct member *member)
{
	member_check_thread(member);
	for (unsigned i = 0; i < member->peers.count; i++) {
		struct member_peer *peer = member->peers.all[i];

		if (peer->link && peer->expect_time && peer->expect_time + LINK_DEAD_MS < member->now)
			peer_detach(peer, "silent for 4.5 s");
		if (!peer->link && !peer->dialing && member->now >= peer->dial_time)
			member_dial(peer);
		member_contact_tick(peer);
	}
}

/* ---- receiving ---- */

/* Messages for a replica that this node has not created yet, or has deleted, are dropped. */
static struct shard *addressee_find(struct member *member, uint64_t id, uint64_t replica)
{
	struct member_group *group = member_group_running(member, id);

	if (!group || group->replica != replica)
		return NULL;
	group->dirty = true;
	return group->shard;
}

static bool forward_receive(struct member_peer *peer, const struct peer_frame *frame)
{
	struct shard_message message;
	struct shard *shard;

	if (!shard_message_decode(&message, frame->body, frame->len) || cluster_replica_node(message.from) != peer->id)
		return false;
	shard = addressee_find(peer->member, message.group, message.to);
	if (shard)
		member_idle_hear(member_group_find(peer->member, message.group), message.from);
	return !shard || shard_receive_forward(shard, &message, peer->heard_time) != -EBADMSG;
}

static bool raft_receive(struct member_peer *peer, const struct replica_message *message)
{
	struct shard *shard = addressee_find(peer->member, message->group, message->to);

	member_fence_receive(peer, message);
	if (shard)
		member_idle_receive(member_group_find(peer->member, message->group), message);
	return cluster_replica_node(message->from) == peer->id &&
	       (!shard || shard_receive(shard, message, peer->heard_time) != -EBADMSG);
}

bool member_frame_receive(struct member_peer *peer, const struct peer_frame *frame)
{
	switch (frame->type) {
	case PEER_SHARD:
		return forward_receive(peer, frame);
	case PEER_MAIL:
		return mail_router_receive(peer->member->router, peer->id, frame->body, frame->len);
	case PEER_RELAY:
		return member_relay_receive(peer, frame);
	case PEER_TALLY:
		return member_tally_receive(peer->member, frame);
	case PEER_STATUS:
		return member_status_receive(peer, frame);
	case PEER_MAP:
		return member_map_receive(peer->member, frame);
	case PEER_CHANGE:
		return member_change_receive(peer->member, frame);
	case PEER_QUERY:
	case PEER_ROOT:
	case PEER_VIEW:
	case PEER_ANSWER:
		return member_query_receive(peer, frame);
	default:
		return frame->type < PEER_HELLO ? raft_receive(peer, &frame->message)
						: member_lock_receive(peer, frame);
	}
}

static const char *link_on_frame(void *arg, const struct peer_frame *frame)
{
	struct member_peer *peer = arg;

	member_check_thread(peer->member);
	peer->heard_time = peer->member->now = member_clock();
	peer->expect_time = 0;
	if (peer->unproven) {
		peer->unproven = false;
		peer->member->routes_changed = true;
		peer->member->tick_time = 0;
	}
	if (peer->missed_time)
		member_leader_heard(peer);
	cluster_contact_hear(&peer->contact);
	return member_frame_receive(peer, frame) ? NULL : "frame is malformed, or not meant for this link";
}

static void link_on_close(void *arg, const char *why, bool refused)
{
	struct member_peer *peer = arg;

	member_check_thread(peer->member);
	if (refused)
		member_log_refusal(member_peer_address(peer), why);
	peer_detach(peer, why);
}

/*
 * A path that drops large packets would carry a new link's statuses until the first message, and so seem to work time
 * and again. The peer ignores an answer to the query 0.
 */
static void padding_send(struct member_peer *peer)
{
	static const uint8_t answer[PADDING_SIZE];

	member_peer_send_through(peer, NULL, PEER_ANSWER, answer, sizeof(answer));
}

void member_peer_attach(struct member_peer *peer, struct peer_stream *stream, bool dialed)
{
	static const struct peer_link_ops ops = { link_on_frame, link_on_close };
	struct member *member = peer->member;
	const bool lower = member->id < peer->id, replaces = peer->link != NULL;
	const struct cluster_node *node = cluster_map_find(&member->map, peer->id);

	member_check_thread(member);
	/* If both nodes dial at once, both keep the link of the lower id. Otherwise the new one shows that the old is dead. */
	if (!node ||
	    (replaces && peer->dialed == lower && dialed != lower && member->now < peer->linked_time + LINK_YOUNG_MS))
		return;
	peer_detach(peer, NULL);
	peer->link = peer_link_new(member->base, stream, &ops, peer);
	peer->dialed = dialed;
	peer->version = 0; /* it may have returned to an earlier release */
	peer->linked_time = peer->heard_time = member->now;
	peer->expect_time = peer->map_time = peer->missed_time = 0;
	member->routes_changed = true;
	member->tick_time = 0;
	if (!peer->unproven)
		cluster_contact_hear(&peer->contact);
	padding_send(peer);
	/* The hello may have used up the peer's first status. */
	member_status_send(peer, NULL, true);
	member_tally_greet(peer);
	if (!replaces)
		keel_log(KEEL_LOG_NOTICE, "cluster: peer connected", "name", node->name, NULL);
}
