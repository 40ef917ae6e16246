/* SPDX-License-Identifier: GPL-2.0-only */
/* Route lookups. */
#ifndef OSNC_KMOD_COMPAT_ROUTE_H
#define OSNC_KMOD_COMPAT_ROUTE_H

#include <linux/netfilter_ipv6.h>
#include <linux/version.h>
#include <net/inet_dscp.h>
#include <net/ip6_route.h>
#include <net/route.h>

/*
 * ip_route_input_noref() takes a type of service or a dscp_t, by the stable release: 6.12's changed under way, and no version tells it. Both are an octet to
 * the compiler; only sparse sees two types, so it is shown neither.
 */
static inline int compat_ip_route_input_noref(struct sk_buff *skb, __be32 destination, __be32 source, u8 tos,
					      struct net_device *dev)
{
#if LINUX_VERSION_CODE >= KERNEL_VERSION(6, 13, 0)
	/* The result is a drop reason. */
	return ip_route_input_noref(skb, destination, source, inet_dsfield_to_dscp(tos), dev) ? -EINVAL : 0;
#else
	int (*const input)(struct sk_buff *, __be32, __be32, u8, struct net_device *) = (void *)ip_route_input_noref;

	return input(skb, destination, source, tos & INET_DSCP_MASK, dev);
#endif
}

/* The indirection through nf_ipv6_ops went away when IPv6 stopped being a module. */
static inline void compat_ip6_route_input(struct sk_buff *skb)
{
#if LINUX_VERSION_CODE >= KERNEL_VERSION(7, 1, 0)
	ip6_route_input(skb);
#else
	nf_get_ipv6_ops()->route_input(skb);
#endif
}

/* Newer kernels have a dscp_t in place of flowi4_tos, and no longer clear its ECN bits. */
#ifdef flowi4_dscp
#define COMPAT_FLOWI4_INIT_TOS(tos) .flowi4_dscp = inet_dsfield_to_dscp(tos)
#define compat_flowi4_tos(flow) inet_dscp_to_dsfield((flow)->flowi4_dscp)
#else
#define COMPAT_FLOWI4_INIT_TOS(tos) .flowi4_tos = (tos)
#define compat_flowi4_tos(flow) ((flow)->flowi4_tos)
#endif

#endif
