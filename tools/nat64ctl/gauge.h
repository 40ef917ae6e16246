/* SPDX-License-Identifier: GPL-2.0-or-later */
/* How full the tables and pools of stateful instances are. */
#ifndef NAT64CTL_GAUGE_H
#define NAT64CTL_GAUGE_H

#include "tools/nat64ctl/command.h"

/* Prints the gauges of one instance, or of all if it is NULL, in Prometheus text format. Returns 0 or -errno. */
int gauge_print(struct keel_netlink *kernel, const char *instance, struct keel_buffer *error);

#endif
