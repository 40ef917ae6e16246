/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What a replica does about slow disks and broken links in its group, without waiting for the planner. No I/O. */
#ifndef PORCUPINED_CLUSTER_PLACEMENT_SUCCESSOR_H
#define PORCUPINED_CLUSTER_PLACEMENT_SUCCESSOR_H

#include "porcupined/cluster/placement/health.h"

/* Whether the replicas that node 'self' can call have a working majority without it. */
bool cluster_shard_spares(const struct cluster_view *view, const struct cluster_shard *shard, uint64_t self);
/* The node that should lead, in the view of the present leader 'self'; possibly 'self', or 0 for no preference. */
uint64_t cluster_shard_successor(const struct cluster_view *view, const struct cluster_shard *shard, uint64_t self);
/* The disk_ms within which a majority of the replicas that are up can sync. */
uint32_t cluster_shard_disk_ms(const struct cluster_view *view, const struct cluster_shard *shard);

#endif
