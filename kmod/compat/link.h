/* SPDX-License-Identifier: GPL-2.0-only */
/* rtnl_link_ops.newlink takes its arguments in a structure since 6.15. */
#ifndef OSNC_KMOD_COMPAT_LINK_H
#define OSNC_KMOD_COMPAT_LINK_H

#include <linux/version.h>
#include <net/rtnetlink.h>

/* Defines the callback name, which calls a function with the arguments of the older kernels. */
#if LINUX_VERSION_CODE >= KERNEL_VERSION(6, 15, 0)
#define COMPAT_DEFINE_NEWLINK(name, function) \
	static int name(struct net_device *dev, struct rtnl_newlink_params *params, struct netlink_ext_ack *extack) \
	{ \
		return function(rtnl_newlink_link_net(params), dev, params->tb, params->data, extack); \
	}
#else
#define COMPAT_DEFINE_NEWLINK(name, function) \
	static int name(struct net *net, struct net_device *dev, struct nlattr *tb[], struct nlattr *data[], \
			struct netlink_ext_ack *extack) \
	{ \
		return function(net, dev, tb, data, extack); \
	}
#endif

#endif
