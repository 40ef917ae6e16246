/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Carries the soft state of node/tally.h to the peers. Sends nothing while it does not change. For the member's thread. */
#ifndef PORCUPINED_CLUSTER_MEMBER_PEER_TALLY_H
#define PORCUPINED_CLUSTER_MEMBER_PEER_TALLY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "tools/lib/keel/post.h"

struct member;
struct member_peer;
struct peer_frame;

struct member_tally {
	struct keel_post flush;
	atomic_bool posted;
	bool levels_due; /* a peer has it set */
	uint64_t send_time;
};

struct member_peer_tally {
	size_t cursor;
	bool levels_due;
};

void member_tally_start(struct member *member);
/* Before the member's box is run for the last time. */
void member_tally_stop(struct member *member);
void member_tally_tick(struct member *member);
/* For a new link: the peer may have missed changes. */
void member_tally_greet(struct member_peer *peer);
/* Returns false for a malformed frame. */
bool member_tally_receive(struct member *member, const struct peer_frame *frame);

#endif
