/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The daemon's side of cluster membership: options from the settings, and the cluster verbs of the control socket. */
#ifndef PORCUPINED_CLUSTER_ADMIN_CLUSTER_H
#define PORCUPINED_CLUSTER_ADMIN_CLUSTER_H

#include "porcupined/admin/admin.h"
#include "porcupined/cluster/member/member.h"
#include "porcupined/node/node.h"

/* Sets node->member_options. Returns 0 or -ENOMEM. */
int cluster_options_init(struct node *node);
/* Takes over the options that are settings of the cluster. They must be set before the member opens. */
void cluster_options_tune(struct node *node);
/* Takes over a changed host name, and announces it to the cluster. The other options stay until the daemon ends. */
void cluster_options_reload(struct node *node);
/* For other threads than the main one. */
struct member_options cluster_options_get(const struct node *node);
void cluster_options_free(struct node *node);
/* The answer to cluster.status, or NULL if the node is stopping. May wait for another node. */
json_t *cluster_status_json(struct node *node);

/* As the verb "trace", but the events keep their references to accounts. */
int trace_events_find(const struct admin *admin, json_t *request, json_t **result, struct keel_buffer *error);

#endif
