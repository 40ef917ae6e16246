/* SPDX-License-Identifier: GPL-2.0-only */
/* Threaded NAPI. A device's NAPI instances are protected by RTNL, and since 6.14 by the device's own lock as well. */
#ifndef OSNC_KMOD_COMPAT_NAPI_H
#define OSNC_KMOD_COMPAT_NAPI_H

#include <linux/netdevice.h>
#include <linux/version.h>

static inline void compat_napi_lock(struct net_device *dev)
{
#if LINUX_VERSION_CODE >= KERNEL_VERSION(6, 14, 0)
	netdev_lock(dev);
#endif
}

static inline void compat_napi_unlock(struct net_device *dev)
{
#if LINUX_VERSION_CODE >= KERNEL_VERSION(6, 14, 0)
	netdev_unlock(dev);
#endif
}

/* With RTNL held. Since 6.17 dev_set_threaded() takes the device's lock itself. */
static inline int compat_napi_set_threaded(struct net_device *dev, bool threaded)
{
#if LINUX_VERSION_CODE >= KERNEL_VERSION(6, 17, 0)
	return dev_set_threaded(dev, threaded ? NETDEV_NAPI_THREADED_ENABLED : NETDEV_NAPI_THREADED_DISABLED);
#else
	int ret;

	compat_napi_lock(dev);
	ret = dev_set_threaded(dev, threaded);
	compat_napi_unlock(dev);
	return ret;
#endif
}

#endif
