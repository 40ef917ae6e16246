/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The routes to the pool4 of transit instances, which make it a network of the main table for the routing rules. */
#ifndef NAT64CTL_POOL_ROUTE_H
#define NAT64CTL_POOL_ROUTE_H

#include "tools/nat64ctl/command.h"

/* Runs a command, then updates those routes and pool_nat.h's rule to match its changes. Returns as the command does. */
int pool_routes_run(const struct command *command, struct keel_netlink *kernel, const struct given *given,
		    char **operands, int n, struct keel_buffer *error);

#endif
