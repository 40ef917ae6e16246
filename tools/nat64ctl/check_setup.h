/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Notes of "nat64ctl check" about parts of a router that do not fit an instance. */
#ifndef NAT64CTL_CHECK_SETUP_H
#define NAT64CTL_CHECK_SETUP_H

#include "tools/nat64ctl/command.h"

/* Prints a line for each, and returns the number of those that stop all traffic. What cannot be read yields none. */
unsigned check_setup(struct keel_netlink *kernel, const struct own *instance);
/* Notes the drop counters whose cause is the configuration. */
void check_drops(struct keel_netlink *kernel, const struct own *instance);

#endif
