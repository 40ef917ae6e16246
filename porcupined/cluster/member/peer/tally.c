// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/node/tally.h"

#include "porcupined/cluster/member/state.h"

#define LEVEL_SOURCES 2          /* nodes that send all levels to a peer that links */
#define BACKLOG_MAX (256u << 10) /* of a link, above which the levels wait */

static void changes_send(struct member *member)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer records = { 0 };

	member->tally.send_time = member->now + TALLY_DELAY_MS - TICK_MS;
	tally_changes_take(member->options.tally, &records);
	if (!records.len)
		return;
	for (unsigned i = 0; i < member->peers.count; i++)
		member_peer_send(member->peers.all[i], PEER_TALLY, records.data, records.len);
}

static void flush_run(struct keel_post *post)
{
	struct member *member = KEEL_CONTAINER_OF(post, struct member, tally.flush);

	member->tally.posted = false;
	if (!member->stopping)
		changes_send(member);
}

/* Any thread. */
static void flush_request(void *arg)
{
	struct member *member = arg;

	if (!atomic_exchange(&member->tally.posted, true))
		keel_post_send(member->box, &member->tally.flush);
}

void member_tally_start(struct member *member)
{
	member->tally.flush.run = flush_run;
	tally_watch(member->options.tally, flush_request, member);
}

void member_tally_stop(struct member *member)
{
	changes_send(member);
	member_peers_flush(member);
	tally_watch(member->options.tally, NULL, NULL);
}

/* Sends one part. Returns whether more are due. */
static bool levels_send(struct member_peer *peer)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer records = { 0 };
	bool more;

	if (!peer->link)
		return false;
	if (peer_link_backlog(peer->link) > BACKLOG_MAX)
		return true;
	more = tally_levels_read(peer->member->options.tally, &peer->tally.cursor, &records,
				 keel_clock_ms(CLOCK_MONOTONIC_COARSE));
	if (records.len)
		member_peer_send(peer, PEER_TALLY, records.data, records.len);
	return more;
}

void member_tally_tick(struct member *member)
{
	member_check_thread(member);
	/* The levels include this node's changes, which would count twice if they arrived later. */
	if (member->now >= member->tally.send_time || member->tally.levels_due)
		changes_send(member);
	if (!member->tally.levels_due)
		return;
	member->tally.levels_due = false;
	for (unsigned i = 0; i < member->peers.count; i++) {
		struct member_peer *peer = member->peers.all[i];

		if (peer->tally.levels_due)
			peer->tally.levels_due = levels_send(peer);
		member->tally.levels_due |= peer->tally.levels_due;
	}
}

/* All nodes have about the same levels, so only those that follow the peer in the ring of ids send them. */
void member_tally_greet(struct member_peer *peer)
{
	struct member *member = peer->member;
	unsigned nearer = 0;

	member_check_thread(member);
	for (unsigned i = 0; i < member->peers.count; i++) {
		const struct member_peer *other = member->peers.all[i];

		if (other != peer && member_peer_is_linked(other))
			nearer += other->id - peer->id < member->id - peer->id;
	}
	peer->tally = (struct member_peer_tally){ .levels_due = nearer < LEVEL_SOURCES };
	member->tally.levels_due |= peer->tally.levels_due;
}

bool member_tally_receive(struct member *member, const struct peer_frame *frame)
{
	return tally_merge(member->options.tally, frame->body, frame->len, keel_clock_ms(CLOCK_MONOTONIC_COARSE));
}
