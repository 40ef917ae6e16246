// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/nat64/native.h"

#include <linux/netfilter.h>
#include <net/ip6_fib.h>
#include <net/ip_fib.h>
#include <net/l3mdev.h>
#include <net/netfilter/nf_conntrack_tuple.h>
#include <net/xfrm.h>

#include "kmod/compat/fib6.h"
#include "kmod/nat64/route.h"

DEFINE_PER_CPU(unsigned int, nat64_native_error_depth);

/*
 * Prefix length of the FIB entry behind the route between these addresses, or -1. The route's own length is 128 once it
 * caches a path MTU.
 */
static int nat64_route6_length(const struct nat64_pass *pass, const struct sk_buff *skb, const struct dst_entry *dst,
			       const void *source, const void *destination)
{
	const struct fib6_info *from = dst->error ? NULL : rcu_dereference(((const struct rt6_info *)dst)->from);
	struct fib6_result result = {};
	struct flowi6 flow = {};

	if (!from)
		return -1;
	if (!from->nh)
		return from->fib6_dst.plen;
	/* All entries of a nexthop object share one route, which names the entry that was used first. */
	flow.flowi6_iif = pass->local ? LOOPBACK_IFINDEX : pass->in->ifindex;
	flow.flowi6_l3mdev = l3mdev_master_ifindex_rcu(pass->in);
	flow.flowi6_mark = skb->mark;
	memcpy(&flow.saddr, source, sizeof(flow.saddr));
	memcpy(&flow.daddr, destination, sizeof(flow.daddr));
	if (compat_fib6_lookup(pass->net, &flow, &result) || !result.f6i ||
	    result.f6i == pass->net->ipv6.fib6_null_entry)
		return -1;
	return result.f6i->fib6_dst.plen;
}

/* The length of the IPv4 prefix that an IPv6 prefix within pool6 embeds. Bits 64 to 71 are unused (RFC 6052 2.2). */
static int nat64_embedded_length(int length, int pool6_length)
{
	const int unused = pool6_length <= 64 ? clamp(length - 64, 0, 8) : 0;

	return min(length - pool6_length - unused, 32);
}

static bool nat64_route4_find(const struct nat64_pass *pass, const struct sk_buff *skb, struct fib_result *result)
{
	struct flowi4 flow = {
		.flowi4_iif = pass->in->ifindex,
		.flowi4_l3mdev = l3mdev_master_ifindex_rcu(pass->in),
		.flowi4_mark = skb->mark,
		.flowi4_proto = ip_hdr(skb)->protocol,
		.daddr = ip_hdr(skb)->daddr,
		.saddr = ip_hdr(skb)->saddr,
	};

	if (fib_lookup(pass->net, &flow, result, 0) || result->type != RTN_UNICAST || !result->nhc ||
	    !result->nhc->nhc_dev)
		return false;
	/* A route to the loopback device exists to feed the router's own packets to the translator. */
	return !(result->nhc->nhc_dev->flags & IFF_LOOPBACK);
}

bool nat64_native_input4(const struct nat64_pass *pass, struct sk_buff *skb)
{
	const struct nat64_config *config = &pass->entry->rules->core;
	const struct iphdr *header = ip_hdr(skb);
	struct nat64_in6 source, destination;
	const struct dst_entry *dst;
	struct fib_result route4;
	bool source_in_eamt;
	int length6;

	if (!nat64_route4_find(pass, skb, &route4))
		return false;
	source_in_eamt = config->eamt && nat64_eamt_46(config->eamt, header->saddr, &source);
	if (!source_in_eamt)
		nat64_embed(&config->pool6, header->saddr, &source);
	nat64_embed(&config->pool6, header->daddr, &destination);
	dst = nat64_route6_between(pass->net, skb, pass->in, skb->mark, &source, &destination);
	length6 = nat64_route6_length(pass, skb, dst, &source, &destination);
	if (length6 > config->pool6.length)
		return route4.prefixlen > nat64_embedded_length(length6, config->pool6.length);
	if (length6 < 0 || route4.prefixlen)
		return true;
	/*
	 * Both families have only a catch-all route. IPv4 wins, except for a host that the EAMT maps (a CLAT) and for a
	 * packet that the default route would send back to where it came from.
	 */
	return !source_in_eamt && route4.nhc->nhc_dev != pass->in;
}

bool nat64_native_input6(const struct nat64_pass *pass, struct sk_buff *skb, enum nat64_verdict verdict)
{
	const struct nat64_rules *rules = pass->entry->rules;
	const struct ipv6hdr *header = ipv6_hdr(skb);
	const bool to_pool6 = nat64_pool6_contains(rules, &header->daddr);
	struct nat64_in6 source, destination;
	const struct dst_entry *dst;
	int length;

	/* The EAMT address of a CLAT's IPv4 host may well lie in a routed IPv6 prefix. */
	if (!to_pool6 && verdict == NAT64_OK)
		return false;
	memcpy(&source, &header->saddr, sizeof(source));
	memcpy(&destination, &header->daddr, sizeof(destination));
	dst = nat64_route6_between(pass->net, skb, pass->in, skb->mark, &source, &destination);
	length = nat64_route6_length(pass, skb, dst, &source, &destination);
	if (to_pool6)
		return length > rules->core.pool6.length;
	/*
	 * An EAMT address belongs to an IPv6 host, which keeps its native traffic, or stands for an IPv4 host. The latter
	 * may have only a route that leads back upstream, where the packet would loop.
	 */
	return length > 0 && dst->dev != pass->in;
}

bool nat64_native_output6(const struct nat64_pass *pass, const struct sk_buff *skb, enum nat64_verdict verdict)
{
	const struct nat64_rules *rules = pass->entry->rules;
	const struct ipv6hdr *header = ipv6_hdr(skb);

	/* Neighbour discovery has no IPv4 form. */
	if (verdict == NAT64_ICMP_TYPE)
		return true;
	if (rules->mode != OSNC_NAT64_STATELESS)
		return false;
	/* The dropped packet arrived as IPv6, so its sender is an IPv6 host, whichever route leads there. */
	if (this_cpu_read(nat64_native_error_depth))
		return true;
	return nat64_route6_length(pass, skb, xfrm_dst_path(skb_dst(skb)), &header->saddr, &header->daddr) >
	       rules->core.pool6.length;
}

bool nat64_native_masqueraded(const struct sk_buff *skb)
{
	struct nf_conntrack_tuple opposite;

	/* The lookup goes through a hook of conntrack's, so this module does not depend on nf_conntrack. */
	return !skb_nfct(skb) && !nat64_device_is(skb->dev) && nf_ct_get_tuple_skb(&opposite, skb) &&
	       opposite.src.u3.ip != ip_hdr(skb)->daddr;
}
