// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Status frames. A node sends them often only to the nodes with which it shares a group and to the root group, so its
 * traffic does not grow with the cluster.
 */
#include "porcupined/cluster/member/state.h"
#include "tools/lib/keel/cursor.h"

#define INTERVAL_ROOT_MS 1000
#define INTERVAL_OTHER_MS 30000
#define PING_AFTER_MS 700 /* of owing a frame */
#define MAP_PAUSE_MS 1000
#define INTERVAL_ASKED_MS 200 /* to a peer that compares its disk with this node's */

enum { STATUS_PING = 1, STATUS_VERDICT = 2, STATUS_IDLE = 4, STATUS_RELAXED = 8 };

/* The upper half of those flags carries the four node flags for which a report has no room. */
#define STATUS_NODE_FLAGS 0xf0u
#define STATUS_NODE_SHIFT 4
#define STATUS_VERSION_OFFSET 14

static bool node_is_root(const struct member *member, uint64_t node)
{
	return cluster_shard_find_node(&member->map.root, node) != NULL;
}

static void shard_mark_peers(struct member *member, const struct cluster_shard *shard)
{
	for (unsigned i = 0; cluster_shard_find_node(shard, member->id) && i < shard->count; i++) {
		struct member_peer *peer = member_peer_find(member, cluster_replica_node(shard->replicas[i].id));

		if (peer)
			peer->status_interval = STATUS_SHARED_MS;
	}
}

void member_status_plan(struct member *member)
{
	const bool root = node_is_root(member, member->id);

	member_check_thread(member);
	for (unsigned i = 0; i < member->peers.count; i++)
		member->peers.all[i]->status_interval =
			root || node_is_root(member, member->peers.all[i]->id) ? INTERVAL_ROOT_MS : INTERVAL_OTHER_MS;
	shard_mark_peers(member, &member->map.root);
	for (unsigned i = 0; i < member->map.shard_count; i++)
		shard_mark_peers(member, &member->map.shards[i]);
}

bool member_peer_shares_group(const struct member_peer *peer)
{
	return peer->status_interval == STATUS_SHARED_MS;
}

/* The root group decides on repairs, so its members keep their interval. */
static unsigned relaxed_interval(const struct member_peer *peer)
{
	const struct member *member = peer->member;

	return node_is_root(member, member->id) || node_is_root(member, peer->id) ? INTERVAL_ROOT_MS
										  : STATUS_RELAXED_MS;
}

unsigned member_status_period(const struct member_peer *peer)
{
	return peer->relaxed ? relaxed_interval(peer) : STATUS_SHARED_MS;
}

static bool row_is_shared(const struct cluster_row *row, void *arg)
{
	const struct member_peer *peer = arg;
	const struct cluster_shard *placement = member_placement(peer->member, row->group);

	return placement && cluster_shard_find_node(placement, peer->id);
}

void member_status_send(struct member_peer *peer, struct member_peer *relay, bool ping)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer body = { 0 }, idle = { 0 };
	struct member *member = peer->member;
	const bool to_root = node_is_root(member, peer->id);
	const bool verdict = !to_root && member_sees_all(member) && member->view.health.state <= CLUSTER_UNAVAILABLE;
	unsigned flags = (ping ? STATUS_PING : 0) | (verdict ? STATUS_VERDICT : 0);

	member_check_thread(member);
	peer->relaxing = false;
	if (member_peer_shares_group(peer))
		peer->relaxing = member_idle_encode(peer, &idle);
	flags |= (idle.len ? STATUS_IDLE : 0) | (peer->relaxing ? STATUS_RELAXED : 0);
	flags |= member->report.flags >> STATUS_NODE_SHIFT & STATUS_NODE_FLAGS;
	keel_buffer_le64(&body, member->map.index);
	keel_buffer_le32(&body, (uint32_t)member->report.unreachable);
	keel_buffer_le16(&body, (uint16_t)member->report.disk_ms);
	keel_buffer_putc(&body, CLUSTER_VERSION_LATEST);
	keel_buffer_putc(&body, (uint8_t)member->options.replicas);
	keel_buffer_le64(&body, member->options.settings_digest);
	keel_buffer_putc(&body, (uint8_t)flags);
	if (verdict)
		cluster_health_encode(&member->view.health, &body);
	if (idle.len) {
		keel_buffer_le32(&body, (uint32_t)idle.len);
		keel_buffer_append(&body, idle.data, idle.len);
	}
	if (!cluster_report_encode(&member->report, to_root ? NULL : row_is_shared, peer, &body))
		member_peer_send_through(peer, relay, PEER_STATUS, body.data, body.len);
	if (relay)
		return;
	peer->status_time = member->now;
	peer->status_due = false;
}

void member_status_flush(struct member *member)
{
	member_check_thread(member);
	for (unsigned i = 0; member->peers.statuses_due && i < member->peers.count; i++) {
		struct member_peer *peer = member->peers.all[i];

		if (peer->status_due)
			member_status_send(peer, member_peer_relay(peer), false);
		peer->status_due = false;
	}
	member->peers.statuses_due = false;
}

static unsigned status_interval(const struct member_peer *peer, bool overdue)
{
	if ((peer->report.flags & CLUSTER_NODE_ASKING) && member_peer_shares_group(peer))
		return INTERVAL_ASKED_MS;
	if (overdue)
		return STATUS_SHARED_MS;
	return peer->relaxing ? relaxed_interval(peer) : peer->status_interval;
}

/* The time within which a working peer sends a status unasked, or 0 if that is too long to wait for. */
static unsigned status_usual(const struct member_peer *peer)
{
	if (peer->relaxed)
		return relaxed_interval(peer);
	return peer->status_interval == INTERVAL_OTHER_MS ? 0 : peer->status_interval;
}

/* A relaxed peer owes a frame from shortly before its next status, whenever this node has sent its own. */
static void relaxed_expect(struct member_peer *peer)
{
	if (peer->member->now + STATUS_SHARED_MS >= peer->heard_time + relaxed_interval(peer))
		member_peer_expect(peer);
}

/* Every node routes calls and compares its failures, and so must learn at once of one that steps back or returns. */
static bool status_is_news(struct member *member)
{
	const unsigned flags = member->report.flags & (CLUSTER_NODE_IMPAIRED | CLUSTER_NODE_FAILING);
	const bool news = flags != member->progress.announced;

	member->progress.announced = flags;
	return news;
}

void member_status_tick(struct member *member, bool urgent)
{
	const bool news = status_is_news(member);

	member_check_thread(member);
	for (unsigned i = 0; i < member->peers.count; i++) {
		struct member_peer *peer = member->peers.all[i];
		const unsigned usual = status_usual(peer);
		const bool overdue = peer->expect_time && member->now >= peer->expect_time + PING_AFTER_MS &&
				     member->now >= peer->heard_time + usual + TICK_MS;
		const unsigned interval = status_interval(peer, overdue);
		const bool follows = member_peer_shares_group(peer) || node_is_root(member, peer->id);
		/* On a common beat, so that the peers of a silent node miss it at the same time. */
		const bool due = member->now / interval != peer->status_time / interval;

		if (peer->link && peer->relaxed)
			relaxed_expect(peer);
		if (!peer->link || !(due || news || (urgent && follows)))
			continue;
		member_status_send(peer, NULL, overdue);
		if (!peer->relaxed)
			member_peer_expect(peer);
	}
}

/* The root group's leader sends each change. A node that has missed one gets the whole map from any peer. */
static void map_offer(struct member_peer *peer, uint64_t known)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer map = { 0 };
	struct member *member = peer->member;

	if (known >= member->peers.spread_index[0] || (peer->map_time && member->now < peer->map_time + MAP_PAUSE_MS))
		return;
	peer->map_time = member->now;
	if (!cluster_map_encode(&member->map, &map))
		member_peer_send(peer, PEER_MAP, map.data, map.len);
}

unsigned member_status_version(const void *body, size_t len)
{
	return len > STATUS_VERSION_OFFSET ? ((const uint8_t *)body)[STATUS_VERSION_OFFSET] : 0;
}

bool member_status_receive(struct member_peer *peer, const struct peer_frame *frame)
{
	const unsigned before = peer->report.flags;
	uint64_t map_index, unreachable;
	uint32_t disk_ms;
	struct cluster_report report = { 0 };
	struct keel_cursor in, idle;
	unsigned flags;
	size_t left, idle_len;

	member_check_thread(peer->member);
	keel_cursor_init(&in, frame->body, frame->len);
	map_index = keel_cursor_le64(&in);
	unreachable = keel_cursor_le32(&in);
	disk_ms = keel_cursor_le16(&in);
	peer->version = keel_cursor_u8(&in);
	peer->replicas = keel_cursor_u8(&in);
	peer->settings_digest = keel_cursor_le64(&in);
	flags = keel_cursor_u8(&in);
	if (!keel_cursor_ok(&in))
		return false;
	map_offer(peer, map_index);
	peer->relaxed = (flags & STATUS_RELAXED) != 0;
	peer->has_verdict = (flags & STATUS_VERDICT) != 0;
	if (peer->has_verdict && !cluster_health_decode(&peer->verdict, &in))
		return false;
	idle_len = flags & STATUS_IDLE ? keel_cursor_le32(&in) : 0;
	keel_cursor_init(&idle, keel_cursor_take(&in, idle_len), idle_len);
	if (!keel_cursor_ok(&in))
		return false;
	if (flags & STATUS_PING)
		member_status_send(peer, member_peer_relay(peer), false);
	/* The link must show that it works again, too. */
	if ((flags & STATUS_PING) && member_peer_relay(peer))
		member_status_send(peer, NULL, false);
	peer->member->root.plan_due = true;
	left = keel_cursor_left(&in);
	if (!cluster_report_decode(&report, keel_cursor_take(&in, left), left))
		return false;
	member_idle_decode(&report, &idle);
	member_idle_compare(peer, &report);
	cluster_report_free(&peer->report);
	peer->report = report;
	peer->report.flags |= (flags & STATUS_NODE_FLAGS) << STATUS_NODE_SHIFT;
	peer->report.unreachable = unreachable;
	peer->report.disk_ms = disk_ms;
	peer->report_time = peer->member->now;
	peer->member->routes_changed |= ((before ^ peer->report.flags) & CLUSTER_NODE_IMPAIRED) != 0;
	return true;
}
