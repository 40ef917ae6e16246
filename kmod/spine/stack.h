/* SPDX-License-Identifier: GPL-2.0-only */
/* Detects the features of the host stack that forwarding in XDP would bypass. */
#ifndef OSNC_SPINE_STACK_H
#define OSNC_SPINE_STACK_H

#include <linux/netdevice.h>
#include <linux/netfilter.h>
#include <linux/netfilter_ipv4.h>
#include <linux/xfrm.h>

#include "kmod/compat/tc.h"
#include "kmod/include/uapi/linux/osnc_spine.h"

/* Returns the mask of enum osnc_spine_stack that applies to @lower now. */
u32 spine_stack_query(struct net_device *lower);

/*
 * Returns those of @wanted, within OSNC_SPINE_YIELD_FEATURES, that apply now to a packet from @in to @out. Qdiscs do not
 * count. The caller holds rcu_read_lock() or has bottom halves disabled.
 */
u32 spine_stack_query_filters(const struct net_device *in, const struct net_device *out, u32 wanted);

#ifdef CONFIG_NETFILTER
/* AppArmor and SELinux register hooks in every namespace, at priorities that are reserved for them. */
static inline bool spine_hook_is_lsm(const struct nf_hook_ops *ops)
{
	return ops->hook_ops_type == NF_HOOK_OP_UNDEFINED &&
	       (ops->priority == NF_IP_PRI_SELINUX_FIRST || ops->priority == NF_IP_PRI_SELINUX_LAST);
}

/* Whether a family has no hook for forwarded packets but AppArmor's, which is in postrouting. */
static __always_inline bool spine_hooks_are_empty(struct nf_hook_entries __rcu *const *hooks)
{
	const struct nf_hook_entries *last = rcu_dereference_bh(hooks[NF_INET_POST_ROUTING]);

	if (data_race(hooks[NF_INET_PRE_ROUTING] || hooks[NF_INET_FORWARD]))
		return false;
	if (!last)
		return true;
	return last->num_hook_entries == 1 && spine_hook_is_lsm(READ_ONCE(nf_hook_entries_get_hook_ops(last)[0]));
}
#endif

/*
 * True only if spine_stack_query_filters() would find nothing. This runs for every routed packet, and READ_ONCE() would
 * add an instruction to each test.
 */
static __always_inline bool spine_stack_is_empty(const struct net_device *in, const struct net_device *out, u32 wanted)
{
	const struct net *net __maybe_unused = dev_net(in);

#ifdef CONFIG_NETFILTER
	if (wanted & OSNC_SPINE_STACK_NETFILTER_IPV4 && !spine_hooks_are_empty(net->nf.hooks_ipv4))
		return false;
	if (wanted & OSNC_SPINE_STACK_NETFILTER_IPV6 && !spine_hooks_are_empty(net->nf.hooks_ipv6))
		return false;
#endif
#ifdef CONFIG_NETFILTER_INGRESS
	if (data_race(in->nf_hooks_ingress))
		return false;
#endif
#ifdef CONFIG_NETFILTER_EGRESS
	if (data_race(out->nf_hooks_egress))
		return false;
#endif
#ifdef CONFIG_XFRM
	if (data_race(net->xfrm.policy_count[XFRM_POLICY_FWD] | net->xfrm.policy_count[XFRM_POLICY_OUT]))
		return false;
	if (data_race(net->xfrm.policy_default[XFRM_POLICY_FWD] | net->xfrm.policy_default[XFRM_POLICY_OUT]) &
	    XFRM_USERPOLICY_BLOCK)
		return false;
#endif
	return !compat_tc_is_attached(in, true) && !compat_tc_is_attached(out, false);
}

/* Whether one of the features @wanted applies now to a packet from @in to @out. With bottom halves disabled. */
static __always_inline bool spine_stack_intercepts(const struct net_device *in, const struct net_device *out,
						   u32 wanted)
{
	if (likely(spine_stack_is_empty(in, out, wanted)))
		return false;
	return spine_stack_query_filters(in, out, wanted);
}

#endif
