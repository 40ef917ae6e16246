// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/nat64/flowtable.h"

#include <linux/if_arp.h>
#include <net/addrconf.h>
#include <net/ip6_route.h>
#include <net/route.h>

static struct dst_entry *nat64_flowtable_route4_alloc(struct net *net)
{
	struct rtable *route = rt_dst_alloc(net->loopback_dev, 0, RTN_UNICAST, true);

	return route ? &route->dst : NULL;
}

static struct dst_entry *nat64_flowtable_route6_alloc(struct net *net)
{
	struct rt6_info *route = ip6_dst_alloc(net, net->loopback_dev, 0);

	if (!route)
		return NULL;
	route->rt6i_idev = in6_dev_get(net->loopback_dev);
	return &route->dst;
}

/*
 * No packet fits the route's MTU, so the flowtable leaves its direction to the stack. The other direction expects its
 * packets on the loopback device, to which no hardware forwards either. Nothing in the route points into this module.
 */
struct dst_entry *nat64_flowtable_route_alloc(struct net *net, u8 family)
{
	struct dst_metrics *metrics = kzalloc(sizeof(*metrics), GFP_KERNEL_ACCOUNT);
	struct dst_entry *dst;

	if (!metrics)
		return NULL;
	if (family == 4)
		dst = nat64_flowtable_route4_alloc(net);
	else
		dst = nat64_flowtable_route6_alloc(net);
	if (!dst) {
		kfree(metrics);
		return NULL;
	}
	metrics->metrics[RTAX_MTU - 1] = NAT64_FLOWTABLE_MTU;
	/* IPv6 forwarding uses the device's MTU unless the route's is locked. */
	metrics->metrics[RTAX_LOCK - 1] = 1 << RTAX_MTU;
	refcount_set(&metrics->refcnt, 1);
	dst_init_metrics(dst, metrics->metrics, true);
	dst->_metrics |= DST_METRICS_REFCOUNTED;
	dst->obsolete = DST_OBSOLETE_NONE;
	dst->output = dst_discard_out;
	return dst;
}

/* The device below a PPPoE session, or NULL. PPP does not register it as a lower device. */
static struct net_device *nat64_flowtable_pppoe_lower(const struct net_device *dev)
{
	struct net_device_path_ctx context = { .dev = dev };
	struct net_device_path path = {};

	if (dev->type != ARPHRD_PPP || !dev->netdev_ops->ndo_fill_forward_path)
		return NULL;
	if (dev->netdev_ops->ndo_fill_forward_path(&context, &path) || path.type != DEV_PATH_PPPOE)
		return NULL;
	return (struct net_device *)context.dev;
}

/* The kernel nests at most MAX_NEST_DEV devices. */
bool nat64_flowtable_covers(struct net_device *dev)
{
	struct list_head *position = &dev->adj_list.lower;
	struct net_device *lower;
	bool has_lower = false;

	if (nat64_ingress_has(dev, NAT64_INGRESS_FLOWTABLE))
		return true;
	while ((lower = netdev_next_lower_dev_rcu(dev, &position))) {
		if (!nat64_flowtable_covers(lower))
			return false;
		has_lower = true;
	}
	if (has_lower)
		return true;
	lower = nat64_flowtable_pppoe_lower(dev);
	return lower && nat64_flowtable_covers(lower);
}
