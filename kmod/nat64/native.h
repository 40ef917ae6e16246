/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Native traffic: packets whose destination an instance covers, but which the router delivers without translation
 * (RFC 7915 4.6, 5.6). All functions require rcu_read_lock(). None applies to packets routed into a nat64 device.
 */
#ifndef OSNC_NAT64_NATIVE_H
#define OSNC_NAT64_NATIVE_H

#include <linux/ipv6.h>
#include <linux/percpu.h>

#include "kmod/nat64/path.h"

/* Nonzero while this CPU, with bottom halves disabled, answers a dropped IPv6 packet with an ICMPv6 error. */
DECLARE_PER_CPU(unsigned int, nat64_native_error_depth);

/* A received IPv4 packet whose destination the stateless pass->entry covers only through pool6. */
bool nat64_native_input4(const struct nat64_pass *pass, struct sk_buff *skb);

/* A received IPv6 packet for which pass->entry returned verdict. Call only if nat64_native_possible6(). */
bool nat64_native_input6(const struct nat64_pass *pass, struct sk_buff *skb, enum nat64_verdict verdict);

/* A locally generated IPv6 packet to the pool6 of pass->entry, which returned verdict. */
bool nat64_native_output6(const struct nat64_pass *pass, const struct sk_buff *skb, enum nat64_verdict verdict);

/* Whether conntrack knows this IPv4 packet as part of a flow that the router's own NAT (masquerading) rewrites. */
bool nat64_native_masqueraded(const struct sk_buff *skb);

static inline bool nat64_pool6_contains(const struct nat64_rules *rules, const struct in6_addr *address)
{
	u64 half[2];

	memcpy(half, address, sizeof(half));
	return !(((half[0] & rules->pool6_mask[0]) ^ rules->pool6[0]) |
		 ((half[1] & rules->pool6_mask[1]) ^ rules->pool6[1]));
}

/* Packets of EAMT hosts and of stateful instances skip the route lookup: it would cost more than their translation. */
static inline bool nat64_native_possible6(const struct nat64_pass *pass, const struct sk_buff *skb,
					  enum nat64_verdict verdict)
{
	const struct nat64_rules *rules = pass->entry->rules;

	return rules->mode == OSNC_NAT64_STATELESS &&
	       (verdict != NAT64_OK || nat64_pool6_contains(rules, &ipv6_hdr(skb)->saddr));
}

#endif
