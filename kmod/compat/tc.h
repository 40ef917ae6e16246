/* SPDX-License-Identifier: GPL-2.0-only */
/* Traffic control hooks of a network device. Linux 6.6 replaced the mini qdisc pointers with tcx entries. */
#ifndef OSNC_KMOD_COMPAT_TC_H
#define OSNC_KMOD_COMPAT_TC_H

#include <linux/netdevice.h>

/* Whether @dev has tc filters or tcx programs in this direction. */
static inline bool compat_tc_is_attached(const struct net_device *dev, bool ingress)
{
#if defined(CONFIG_NET_XGRESS)
	return ingress ? data_race(dev->tcx_ingress) : data_race(dev->tcx_egress);
#elif defined(CONFIG_NET_CLS_ACT)
	return ingress ? data_race(dev->miniq_ingress) : data_race(dev->miniq_egress);
#else
	return false;
#endif
}

#endif
