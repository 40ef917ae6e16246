// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Nodes that a forced recovery has abandoned still have a majority of their old groups. After a start or a long pause a
 * node therefore sends no Raft request, and so neither is elected nor commits, until it knows that it is still a member.
 */
#include "porcupined/cluster/member/state.h"

#define PROBE_MS 2000 /* for a peer that neither answers nor refuses */

/* Whether the peer has sent its status, from a map that this node knows. */
static bool peer_agrees(const struct member_peer *peer)
{
	return member_peer_is_up(peer) && peer->report.map_index && peer->report.map_index <= peer->member->map.index;
}

static bool node_agrees(struct member *member, uint64_t id)
{
	const struct member_peer *peer = member_peer_find(member, id);

	return id == member->id || (peer && peer_agrees(peer));
}

static bool peers_are_probed(const struct member *member)
{
	const bool late = member->now >= member->recovery.fence.start_time + PROBE_MS;

	for (unsigned i = 0; i < member->peers.count; i++) {
		const struct member_peer *peer = member->peers.all[i];

		/* Its map may have replaced this node's replicas, and is on its way. */
		if (member_peer_is_up(peer) && peer->report.map_index > member->map.index)
			return false;
		if (!late && !peer->search.dial_failed && !peer_agrees(peer))
			return false;
	}
	return true;
}

/* A replica whose journal was rolled back would answer for entries and votes that it has lost. */
static bool journal_is_checked(const struct member *member)
{
	const bool late = member->now >= member->recovery.fence.start_time + PROBE_MS;

	for (unsigned i = 0; !late && i < member->peers.count; i++) {
		const struct member_peer *peer = member->peers.all[i];
		const bool down = peer->search.dial_failed && !peer->link;

		if (member_peer_shares_group(peer) && !down && !(peer->link && member_evidence_is_in(peer)))
			return false;
	}
	return !member->error[0];
}

/* Either majority includes a survivor, unless the recovery has abandoned a majority. */
static bool majority_agrees(struct member *member)
{
	const struct cluster_map *map = &member->map;
	unsigned nodes = 0, nodes_agreeing = 0, voters = 0, voters_agreeing = 0;

	for (unsigned i = 0; i < map->node_count; i++) {
		const struct cluster_replica *replica = cluster_shard_find_node(&map->root, map->nodes[i].id);
		const bool votes = replica && replica->state == CLUSTER_REPLICA_READY;
		const bool agrees = node_agrees(member, map->nodes[i].id);

		nodes += agrees || !map->nodes[i].replaced;
		nodes_agreeing += agrees;
		voters += votes;
		voters_agreeing += votes && agrees;
	}
	return nodes_agreeing > nodes / 2 || voters_agreeing > voters / 2;
}

static void fence_raise(struct member *member)
{
	member->recovery.fence = (struct member_fence){ .start_time = member->now };
	/* Frames from before the pause prove nothing, and the peers have given the links up. */
	member_peers_close(member);
	for (unsigned i = 0; i < member->peers.count; i++) {
		member->peers.all[i]->report.map_index = 0;
		member->peers.all[i]->search.dial_failed = false;
	}
}

void member_fence_tick(struct member *member)
{
	struct member_fence *fence = &member->recovery.fence;

	member_check_thread(member);
	if (!fence->start_time)
		fence->start_time = member->now;
	else if (member->now >= fence->tick_time + LOST_AFTER_MS)
		fence_raise(member);
	fence->tick_time = member->now;
	if (!fence->probed)
		fence->probed = peers_are_probed(member);
	for (unsigned i = 0; i < member->peers.count; i++)
		member_evidence_request(member->peers.all[i]);
	if (!fence->checked && journal_is_checked(member)) {
		fence->checked = true;
		member_evidence_waive(member);
	}
	if (fence->probed && fence->checked && !fence->confirmed)
		fence->confirmed = majority_agrees(member);
}

static bool message_is_request(const struct replica_message *message)
{
	return message->type != REPLICA_APPEND_RESULT && message->type != REPLICA_VOTE_RESULT;
}

bool member_fence_passes(const struct member *member, const struct replica_message *message)
{
	const struct member_fence *fence = &member->recovery.fence;

	return fence->confirmed || (fence->checked && !message_is_request(message));
}

/* Only a confirmed node sends requests, so it vouches for the map that both have. */
void member_fence_receive(struct member_peer *peer, const struct replica_message *message)
{
	struct member_fence *fence = &peer->member->recovery.fence;

	if (fence->checked && !fence->confirmed && message_is_request(message))
		fence->confirmed = peer_agrees(peer);
}

/* The survivors may be out of reach at the next start. */
void member_fence_removed(struct member *member)
{
	int err;

	member_check_thread(member);
	if (member->removed)
		return;
	member->removed = true;
	member->tick_time = 0;
	err = member_file_write(member->options.path, MEMBER_DIRECTORY, MEMBER_REMOVED, "", 0);
	if (err)
		keel_log(KEEL_LOG_ERROR, "cluster: cannot record this node's removal", "error", strerror(-err), NULL);
}
