/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A group's leader follows its placement in the cluster map, and reports how far it has come. */
#ifndef PORCUPINED_CLUSTER_SHARD_FOLLOW_H
#define PORCUPINED_CLUSTER_SHARD_FOLLOW_H

#include "porcupined/cluster/placement/report.h"
#include "porcupined/cluster/shard/shard.h"

/*
 * On the leader, starts one change of membership, or hands leadership to the preferred node. Bit i of 'fit' says that
 * the node of the placement's replica i is up and has the state. To be called periodically.
 */
int shard_follow(struct shard *shard, const struct cluster_map *map, const struct cluster_shard *placement,
		 unsigned fit, uint64_t now);
/* Fills the row's replica, term, applied, members and voters, and its flags LEADER, SETTLED and VOTER. 'placement' may be NULL. */
void shard_row_fill(struct shard *shard, const struct cluster_shard *placement, struct cluster_row *row);

#endif
