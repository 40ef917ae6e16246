// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/nat64/bridge.h"

#include <linux/etherdevice.h>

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

unsigned int nat64_bridge_enter(const struct nat64_front_view *view, struct sk_buff *skb,
				const struct nf_hook_state *state, nat64_path_fn *path)
{
	/* A frame for a macvlan on the bridge is the router's, and br_netfilter suppresses its second PREROUTING. */
	if (!nat64_bridge_is_for_upper(skb, state->in))
		return NF_ACCEPT;
	return path(view->snapshot, &view->entries, skb, state);
}
