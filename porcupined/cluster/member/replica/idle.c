// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Idle groups have no heartbeats between their commands: the status that two nodes exchange anyway stands for those of
 * all their groups. A leader offers that in its status. A follower that accepts suspends its shard, and says so in its
 * own. Once all have, the leader suspends too. The agreement lasts for the term, unless a leader is late.
 */
#include "porcupined/cluster/member/state.h"
#include "porcupined/node/metrics.h"

/* Longer than STATUS_SHARED_MS, so that no status from before the last wake-up counts. */
#define IDLE_AFTER_MS 1000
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
			peer->status_due = group->member->peers.statuses_due = true;
	}
}

/* With 'late', the leader has been missed, and half of the election timeout counts as spent. */
static void group_wake(struct member_group *group, bool late, bool announces)
{
	struct member *member = group->member;
	struct member_idle *idle = &group->idle;

	member_check_thread(member);
	idle->active_time = member_clock();
	if (!idle->agreed)
		return;
	if (idle->suspension.active) {
		shard_wake(group->shard, &idle->suspension, late ? member->options.election_ms / 2 : 0,
			   idle->active_time);
		idle->wake_time = idle->active_time;
		keel_gauge_set(&node_metric.cluster_groups_idle, --member->replicas.suspended);
	}
	idle->agreed = false;
	group->dirty = true;
	statuses_hasten(group, announces);
}

void member_group_wake(struct member_group *group)
{
	group_wake(group, false, true);
}

void member_idle_hear(struct member_group *group, uint64_t replica)
{
	if (replica == group->idle.leader || group->replica == group->idle.leader)
		shard_suspension_hear(&group->idle.suspension);
}

void member_idle_receive(struct member_group *group, const struct replica_message *message)
{
	if (message->type == REPLICA_APPEND || message->type == REPLICA_APPEND_RESULT)
		member_idle_hear(group, message->from);
	else
		member_group_wake(group);
}

void member_idle_compare(struct member_peer *peer, const struct cluster_report *next)
{
	for (unsigned i = 0; i < peer->report.count; i++) {
		const struct cluster_row *before = &peer->report.rows[i], *row;
		struct member_group *group;
		bool fellow;

		if (!(before->flags & CLUSTER_ROW_IDLE))
			continue;
		row = cluster_report_find(next, before->group);
		if (row && (row->flags & CLUSTER_ROW_IDLE))
			continue;
		group = member_group_running(peer->member, before->group);
		if (!group || !group->idle.agreed)
			continue;
		/* Another follower may have lost its link to the leader, whose heartbeats must now prevent an election. */
		fellow = group->idle.leader != group->replica && group->idle.leader != before->replica;
		group_wake(group, fellow, fellow);
	}
}

static bool peer_answers(const struct member_peer *peer)
{
	return member_peer_is_linked(peer) && !peer->contact.unanswered;
}

static bool peer_is_punctual(const struct member_peer *peer)
{
	const struct member *member = peer->member;
	const uint64_t awaited = peer->contact.await_time;

	if (!peer_answers(peer) || (awaited && member->now >= awaited + member->options.election_ms))
		return false;
	return member->now < peer->report_time + member_status_period(peer) + STATUS_LATE_MS;
}

/* Whether the group's other nodes answer, and its leader's statuses arrive in time to stand for heartbeats. */
static bool group_is_connected(const struct member_group *group)
{
	const struct cluster_shard *placement = member_group_placement(group);

	for (unsigned i = 0; placement && i < placement->count; i++) {
		const struct cluster_replica *replica = &placement->replicas[i];
		const struct member_peer *peer = replica_peer(group, replica);

		if (replica->id == group->replica)
			continue;
		if (!peer || !peer_answers(peer) || (replica->id == group->idle.leader && !peer_is_punctual(peer)))
			return false;
	}
	return placement != NULL;
}

/* Notes the replica's term and leader, and returns whether they have changed. */
static bool leader_update(struct member_idle *idle, const struct replica_status *status)
{
	const bool changed = status->term != idle->term || status->leader != idle->leader;

	idle->term = status->term;
	idle->leader = status->leader;
	return changed;
}

/* A leader that has not answered for one group has probably failed for all. */
static void leader_suspect(struct member_group *group)
{
	struct member *member = group->member;
	const uint64_t node = cluster_replica_node(group->idle.leader);

	group_wake(group, true, true);
	for (unsigned i = 0; node != member->id && i < member->replicas.count; i++)
		if (member->replicas.groups[i]->idle.agreed &&
		    cluster_replica_node(member->replicas.groups[i]->idle.leader) == node)
			group_wake(member->replicas.groups[i], true, true);
	member->tick_time = 0; /* for a round that polls them all */
}

uint64_t member_idle_polled(struct member_group *group)
{
	struct member_idle *idle = &group->idle;
	struct replica_status status;
	uint64_t limit;

	if (!idle->agreed)
		return UINT64_MAX;
	shard_status(group->shard, &status);
	if (leader_update(idle, &status)) {
		member_group_wake(group);
		return UINT64_MAX;
	}
	limit = shard_suspension_poll(group->shard, &idle->suspension, group->member->now);
	if (group->member->now < limit)
		return limit;
	leader_suspect(group);
	return UINT64_MAX;
}

/* Whether that replica has listed the group as idle in this term. */
static bool replica_agrees(const struct member_group *group, uint64_t replica)
{
	const struct member_peer *peer = member_peer_find(group->member, cluster_replica_node(replica));
	const struct cluster_row *row = peer ? cluster_report_find(&peer->report, group->id) : NULL;

	if (!row || row->replica != replica || !(row->flags & CLUSTER_ROW_IDLE))
		return false;
	return row->term == group->idle.term;
}

static bool followers_agree(const struct member_group *group, const struct replica_status *status)
{
	for (unsigned i = 0; i < status->configuration.count; i++) {
		const uint64_t id = status->configuration.members[i].id;

		if (id != group->replica && !replica_agrees(group, id))
			return false;
	}
	return true;
}

static bool member_may_idle(const struct member *member)
{
	return member->recovery.fence.confirmed && !member->progress.disk.slow;
}

static bool group_may_idle(const struct member_group *group, const struct replica_status *status)
{
	if (!member_may_idle(group->member) || group->damaged || group->reopening || group->copies)
		return false;
	if (!status->leader)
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

	if (leader_update(idle, status))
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
	if (idle->suspension.active && !suspends) {
		member_group_wake(group);
	} else if (!idle->suspension.active && suspends) {
		shard_suspend(&idle->suspension);
		group->dirty = true;
		keel_gauge_set(&node_metric.cluster_groups_idle, ++member->replicas.suspended);
	}
}

void member_idle_tick(struct member *member)
{
	bool punctual = true;

	member_check_thread(member);
	for (unsigned i = 0; member->replicas.suspended && i < member->peers.count; i++) {
		struct member_peer *peer = member->peers.all[i];
		uint64_t due;

		if (!member_peer_shares_group(peer) || peer_is_punctual(peer))
			continue;
		punctual = false;
		/* In place of the heartbeats, which would have awaited it. */
		due = peer->heard_time + member_status_period(peer);
		if (peer->link && member->now >= due + STATUS_LATE_MS)
			cluster_contact_await(&peer->contact, due);
	}
	for (unsigned i = 0; !punctual && i < member->replicas.count; i++) {
		struct member_group *group = member->replicas.groups[i];

		if (group->idle.agreed && !group_is_connected(group))
			group_wake(group, true, true);
	}
}

/* ---- in a status ---- */

bool member_idle_encode(const struct member_peer *peer, struct keel_buffer *out)
{
	const struct member *member = peer->member;
	bool follows = true;

	for (unsigned i = 0; i < member->replicas.count; i++) {
		const struct member_group *group = member->replicas.groups[i];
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
