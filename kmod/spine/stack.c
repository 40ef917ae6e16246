// SPDX-License-Identifier: GPL-2.0-only
/*
 * The hooks are read here because user space cannot list them all: legacy iptables, connection tracking, IPVS and
 * modules such as nat64 register them without any netlink notification.
 */
#include "kmod/spine/stack.h"

#include <linux/if_vlan.h>
#include <net/addrconf.h>
#include <net/sch_generic.h>

#ifdef CONFIG_NETFILTER
static bool hooks_see_forwarding(struct nf_hook_entries __rcu *const *hooks)
{
	static const int path[] = { NF_INET_PRE_ROUTING, NF_INET_FORWARD, NF_INET_POST_ROUTING };
	unsigned int i, j;

	for (i = 0; i < ARRAY_SIZE(path); i++) {
		const struct nf_hook_entries *entries = rcu_dereference_check(hooks[path[i]], rcu_read_lock_bh_held());

		for (j = 0; entries && j < entries->num_hook_entries; j++)
			if (!spine_hook_is_lsm(READ_ONCE(nf_hook_entries_get_hook_ops(entries)[j])))
				return true;
	}
	return false;
}
#endif

/* Looks at the namespace's hooks only for the families in @wanted. */
static u32 stack_query_netfilter(const struct net_device *in, const struct net_device *out, u32 wanted)
{
	u32 stack = 0;

#ifdef CONFIG_NETFILTER
	if (wanted & OSNC_SPINE_STACK_NETFILTER_IPV4 && hooks_see_forwarding(dev_net(in)->nf.hooks_ipv4))
		stack |= OSNC_SPINE_STACK_NETFILTER_IPV4;
	if (wanted & OSNC_SPINE_STACK_NETFILTER_IPV6 && hooks_see_forwarding(dev_net(in)->nf.hooks_ipv6))
		stack |= OSNC_SPINE_STACK_NETFILTER_IPV6;
#endif
#ifdef CONFIG_NETFILTER_INGRESS
	if (rcu_access_pointer(in->nf_hooks_ingress))
		stack |= OSNC_SPINE_STACK_NETFILTER_INGRESS;
#endif
#ifdef CONFIG_NETFILTER_EGRESS
	if (rcu_access_pointer(out->nf_hooks_egress))
		stack |= OSNC_SPINE_STACK_NETFILTER_EGRESS;
#endif
	return stack;
}

/* A forwarded packet is checked against the "fwd" policies and then against the "out" policies. */
static u32 stack_query_xfrm(const struct net *net)
{
#ifdef CONFIG_XFRM
	static const int directions[] = { XFRM_POLICY_FWD, XFRM_POLICY_OUT };
	unsigned int i;

	for (i = 0; i < ARRAY_SIZE(directions); i++)
		if (READ_ONCE(net->xfrm.policy_count[directions[i]]) ||
		    READ_ONCE(net->xfrm.policy_default[directions[i]]) == XFRM_USERPOLICY_BLOCK)
			return OSNC_SPINE_STACK_XFRM;
#endif
	return 0;
}

/* The qdiscs that the kernel attaches by default have handle 0; every one that tc(8) creates has another. */
static bool qdisc_is_configured(const struct net_device *lower)
{
	unsigned int i;

	if (rcu_dereference(lower->qdisc)->handle)
		return true;
	for (i = 0; i < lower->real_num_tx_queues; i++)
		if (rcu_dereference(netdev_get_tx_queue(lower, i)->qdisc)->handle)
			return true;
	return false;
}

u32 spine_stack_query_filters(const struct net_device *in, const struct net_device *out, u32 wanted)
{
	u32 stack = stack_query_netfilter(in, out, wanted) | stack_query_xfrm(dev_net(in));

	if (compat_tc_is_attached(in, true))
		stack |= OSNC_SPINE_STACK_TC_INGRESS;
	if (compat_tc_is_attached(out, false))
		stack |= OSNC_SPINE_STACK_TC_EGRESS;
	return stack & wanted;
}

static u32 stack_query_uppers(struct net_device *lower)
{
	u32 stack = netdev_master_upper_dev_get_rcu(lower) ? OSNC_SPINE_STACK_MASTER : 0;
	struct net_device *upper;
	struct list_head *iter;

	netdev_for_each_upper_dev_rcu(lower, upper, iter)
	{
		if (is_vlan_dev(upper))
			stack |= OSNC_SPINE_STACK_VLAN;
	}
	return stack;
}

/* These two sysctls change without a netconf notification. */
static u32 stack_query_ipv6(const struct net_device *lower)
{
#if IS_ENABLED(CONFIG_IPV6)
	const struct inet6_dev *idev = __in6_dev_get(lower);

	if (!idev || READ_ONCE(idev->cnf.disable_ipv6))
		return OSNC_SPINE_STACK_IPV6_DISABLED;
	if ((unsigned int)READ_ONCE(idev->cnf.mtu6) < READ_ONCE(lower->mtu))
		return OSNC_SPINE_STACK_IPV6_MTU;
#endif
	return 0;
}

/* Whether a packet can arrive with a tag that XDP does not see, even if the host has no VLAN device. */
static bool lower_strips_tags(const struct net_device *lower, struct net_device *peer)
{
	if (peer)
		return peer->features & (NETIF_F_HW_VLAN_CTAG_TX | NETIF_F_HW_VLAN_STAG_TX) && stack_query_uppers(peer);
	return lower->features & (NETIF_F_HW_VLAN_CTAG_RX | NETIF_F_HW_VLAN_STAG_RX) &&
	       (!(lower->features & NETIF_F_HW_VLAN_CTAG_FILTER) || lower->flags & IFF_PROMISC);
}

/* A veth loses XDP frames unless its peer polls, and XDP cannot complete a checksum that the peer has left open. */
static u32 stack_query_driver(struct net_device *lower)
{
	const struct net_device_ops *driver = lower->netdev_ops;
	struct net_device *peer = driver->ndo_get_peer_dev ? driver->ndo_get_peer_dev(lower) : NULL;
	u32 stack = driver->ndo_xdp_xmit ? 0 : OSNC_SPINE_STACK_NO_XDP_XMIT;

	if (!driver->ndo_bpf || rcu_access_pointer(lower->xdp_prog))
		return stack | OSNC_SPINE_STACK_GENERIC_XDP;
	if (peer && !(peer->wanted_features & NETIF_F_GRO) && !peer->xdp_state[XDP_MODE_DRV].prog &&
	    !peer->xdp_state[XDP_MODE_DRV].link)
		stack |= OSNC_SPINE_STACK_PEER_NO_NAPI;
	if (lower_strips_tags(lower, peer))
		stack |= OSNC_SPINE_STACK_STRIPS_TAGS;
	if (peer && peer->features & NETIF_F_CSUM_MASK)
		stack |= OSNC_SPINE_STACK_PEER_CHECKSUM;
	return stack;
}

u32 spine_stack_query(struct net_device *lower)
{
	u32 stack;

	rcu_read_lock();
	stack = spine_stack_query_filters(lower, lower, OSNC_SPINE_YIELD_FEATURES) | stack_query_uppers(lower) |
		stack_query_ipv6(lower) | stack_query_driver(lower);
	if (qdisc_is_configured(lower))
		stack |= OSNC_SPINE_STACK_TC_EGRESS;
	rcu_read_unlock();
	return stack;
}
