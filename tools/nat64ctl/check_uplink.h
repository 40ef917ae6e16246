/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What "nat64ctl check" says about a stateful instance that uses the router's own addresses as its pool. */
#ifndef NAT64CTL_CHECK_UPLINK_H
#define NAT64CTL_CHECK_UPLINK_H

#include <ifaddrs.h>

#include "tools/nat64ctl/command.h"

#define CHECK_FEW_PORTS 4096 /* too few for the module to move masqueraded flows to */

/* Reads net.ipv4.ip_local_port_range. */
bool check_read_local_ports(unsigned long *low, unsigned long *high);
/* uplink: the interface of the IPv4 default route, or empty. Returns the number of problems. */
unsigned check_uplink(struct keel_netlink *kernel, const struct own *instance, const struct ifaddrs *addresses,
		      const char *uplink);
/* Notes an uplink without a carrier; also for an instance with a pool4. */
void check_carrier(const struct own *instance, const struct ifaddrs *addresses, const char *uplink);

#endif
