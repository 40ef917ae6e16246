/* SPDX-License-Identifier: GPL-2.0-only */
/* IPv4 routing of packets to a transit instance's pool4. nat64ctl routes the pool4 to the loopback device. */
#ifndef OSNC_NAT64_TRANSIT_ROUTE_H
#define OSNC_NAT64_TRANSIT_ROUTE_H

#include <linux/netdevice.h>
#include <linux/skbuff.h>

struct nat64_net;

/*
 * Looks up the route of a packet from @in. Returns 0 if it leads to the pool4, and otherwise the error for its sender.
 * Requires rcu_read_lock().
 */
int nat64_transit_route_check(struct net *net, struct sk_buff *skb, const struct net_device *in);

/*
 * Gives the packet an IPv4 route through @dev, which need have neither an IPv4 address nor a route to pool4. The route
 * is valid until rcu_read_unlock(). Returns false without memory.
 */
bool nat64_transit_route_set(struct sk_buff *skb, struct net_device *dev);

/* Replaces that route with one through the loopback device, which remembers the VRF. Returns false without memory. */
bool nat64_transit_route_set_loop(struct net *net, struct sk_buff *skb);

/* That VRF, for a packet that the loopback device has received; or NULL. Requires rcu_read_lock(). */
struct net_device *nat64_transit_route_loop_vrf(struct net *net, const struct sk_buff *skb);

/* Releases the cached routes through @dev, or all of them if it is NULL. */
void nat64_transit_route_flush(struct nat64_net *nn, const struct net_device *dev);

#endif
