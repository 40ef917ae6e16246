// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/nat64/bridge.h"

#include <linux/etherdevice.h>
#include <net/ipv6.h>

#include "kmod/nat64/skb.h"

static int nat64_bridge_match_upper(struct net_device *upper, struct netdev_nested_priv *priv)
{
	const struct sk_buff *skb = priv->data;

	/* A macvlan in another namespace is a container's. */
	if (!(upper->flags & IFF_UP) || !net_eq(dev_net(upper), dev_net(skb->dev)))
		return 0;
	return upper->addr_len == ETH_ALEN && ether_addr_equal_unaligned(upper->dev_addr, eth_hdr(skb)->h_dest);
}

bool nat64_bridge_is_for_upper(struct sk_buff *skb, struct net_device *bridge)
{
	struct netdev_nested_priv priv = { .data = skb };

	return netdev_walk_all_upper_dev_rcu(bridge, nat64_bridge_match_upper, &priv);
}

#if IS_ENABLED(CONFIG_BRIDGE_NETFILTER)
/* br_netfilter would route a packet that NAT has changed, and no route leads to the translator. */
static void nat64_bridge_hide_nat(struct sk_buff *skb, struct nf_bridge_info *bridge)
{
	if (skb->protocol == htons(ETH_P_IP)) {
		if (bridge->ipv4_daddr == ip_hdr(skb)->daddr)
			return;
		bridge->ipv4_daddr = ip_hdr(skb)->daddr;
	} else {
		if (ipv6_addr_equal(&bridge->ipv6_daddr, &ipv6_hdr(skb)->daddr))
			return;
		bridge->ipv6_daddr = ipv6_hdr(skb)->daddr;
	}
	/* As br_netfilter does. A frame for a macvlan would be flooded, and arrive without its conntrack entry. */
	ether_addr_copy(eth_hdr(skb)->h_dest, skb->dev->dev_addr);
	bridge->pkt_otherhost = false;
}
#endif

bool nat64_bridge_defer(struct sk_buff *skb)
{
#if IS_ENABLED(CONFIG_BRIDGE_NETFILTER)
	struct nf_bridge_info *bridge = nf_bridge_info_get(skb);
	const bool is_ipv4 = skb->protocol == htons(ETH_P_IP);

	if (bridge->in_prerouting) {
		bridge->sabotage_in_done = 1;
		if (bridge->pkt_otherhost && !nat64_bridge_is_for_upper(skb, skb->dev))
			return true;
		nat64_bridge_hide_nat(skb, bridge);
		return true;
	}
	/* The second reception has cleared what reassembly had noted during the first. */
	if (is_ipv4)
		IPCB(skb)->frag_max_size = IPCB(skb)->frag_max_size ?: bridge->frag_max_size;
	else
		IP6CB(skb)->frag_max_size = IP6CB(skb)->frag_max_size ?: bridge->frag_max_size;
#endif
	return false;
}

/* This cannot wait for the bridge: the hook precedes connection tracking, which must not see the packet as IPv4. */
unsigned int nat64_bridge_enter4(const struct nat64_front_view *view, struct sk_buff *skb,
				 const struct nf_hook_state *state)
{
	/* A frame for a macvlan on the bridge is the router's. */
	if (!nat64_bridge_is_for_upper(skb, state->in))
		return NF_ACCEPT;
	return nat64_path46(view->snapshot, &view->entries, skb, state);
}

unsigned int nat64_bridge_enter6(const struct nat64_front_view *view, struct sk_buff *skb,
				 const struct nf_hook_state *state)
{
	const struct nat64_entry *entries = &view->snapshot->entry[view->entries.first];
	bool is_covered = false;
	u32 i;

	for (i = 0; i < view->entries.count; i++)
		is_covered |= nat64_path_covers(entries[i].rules, skb, 6);
	if (!is_covered || IP6CB(skb)->flags & NAT64_CB_TRANSLATED || nat64_bridge_defer(skb))
		return NF_ACCEPT;
	return nat64_path64(view->snapshot, &view->entries, skb, state);
}
