/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * In transit mode, the rules of one family never see the other's firewall mark. A packet to an IPv6 host gets its IPv4
 * mark back after the IPv6 chains, so that a shaper on the LAN sees what it would see for an IPv4 host.
 */
#ifndef OSNC_NAT64_MARK_H
#define OSNC_NAT64_MARK_H

#include <linux/netfilter.h>

#include "kmod/nat64/instance.h"

/* The mark with which a packet enters the other family. The bits that select the instance stay. */
static inline u32 nat64_mark_translate(const struct nat64_rules *rules, u32 mark)
{
	return rules->transit ? mark & rules->mark_mask : mark;
}

/* For a packet that has become IPv6 and has a fresh IP6CB: translates its mark, and saves the old one for the hook. */
void nat64_mark_save(const struct nat64_rules *rules, struct sk_buff *skb);

/* The last hook of IPv6 POSTROUTING. */
nf_hookfn nat64_mark_restore_hook;

#endif
