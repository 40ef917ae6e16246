// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/nat64/route.h"

#include <linux/inetdevice.h>
#include <linux/jhash.h>
#include <net/addrconf.h>
#include <net/ip_fib.h>
#include <net/l3mdev.h>
#include <net/nexthop.h>
#include <net/xfrm.h>

#include "kmod/compat/route.h"
#include "kmod/nat64/dstcache.h"
#include "kmod/nat64/namespace.h"

#define RP_FILTER_STRICT 1

/* Rules that name the device a packet came by mean the real one, which an output lookup does not know: they choose the device to leave by first. */
static int device_by_rules(struct net *net, const struct flowi4 *wanted, const struct net_device *in)
{
#ifdef CONFIG_IP_MULTIPLE_TABLES
	if (unlikely(net->ipv4.fib_has_custom_rules)) {
		struct flowi4 flow = *wanted;
		struct fib_result result;

		flow.flowi4_iif = in->ifindex;
		if (!fib_lookup(net, &flow, &result, 0) && result.type == RTN_UNICAST && result.nhc &&
		    result.nhc->nhc_dev)
			return result.nhc->nhc_dev->ifindex;
	}
#endif
	return 0;
}

static __always_inline struct flowi4 wanted4(const struct sk_buff *skb, const struct net_device *in,
					     const struct nat64_flow *flow, const struct nat64_map *map)
{
	return (struct flowi4){
		.flowi4_l3mdev = netif_is_l3_slave(in) || netif_is_l3_master(in) ? l3mdev_master_ifindex_rcu(in) : 0,
		.flowi4_mark = skb->mark,
		COMPAT_FLOWI4_INIT_TOS(RT_TOS(flow->outer.tos)),
		.flowi4_proto = flow->outer.protocol,
		.flowi4_flags = FLOWI_FLAG_ANYSRC,
		.daddr = map->outer.destination.v4,
		.saddr = map->outer.source.v4,
		.fl4_sport = map->outer.source_port,
		.fl4_dport = map->outer.destination_port,
	};
}

/* Whether the FIB entry alone decides, without policy rules, VRFs or IPsec. */
static bool nat64_route4_is_plain(const struct net *net, const struct flowi4 *wanted)
{
#ifdef CONFIG_IP_MULTIPLE_TABLES
	if (net->ipv4.fib_has_custom_rules)
		return false;
#endif
#ifdef CONFIG_XFRM
	if (net->xfrm.policy_count[XFRM_POLICY_OUT])
		return false;
#endif
	return !wanted->flowi4_l3mdev && !ipv4_is_multicast(wanted->daddr) && !ipv4_is_lbcast(wanted->daddr) &&
	       !ipv4_is_zeronet(wanted->daddr) && !ipv4_is_loopback(wanted->saddr);
}

/*
 * The route that the stack caches per CPU in the next hop, with a reference, or NULL if the full output lookup must
 * decide. All destinations of a next hop share it, so the cost does not grow with their number.
 */
static __always_inline struct rtable *nat64_route4_next_hop(struct net *net, struct flowi4 *wanted)
{
	struct fib_result result __uninitialized;
	struct rtable *route;

	if (!nat64_route4_is_plain(net, wanted) || fib_lookup(net, wanted, &result, 0) || result.type != RTN_UNICAST ||
	    fib_info_num_path(result.fi) != 1 || (!result.prefixlen && result.table->tb_num_default > 1) ||
	    rcu_access_pointer(result.nhc->nhc_exceptions))
		return NULL;
	route = rcu_dereference(*raw_cpu_ptr(result.nhc->nhc_pcpu_rth_output));
	if (!route || READ_ONCE(route->dst.obsolete) != DST_OBSOLETE_FORCE_CHK || route->rt_genid != rt_genid_ipv4(net))
		return NULL;
	return dst_hold_safe(&route->dst) ? route : NULL;
}

/*
 * Providers drop each other's source addresses. If the source is the router's address on one path of a multipath route,
 * this sets that path's device in wanted, whichever path the flow's hash selects.
 */
static void nat64_route4_pin_uplink(struct net *net, const struct net_device *in, struct flowi4 *wanted)
{
	const struct net_device *uplink;
	struct flowi4 flow = *wanted;
	struct fib_result result;
	unsigned int paths, i;

	if (!READ_ONCE(nat64_net(net)->address_shared))
		return;
	flow.flowi4_oif = 0;
	flow.flowi4_iif = in->ifindex;
	if (fib_lookup(net, &flow, &result, 0) || result.type != RTN_UNICAST)
		return;
	paths = fib_info_num_path(result.fi);
	if (paths < 2)
		return;
	uplink = __ip_dev_find(net, wanted->saddr, false);
	for (i = 0; uplink && i < paths; i++) {
		const struct fib_nh_common *path = fib_info_nhc(result.fi, i);

		if (path && path->nhc_dev == uplink && !(path->nhc_flags & RTNH_F_DEAD))
			wanted->flowi4_oif = uplink->ifindex;
	}
}

static noinline struct rtable *nat64_route4_output(struct net *net, const struct net_device *in, struct flowi4 *wanted)
{
	struct rtable *route;
	struct flowi4 asked;

	wanted->flowi4_oif = device_by_rules(net, wanted, in);
	route = nat64_dstcache_get4(nat64_net(net), wanted);
	if (likely(route))
		return route;
	asked = *wanted; /* the lookup fills in what was left open */
	nat64_route4_pin_uplink(net, in, &asked);
	route = ip_route_output_key(net, &asked);
	if (!IS_ERR(route))
		nat64_dstcache_put4(nat64_net(net), wanted, route);
	return route;
}

struct rtable *nat64_route4(struct net *net, const struct sk_buff *skb, const struct net_device *in,
			    const struct nat64_flow *flow, const struct nat64_map *map)
{
	struct flowi4 wanted = wanted4(skb, in, flow, map);

	return nat64_route4_next_hop(net, &wanted) ?: nat64_route4_output(net, in, &wanted);
}

struct rtable *nat64_route4_local(struct net *net, const struct sk_buff *skb, const struct net_device *in,
				  const struct sock *sk, const struct nat64_flow *flow, const struct nat64_map *map)
{
	struct flowi4 wanted = wanted4(skb, in, flow, map);

	if (sk && sk_fullsock(sk)) {
		wanted.flowi4_oif = READ_ONCE(sk->sk_bound_dev_if);
		wanted.flowi4_uid = sock_net_uid(net, sk);
	}
	if (!wanted.flowi4_oif)
		nat64_route4_pin_uplink(net, net->loopback_dev, &wanted);
	return ip_route_output_key(net, &wanted);
}

__be32 nat64_route_own4(struct net *net, const struct net_device *in, __be32 destination)
{
	struct flowi4 wanted = { .flowi4_l3mdev = l3mdev_master_ifindex_rcu(in), .daddr = destination };
	struct rtable *route = ip_route_output_key(net, &wanted);

	if (IS_ERR(route))
		return 0;
	ip_rt_put(route);
	return wanted.saddr;
}

__be32 nat64_route_source4(struct net *net, const struct net_device *in, u32 mark, __be32 destination)
{
	struct flowi4 wanted = {
		.flowi4_l3mdev = l3mdev_master_ifindex_rcu(in),
		.flowi4_mark = mark,
		.daddr = destination,
	};
	struct rtable *route;

	wanted.flowi4_oif = device_by_rules(net, &wanted, in);
	route = ip_route_output_key(net, &wanted);
	if (IS_ERR(route))
		return 0;
	ip_rt_put(route);
	return wanted.saddr;
}

bool nat64_route4_is_valid_source(struct net *net, const struct sk_buff *skb, const struct net_device *in,
				  const struct net_device *out, const struct nat64_flow *flow)
{
	struct in_device *device = __in_dev_get_rcu(in);
	const int mode = device ? IN_DEV_RPFILTER(device) : 0;
	struct fib_result result;
	struct flowi4 back;

	if (!mode || secpath_exists(skb)) {
		if (device && IN_DEV_ACCEPT_LOCAL(device))
			return true;
		return inet_addr_type_dev_table(net, in, ip_hdr(skb)->saddr) != RTN_LOCAL;
	}
	back = (struct flowi4){
		.flowi4_iif = out->ifindex,
		.flowi4_l3mdev = l3mdev_master_ifindex_rcu(in),
		.flowi4_mark = IN_DEV_SRC_VMARK(device) ? skb->mark : 0,
		COMPAT_FLOWI4_INIT_TOS(RT_TOS(flow->outer.tos)),
		.flowi4_proto = flow->outer.protocol,
		.daddr = ip_hdr(skb)->saddr,
		.saddr = ip_hdr(skb)->daddr,
		.fl4_sport = flow->outer.destination_port,
		.fl4_dport = flow->outer.source_port,
	};
	if (fib_lookup(net, &back, &result, 0))
		return false;
	if (result.type != RTN_UNICAST && (result.type != RTN_LOCAL || !IN_DEV_ACCEPT_LOCAL(device)))
		return false;
	return mode != RP_FILTER_STRICT || fib_info_nh_uses_dev(result.fi, in);
}

static void copy_in6(struct in6_addr *to, const struct nat64_in6 *from)
{
	memcpy(to, from, sizeof(*to));
}

static __always_inline struct dst_entry *nat64_route6_cached(struct net *net, struct sk_buff *skb,
							     struct net_device *in, struct flowi6 *wanted)
{
	struct nat64_net *nn = nat64_net(net);
	struct dst_entry *dst = nat64_dstcache_get6(nn, wanted);
	u32 deletions;

	if (likely(dst))
		return dst;
	deletions = nat64_dstcache_deletions(net);
	dst = ip6_route_input_lookup(net, in, wanted, skb, RT6_LOOKUP_F_HAS_SADDR | RT6_LOOKUP_F_DST_NOREF);
	nat64_dstcache_put6(nn, wanted, dst, deletions);
	return dst;
}

static struct dst_entry *look_up6(struct net *net, struct sk_buff *skb, struct net_device *in,
				  const struct nat64_flow *flow, const struct nat64_map *map)
{
	struct flowi6 wanted = {
		.flowi6_iif = in->ifindex,
		.flowi6_mark = skb->mark,
		.flowi6_proto = flow->outer.protocol,
		.flowlabel = ip6_make_flowinfo(flow->outer.tos, 0),
		.fl6_sport = map->outer.source_port,
		.fl6_dport = map->outer.destination_port,
		/* never 0: the kernel would take its hash from headers that are not IPv6's yet */
		.mp_hash =
			(skb_get_hash_raw(skb)
				 ?: (__force u32)flow->outer.source.v4 * 31 + (__force u32)flow->outer.destination.v4) |
			1,
	};

	copy_in6(&wanted.daddr, &map->outer.destination.v6);
	copy_in6(&wanted.saddr, &map->outer.source.v6);
	return nat64_route6_cached(net, skb, in, &wanted);
}

struct dst_entry *nat64_route6_between(struct net *net, struct sk_buff *skb, struct net_device *in, u32 mark,
				       const struct nat64_in6 *source, const struct nat64_in6 *destination)
{
	struct flowi6 wanted = { .flowi6_iif = in->ifindex, .flowi6_mark = mark, .mp_hash = 1 };

	copy_in6(&wanted.daddr, destination);
	copy_in6(&wanted.saddr, source);
	return nat64_route6_cached(net, skb, in, &wanted);
}

void nat64_route6_input(struct net *net, struct sk_buff *skb)
{
	const struct flowi6 wanted = {
		.flowi6_iif = skb->dev->ifindex,
		.daddr = ipv6_hdr(skb)->daddr,
		.saddr = ipv6_hdr(skb)->saddr,
	};
	/* The cache is off wherever marks, ports or tunnel keys could select the route. */
	struct dst_entry *dst = nat64_dstcache_get6(nat64_net(net), &wanted);

	if (!dst) {
		compat_ip6_route_input(skb);
		return;
	}
	skb_dst_drop(skb);
	skb_dst_set_noref(skb, dst);
}

struct dst_entry *nat64_route6(struct net *net, struct sk_buff *skb, struct net_device *in,
			       const struct nat64_flow *flow, const struct nat64_map *map)
{
	struct nat64_net *nn;
	struct dst_entry *dst;
	u32 deletions;
	u64 way;

	if (!map->way)
		return look_up6(net, skb, in, flow, map);
	nn = nat64_net(net);
	dst = nat64_dstcache_way(nn, READ_ONCE(*map->way), in->ifindex);
	if (likely(dst))
		return dst;
	deletions = nat64_dstcache_deletions(net);
	dst = look_up6(net, skb, in, flow, map);
	way = nat64_dstcache_keep_way(nn, dst, in->ifindex, deletions);
	/* A route that cannot be kept must not cost every packet a write. */
	if (way != READ_ONCE(*map->way))
		WRITE_ONCE(*map->way, way);
	return dst;
}

bool nat64_route_local4(struct net *net, const struct net_device *in, __be32 address)
{
	if (ipv4_is_multicast(address) || ipv4_is_lbcast(address) || ipv4_is_loopback(address))
		return true;
	switch (inet_addr_type_dev_table(net, in, address)) {
	case RTN_LOCAL:
	case RTN_BROADCAST:
	case RTN_MULTICAST:
		return true;
	default:
		return false;
	}
}
