/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef PORCUPINED_CLUSTER_MEMBER_CLOCK_H
#define PORCUPINED_CLUSTER_MEMBER_CLOCK_H

#include <stdbool.h>
#include <stdint.h>

struct member;

/*
 * Blocks; not for the member's thread. Sets *now to the median of the clocks of this node and the root group's reachable
 * nodes, in Unix seconds; if only one has answered, to its clock. Returns false if the group has other nodes and none
 * has answered: *now is then this node's.
 */
bool member_time_confirm(struct member *member, uint64_t *now);

#endif
