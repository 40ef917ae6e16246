// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/spine/device.h"

#include <linux/etherdevice.h>
#include <linux/ethtool.h>
#include <linux/hashtable.h>
#include <linux/if_arp.h>
#include <linux/module.h>
#include <net/rtnetlink.h>

#include "kmod/compat/link.h"
#include "kmod/compat/netdevice.h"
#include "kmod/spine/cpu.h"
#include "kmod/spine/datagram.h"
#include "kmod/spine/endpoint.h"
#include "kmod/spine/entry.h"
#include "kmod/spine/fallback.h"
#include "kmod/spine/generic.h"
#include "kmod/spine/handle.h"
#include "kmod/spine/install.h"
#include "kmod/spine/loader.h"
#include "kmod/spine/lower.h"
#include "kmod/spine/stack.h"

#define BITS 6
#define QUEUES_MIN 64 /* that a device has room for */

DEFINE_MUTEX(spine_lock);
u32 spine_generation = 1;
static DEFINE_HASHTABLE(by_lower, BITS);

/* ---- sets ------------------------------------------------------------------------------------------------------ */

struct spine_device *spine_device_find(const struct net_device *lower)
{
	struct spine_device *device;

	hash_for_each_possible_rcu(by_lower, device, node, (unsigned long)lower,
				   lockdep_is_held(&spine_lock)) if (device->lower == lower) return device;
	return NULL;
}

int spine_device_each(int (*visit)(struct spine_device *device, void *data), void *data)
{
	struct spine_device *device;
	int bucket, ret;

	hash_for_each(by_lower, bucket, device, node)
	{
		ret = visit(device, data);
		if (ret)
			return ret;
	}
	return 0;
}

void spine_device_set(struct spine_device *device, struct spine_set *set)
{
	struct spine_set *old = spine_device_current(device);

	spine_generation++;
	rcu_assign_pointer(device->set, set);
	if (old)
		kfree_rcu(old, rcu);
}

/* ---- the device ------------------------------------------------------------------------------------------------ */

static int init(struct net_device *dev)
{
	dev->tstats = netdev_alloc_pcpu_stats(struct pcpu_sw_netstats);
	return dev->tstats ? 0 : -ENOMEM;
}

static void destroy(struct net_device *dev)
{
	free_percpu(dev->tstats);
}

/* What the host sends by it leaves by the device below. */
static netdev_tx_t transmit(struct sk_buff *skb, struct net_device *dev)
{
	const struct spine_device *device = netdev_priv(dev);
	const unsigned int length = skb->len;

	/* An AF_XDP socket leaves these unset, and the lower device's taps and classifiers need them. */
	if (!skb->protocol && pskb_may_pull(skb, ETH_HLEN)) {
		skb_reset_mac_header(skb);
		skb_set_network_header(skb, ETH_HLEN);
		skb->protocol = eth_hdr(skb)->h_proto;
	}
	skb->dev = device->lower;
	if (dev_queue_xmit(skb) == NET_XMIT_SUCCESS)
		dev_sw_netstats_tx_add(dev, 1, length);
	else
		dev_core_stats_tx_dropped_inc(dev);
	return NETDEV_TX_OK;
}

static int get_lower(const struct net_device *dev)
{
	const struct spine_device *device = netdev_priv(dev);

	return device->lower->ifindex;
}

static int change_program(struct net_device *dev, struct netdev_bpf *change)
{
	struct spine_device *device = netdev_priv(dev);
	int ret;

	if (change->command != XDP_SETUP_PROG)
		return -EINVAL;
	spine_generic_update(device);
	/* Locked first, so that the link that the installation finds cannot be released meanwhile. */
	if (change->prog)
		spine_entry_update(device, true);
	ret = spine_install_program(device, change->prog, change->extack);
	if (ret)
		spine_entry_update(device, dev_xdp_prog_count(dev));
	else
		spine_entry_update(device, change->prog);
	return ret;
}

static netdev_features_t features_fix(struct net_device *dev, netdev_features_t features)
{
	spine_generic_attach(netdev_priv(dev));
	return features;
}

/* Frames that programs on other devices redirect to this one, which the sender has found up. */
static int transmit_frames(struct net_device *dev, int count, struct xdp_frame **frames, u32 flags)
{
	const struct spine_device *device = netdev_priv(dev);
	const struct net_device_ops *below = device->lower->netdev_ops;

	return below->ndo_xdp_xmit && netif_running(device->lower)
		       ? below->ndo_xdp_xmit(device->lower, count, frames, flags)
		       : -ENETDOWN;
}

static const struct net_device_ops operations = {
	.ndo_init = init,
	.ndo_start_xmit = transmit,
	.ndo_bpf = change_program,
	.ndo_fix_features = features_fix,
	.ndo_xdp_xmit = transmit_frames,
	.ndo_get_stats64 = dev_get_tstats64,
	.ndo_get_iflink = get_lower,
	.ndo_validate_addr = eth_validate_addr,
};

static unsigned int queues_max(void)
{
	return max_t(unsigned int, QUEUES_MIN, num_possible_cpus());
}

/* An AF_XDP socket of this device gets the packets of the lower device's queue with the same number. */
static int queues_follow(const struct spine_device *device)
{
	struct net_device *dev = device->dev;
	const unsigned int count = device->lower->real_num_rx_queues;

	return netif_set_real_num_queues(dev, min(count, dev->num_tx_queues), min(count, dev->num_rx_queues));
}

/* libxdp sizes its map of sockets by this. */
static void channels_get(struct net_device *dev, struct ethtool_channels *channels)
{
	channels->max_rx = dev->real_num_rx_queues;
	channels->rx_count = dev->real_num_rx_queues;
	channels->max_tx = dev->real_num_tx_queues;
	channels->tx_count = dev->real_num_tx_queues;
}

static const struct ethtool_ops ethtool_operations = { .get_channels = channels_get };

static bool is_ours(const struct net_device *dev)
{
	return dev->netdev_ops == &operations;
}

struct spine_device *spine_device_get(struct net *net, u32 index, struct netlink_ext_ack *extack)
{
	struct spine_device *device = NULL;
	struct net_device *dev;

	/* one that is in the table stays there as long as the lock is held: removal takes it out first */
	rcu_read_lock();
	dev = dev_get_by_index_rcu(net, index);
	if (dev && is_ours(dev))
		device = netdev_priv(dev);
	if (device && spine_device_find(device->lower) != device)
		device = NULL;
	rcu_read_unlock();
	if (!device)
		NL_SET_ERR_MSG(extack, "device: no spine device has this index");
	return device;
}

static const struct device_type spine_device_type = { .name = OSNC_SPINE_LINK_KIND };

static void setup(struct net_device *dev)
{
	ether_setup(dev);
	SET_NETDEV_DEVTYPE(dev, &spine_device_type);
	dev->netdev_ops = &operations;
	dev->ethtool_ops = &ethtool_operations;
	dev->priv_flags |= IFF_NO_QUEUE;
	dev->priv_flags &= ~IFF_TX_SKB_SHARING;
	compat_netdev_lockless(dev);
	compat_netdev_xdp(dev);
	dev->needs_free_netdev = true;
	dev->priv_destructor = destroy;
}

/* ---- rtnetlink ------------------------------------------------------------------------------------------------- */

static const struct nla_policy policy[OSNC_SPINE_LINK_MAX + 1] = {
	[OSNC_SPINE_LINK_LIMIT] = NLA_POLICY_RANGE(NLA_U32, 1, OSNC_SPINE_EXTENSIONS_MAX),
	[OSNC_SPINE_LINK_COUNT] = { .type = NLA_REJECT },
	[OSNC_SPINE_LINK_PORT] = { .type = NLA_U16 },
	[OSNC_SPINE_LINK_STACK] = { .type = NLA_REJECT },
	[OSNC_SPINE_LINK_CPU] = { .type = NLA_U32 },
	[OSNC_SPINE_LINK_RUNS_GENERIC] = { .type = NLA_REJECT },
	[OSNC_SPINE_LINK_YIELD] = { .type = NLA_REJECT },
	[OSNC_SPINE_LINK_READS_INDEX] = { .type = NLA_REJECT },
	[OSNC_SPINE_LINK_FALLBACK] = { .type = NLA_REJECT },
	[OSNC_SPINE_LINK_LOCK] = NLA_POLICY_MAX(NLA_U32, 1),
};

static int check_lower(struct net_device *lower, struct netlink_ext_ack *extack)
{
	if (!lower) {
		NL_SET_ERR_MSG(extack, "link: lower device not found");
		return -ENODEV;
	}
	if (is_ours(lower)) {
		NL_SET_ERR_MSG(extack, "link: the lower device must not be a spine device");
		return -ELOOP;
	}
	if (lower->type != ARPHRD_ETHER) {
		NL_SET_ERR_MSG(extack, "link: not an Ethernet device");
		return -EINVAL;
	}
	return 0;
}

/* Into the table: from here on packets and installers find it. */
static int enter(struct spine_device *device, struct netlink_ext_ack *extack)
{
	int ret = 0;

	mutex_lock(&spine_lock);
	if (spine_device_find(device->lower)) {
		NL_SET_ERR_MSG(extack, "link: the lower device already has a spine device");
		ret = -EBUSY;
	} else {
		spine_generation++;
		hash_add_rcu(by_lower, &device->node, (unsigned long)device->lower);
	}
	mutex_unlock(&spine_lock);
	return ret;
}

static void leave(struct spine_device *device)
{
	struct spine_set *set;
	u32 i;

	mutex_lock(&spine_lock);
	spine_generation++;
	/* while the device is still found: its own extensions' ticks and ends may call each other, too */
	set = rcu_dereference_protected(device->set, lockdep_is_held(&spine_lock));
	for (i = 0; set && i < set->count; i++)
		spine_handle_follow(set->extension[i], NULL);
	/* out of sight: only packets that are under way now may still have them */
	hash_del_rcu(&device->node);
	RCU_INIT_POINTER(device->set, NULL);
	for (i = 0; set && i < set->count; i++)
		spine_extension_end(set->extension[i]);
	if (set)
		kfree_rcu(set, rcu);
	spine_handle_forget(device);
	spine_endpoint_forget(device);
	mutex_unlock(&spine_lock);
}

static int listen(struct spine_device *device, struct nlattr *data[], struct netlink_ext_ack *extack)
{
	if (!data || !data[OSNC_SPINE_LINK_PORT])
		return 0;
	return spine_datagram_listen(device, nla_get_u16(data[OSNC_SPINE_LINK_PORT]), extack);
}

static int spine_device_configure(struct spine_device *device, struct nlattr *data[], struct netlink_ext_ack *extack)
{
	int ret = 0;

	if (data && data[OSNC_SPINE_LINK_CPU])
		ret = spine_cpu_start(device, nla_get_u32(data[OSNC_SPINE_LINK_CPU]), extack);
	return ret ?: listen(device, data, extack);
}

static int new_link(struct net *source, struct net_device *dev, struct nlattr *tb[], struct nlattr *data[],
		    struct netlink_ext_ack *extack)
{
	struct spine_device *device = netdev_priv(dev);
	struct net_device *lower;
	int ret;

	if (!tb[IFLA_LINK]) {
		NL_SET_ERR_MSG(extack, "link: the lower device is missing");
		return -EINVAL;
	}
	lower = __dev_get_by_index(source, nla_get_u32(tb[IFLA_LINK]));
	ret = check_lower(lower, extack);
	if (ret)
		return ret;
	device->dev = dev;
	device->lower = lower;
	spine_cpu_init(device);
	spine_generic_init(device);
	spin_lock_init(&device->socket_lock);
	device->limit = data && data[OSNC_SPINE_LINK_LIMIT] ? nla_get_u32(data[OSNC_SPINE_LINK_LIMIT])
							    : OSNC_SPINE_EXTENSIONS_MAX;
	if (!tb[IFLA_ADDRESS]) {
		eth_hw_addr_inherit(dev, lower);
		/* As for a VLAN: network managers would configure a device with the NIC's permanent address as the NIC. */
		dev->addr_assign_type = NET_ADDR_STOLEN;
	}
	if (!tb[IFLA_MTU])
		dev->mtu = lower->mtu;
	dev->needed_headroom = lower->needed_headroom;
	ret = queues_follow(device);
	if (!ret)
		ret = register_netdevice(dev);
	if (ret)
		return ret;
	ret = netdev_upper_dev_link(lower, dev, extack);
	if (ret)
		goto unregister;
	ret = enter(device, extack);
	if (ret)
		goto unlink;
	ret = spine_device_configure(device, data, extack);
	if (ret)
		goto leave;
	netif_stacked_transfer_operstate(lower, dev);
	return 0;
leave:
	leave(device);
	spine_cpu_stop(device);
unlink:
	netdev_upper_dev_unlink(lower, dev);
unregister:
	unregister_netdevice(dev);
	return ret;
}

COMPAT_DEFINE_NEWLINK(spine_newlink, new_link)

static void delete_link(struct net_device *dev, struct list_head *head)
{
	struct spine_device *device = netdev_priv(dev);

	spine_generic_exit(device);
	spine_entry_exit(device);
	spine_datagram_listen(device, 0, NULL);
	leave(device);
	spine_cpu_stop(device);
	unregister_netdevice_queue(dev, head);
	netdev_upper_dev_unlink(device->lower, dev);
}

static int change_link(struct net_device *dev, struct nlattr *tb[], struct nlattr *data[],
		       struct netlink_ext_ack *extack)
{
	struct spine_device *device = netdev_priv(dev);
	const struct spine_set *set;
	int ret = 0;

	if (data && data[OSNC_SPINE_LINK_LOCK]) {
		ret = spine_entry_request_lock(device, nla_get_u32(data[OSNC_SPINE_LINK_LOCK]), extack);
		if (ret)
			return ret;
	}
	if (!data || !data[OSNC_SPINE_LINK_LIMIT])
		return spine_device_configure(device, data, extack);
	mutex_lock(&spine_lock);
	set = spine_device_current(device);
	if (set && set->count > nla_get_u32(data[OSNC_SPINE_LINK_LIMIT])) {
		NL_SET_ERR_MSG(extack, "limit: less than the number of installed extensions");
		ret = -EBUSY;
	} else {
		WRITE_ONCE(device->limit, nla_get_u32(data[OSNC_SPINE_LINK_LIMIT]));
	}
	mutex_unlock(&spine_lock);
	return ret ?: spine_device_configure(device, data, extack);
}

static size_t link_size(const struct net_device *dev)
{
	return 6 * nla_total_size(sizeof(u32)) + nla_total_size(sizeof(u16)) + 3 * nla_total_size(0);
}

static int put_link(struct sk_buff *message, const struct net_device *dev)
{
	const struct spine_device *device = netdev_priv(dev);
	const struct spine_set *set;
	u32 count;

	rcu_read_lock();
	set = rcu_dereference(device->set);
	count = set ? set->count : 0;
	rcu_read_unlock();
	if (nla_put_u32(message, OSNC_SPINE_LINK_LIMIT, READ_ONCE(device->limit)) ||
	    nla_put_u32(message, OSNC_SPINE_LINK_COUNT, count) ||
	    nla_put_u16(message, OSNC_SPINE_LINK_PORT, READ_ONCE(device->port)) ||
	    nla_put_u32(message, OSNC_SPINE_LINK_STACK, spine_stack_query(device->lower)) ||
	    nla_put_u32(message, OSNC_SPINE_LINK_LOCK, READ_ONCE(device->entry.is_requested)) ||
	    nla_put_u32(message, OSNC_SPINE_LINK_YIELD, OSNC_SPINE_YIELD_FEATURES) ||
	    (device->cpu >= 0 && nla_put_u32(message, OSNC_SPINE_LINK_CPU, device->cpu)))
		return -EMSGSIZE;
	if (spine_loader_has_index_reader(device) && nla_put_flag(message, OSNC_SPINE_LINK_READS_INDEX))
		return -EMSGSIZE;
	if (spine_fallback_is_running(device) && nla_put_flag(message, OSNC_SPINE_LINK_FALLBACK))
		return -EMSGSIZE;
	if (spine_generic_is_running(device))
		return nla_put_flag(message, OSNC_SPINE_LINK_RUNS_GENERIC);
	return 0;
}

static struct net *link_net(const struct net_device *dev)
{
	const struct spine_device *device = netdev_priv(dev);

	return dev_net(device->lower);
}

static struct rtnl_link_ops links __read_mostly = {
	.kind = OSNC_SPINE_LINK_KIND,
	.maxtype = OSNC_SPINE_LINK_MAX,
	.policy = policy,
	.priv_size = sizeof(struct spine_device),
	.setup = setup,
	.newlink = spine_newlink,
	.changelink = change_link,
	.dellink = delete_link,
	.get_size = link_size,
	.fill_info = put_link,
	.get_link_net = link_net,
	.get_num_rx_queues = queues_max,
	.get_num_tx_queues = queues_max,
};

/* A device goes with that below it, also when that moves to another namespace. */
static int on_event(struct notifier_block *block, unsigned long event, void *data)
{
	struct net_device *lower = netdev_notifier_info_to_dev(data);
	struct spine_device *device;
	LIST_HEAD(gone);

	mutex_lock(&spine_lock);
	device = spine_device_find(lower);
	/* Any spine device may now be above a banned device, or no longer. */
	if ((event == NETDEV_CHANGEUPPER || event == NETDEV_CHANGENAME) && spine_lower_is_mediated())
		spine_install_renew_all();
	mutex_unlock(&spine_lock);
	if (!device)
		return NOTIFY_DONE;
	switch (event) {
	case NETDEV_UNREGISTER:
		delete_link(device->dev, &gone);
		unregister_netdevice_many(&gone);
		break;
	case NETDEV_UP:
	case NETDEV_DOWN:
	case NETDEV_CHANGE:
		netif_stacked_transfer_operstate(lower, device->dev);
		fallthrough;
	case NETDEV_FEAT_CHANGE:
		queues_follow(device);
		spine_cpu_repin(device);
		break;
	}
	return NOTIFY_DONE;
}

static struct notifier_block events = { .notifier_call = on_event };

int spine_device_register(void)
{
	int ret = register_netdevice_notifier(&events);

	if (ret)
		return ret;
	ret = rtnl_link_register(&links);
	if (ret)
		unregister_netdevice_notifier(&events);
	return ret;
}

void spine_device_unregister(void)
{
	rtnl_link_unregister(&links);
	unregister_netdevice_notifier(&events);
	spine_cpu_exit();
}

MODULE_ALIAS_RTNL_LINK("spine");
