/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The other nodes of the cluster, as the outbound queue needs to know them. */
#ifndef PORCUPINED_CLUSTER_MEMBER_MEMBERSHIP_ROSTER_H
#define PORCUPINED_CLUSTER_MEMBER_MEMBERSHIP_ROSTER_H

#include "porcupined/cluster/member/member.h"
#include "porcupined/mail/queue/attempt.h"

/* Any thread but the member's; blocks. Appends a struct queue_peer for each. Returns false after member_halt(). */
bool member_roster(struct member *member, struct keel_buffer *peers);

#endif
