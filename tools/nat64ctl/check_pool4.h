/* SPDX-License-Identifier: GPL-2.0-or-later */
/* For check: whether a stateful instance's pool4 fits the router's addresses, routes and NAT rules. */
#ifndef NAT64CTL_CHECK_POOL4_H
#define NAT64CTL_CHECK_POOL4_H

#include "tools/nat64ctl/command.h"

/* Prints each problem with its remedy, and notes. Returns the number of problems. */
unsigned check_pool4(struct keel_netlink *kernel, const struct own *instance);

#endif
