/* SPDX-License-Identifier: GPL-2.0-or-later */
/* How safe the site is, and how safe it has been. No I/O. See Documentation/design/placement.md. */
#ifndef PORCUPINED_CLUSTER_PLACEMENT_SAFETY_H
#define PORCUPINED_CLUSTER_PLACEMENT_SAFETY_H

#include "porcupined/cluster/placement/map.h"

#define CLUSTER_KEY_SAFETY "safety"

/* Of the weakest shard, with all members up. */
struct cluster_safety {
	unsigned copies;
	unsigned survives; /* failures of nodes, without a stop */
};

struct cluster_safety_verdict {
	struct cluster_safety present;    /* once the running joins and moves have ended */
	struct cluster_safety remembered; /* the best that the site has reached since the operator last accepted less */
	bool is_reduced;
};

/* 'replicas' is the number that the planner keeps. */
struct cluster_safety_verdict cluster_safety_assess(const struct cluster_map *map, unsigned replicas);
/* Returns true, with the command that stores it, if the site has become safer than the map remembers. */
bool cluster_safety_remember(const struct cluster_map *map, unsigned replicas, struct cluster_command *command);
/* Returns true, with the command that lowers the remembered figures to the present ones, if the site is less safe. */
bool cluster_safety_accept(const struct cluster_map *map, unsigned replicas, struct cluster_command *command);
/* Whether the node that made a backup is a member. Release 0.5.0 recorded no id: with 0, the name identifies the node. */
bool cluster_safety_has_node(const struct cluster_map *map, uint64_t id, const char *name);

#endif
