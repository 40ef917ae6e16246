/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The verbs route.add, route.list and route.remove. They work alike on a lone node. */
#ifndef PORCUPINED_CLUSTER_ADMIN_ROUTE_H
#define PORCUPINED_CLUSTER_ADMIN_ROUTE_H

#include "porcupined/cluster/admin/cluster.h"

/* Whether this node, and so any other, has the password of a route. */
bool route_logins_exist(void);

#endif
