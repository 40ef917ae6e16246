/* SPDX-License-Identifier: GPL-2.0-only */
/* br_netfilter shows every bridged frame to the IP hooks as PACKET_HOST. Only frames for the router are translated. */
#ifndef OSNC_NAT64_BRIDGE_H
#define OSNC_NAT64_BRIDGE_H

#include <linux/etherdevice.h>
#include <linux/netfilter.h>
#include <linux/netfilter_bridge.h>

#if IS_ENABLED(CONFIG_BRIDGE_NETFILTER)

static inline int nat64_bridge_match_upper(struct net_device *upper, struct netdev_nested_priv *priv)
{
	const struct sk_buff *skb = priv->data;

	/* A macvlan in another namespace is a container's. */
	if (!(upper->flags & IFF_UP) || !net_eq(dev_net(upper), dev_net(skb->dev)))
		return 0;
	return upper->addr_len == ETH_ALEN && ether_addr_equal_unaligned(upper->dev_addr, eth_hdr(skb)->h_dest);
}

/* Whether the packet is only passing through a bridge. Requires rcu_read_lock(). */
static inline bool nat64_bridge_in_transit(const struct sk_buff *skb, const struct nf_hook_state *state)
{
	const struct nf_bridge_info *bridge = nf_bridge_info_get(skb);
	struct netdev_nested_priv priv = { 0 };

	if (likely(!bridge) || !bridge->pkt_otherhost || state->hook != NF_INET_PRE_ROUTING)
		return false;
	/* A frame for a macvlan on the bridge is the router's, and br_netfilter suppresses its second PREROUTING. */
	priv.data = (void *)skb;
	return !netdev_walk_all_upper_dev_rcu(state->in, nat64_bridge_match_upper, &priv);
}

#else

static inline bool nat64_bridge_in_transit(const struct sk_buff *skb, const struct nf_hook_state *state)
{
	return false;
}

#endif

#endif
