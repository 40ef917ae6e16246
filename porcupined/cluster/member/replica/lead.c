// SPDX-License-Identifier: GPL-2.0-or-later
/* Which replica leads a group, and what the leader does about its placement. */
#include "porcupined/cluster/member/state.h"
#include "porcupined/cluster/placement/successor.h"
#include "porcupined/node/metrics.h"

/* By so many election timeouts a node with a slow disk lets the others go first. */
#define RELUCTANCE_ELECTIONS 10

static bool replica_is_fit(const struct cluster_view *view, const struct cluster_shard *placement,
			   const struct cluster_replica *replica)
{
	const struct cluster_sighting *node = cluster_view_sighting(view, cluster_replica_node(replica->id));
	const struct cluster_row *row = cluster_view_row(view, placement, replica);

	if (!node->up || (node->report->flags & (CLUSTER_NODE_FAILED | CLUSTER_NODE_STALLED)))
		return false;
	return row && !(row->flags & (CLUSTER_ROW_EMPTY | CLUSTER_ROW_DAMAGED));
}

/* A voter that is removed under its node's requests leaves their outcome unknown, so it stays until they have ended. */
static bool replica_is_in_use(const struct cluster_view *view, const struct cluster_shard *placement,
			      const struct cluster_replica *replica, const struct replica_status *status)
{
	const struct cluster_row *row = cluster_view_row(view, placement, replica);
	const struct replica_member *member = replica_configuration_find(&status->configuration, replica->id);

	return member && member->voter && row && !(row->flags & CLUSTER_ROW_RELEASED) &&
	       cluster_view_sighting(view, cluster_replica_node(replica->id))->up;
}

bool member_group_steps_back(struct member_group *group)
{
	struct member *member = group->member;
	const struct cluster_shard *placement = member_placement(member, group->id);
	struct cluster_view view;

	if (!member->progress.disk.slow || !placement)
		return false;
	view = member_view(member);
	return cluster_shard_spares(&view, placement, member->id);
}

void member_leader_heard(struct member_peer *peer)
{
	struct member *member = peer->member;
	const unsigned before_ms = cluster_backoff_ms(&member->replicas.backoff, member->now);
	/* This node's own pause says nothing about the peer. */
	const bool paused = member->progress.resumed_time > peer->missed_time ||
			    member->now > member->progress.tick_time + TICK_MS + member->options.election_ms;
	unsigned backoff_ms;

	if (!paused)
		cluster_backoff_note(&member->replicas.backoff, member->now - peer->missed_time, member->now);
	peer->missed_time = 0;
	backoff_ms = cluster_backoff_ms(&member->replicas.backoff, member->now);
	if (backoff_ms > before_ms)
		keel_log(KEEL_LOG_WARNING, "cluster: leaders keep going silent and coming back; elections wait longer",
			 "added-ms", KEEL_N(backoff_ms), NULL);
}

/* Notes missing heartbeats. Returns the time to add to the election timeout. */
static unsigned follower_back_off(struct member_group *group, const struct replica_status *status)
{
	struct member *member = group->member;
	struct member_peer *leader = member_peer_find(member, cluster_replica_node(status->leader));
	uint64_t since;

	/* A closed link is no false alarm. */
	if (leader && !leader->link)
		group->leader_gone = true;
	if (leader && leader->link) {
		group->leader_gone = false;
		since = leader->heard_time > group->idle.wake_time ? leader->heard_time : group->idle.wake_time;
		if (!leader->missed_time && !group->idle.suspension.active &&
		    member->now >= since + member->options.election_ms / 2)
			leader->missed_time = since;
	}
	return group->leader_gone ? 0 : cluster_backoff_ms(&member->replicas.backoff, member->now);
}

/* A leader gives its followers as much more time as it would get from them, before it steps down. */
static void leader_back_off(struct member_group *group, const struct replica_status *status)
{
	struct member *member = group->member;
	const unsigned backoff_ms = cluster_backoff_ms(&member->replicas.backoff, member->now);
	unsigned heard = 1;

	for (unsigned i = 0; backoff_ms && i < status->configuration.count; i++) {
		const struct replica_member *voter = &status->configuration.members[i];
		const struct member_peer *peer = member_peer_find(member, cluster_replica_node(voter->id));

		heard += voter->voter && peer && peer->link && member->now < peer->heard_time + backoff_ms;
	}
	if (backoff_ms && heard > replica_configuration_voters(&status->configuration) / 2)
		shard_resume(group->shard, 0, member->now);
}

static void group_pace(struct member_group *group, const struct replica_status *status)
{
	struct member *member = group->member;
	const struct cluster_shard *placement = member_placement(member, group->id);
	unsigned reluctance_ms = member->progress.disk.slow ? RELUCTANCE_ELECTIONS * member->options.election_ms : 0;
	unsigned vote_ms = 0;

	/* A tiebreaker stands after the stores' timeouts. It must win if the surviving store's log is shorter. */
	if (member->tiebreaker)
		reluctance_ms += member->options.election_ms;
	if (status->role == REPLICA_LEADER)
		leader_back_off(group, status);
	else
		reluctance_ms += follower_back_off(group, status);
	if (!status->leader && placement) {
		const struct cluster_view view = member_view(member);

		vote_ms = cluster_disk_vote_ms(&member->progress.disk, cluster_shard_disk_ms(&view, placement));
	}
	shard_pace(group->shard, reluctance_ms, vote_ms);
	/* The timeout may have become shorter. */
	if (status->role != REPLICA_LEADER && shard_deadline(group->shard) < group->deadline)
		group->dirty = true;
}

/* Whether the leader has nothing to do for this placement. */
static bool placement_is_reached(const struct member_group *group, const struct cluster_shard *placement,
				 const struct replica_status *status)
{
	if (group->member->tiebreaker)
		return false;
	if (placement->split_group || placement->count != status->configuration.count)
		return false;
	for (unsigned i = 0; i < placement->count; i++) {
		const struct cluster_replica *replica = &placement->replicas[i];
		const struct replica_member *member = replica_configuration_find(&status->configuration, replica->id);

		if (replica->state != CLUSTER_REPLICA_READY || !member || !member->voter)
			return false;
	}
	return !placement->leader || placement->leader == group->member->id;
}

static void leader_follow(struct member_group *group, const struct cluster_shard *listed,
			  const struct replica_status *status)
{
	struct member *member = group->member;
	const struct cluster_view view = member_view(member);
	struct cluster_shard placement = *listed;
	unsigned fit = 0;

	placement.leader = cluster_shard_successor(&view, listed, member->id);
	group->yielding = false;
	for (unsigned i = 0; i < placement.count; i++) {
		struct cluster_replica *replica = &placement.replicas[i];
		const bool may_lead = replica->state == CLUSTER_REPLICA_READY &&
				      !cluster_replica_is_tiebreaker(view.map, replica->id);

		fit |= (unsigned)replica_is_fit(&view, listed, replica) << i;
		/* Copies come from the leader. Without a successor, a damaged one is better than none. */
		if (group->damaged && may_lead && (fit >> i & 1)) {
			placement.leader = cluster_replica_node(replica->id);
			group->yielding = status->configuration.index <= status->commit; /* that may need a copy, too */
		}
		if (replica->state == CLUSTER_REPLICA_LEAVING && replica_is_in_use(&view, listed, replica, status))
			replica->state = CLUSTER_REPLICA_READY;
	}
	group->placed = !group->damaged && placement_is_reached(group, listed, status) &&
			placement.leader == listed->leader;
	if (group->placed && group->idle.suspension.active)
		return;
	if (group->idle.suspension.active)
		member_group_wake(group);
	group->dirty = true;
	if (!shard_follow(group->shard, &member->map, &placement, fit, member->now) && listed->split_group)
		member_split_propose(group, listed);
}

void member_group_lead(struct member_group *group)
{
	const struct cluster_shard *listed = member_group_placement(group);
	struct replica_status status;

	member_check_thread(group->member);
	shard_status(group->shard, &status);
	group_pace(group, &status);
	if (status.role == REPLICA_LEADER && status.term != group->led_term) {
		group->led_term = status.term;
		keel_count(&node_metric.cluster_leader_changes);
		if (status.invited)
			keel_count(&node_metric.cluster_leader_transfers);
	}
	group->placed = false;
	if (status.role == REPLICA_LEADER && listed)
		leader_follow(group, listed, &status);
	member_idle_review(group, &status);
}
