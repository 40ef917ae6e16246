/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Lets the router's rules add a translated flow to their flowtable, but only as an entry that forwards nothing. Such an
 * entry records the rules' decision, and the kernel ends it. Documentation/design/nat64-offload.md has the reasons.
 */
#ifndef OSNC_NAT64_FLOWTABLE_H
#define OSNC_NAT64_FLOWTABLE_H

#include <linux/netfilter.h>
#include <net/dst.h>

#define NAT64_FLOWTABLE_MTU 1

/* Returns the route for such entries of a family (4 or 6), with a reference, or NULL without memory. */
struct dst_entry *nat64_flowtable_route_alloc(struct net *net, u8 family);

static inline bool nat64_flowtable_is_route(const struct dst_entry *dst)
{
	return dst_metric_raw(dst, RTAX_MTU) == NAT64_FLOWTABLE_MTU;
}

/* The kernel has no other ingress hooks. */
enum nat64_ingress_hook { NAT64_INGRESS_FLOWTABLE, NAT64_INGRESS_CHAIN };

/* Requires RCU. */
static inline bool nat64_ingress_has(const struct net_device *dev, enum nat64_ingress_hook wanted)
{
#ifdef CONFIG_NETFILTER_INGRESS
	const struct nf_hook_entries *hooks = rcu_dereference(dev->nf_hooks_ingress);
	unsigned int i;

	for (i = 0; hooks && i < hooks->num_hook_entries; i++) {
		const struct nf_hook_ops *ops = READ_ONCE(nf_hook_entries_get_hook_ops(hooks)[i]);
		const bool is_chain = ops->hook_ops_type == NF_HOOK_OP_NF_TABLES;

		/* The placeholder of a removed hook has no device. */
		if (is_chain == (wanted == NAT64_INGRESS_CHAIN) && ops->dev)
			return true;
	}
#endif
	return false;
}

/* Whether the packets of this device pass a flowtable: on the device, or on all devices below it. Requires RCU. */
bool nat64_flowtable_covers(struct net_device *dev);

#endif
