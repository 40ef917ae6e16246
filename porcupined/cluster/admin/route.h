/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The verbs route.add, route.list and route.remove. They work alike on a lone node. */
#ifndef PORCUPINED_CLUSTER_ADMIN_ROUTE_H
#define PORCUPINED_CLUSTER_ADMIN_ROUTE_H

#include "porcupined/cluster/admin/cluster.h"

int route_add_run(const struct admin *admin, json_t *request, json_t **result, struct keel_buffer *error);
int route_list_run(const struct admin *admin, json_t *request, json_t **result, struct keel_buffer *error);
int route_remove_run(const struct admin *admin, json_t *request, json_t **result, struct keel_buffer *error);
/* Whether this node, and so any other, has the password of a route. */
bool route_logins_exist(void);

#endif
