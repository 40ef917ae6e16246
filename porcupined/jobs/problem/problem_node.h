/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds the problems that a node sees only in itself. For one job; it never waits for the store. */
#ifndef PORCUPINED_JOBS_PROBLEM_PROBLEM_NODE_H
#define PORCUPINED_JOBS_PROBLEM_PROBLEM_NODE_H

#include "porcupined/node/node.h"
#include "porcupined/node/problem/set.h"

void problem_node_examine(struct node *node, const struct rules *rules, struct problem_set *findings);
/* Whether the store's disk has the problem disk-low. Any thread. */
bool problem_disk_is_low(const struct member_options *options);

#endif
