// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/nat64/uplink.h"

#include <linux/inetdevice.h>
#include <net/ip.h>

#include "kmod/nat64/draft.h"
#include "kmod/nat64/implicit.h"
#include "kmod/nat64/masquerade.h"

#define NAT64_UPLINK_SPARE_PORTS 8192 /* that a wide pool leaves to masquerading, at least */

bool nat64_uplink_wanted(u8 mode, const struct nat64_settings *settings, const struct nat64_pool4 *configured)
{
	if (settings->value[OSNC_NAT64_SETTING_TRANSIT])
		return false;
	/* The router's address cannot be routed into a device, nor move to a fail-over peer. */
	return mode == OSNC_NAT64_STATEFUL && !configured->count && settings->pool6.length &&
	       settings->value[OSNC_NAT64_SETTING_HOOKS] && !settings->value[OSNC_NAT64_SETTING_FAILOVER];
}

/* Calls visit for each IPv4 address that can be a source on the wire, until it returns true. */
static bool nat64_uplink_for_each(struct net *net, bool (*visit)(__be32 address, void *context), void *context)
{
	const struct in_ifaddr *address;
	struct net_device *dev;
	bool stopped = false;

	rcu_read_lock();
	for_each_netdev_rcu(net, dev)
	{
		const struct in_device *device = __in_dev_get_rcu(dev);

		if (!device)
			continue;
		in_dev_for_each_ifa_rcu(address, device)
		{
			if (!stopped && address->ifa_scope < RT_SCOPE_HOST && !ipv4_is_multicast(address->ifa_local))
				stopped = visit(address->ifa_local, context);
		}
	}
	rcu_read_unlock();
	return stopped;
}

struct nat64_uplink_builder {
	struct nat64_pool4 *pool4;
	u16 first_port, last_port, wide_last_port;
};

static void nat64_uplink_add_line(struct nat64_pool4 *pool4, __be32 address, u16 first_port, u16 last_port)
{
	pool4->line[pool4->count++] = (struct nat64_pool_line){
		.first = be32_to_cpu(address),
		.addresses = 1,
		.first_port = first_port,
		.last_port = last_port,
		.mark = be32_to_cpu(address),
	};
}

static bool nat64_uplink_append(__be32 address, void *context)
{
	const struct nat64_uplink_builder *builder = context;
	struct nat64_pool4 *pool4 = builder->pool4;

	if (nat64_pool4_has(pool4, address))
		return false;
	if (builder->wide_last_port)
		nat64_uplink_add_line(pool4, address, NAT64_WIDE_FIRST_PORT, builder->wide_last_port);
	nat64_uplink_add_line(pool4, address, builder->first_port, builder->last_port);
	return pool4->count == NAT64_POOL_LINES_MAX;
}

/* The last of the ports that wide-pool adds, or 0 if it can add none. */
static u16 nat64_uplink_wide_last_port(struct net *net, int first_port)
{
	int low, high;

	inet_get_local_port_range(net, &low, &high);
	low = min(low, first_port - NAT64_UPLINK_SPARE_PORTS);
	return low > NAT64_WIDE_FIRST_PORT ? low - 1 : 0;
}

struct nat64_pool4 *nat64_uplink_pool4(struct net *net, const struct nat64_settings *settings)
{
	struct nat64_uplink_builder builder = {
		.pool4 = nat64_pool4_alloc(NAT64_POOL_LINES_MAX),
		.first_port = settings->value[OSNC_NAT64_SETTING_UPLINK_FIRST_PORT],
		.last_port = settings->value[OSNC_NAT64_SETTING_UPLINK_LAST_PORT],
	};

	if (settings->value[OSNC_NAT64_SETTING_WIDE_POOL])
		builder.wide_last_port = nat64_uplink_wide_last_port(net, builder.first_port);
	if (builder.pool4)
		nat64_uplink_for_each(net, nat64_uplink_append, &builder);
	return builder.pool4;
}

static bool nat64_uplink_match(__be32 address, void *context)
{
	return nat64_pool4_has(context, address);
}

bool nat64_uplink_in_pool4(struct net *net, const struct nat64_pool4 *pool4)
{
	return nat64_uplink_for_each(net, nat64_uplink_match, (void *)pool4);
}

static bool nat64_uplink_used(const struct nat64_snapshot *snapshot)
{
	u32 i;

	for (i = 0; snapshot && i < snapshot->count; i++)
		if (snapshot->entry[i].rules->policy.automatic ||
		    nat64_implicit_is_outdated(snapshot->nn->net, snapshot->entry[i].rules))
			return true;
	return false;
}

/* Runs under RTNL, so the pool is current by the time that the command which changed the address returns. */
static int nat64_uplink_event(struct notifier_block *block, unsigned long event, void *data)
{
	const struct in_ifaddr *address = data;
	struct nat64_net *nn = nat64_net(dev_net(address->ifa_dev->dev));
	int ret = 0;

	if (!nn || (event != NETDEV_UP && event != NETDEV_DOWN))
		return NOTIFY_DONE;
	mutex_lock(&nn->lock);
	if (nat64_uplink_used(rcu_dereference_protected(nn->snapshot, lockdep_is_held(&nn->lock))))
		ret = nat64_draft_refresh(nn);
	else
		nat64_masquerade_update(nn);
	mutex_unlock(&nn->lock);
	if (ret)
		net_warn_ratelimited(
			"nat64: cannot follow the change of address %pI4: error %d; reload the configuration\n",
			&address->ifa_local, ret);
	return NOTIFY_DONE;
}

static struct notifier_block nat64_uplink_notifier = { .notifier_call = nat64_uplink_event };

int nat64_uplink_init(void)
{
	return register_inetaddr_notifier(&nat64_uplink_notifier);
}

void nat64_uplink_exit(void)
{
	unregister_inetaddr_notifier(&nat64_uplink_notifier);
}
