/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the loss of a whole zone would stop. No I/O. */
#ifndef PORCUPINED_CLUSTER_PLACEMENT_ZONE_H
#define PORCUPINED_CLUSTER_PLACEMENT_ZONE_H

#include "porcupined/cluster/placement/health.h"

/* Lists the named zones without whose voters the shard has no working majority, each once. Returns their number. */
unsigned cluster_shard_vital_zones(const struct cluster_view *view, const struct cluster_shard *shard,
				   const char *zones[CLUSTER_REPLICAS_MAX]);

#endif
