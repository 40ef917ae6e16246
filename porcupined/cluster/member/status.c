// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Status frames. A node sends them often only to the nodes with which it shares a group and to the root group, so its
 * traffic does not grow with the cluster.
 */
#include "porcupined/cluster/member/state.h"
#include "tools/lib/keel/cursor.h"

#define INTERVAL_SHARED_MS 500
#define INTERVAL_ROOT_MS 1000
#define INTERVAL_OTHER_MS 30000
#define PING_AFTER_MS 700 /* of owing a frame */
#define MAP_PAUSE_MS 1000

/* Of the first shard, for nodes before CLUSTER_VERSION_SHARDS, which ignore the rest of the frame. */
enum { FIRST_FULL = 1, FIRST_FAILED = 2, FIRST_EMPTY = 4 };
enum { STATUS_PING = 1, STATUS_VERDICT = 2 };

static bool node_is_root(const struct member *member, uint64_t node)
{
	return cluster_shard_find_node(&member->map.root, node) != NULL;
}

static void shard_mark_peers(struct member *member, const struct cluster_shard *shard)
{
	for (unsigned i = 0; cluster_shard_find_node(shard, member->id) && i < shard->count; i++) {
		struct member_peer *peer = member_peer_find(member, cluster_replica_node(shard->replicas[i].id));

		if (peer)
			peer->status_interval = INTERVAL_SHARED_MS;
	}
}

void member_status_plan(struct member *member)
{
	const bool root = node_is_root(member, member->id);

	for (unsigned i = 0; i < member->peer_count; i++)
		member->peers[i]->status_interval =
			root || node_is_root(member, member->peers[i]->id) ? INTERVAL_ROOT_MS : INTERVAL_OTHER_MS;
	shard_mark_peers(member, &member->map.root);
	for (unsigned i = 0; i < member->map.shard_count; i++)
		shard_mark_peers(member, &member->map.shards[i]);
}

static bool row_is_shared(const struct cluster_row *row, void *arg)
{
	const struct member_peer *peer = arg;
	const struct cluster_shard *placement = member_placement(peer->member, row->group);

	return placement && cluster_shard_find_node(placement, peer->id);
}

void member_status_send(struct member_peer *peer, bool ping)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer body = { 0 };
	struct member *member = peer->member;
	const struct cluster_row *first = cluster_report_find(&member->report, CLUSTER_FIRST_GROUP);
	const bool to_root = node_is_root(member, peer->id);
	const bool verdict = !to_root && member_sees_all(member) && member->health.state <= CLUSTER_UNAVAILABLE;

	keel_buffer_le64(&body, member->map.index);
	keel_buffer_le64(&body, first ? first->applied : 0);
	keel_buffer_le64(&body, (member->full ? FIRST_FULL : 0) | (member->error[0] ? FIRST_FAILED : 0) |
					(!first || (first->flags & CLUSTER_ROW_EMPTY) ? FIRST_EMPTY : 0));
	keel_buffer_putc(&body, (ping ? STATUS_PING : 0) | (verdict ? STATUS_VERDICT : 0));
	if (verdict)
		cluster_health_encode(&member->health, &body);
	if (!cluster_report_encode(&member->report, to_root ? NULL : row_is_shared, peer, &body))
		member_peer_send(peer, PEER_STATUS, body.data, body.len);
	peer->status_time = member->now;
}

void member_status_tick(struct member *member, bool urgent)
{
	for (unsigned i = 0; i < member->peer_count; i++) {
		struct member_peer *peer = member->peers[i];
		const unsigned usual = peer->status_interval == INTERVAL_OTHER_MS ? 0 : peer->status_interval;
		const bool overdue = peer->expect_time && member->now >= peer->expect_time + PING_AFTER_MS &&
				     member->now >= peer->heard_time + usual + TICK_MS;
		const unsigned interval = overdue ? INTERVAL_SHARED_MS : peer->status_interval;
		const bool follows = peer->status_interval == INTERVAL_SHARED_MS || node_is_root(member, peer->id);

		if (!peer->link || (member->now + TICK_MS / 2 < peer->status_time + interval && !(urgent && follows)))
			continue;
		member_status_send(peer, overdue);
		member_peer_expect(peer);
	}
}

/* An older node reports only on the first shard; this node's replica knows its role there. */
static bool report_derive(struct member_peer *peer, uint64_t map_index, uint64_t applied, uint64_t flags)
{
	const struct member_group *group = member_group_running(peer->member, CLUSTER_FIRST_GROUP);
	struct cluster_row *row = malloc(sizeof(*row));
	const struct replica_member *listed;
	struct replica_status status = { 0 };

	if (!row)
		return true;
	if (group)
		shard_status(group->shard, &status);
	listed = replica_configuration_find(&status.configuration, peer->id);
	*row = (struct cluster_row){ .group = CLUSTER_FIRST_GROUP,
				     .replica = peer->id,
				     .flags = (flags & FIRST_EMPTY ? CLUSTER_ROW_EMPTY : 0) |
					      (listed && listed->voter ? CLUSTER_ROW_VOTER : 0) |
					      (status.leader == peer->id ? CLUSTER_ROW_LEADER : 0),
				     .last = CLUSTER_BUCKETS - 1,
				     .term = status.term,
				     .applied = applied };
	cluster_report_free(&peer->report);
	peer->report = (struct cluster_report){ .map_index = map_index,
						.flags = (flags & FIRST_FULL ? CLUSTER_NODE_FULL : 0) |
							 (flags & FIRST_FAILED ? CLUSTER_NODE_FAILED : 0),
						.free_bytes = flags & FIRST_FULL ? 0 : UINT32_MAX,
						.count = 1,
						.rows = row };
	return true;
}

/* The root group's leader sends each change. A node that has missed one gets the whole map from any peer. */
static void map_offer(struct member_peer *peer, uint64_t known)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer map = { 0 };
	struct member *member = peer->member;

	if (known >= (member->map.placed ? member->spread_index[0] : member->map.index) ||
	    (peer->map_time && member->now < peer->map_time + MAP_PAUSE_MS))
		return;
	peer->map_time = member->now;
	if (!cluster_map_encode(&member->map, &map))
		member_peer_send(peer, PEER_MAP, map.data, map.len);
}

bool member_status_receive(struct member_peer *peer, const struct peer_frame *frame)
{
	uint64_t map_index, applied, first;
	struct keel_cursor in;
	unsigned flags;
	size_t left;

	keel_cursor_init(&in, frame->body, frame->len);
	map_index = keel_cursor_le64(&in);
	applied = keel_cursor_le64(&in);
	first = keel_cursor_le64(&in);
	if (!keel_cursor_ok(&in))
		return false;
	map_offer(peer, map_index);
	if (!keel_cursor_left(&in))
		return report_derive(peer, map_index, applied, first);
	flags = keel_cursor_u8(&in);
	peer->has_verdict = (flags & STATUS_VERDICT) != 0;
	if (peer->has_verdict && !cluster_health_decode(&peer->verdict, &in))
		return false;
	if (flags & STATUS_PING)
		member_status_send(peer, false);
	peer->member->plan_due = true;
	left = keel_cursor_left(&in);
	return cluster_report_decode(&peer->report, keel_cursor_take(&in, left), left);
}
