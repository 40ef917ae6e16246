/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The verbs upgrade.*, and the releases in other answers. These may wait for another node. */
#ifndef PORCUPINED_CLUSTER_ADMIN_UPGRADE_H
#define PORCUPINED_CLUSTER_ADMIN_UPGRADE_H

#include "porcupined/admin/admin.h"

/* Adds "upgrade" to the answer to cluster.status, and "release" to each of its nodes. */
void upgrade_describe(const struct node *node, json_t *status);
/* As admin_gate_check(), and names the nodes that run an earlier release. */
int upgrade_gate_check(const struct node *node, const struct admin_verb *verb, json_t *request,
		       struct keel_buffer *error);

#endif
