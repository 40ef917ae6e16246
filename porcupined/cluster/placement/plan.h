/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The root leader's decisions: which shard splits, and where replicas and leaders go. No I/O, no clock, and no memory of
 * earlier rounds. See Documentation/design/placement.md.
 */
#ifndef PORCUPINED_CLUSTER_PLACEMENT_PLAN_H
#define PORCUPINED_CLUSTER_PLACEMENT_PLAN_H

#include "porcupined/cluster/placement/report.h"

#define CLUSTER_ROOT_VOTERS 5

struct cluster_policy {
	unsigned replicas;         /* of a shard: 1 to 5 */
	unsigned shards_per_node;  /* 0: shards do not split */
	unsigned copies_per_node;  /* replicas that one node receives at a time; at least 1 */
	uint64_t replace_after_ms; /* 0: silent nodes are not replaced */
};

/*
 * Fills a CLUSTER_STEPS command for this map, except its time; step_count is 0 if nothing can be done now. The
 * sightings must have all rows of their nodes, as on a member of the root group. Returns 0 or -ENOMEM.
 */
int cluster_plan(const struct cluster_map *map, const struct cluster_sighting *sightings,
		 const struct cluster_policy *policy, struct cluster_command *command);
/* Whether every group has its intended leader, and no move or split is running or due. Costs as much as a plan. */
bool cluster_plan_is_balanced(const struct cluster_map *map, const struct cluster_sighting *sightings,
			      const struct cluster_policy *policy);

#endif
