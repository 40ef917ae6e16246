// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/nat64/transit.h"

#include <linux/if_ether.h>
#include <linux/netfilter_netdev.h>
#include <net/dst_metadata.h>
#include <net/l3mdev.h>
#include <net/xfrm.h>

#include "kmod/compat/route.h"
#include "kmod/nat64/core/address.h"
#include "kmod/nat64/bridge.h"
#include "kmod/nat64/chain.h"
#include "kmod/nat64/conntrack.h"
#include "kmod/nat64/drop.h"
#include "kmod/nat64/flowtable.h"
#include "kmod/nat64/mark.h"
#include "kmod/nat64/offload.h"
#include "kmod/nat64/route.h"
#include "kmod/nat64/skb.h"
#include "kmod/nat64/transit_route.h"

/* ---- from IPv6 ---- */

void nat64_transit_apply(struct sk_buff *skb, const struct nat64_packet *packet)
{
	const bool framed = nat64_skb_has_ethernet(skb);
	struct ethhdr header;

	if (framed)
		header = *eth_hdr(skb);
	nat64_skb_apply(skb, packet, htons(ETH_P_IP));
	if (!framed)
		return;
	/* The IP header has shrunk by more than this, and the bytes that it left are writable. */
	header.h_proto = htons(ETH_P_IP);
	skb_set_mac_header(skb, -ETH_HLEN);
	skb->mac_len = ETH_HLEN;
	*eth_hdr(skb) = header;
}

/* The route to pool4 names no LAN, so rp_filter would reject the packet. The kernel exempts those with a secpath. */
int nat64_transit_route_input(struct sk_buff *skb)
{
	const struct iphdr *header = ip_hdr(skb);
	int ret;

#ifdef CONFIG_XFRM
	struct in_device *device = __in_dev_get_rcu(skb->dev);

	if (device && IN_DEV_RPFILTER(device) && !secpath_set(skb))
		return -ENOMEM;
#endif
	ret = compat_ip_route_input_noref(skb, header->daddr, header->saddr, header->tos, skb->dev);
	secpath_reset(skb);
	return ret;
}

static int nat64_transit_after_prerouting(struct net *net, struct sock *sk, struct sk_buff *skb)
{
	skb = l3mdev_ip_rcv(skb);
	if (!skb)
		return 0;
	if (!skb_valid_dst(skb) && nat64_transit_route_input(skb)) {
		kfree_skb_reason(skb, SKB_DROP_REASON_IP_INNOROUTES);
		return 0;
	}
	IPCB(skb)->flags &= ~IPSKB_DOREDIRECT;
	return dst_input(skb);
}

void nat64_transit_receive(const struct nat64_pass *pass, struct sk_buff *skb)
{
	/* An IPv6 notrack rule or IPsec state says nothing about the IPv4 packet. */
	nf_reset_ct(skb);
	secpath_reset(skb);
	skb_dst_drop(skb);
	skb->mark = nat64_mark_translate(pass->entry->rules, skb->mark);
	skb_set_transport_header(skb, sizeof(struct iphdr));
	if (nf_hook_ingress_active(skb) && nf_hook_ingress(skb) < 0)
		return;
	IPCB(skb)->flags = NAT64_CB_TRANSLATED;
	nat64_chain_run(NFPROTO_IPV4, NF_INET_PRE_ROUTING, pass->net, skb, pass->in, NULL,
			nat64_transit_after_prerouting);
}

/* ---- to IPv6. A chain may queue the packet, so each step finds the instance and the input device in skb->cb. ---- */

static int nat64_transit_translate(struct net *net, struct sock *sk, struct sk_buff *skb)
{
	const struct nat64_snapshot *snapshot = rcu_dereference(nat64_net(net)->snapshot);
	const struct nat64_entry *entry = nat64_path_entry(snapshot, NAT64_CB(skb)->instance_id);
	struct net_device *in = dev_get_by_index_rcu(net, NAT64_CB(skb)->ifindex);

	/* Either may have been removed while the packet was queued. */
	if (!entry || !in) {
		nat64_drop(skb, NAT64_NOT_OURS);
		return 0;
	}
	skb->dev = in;
	skb_dst_drop(skb);
	secpath_reset(skb);
	nat64_path46_transit(snapshot, entry, skb);
	return 0;
}

/* An offer to the flowtable has replaced the route through the host's device. Returns false if the packet is lost. */
static noinline bool nat64_transit_restore_route(struct net *net, struct sk_buff *skb)
{
	struct nat64_pass pass __uninitialized;
	const struct dst_entry *dst;

	nat64_pass_begin(&pass, net, skb->dev);
	pass.entry = nat64_path_entry(rcu_dereference(nat64_net(net)->snapshot), NAT64_CB(skb)->instance_id);
	if (!pass.entry)
		return false;
	dst = nat64_transit_host_route(&pass, skb);
	return nat64_transit_route_set(skb, dst ? dst->dev : net->loopback_dev);
}

static int nat64_transit_after_forward(struct net *net, struct sock *sk, struct sk_buff *skb)
{
	struct net_device *in = skb->dev;

	if (unlikely(nat64_flowtable_is_route(skb_dst(skb))) && !nat64_transit_restore_route(net, skb)) {
		nat64_drop(skb, NAT64_NO_ROUTE);
		return 0;
	}
	skb->dev = skb_dst(skb)->dev;
	return nat64_chain_run(NFPROTO_IPV4, NF_INET_POST_ROUTING, net, skb, in, skb->dev, nat64_transit_translate);
}

const struct dst_entry *nat64_transit_host_route(struct nat64_pass *pass, struct sk_buff *skb)
{
	const struct nat64_stateful *stateful = pass->entry->instance->stateful;
	struct nat64_in6 source, host;
	const struct dst_entry *dst;

	if (!stateful || nat64_skb_parse(skb, 4, &pass->packet, &pass->flow) != NAT64_OK)
		return NULL;
	if (!nat64_table_find_host(stateful->table, &pass->flow, &host))
		return NULL;
	nat64_embed(&pass->entry->rules->core.pool6, ip_hdr(skb)->saddr, &source);
	dst = nat64_route6_between(pass->net, skb, pass->in, nat64_mark_translate(pass->entry->rules, skb->mark),
				   &source, &host);
	return dst->error ? NULL : dst;
}

/* A packet that the router has sent to pool4 has passed OUTPUT and POSTROUTING. */
static void nat64_transit_take_own(struct net *net, struct sk_buff *skb)
{
	struct iphdr *header = ip_hdr(skb);

	/* The router accepts no Fragmentation Needed from itself. TCP's segments fit because of the MSS. */
	if (header->protocol != IPPROTO_TCP && !skb_ensure_writable(skb, sizeof(*header))) {
		header = ip_hdr(skb);
		header->frag_off &= ~htons(IP_DF);
		ip_send_check(header);
	}
	nat64_transit_translate(net, NULL, skb);
}

/* Does the work of ip_forward(), which no route could make use the IPv6 host's device. */
static unsigned int nat64_transit_forward(struct nat64_pass *pass, struct sk_buff *skb, bool is_from_pool)
{
	const bool is_own = pass->in->flags & IFF_LOOPBACK;
	const struct dst_entry *dst;
	struct net_device *in, *out;
	bool is_local, is_for_lan;

	if (is_own) {
		pass->in = nat64_transit_route_loop_vrf(pass->net, skb) ?: pass->in;
		skb->skb_iif = pass->in->ifindex;
	}
	dst = nat64_transit_host_route(pass, skb);
	in = l3mdev_master_dev_rcu(pass->in) ?: pass->in;
	out = dst ? dst->dev : pass->net->loopback_dev;
	is_local = dst && ((const struct rt6_info *)dst)->rt6i_flags & RTF_LOCAL;
	/* A pool4 that has an address of the router by mistake must not cut the router off. */
	if (!dst && nat64_route_local4(pass->net, pass->in, ip_hdr(skb)->daddr))
		return NF_ACCEPT;
	NAT64_CB(skb)->instance_id = pass->entry->instance->id;
	NAT64_CB(skb)->ifindex = pass->in->ifindex;
	if (is_own) {
		nat64_transit_take_own(pass->net, skb);
		return NF_STOLEN;
	}
	/* Packets from a pool4 have had their source checked as IPv6. */
	if (dst && !is_from_pool && !nat64_route4_is_valid_source(pass->net, skb, pass->in, out, &pass->flow)) {
		NET_INC_STATS(pass->net, LINUX_MIB_IPRPFILTER);
		return nat64_path_refuse(pass, skb, 4, NAT64_FORGED_SOURCE);
	}
	/* For the router's own flows, the local table precedes the routing rules. */
	if (!is_local)
		pass->fault.error = nat64_transit_route_check(pass->net, skb, in);
	if (pass->fault.error)
		return nat64_path_refuse(pass, skb, 4, NAT64_NO_ROUTE);
	if (!xfrm4_policy_check(NULL, XFRM_POLICY_FWD, skb))
		return nat64_path_refuse(pass, skb, 4, NAT64_XFRM);
	if (!nat64_transit_route_set(skb, out))
		return nat64_path_refuse(pass, skb, 4, NAT64_NO_MEMORY);
	nat64_conntrack_forbid_offload(skb);
	is_for_lan = dst && !is_local && !is_from_pool;
	if (nat64_offload_is_active(pass) && is_for_lan)
		nat64_offload_offer(pass, skb);
	if (is_local)
		nat64_chain_run(NFPROTO_IPV4, NF_INET_LOCAL_IN, pass->net, skb, in, NULL, nat64_transit_translate);
	else
		nat64_chain_run(NFPROTO_IPV4, NF_INET_FORWARD, pass->net, skb, in, out, nat64_transit_after_forward);
	return NF_STOLEN;
}

/* ---- the hook ---- */

static bool nat64_transit_has_mark(const struct nat64_entry *entry, const struct sk_buff *skb)
{
	return !((skb->mark ^ entry->rules->mark) & entry->rules->mark_mask);
}

const struct nat64_entry *nat64_transit_find(const struct nat64_front_view *view, const struct sk_buff *skb,
					     __be32 address)
{
	const struct nat64_entry *found = NULL;
	u32 i;

	for (i = 0; i < view->entries.count; i++) {
		const struct nat64_entry *entry = &view->snapshot->entry[view->entries.first + i];

		if (!nat64_pool4_has(entry->rules->pool4, address))
			continue;
		if (nat64_transit_has_mark(entry, skb))
			return entry;
		found = entry;
	}
	return found;
}

/* Whether br_netfilter shows the hook a frame that is not addressed to the router. */
static bool nat64_transit_is_bridged(struct sk_buff *skb, struct net_device *in)
{
	return nat64_bridge_is_otherhost(skb) && !nat64_bridge_is_for_upper(skb, in);
}

/* For a packet with a source in pool4. rp_filter cannot decide this: the default route covers pool4. */
static bool nat64_transit_is_forged(struct sk_buff *skb, const struct nf_hook_state *state)
{
	if (likely(IPCB(skb)->flags & NAT64_CB_TRANSLATED) || state->hook == NF_INET_LOCAL_OUT)
		return false;
	/* The router's own packets and those from a device of ours are received again, which clears the flag. */
	if (state->in->flags & IFF_LOOPBACK || skb->pkt_type == PACKET_LOOPBACK || nat64_device_is(state->in))
		return false;
	return !nat64_transit_is_bridged(skb, state->in) || nat64_bridge_is_redirected(skb);
}

static unsigned int nat64_transit_from_pool(const struct nat64_entry *entry, struct sk_buff *skb,
					    const struct nf_hook_state *state)
{
	struct nat64_pass pass __uninitialized;

	nat64_pass_begin(&pass, state->net, state->in);
	pass.entry = entry;
	if (nat64_transit_is_forged(skb, state))
		return nat64_path_refuse(&pass, skb, 4, NAT64_FORGED_SOURCE);
	if (!nat64_conntrack_claim(pass.entry, skb, 6))
		return nat64_path_refuse(&pass, skb, 4, NAT64_STALE_FLOW);
	nat64_conntrack_forbid_offload(skb);
	return NF_ACCEPT;
}

unsigned int nat64_transit_check_source(const struct nat64_front *front, struct sk_buff *skb,
					const struct nf_hook_state *state)
{
	const struct nat64_front_view *view = rcu_dereference(front->view);
	const struct nat64_entry *entry;

	if (!nat64_filter_quick4(&view->filter4, ip_hdr(skb)->saddr))
		return NF_ACCEPT;
	entry = nat64_transit_find(view, skb, ip_hdr(skb)->saddr);
	return entry ? nat64_transit_from_pool(entry, skb, state) : NF_ACCEPT;
}

/* The stack forwards a packet that no instance takes along the route to lo. It would return as the router's own. */
static bool nat64_transit_has_looped(const struct sk_buff *skb, const struct net_device *in)
{
	if (likely(!(in->flags & IFF_LOOPBACK)) || !skb_valid_dst(skb))
		return false;
	return skb_dst(skb)->ops->family == AF_INET && rt_is_input_route(skb_rtable(skb));
}

static unsigned int nat64_transit_to_pool(const struct nat64_front_view *view, struct sk_buff *skb,
					  const struct nf_hook_state *state)
{
	const __be32 source = ip_hdr(skb)->saddr;
	struct nat64_pass pass __uninitialized;
	bool is_from_pool;

	nat64_pass_begin(&pass, state->net, state->in);
	pass.entry = nat64_transit_find(view, skb, ip_hdr(skb)->daddr);
	if (!pass.entry || skb->pkt_type != PACKET_HOST)
		return NF_ACCEPT;
	if (unlikely(nat64_transit_has_looped(skb, state->in))) {
		pass.fault.error = -EINVAL; /* as for a blackhole */
		return nat64_path_refuse(&pass, skb, 4, NAT64_NO_ROUTE);
	}
	if (!nat64_transit_has_mark(pass.entry, skb))
		return NF_ACCEPT;
	if (nat64_bridge_has_seen(skb) && nat64_bridge_defer(skb))
		return NF_ACCEPT;
	is_from_pool = nat64_filter_quick4(&view->filter4, source) && nat64_transit_find(view, skb, source);
	return nat64_transit_forward(&pass, skb, is_from_pool);
}

unsigned int nat64_transit_hook(void *private, struct sk_buff *skb, const struct nf_hook_state *state)
{
	const struct nat64_front *front = private;
	const struct nat64_front_view *view = rcu_dereference(front->view);

	if (nat64_transit_check_source(front, skb, state) == NF_STOLEN)
		return NF_STOLEN;
	if (!nat64_filter_quick4(&view->filter4, ip_hdr(skb)->daddr))
		return NF_ACCEPT;
	return nat64_transit_to_pool(view, skb, state);
}
