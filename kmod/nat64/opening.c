// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/nat64/opening.h"

#include <net/ip6_route.h>
#include <net/xfrm.h>

#include "kmod/compat/gso.h"
#include "kmod/nat64/core/address.h"
#include "kmod/nat64/chain.h"
#include "kmod/nat64/drop.h"
#include "kmod/nat64/fragment.h"
#include "kmod/nat64/route.h"
#include "kmod/nat64/skb.h"
#include "kmod/nat64/stats.h"
#include "kmod/nat64/trace.h"

static_assert(offsetof(struct nat64_cb, from6.mark) == offsetof(struct inet6_skb_parm, ra));
static_assert(offsetofend(struct nat64_cb, from6.is_pending) <= offsetof(struct inet6_skb_parm, nhoff));
static_assert(offsetofend(struct nat64_cb, from4.pool_port) <= offsetof(struct inet6_skb_parm, nhoff));

/* ---- from IPv6 ---- */

void nat64_opening_save6(const struct nat64_pass *pass, struct sk_buff *skb, const struct net_device *out)
{
	NAT64_CB(skb)->from6.mark = skb->mark;
	NAT64_CB(skb)->from6.out_ifindex = out->ifindex;
	NAT64_CB(skb)->from6.is_pending = pass->map.pending;
}

static enum nat64_verdict nat64_opening_map_fragment6(struct nat64_pass *pass, struct sk_buff *skb)
{
	enum nat64_verdict verdict;

	/* The rules cannot see the ports of a later fragment, so only the first one may create a session. */
	pass->peek = pass->flow.outer.fragment_offset;
	verdict = nat64_fragment_recall(skb, pass);
	if (verdict == NAT64_OK && pass->map.pending)
		return NAT64_FRAGMENT_UNKNOWN;
	return verdict;
}

enum nat64_verdict nat64_opening_map6(struct nat64_pass *pass, struct sk_buff *skb)
{
	const u32 mark = skb->mark;
	enum nat64_verdict verdict;

	/* A mark that the forward chain has set does not select the pool4 entry. */
	skb->mark = NAT64_CB(skb)->from6.mark;
	if (unlikely(pass->flow.outer.flags & NAT64_F_FRAGMENTED))
		verdict = nat64_opening_map_fragment6(pass, skb);
	else
		verdict = nat64_mapping_64(pass->entry, skb, &pass->flow, &pass->map, false);
	skb->mark = mark;
	return verdict;
}

bool nat64_opening_is_rerouted(const struct nat64_pass *pass, struct sk_buff *skb)
{
	const u32 mark = skb->mark;
	struct rtable *route;
	bool is_rerouted = false;

	if (pass->map.hairpin)
		return false;
	skb->mark = NAT64_CB(skb)->from6.mark;
	route = nat64_route4(pass->net, skb, pass->in, &pass->flow, &pass->map);
	if (!IS_ERR(route)) {
		is_rerouted = nat64_path64_output(pass, route)->ifindex != NAT64_CB(skb)->from6.out_ifindex;
		ip_rt_put(route);
	}
	if (!is_rerouted)
		skb->mark = mark;
	return is_rerouted;
}

/* ---- from IPv4 ---- */

/* flow is the packet as IPv4, with the ports of its datagram. */
static enum nat64_verdict nat64_opening_commit(const struct nat64_entry *entry, const struct nat64_flow *flow,
					       u8 tcp_flags)
{
	const struct nat64_visit visit = {
		.config = &entry->rules->core,
		.policy = &entry->rules->policy,
		.now = nat64_stateful_now(),
		.tcp_flags = tcp_flags,
	};
	enum nat64_verdict verdict;

	local_bh_disable();
	verdict = nat64_table_open_46(entry->instance->stateful->table, &visit, flow, entry->rules->transit);
	local_bh_enable();
	return verdict;
}

enum nat64_verdict nat64_opening_create4(struct nat64_pass *pass, struct sk_buff *skb)
{
	struct nat64_visit visit;

	pass->map.pending = 0;
	if (pass->flow.outer.fragment_offset)
		return NAT64_OK;
	nat64_stateful_visit(pass->entry, skb, &pass->flow, &visit);
	return nat64_opening_commit(pass->entry, &pass->flow, visit.tcp_flags);
}

void nat64_opening_save4(const struct nat64_pass *pass, struct sk_buff *skb)
{
	NAT64_CB(skb)->from4.instance_id = pass->entry->instance->id;
	NAT64_CB(skb)->from4.pool = pass->flow.outer.destination.v4;
	NAT64_CB(skb)->from4.pool_port = pass->flow.outer.destination_port;
	IP6CB(skb)->flags |= NAT64_CB_OPENING;
}

/* The chains may have changed the packet's destination, but its source still is the IPv4 peer. */
static enum nat64_verdict nat64_opening_create_translated(const struct nat64_entry *entry, struct sk_buff *skb)
{
	struct nat64_flow flow = { .family = 4 };
	u8 protocol = ipv6_hdr(skb)->nexthdr;
	struct tcphdr header = {};
	struct nat64_in6 source;
	__be16 fragment;
	const int at = ipv6_skip_exthdr(skb, sizeof(struct ipv6hdr), &protocol, &fragment);

	if (at < 0)
		return NAT64_TRUNCATED;
	/* A later fragment passes by the mapping. */
	if (fragment & htons(IP6_OFFSET))
		return NAT64_OK;
	if (skb_copy_bits(skb, at, &header, protocol == IPPROTO_TCP ? sizeof(header) : sizeof(header.source)))
		return NAT64_TRUNCATED;
	memcpy(&source, &ipv6_hdr(skb)->saddr, sizeof(source));
	if (nat64_extract(&entry->rules->core.pool6, &source, &flow.outer.source.v4) != NAT64_OK)
		return NAT64_SOURCE_UNMAPPED;
	if (protocol == IPPROTO_TCP)
		flow.outer.upper = NAT64_TCP;
	else
		flow.outer.upper = protocol == IPPROTO_UDP ? NAT64_UDP : NAT64_ECHO;
	flow.outer.source_port = header.source;
	flow.outer.destination.v4 = NAT64_CB(skb)->from4.pool;
	flow.outer.destination_port = NAT64_CB(skb)->from4.pool_port;
	return nat64_opening_commit(entry, &flow, ntohl(tcp_flag_word(&header)) >> 16 & 0xff);
}

/* Creates the session of an accepted packet. False if the packet was dropped. */
static bool nat64_opening_accept(struct net *net, struct sk_buff *skb)
{
	struct nat64_cb *cb = NAT64_CB(skb);
	const struct nat64_entry *entry =
		nat64_path_entry(rcu_dereference(nat64_net(net)->snapshot), cb->from4.instance_id);
	enum nat64_verdict verdict;

	/* The instance may have been removed while the packet was queued. */
	if (!entry) {
		nat64_drop(skb, NAT64_NOT_OURS);
		return false;
	}
	verdict = nat64_opening_create_translated(entry, skb);
	if (verdict != NAT64_OK) {
		nat64_count(entry->instance, verdict[verdict]);
		trace_nat64_drop(net, entry->instance, skb, 6, verdict);
		nat64_drop(skb, verdict);
		return false;
	}
	/* Local delivery would take these for the offsets of extension headers. */
	cb->from4.instance_id = 0;
	cb->from4.pool = 0;
	cb->from4.pool_port = 0;
	IP6CB(skb)->flags &= ~NAT64_CB_OPENING;
	return true;
}

static int nat64_opening_after_forward(struct net *net, struct sock *sk, struct sk_buff *skb)
{
	if (!nat64_opening_accept(net, skb))
		return 0;
	IP6_INC_STATS(net, ip6_dst_idev(skb_dst(skb)), IPSTATS_MIB_OUTFORWDATAGRAMS);
	skb_clear_tstamp(skb);
	return dst_output(net, NULL, skb);
}

/* Whether ip6_forward() would answer with an error. The prerouting chains may have changed the packet or its route. */
static bool nat64_opening_is_undeliverable(const struct sk_buff *skb)
{
	const struct dst_entry *dst = skb_dst(skb);
	const unsigned int mtu = max_t(unsigned int, ip6_dst_mtu_maybe_forward(dst, true), IPV6_MIN_MTU);

	if (dst->error || ipv6_hdr(skb)->hop_limit <= 1)
		return true;
	if (skb_is_gso(skb))
		return !skb_gso_validate_network_len(skb, mtu);
	return (IP6CB(skb)->frag_max_size ?: skb->len) > mtu;
}

/* Does the work of ip6_forward(), which has no way to report its chain's verdict. */
int nat64_opening_input(struct net *net, struct sk_buff *skb)
{
	const struct rt6_info *route = (const struct rt6_info *)skb_dst(skb);

	if (route->rt6i_flags & (RTF_LOCAL | RTF_ANYCAST) || ipv6_addr_is_multicast(&ipv6_hdr(skb)->daddr))
		return nat64_opening_accept(net, skb) ? dst_input(skb) : 0;
	if (!xfrm6_policy_check(NULL, XFRM_POLICY_FWD, skb)) {
		nat64_drop(skb, NAT64_XFRM);
		return 0;
	}
	if (nat64_opening_is_undeliverable(skb))
		return dst_input(skb);
	if (!xfrm6_route_forward(skb)) {
		nat64_drop(skb, NAT64_XFRM);
		return 0;
	}
	if (skb_cow(skb, skb_dst(skb)->dev->hard_header_len)) {
		nat64_drop(skb, NAT64_NO_MEMORY);
		return 0;
	}
	skb_forward_csum(skb);
	ipv6_hdr(skb)->hop_limit--;
	return nat64_chain_run(NFPROTO_IPV6, NF_INET_FORWARD, net, skb, skb->dev, skb_dst(skb)->dev,
			       nat64_opening_after_forward);
}
