/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The mail of a node that is no longer a member. All calls block, on any thread but the member's. */
#ifndef PORCUPINED_CLUSTER_MEMBER_RECOVERY_REMOVED_H
#define PORCUPINED_CLUSTER_MEMBER_RECOVERY_REMOVED_H

#include "porcupined/cluster/member/member.h"

struct member_removed {
	struct store **stores; /* open; their ranges may overlap, and need not cover all buckets */
	size_t count;
	unsigned incomplete; /* replicas whose store is not open, or whose journal does not continue the store */
	/* private */
	struct member *member;
	struct removed_replica *replicas;
};

bool member_is_removed(struct member *member);
/*
 * Applies the journal of a removed node to its stores, and provides them. One caller at a time. Returns 0 or -errno;
 * member_removed_exit() must follow in both cases.
 */
int member_removed_init(struct member_removed *removed, struct member *member, struct keel_buffer *error);
void member_removed_exit(struct member_removed *removed);

#endif
