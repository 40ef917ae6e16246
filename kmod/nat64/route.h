/* SPDX-License-Identifier: GPL-2.0-only */
/* The way out, looked up before a packet is changed. All are called under rcu_read_lock(). */
#ifndef OSNC_NAT64_ROUTE_H
#define OSNC_NAT64_ROUTE_H

#include <linux/inetdevice.h>
#include <linux/skbuff.h>
#include <net/ip6_route.h>
#include <net/route.h>

#include "kmod/nat64/core/core.h"

/* Whether the namespace and the device forward both families. */
static inline bool nat64_route_forwards(const struct net *net, const struct net_device *in)
{
	struct in_device *device = __in_dev_get_rcu(in);

	return device && IN_DEV_FORWARD(device) && READ_ONCE(net->ipv6.devconf_all->forwarding);
}

/*
 * IPv4's route for an IPv6 packet that becomes the one in map: a reference, or -errno. The source is not looked at: it may be an address of our own.
 * _local: the host sends it, from sk if that is not NULL, and IPv6 would have had it leave by in.
 */
struct rtable *nat64_route4(struct net *net, const struct sk_buff *skb, const struct net_device *in,
			    const struct nat64_flow *flow, const struct nat64_map *map);
struct rtable *nat64_route4_local(struct net *net, const struct sk_buff *skb, const struct net_device *in,
				  const struct sock *sk, const struct nat64_flow *flow, const struct nat64_map *map);
/* The host's own address towards an IPv4 destination, or 0. */
__be32 nat64_route_own4(struct net *net, const struct net_device *in, __be32 destination);

/* The source address that routing selects for a packet with this mark that arrived on in, or 0. */
__be32 nat64_route_source4(struct net *net, const struct net_device *in, u32 mark, __be32 destination);

/* IPv6's route for an IPv4 packet, without a reference; its error says why there is none. */
struct dst_entry *nat64_route6(struct net *net, struct sk_buff *skb, struct net_device *in,
			       const struct nat64_flow *flow, const struct nat64_map *map);

/* IPv6's route between two addresses for a packet of either family, as nat64_route6() returns it. */
struct dst_entry *nat64_route6_between(struct net *net, struct sk_buff *skb, struct net_device *in, u32 mark,
				       const struct nat64_in6 *source, const struct nat64_in6 *destination);

/* As ip6_route_input(), but faster if the translator has looked up the same route before. */
void nat64_route6_input(struct net *net, struct sk_buff *skb);

/* Whether the stack keeps this IPv4 destination to itself: an address of this host, broadcast or multicast. */
bool nat64_route_local4(struct net *net, const struct net_device *in, __be32 address);

/* Whether rp_filter and accept_local on @in admit the IPv4 packet, which @flow describes, if it is forwarded to @out. */
bool nat64_route4_is_valid_source(struct net *net, const struct sk_buff *skb, const struct net_device *in,
				  const struct net_device *out, const struct nat64_flow *flow);

#endif
