// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/nat64/hook.h"

#include <linux/netfilter.h>
#include <linux/netfilter_ipv4.h>
#include <linux/netfilter_ipv6.h>
#include <linux/slab.h>

#include "kmod/nat64/bridge.h"
#include "kmod/nat64/chain.h"
#include "kmod/nat64/dstcache.h"
#include "kmod/nat64/mark.h"
#include "kmod/nat64/path.h"
#include "kmod/nat64/transit.h"

/* What passes the quick filter: out of the way of what does not. */
static noinline unsigned int enter6(const struct nat64_front_view *view, struct sk_buff *skb,
				    const struct nf_hook_state *state)
{
	if (!nat64_filter6(&view->filter6, &ipv6_hdr(skb)->daddr))
		return NF_ACCEPT;
	if (state->hook == NF_INET_LOCAL_OUT)
		return nat64_path64_local(view->snapshot, &view->entries, skb, state);
	if (nat64_bridge_has_seen(skb))
		return nat64_bridge_enter6(view, skb, state);
	return nat64_path64(view->snapshot, &view->entries, skb, state);
}

static noinline unsigned int enter4(const struct nat64_front_view *view, struct sk_buff *skb,
				    const struct nf_hook_state *state)
{
	if (!nat64_filter4(&view->filter4, ip_hdr(skb)->daddr))
		return NF_ACCEPT;
	if (nat64_bridge_is_otherhost(skb))
		return nat64_bridge_enter4(view, skb, state);
	return nat64_path46(view->snapshot, &view->entries, skb, state);
}

static unsigned int from6(void *private, struct sk_buff *skb, const struct nf_hook_state *state)
{
	const struct nat64_front_view *view = rcu_dereference(((const struct nat64_front *)private)->view);

	if (likely(!nat64_filter_quick6(&view->filter6, &ipv6_hdr(skb)->daddr)))
		return NF_ACCEPT;
	return enter6(view, skb, state);
}

static unsigned int from4(void *private, struct sk_buff *skb, const struct nf_hook_state *state)
{
	const struct nat64_front_view *view = rcu_dereference(((const struct nat64_front *)private)->view);

	if (likely(!nat64_filter_quick4(&view->filter4, ip_hdr(skb)->daddr)))
		return NF_ACCEPT;
	return enter4(view, skb, state);
}

static const struct nf_hook_ops templates[] = {
	{ .hook = from6, .pf = NFPROTO_IPV6, .hooknum = NF_INET_PRE_ROUTING },
	{ .hook = from4, .pf = NFPROTO_IPV4, .hooknum = NF_INET_PRE_ROUTING },
	/* behind everybody: what is in OUTPUT filters, marks and tracks the packet as it is */
	{ .hook = from6, .pf = NFPROTO_IPV6, .hooknum = NF_INET_LOCAL_OUT, .priority = NF_IP6_PRI_LAST },
	/* only in transit mode */
	{ .hook = nat64_output_last_hook,
	  .pf = NFPROTO_IPV4,
	  .hooknum = NF_INET_LOCAL_OUT,
	  .priority = NAT64_TRANSIT_PRIORITY },
	{ .hook = nat64_output_first_hook,
	  .pf = NFPROTO_IPV4,
	  .hooknum = NF_INET_LOCAL_OUT,
	  .priority = NF_IP_PRI_FIRST },
	{ .hook = nat64_mark_restore_hook,
	  .pf = NFPROTO_IPV6,
	  .hooknum = NF_INET_POST_ROUTING,
	  .priority = NAT64_TRANSIT_PRIORITY },
};

#define NAT64_TRANSIT_ONLY_HOOKS 3

static bool nat64_front_is_transit(const struct nat64_front *front)
{
	return front->priority4 == NAT64_TRANSIT_PRIORITY;
}

static unsigned int nat64_front_hook_count(const struct nat64_front *front)
{
	return ARRAY_SIZE(templates) - (nat64_front_is_transit(front) ? 0 : NAT64_TRANSIT_ONLY_HOOKS);
}

int nat64_hook_register(struct nat64_front *front)
{
	struct nf_hook_ops *ops;
	unsigned int i;
	int ret = nat64_dstcache_begin(front->nn);

	if (!ret)
		ret = nat64_chain_init(front->nn);
	if (ret)
		return ret;
	ops = kmemdup(templates, sizeof(templates), GFP_KERNEL_ACCOUNT);
	if (!ops)
		return -ENOMEM;
	for (i = 0; i < ARRAY_SIZE(templates); i++) {
		ops[i].priv = front;
		if (ops[i].hook == from4 && nat64_front_is_transit(front))
			ops[i].hook = nat64_transit_hook;
		if (ops[i].hooknum == NF_INET_PRE_ROUTING)
			ops[i].priority = ops[i].pf == NFPROTO_IPV6 ? front->priority6 : front->priority4;
	}
	ret = nf_register_net_hooks(front->nn->net, ops, nat64_front_hook_count(front));
	if (ret) {
		kfree(ops);
		return ret;
	}
	front->ops = ops;
	/* never more than are registered: see hooked() in path46.c */
	WRITE_ONCE(front->nn->fronts, front->nn->fronts + 1);
	return 0;
}

void nat64_hook_unregister(struct nat64_front *front)
{
	WRITE_ONCE(front->nn->fronts, front->nn->fronts - 1);
	nf_unregister_net_hooks(front->nn->net, front->ops, nat64_front_hook_count(front));
	/* A listing of the hooks may still read them. */
	synchronize_net();
	kfree(front->ops);
	front->ops = NULL;
}
