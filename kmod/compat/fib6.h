/* SPDX-License-Identifier: GPL-2.0-only */
/* Lookups in the IPv6 FIB. ipv6_stub went away when IPv6 stopped being a module. */
#ifndef OSNC_KMOD_COMPAT_FIB6_H
#define OSNC_KMOD_COMPAT_FIB6_H

#include <linux/version.h>
#include <net/ip6_fib.h>
#include <net/ip6_route.h>
#if LINUX_VERSION_CODE < KERNEL_VERSION(7, 1, 0)
#include <net/ipv6_stubs.h>
#endif

/* The FIB entry for a flow with a source address. Requires rcu_read_lock(). */
static inline int compat_fib6_lookup(struct net *net, struct flowi6 *flow, struct fib6_result *result)
{
#if LINUX_VERSION_CODE >= KERNEL_VERSION(7, 1, 0)
	return fib6_lookup(net, 0, flow, result, RT6_LOOKUP_F_HAS_SADDR);
#else
	return ipv6_stub->fib6_lookup(net, 0, flow, result, RT6_LOOKUP_F_HAS_SADDR);
#endif
}

#endif
