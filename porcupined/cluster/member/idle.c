// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Idle groups have no heartbeats: the status that two nodes exchange anyway stands for those of all their groups. A
 * leader offers that in its status. A follower that accepts stops its election timer, and says so in its own. Once all
 * have, the leader stops its timer too. Stopped timers only delay elections, so nothing here affects safety.
 */
#include "porcupined/cluster/member/state.h"
#include "porcupined/cluster/shard/suspend.h"
#include "porcupined/node/metrics.h"

/* Longer than STATUS_SHARED_MS, so that no status from before the last wake-up counts. */
#define IDLE_AFTER_MS 2000
#define STATUS_LATE_MS 150

static struct member_peer *replica_peer(const struct member_group *group, const struct cluster_replica *replica)
{
	return member_peer_find(group->member, cluster_replica_node(replica->id));
}

static void statuses_hasten(struct member_group *group, bool at_once)
{
	const struct cluster_shard *placement = member_placement(group->member, group->id);

	for (unsigned i = 0; placement && i < placement->count; i++) {
		struct member_peer *peer = replica_peer(group, &placement->replicas[i]);

		if (peer)
			peer->relaxing = false;
		if (peer && at_once)
			peer->status_due = group->member->statuses_due = true;
	}
}

static void group_wake(struct member_group *group, unsigned silent_ms, bool announces)
{
	struct member_idle *idle = &group->idle;

	member_check_thread(group->member);
	idle->active_time = member_clock();
	if (!idle->agreed)
		return;
	if (idle->suspended && group->shard)
		shard_wake(group->shard, silent_ms, idle->active_time);
	if (idle->suspended) {
		idle->wake_time = idle->active_time;
		keel_gauge_set(&node_metric.cluster_groups_idle, --group->member->suspended_count);
	}
	idle->agreed = idle->suspended = false;
	group->dirty = true;
	statuses_hasten(group, announces);
}

void member_group_wake(struct member_group *group)
{
	group_wake(group, 0, true);
}

void member_idle_receive(struct member_group *group, const struct replica_message *message)
{
	const bool beats = message->type == REPLICA_APPEND && !message->append.count;

	/* The leader has announced its entries itself. */
	if (!beats && message->type != REPLICA_APPEND_RESULT)
		group_wake(group, 0, message->type != REPLICA_APPEND);
}

void member_idle_compare(struct member_peer *peer, const struct cluster_report *next)
{
	for (unsigned i = 0; i < peer->report.count; i++) {
		const struct cluster_row *before = &peer->report.rows[i], *row;
		struct member_group *group;

		if (!(before->flags & CLUSTER_ROW_IDLE))
			continue;
		row = cluster_report_find(next, before->group);
		if (row && (row->flags & CLUSTER_ROW_IDLE))
			continue;
		group = member_group_running(peer->member, before->group);
		if (!group || !group->idle.agreed)
			continue;
		/* Another follower may have lost its link to the leader, whose heartbeats must now prevent an election. */
		group_wake(group, 0, group->idle.leader != group->replica && group->idle.leader != before->replica);
	}
}

static bool peer_is_punctual(const struct member_peer *peer)
{
	const struct member *member = peer->member;
	const uint64_t awaited = peer->contact.await_time;

	if (!member_peer_is_linked(peer) || peer->contact.unanswered)
		return false;
	if (awaited && member->now >= awaited + member->options.election_ms)
		return false;
	return member->now < peer->report_time + member_status_period(peer) + STATUS_LATE_MS;
}

/* Whether the statuses of the group's other nodes arrive on time, and so can stand for heartbeats. */
static bool group_is_connected(const struct member_group *group)
{
	const struct cluster_shard *placement = member_group_placement(group);

	for (unsigned i = 0; placement && i < placement->count; i++) {
		const struct member_peer *peer = replica_peer(group, &placement->replicas[i]);

		if (placement->replicas[i].id != group->replica && !(peer && peer_is_punctual(peer)))
			return false;
	}
	return placement != NULL;
}

/* Notes the replica's position, and returns whether it has moved. */
static bool position_update(struct member_idle *idle, const struct replica_status *status)
{
	const bool moved = status->term != idle->term || status->last_index != idle->index ||
			   status->leader != idle->leader;

	idle->term = status->term;
	idle->index = status->last_index;
	idle->leader = status->leader;
	return moved;
}

void member_idle_polled(struct member_group *group)
{
	struct replica_status status;

	if (!group->idle.agreed)
		return;
	shard_status(group->shard, &status);
	if (position_update(&group->idle, &status) || shard_has_commands(group->shard))
		member_group_wake(group);
}

/* Whether that replica has declared itself idle at this one's position. */
static bool replica_agrees(const struct member_group *group, uint64_t replica)
{
	const struct member_peer *peer = member_peer_find(group->member, cluster_replica_node(replica));
	const struct cluster_row *row = peer ? cluster_report_find(&peer->report, group->id) : NULL;

	if (!row || row->replica != replica || !(row->flags & CLUSTER_ROW_IDLE))
		return false;
	return row->term == group->idle.term && row->applied == group->idle.index;
}

static bool followers_agree(const struct member_group *group, const struct replica_status *status)
{
	for (unsigned i = 0; i < status->configuration.count; i++) {
		const uint64_t id = status->configuration.members[i].id;

		if (id != group->replica && !(status->match[i] == status->last_index && replica_agrees(group, id)))
			return false;
	}
	return true;
}

/* An older node would not understand the offer. */
static bool member_may_idle(const struct member *member)
{
	return member->version >= CLUSTER_VERSION_READS && member->recovery.fence.confirmed &&
	       !member->progress.disk.slow;
}

static bool group_may_idle(const struct member_group *group, const struct replica_status *status)
{
	if (!member_may_idle(group->member) || group->damaged || group->reopening || group->copies)
		return false;
	if (!status->leader || status->applied != status->last_index || shard_has_commands(group->shard))
		return false;
	if (status->role == REPLICA_LEADER)
		return group->placed && group_is_connected(group);
	return replica_agrees(group, status->leader) && group_is_connected(group);
}

void member_idle_review(struct member_group *group, const struct replica_status *status)
{
	struct member *member = group->member;
	struct member_idle *idle = &group->idle;
	bool suspends;

	if (position_update(idle, status))
		member_group_wake(group);
	if (!group_may_idle(group, status)) {
		if (idle->agreed)
			member_group_wake(group);
		return;
	}
	if (member->now < idle->active_time + IDLE_AFTER_MS)
		return;
	idle->agreed = true;
	suspends = status->role != REPLICA_LEADER || followers_agree(group, status);
	if (idle->suspended && !suspends) {
		member_group_wake(group);
	} else if (!idle->suspended && suspends) {
		shard_suspend(group->shard);
		idle->suspended = group->dirty = true;
		group->deadline = UINT64_MAX;
		keel_gauge_set(&node_metric.cluster_groups_idle, ++member->suspended_count);
	}
}

void member_idle_tick(struct member *member)
{
	bool punctual = true;

	member_check_thread(member);
	for (unsigned i = 0; i < member->peer_count; i++)
		punctual &= !member_peer_shares_group(member->peers[i]) || peer_is_punctual(member->peers[i]);
	for (unsigned i = 0; !punctual && i < member->group_count; i++) {
		struct member_group *group = member->groups[i];

		/* The time by which the status is late counts towards the election timeout. */
		if (group->idle.agreed && !group_is_connected(group))
			group_wake(group, member->options.election_ms / 2, true);
	}
}

/* ---- in a status ---- */

bool member_idle_encode(const struct member_peer *peer, struct keel_buffer *out)
{
	const struct member *member = peer->member;
	bool follows = true;

	for (unsigned i = 0; i < member->group_count; i++) {
		const struct member_group *group = member->groups[i];
		const struct cluster_shard *placement = member_placement(member, group->id);

		if (!placement || !cluster_shard_find_node(placement, peer->id))
			continue;
		if (group->idle.agreed)
			keel_buffer_le64(out, group->id);
		follows &= group->idle.agreed && group->idle.leader != group->replica;
	}
	return follows && out->len;
}

void member_idle_decode(struct cluster_report *report, struct keel_cursor *groups)
{
	while (keel_cursor_left(groups) >= sizeof(uint64_t)) {
		const struct cluster_row *row = cluster_report_find(report, keel_cursor_le64(groups));

		if (row)
			report->rows[row - report->rows].flags |= CLUSTER_ROW_IDLE;
	}
}
