/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The verbs upgrade.*, and the releases in other answers. These may wait for another node. */
#ifndef PORCUPINED_CLUSTER_ADMIN_UPGRADE_H
#define PORCUPINED_CLUSTER_ADMIN_UPGRADE_H

#include "porcupined/admin/admin.h"

int upgrade_status_run(const struct admin *admin, json_t *request, json_t **result, struct keel_buffer *error);
int upgrade_defaults_run(const struct admin *admin, json_t *request, json_t **result, struct keel_buffer *error);
int upgrade_finish_run(const struct admin *admin, json_t *request, json_t **result, struct keel_buffer *error);
/* Adds "upgrade" to the answer to cluster.status, and "release" to each of its nodes. */
void upgrade_describe(const struct node *node, json_t *status);
/* As admin_gate_check(), and names the nodes that run an earlier release. */
int upgrade_gate_check(const struct node *node, const struct admin_verb *verb, json_t *request,
		       struct keel_buffer *error);

#endif
