// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/nat64/transit_route.h"

#include <net/dst_metadata.h>
#include <net/fib_rules.h>
#include <net/ip_fib.h>
#include <net/l3mdev.h>

#include "kmod/compat/route.h"
#include "kmod/nat64/conntrack.h"
#include "kmod/nat64/namespace.h"

/* ---- routing rules ---- */

#ifdef CONFIG_IP_MULTIPLE_TABLES

/* The kernel does not export its own. The flow has no output device, tunnel key or socket. */
static bool nat64_rule_matches(struct fib_rules_ops *ops, struct fib_rule *rule, struct flowi *flow)
{
	const int iif = READ_ONCE(rule->iifindex);
	const bool has_device = (!iif || iif == flow->flowi_iif) && !READ_ONCE(rule->oifindex) && !rule->tun_id;
	const bool has_mark = !((rule->mark ^ flow->flowi_mark) & rule->mark_mask);
	const bool has_uid = uid_gte(flow->flowi_uid, rule->uid_range.start) &&
			     uid_lte(flow->flowi_uid, rule->uid_range.end);
	const bool has_vrf = !rule->l3mdev || flow->flowi_l3mdev;
	const bool is_selected = has_device && has_mark && has_uid;
	const bool matches = is_selected && has_vrf && ops->match(rule, flow, 0);

	return rule->flags & FIB_RULE_INVERT ? !matches : matches;
}

/* Whether the rule would use a host route of the main table. wg-quick's rule suppresses only the default route. */
static bool nat64_rule_uses_main(const struct fib_rule *rule)
{
	if (rule->action != FR_ACT_TO_TBL || rule->table != RT_TABLE_MAIN)
		return false;
	return rule->suppress_prefixlen < 32 && rule->suppress_ifgroup == -1;
}

/* Returns -EAGAIN if a matching rule leaves the flow to later rules, 0 if its table has a route, or its error. */
static int nat64_rule_apply(struct fib_rules_ops *ops, struct fib_rule *rule, struct flowi *flow)
{
	struct fib_result result;
	struct fib_lookup_arg arg = { .result = &result, .flags = FIB_LOOKUP_NOREF };
	int ret;

	if (rule->action == FR_ACT_GOTO || rule->action == FR_ACT_NOP)
		return -EAGAIN;
	if (rule->l3mdev)
		arg.table = l3mdev_fib_table_by_index(ops->fro_net, flow->flowi_l3mdev);
	ret = ops->action(rule, flow, 0, &arg);
	if (ret)
		return ret;
	return ops->suppress(rule, 0, &arg) ? -EAGAIN : 0;
}

/*
 * Returns the rule that decides the flow, an error pointer if that rule rejects it, or NULL if no rule decides. Unlike
 * fib_rules_lookup(), which Linux 7.3 does not export, the search ends at the main table even without a route there.
 */
static const struct fib_rule *nat64_rules_find(struct fib_rules_ops *ops, struct flowi *flow)
{
	struct fib_rule *rule = list_first_or_null_rcu(&ops->rules_list, struct fib_rule, list);

	while (rule) {
		struct fib_rule *target = NULL;

		if (nat64_rule_matches(ops, rule, flow)) {
			const int ret = nat64_rule_apply(ops, rule, flow);

			if (ret && ret != -EAGAIN)
				return ERR_PTR(ret);
			if (!ret || nat64_rule_uses_main(rule))
				return rule;
			if (rule->action == FR_ACT_GOTO)
				target = rcu_dereference(rule->ctarget);
		}
		rule = target ?: list_next_or_null_rcu(&ops->rules_list, &rule->list, struct fib_rule, list);
	}
	return NULL;
}

static noinline int nat64_rules_check(struct net *net, struct sk_buff *skb, struct flowi4 *wanted)
{
	struct flowi *flow = flowi4_to_flowi(wanted);
	const struct fib_rule *rule;
	struct flow_keys keys;

	fib4_rules_early_flow_dissect(net, skb, wanted, &keys);
	l3mdev_update_flow(net, flow);
	rule = nat64_rules_find(net->ipv4.rules_ops, flow);
	if (IS_ERR_OR_NULL(rule))
		return PTR_ERR_OR_ZERO(rule);
	/* A VRF's table is the main table of its devices. */
	if (rule->l3mdev || nat64_rule_uses_main(rule) || rule->table == RT_TABLE_LOCAL)
		return 0;
	/* An uplink's table has copies of the routes to the LANs for its replies, but none to pool4. */
	return nat64_conntrack_is_reply(skb) ? 0 : -EHOSTUNREACH;
}

#endif

int nat64_transit_route_check(struct net *net, struct sk_buff *skb, const struct net_device *in)
{
	struct flowi4 wanted = {
		.flowi4_iif = in->ifindex,
		.flowi4_mark = skb->mark,
		.flowi4_uid = sock_net_uid(net, NULL),
		COMPAT_FLOWI4_INIT_TOS(RT_TOS(ip_hdr(skb)->tos)),
		.daddr = ip_hdr(skb)->daddr,
		.saddr = ip_hdr(skb)->saddr,
	};
	struct fib_result result __uninitialized;
	int ret;

#ifdef CONFIG_IP_MULTIPLE_TABLES
	if (net->ipv4.fib_has_custom_rules)
		return nat64_rules_check(net, skb, &wanted);
#endif
	ret = fib_lookup(net, &wanted, &result, 0);
	return ret == -ENETUNREACH ? 0 : ret;
}

/* ---- routes through a device ---- */

static struct rtable __rcu **nat64_transit_route_slot(struct nat64_net *nn, const struct net_device *dev)
{
	return &nn->transit_routes[dev->ifindex % ARRAY_SIZE(nn->transit_routes)];
}

/* dst_release() frees a route after a grace period, so packets that have no reference to it are safe. */
static void nat64_transit_route_replace(struct rtable __rcu **slot, struct rtable *route)
{
	ip_rt_put(unrcu_pointer(xchg(slot, RCU_INITIALIZER(route))));
}

bool nat64_transit_route_set(struct sk_buff *skb, struct net_device *dev)
{
	struct rtable __rcu **slot = nat64_transit_route_slot(nat64_net(dev_net(dev)), dev);
	struct rtable *route = rcu_dereference(*slot);

	if (unlikely(!route || route->dst.dev != dev)) {
		route = rt_dst_alloc(dev, 0, RTN_UNICAST, true);
		if (!route)
			return false;
		nat64_transit_route_replace(slot, route);
	}
	skb_dst_drop(skb);
	skb_dst_set_noref(skb, &route->dst);
	return true;
}

bool nat64_transit_route_set_loop(struct net *net, struct sk_buff *skb)
{
	struct rtable *route = rt_dst_alloc(net->loopback_dev, 0, RTN_UNICAST, true);

	if (!route)
		return false;
	route->rt_iif = l3mdev_master_ifindex_rcu(skb_dst(skb)->dev);
	skb_dst_drop(skb);
	skb_dst_set(skb, &route->dst);
	return true;
}

struct net_device *nat64_transit_route_loop_vrf(struct net *net, const struct sk_buff *skb)
{
	struct net_device *dev;

	if (!skb_valid_dst(skb) || skb_dst(skb)->ops->family != AF_INET)
		return NULL;
	dev = dev_get_by_index_rcu(net, skb_rtable(skb)->rt_iif);
	return dev && netif_is_l3_master(dev) ? dev : NULL;
}

void nat64_transit_route_flush(struct nat64_net *nn, const struct net_device *dev)
{
	u32 i;

	rcu_read_lock();
	for (i = 0; i < ARRAY_SIZE(nn->transit_routes); i++) {
		const struct rtable *route = rcu_dereference(nn->transit_routes[i]);

		if (route && (!dev || route->dst.dev == dev))
			nat64_transit_route_replace(&nn->transit_routes[i], NULL);
	}
	rcu_read_unlock();
}
