/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef PORCUPINED_CLUSTER_MEMBER_MEMBERSHIP_CLOCK_H
#define PORCUPINED_CLUSTER_MEMBER_MEMBERSHIP_CLOCK_H

#include "porcupined/mail/cluster_clock.h"

struct member;

/*
 * Blocks; not for the member's thread. Sets *now to the median of the clocks of this node and the root group's reachable
 * nodes, in Unix seconds; if only one has answered, to its clock. Returns false if the group has other nodes and none
 * has answered: *now is then this node's.
 */
bool member_time_confirm(struct member *member, uint64_t *now);
/* Blocks likewise. Visits the reading of each other node of the root group that gives one. */
void member_clocks_each(struct member *member, void (*each)(const struct clock_reading *reading));

#endif
