/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * br_netfilter shows every frame to the PREROUTING hooks as PACKET_HOST, before the bridge has filtered it or assigned it
 * to a VLAN, and suppresses PREROUTING when the frame then reaches the router.
 */
#ifndef OSNC_NAT64_BRIDGE_H
#define OSNC_NAT64_BRIDGE_H

#include <linux/ip.h>
#include <linux/netfilter.h>
#include <linux/netfilter_bridge.h>

#include "kmod/nat64/path.h"

static inline bool nat64_bridge_has_seen(const struct sk_buff *skb)
{
#if IS_ENABLED(CONFIG_BRIDGE_NETFILTER)
	return unlikely(nf_bridge_info_exists(skb));
#else
	return false;
#endif
}

/*
 * For a packet that br_netfilter has seen. Returns true if the bridge has yet to process it; the packet will then pass
 * PREROUTING again if it reaches the router, on its real input device.
 */
bool nat64_bridge_defer(struct sk_buff *skb);

/* Whether the packet came through a bridge, in a frame for a MAC address other than the bridge's. */
static inline bool nat64_bridge_is_otherhost(const struct sk_buff *skb)
{
#if IS_ENABLED(CONFIG_BRIDGE_NETFILTER)
	const struct nf_bridge_info *bridge = nf_bridge_info_get(skb);

	return unlikely(bridge) && bridge->pkt_otherhost;
#else
	return false;
#endif
}

/* Whether destination NAT has changed such an IPv4 packet, which br_netfilter then routes. */
static inline bool nat64_bridge_is_redirected(const struct sk_buff *skb)
{
#if IS_ENABLED(CONFIG_BRIDGE_NETFILTER)
	return nf_bridge_info_get(skb)->ipv4_daddr != ip_hdr(skb)->daddr;
#else
	return false;
#endif
}

/* Whether such a packet is for one of the router's devices on top of the bridge. Requires rcu_read_lock(). */
bool nat64_bridge_is_for_upper(struct sk_buff *skb, struct net_device *bridge);

/*
 * The PREROUTING verdict for such an IPv4 packet outside transit mode, and for an IPv6 packet that br_netfilter has
 * seen. The hooks end with these calls, so that other packets pay for no stack frame. They require rcu_read_lock().
 */
unsigned int nat64_bridge_enter4(const struct nat64_front_view *view, struct sk_buff *skb,
				 const struct nf_hook_state *state);
unsigned int nat64_bridge_enter6(const struct nat64_front_view *view, struct sk_buff *skb,
				 const struct nf_hook_state *state);

#endif
