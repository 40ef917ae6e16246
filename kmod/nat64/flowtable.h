/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Lets the router's rules add a translated flow to their flowtable, but only as an entry that forwards nothing. Such an
 * entry records the rules' decision, and the kernel ends it. Documentation/design/nat64-offload.md has the reasons.
 */
#ifndef OSNC_NAT64_FLOWTABLE_H
#define OSNC_NAT64_FLOWTABLE_H

#include <net/dst.h>

#define NAT64_FLOWTABLE_MTU 1

/* Returns the route for such entries of a family (4 or 6), with a reference, or NULL without memory. */
struct dst_entry *nat64_flowtable_route_alloc(struct net *net, u8 family);

static inline bool nat64_flowtable_is_route(const struct dst_entry *dst)
{
	return dst_metric_raw(dst, RTAX_MTU) == NAT64_FLOWTABLE_MTU;
}

/* Whether the packets of this device pass a flowtable: on the device, or on all devices below it. Requires RCU. */
bool nat64_flowtable_covers(struct net_device *dev);

#endif
