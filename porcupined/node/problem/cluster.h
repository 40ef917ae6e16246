/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds the problems that show in the status of a cluster, or of a lone node. No I/O. */
#ifndef PORCUPINED_NODE_PROBLEM_CLUSTER_H
#define PORCUPINED_NODE_PROBLEM_CLUSTER_H

#include "porcupined/node/problem/set.h"

/* 'status' is the answer to cluster.status. Whether the node is in a minority, and so cannot assess the others. */
bool problem_node_is_isolated(json_t *status);
/* Adds to the nodes' own findings. */
void problem_cluster_examine(struct problem_set *findings, json_t *status);
/* Whether one of the findings accounts for a cluster that is not healthy. */
bool problem_cluster_is_explained(const struct problem_set *findings);

#endif
