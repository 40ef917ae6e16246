/* SPDX-License-Identifier: GPL-2.0-only */
/* The conntrack entries of translated flows. The module does not depend on nf_conntrack, so it calls none of it. */
#ifndef OSNC_NAT64_CONNTRACK_H
#define OSNC_NAT64_CONNTRACK_H

#include <linux/netfilter.h>
#include <linux/skbuff.h>

#include "kmod/nat64/path.h"

/*
 * Confirms the packet's conntrack entry, runs its helper and detaches it. The packet must still be as the IPv6 host
 * sent it; a helper may move its data. Returns false if the packet must be dropped. Requires rcu_read_lock().
 */
bool nat64_conntrack_finish(const struct nat64_pass *pass, struct sk_buff *skb);

/*
 * For transit mode: whether the IPv4 packet's entry, if any, belongs to its session. An entry can outlive its session,
 * and would let the port's next owner pass as established. Such an entry is removed, and the packet must be dropped.
 * family is 6 for a packet from pool4, and 4 for one to pool4 that has passed POSTROUTING.
 */
bool nat64_conntrack_claim(const struct nat64_entry *entry, const struct sk_buff *skb, u8 family);

/* Whether the packet is tracked, and goes in its connection's reply direction. */
bool nat64_conntrack_is_reply(const struct sk_buff *skb);

/* Removes the packet's entry if it has source NAT, so that the flow's next packet meets the current NAT rules. */
void nat64_conntrack_forget_source_nat(const struct sk_buff *skb);

/* Undoes NAT of an IPv4 packet's source address, so that an ICMP error reaches its sender. */
void nat64_conntrack_restore_source(struct sk_buff *skb);

/* If NAT has changed an IPv6 packet other than an ICMP error, puts its former addresses and ports into @half. */
void nat64_conntrack_read_before_nat6(const struct sk_buff *skb, struct nat64_half *half);

/* Whether the entry is a live TCP connection, or UDP with replies, that a flowtable may take. */
bool nat64_conntrack_is_established(const struct nf_conn *ct);

/* Extends such an entry as a packet would have at @time, in jiffies. */
void nat64_conntrack_refresh(struct nf_conn *ct, u32 time);

/* A machine without ingress hooks has no flowtable. */
static inline bool nat64_conntrack_may_offload(void)
{
#ifdef CONFIG_JUMP_LABEL
	return static_key_enabled(&nf_hooks_needed[NFPROTO_NETDEV][NF_NETDEV_INGRESS]);
#else
	return true;
#endif
}

void __nat64_conntrack_forbid_offload(const struct sk_buff *skb);

/* Keeps the packet's flow out of flowtables, which would forward it untranslated. Call it before each forward chain. */
static inline void nat64_conntrack_forbid_offload(const struct sk_buff *skb)
{
	if (nat64_conntrack_may_offload())
		__nat64_conntrack_forbid_offload(skb);
}

/* Undoes that for this packet alone, if it can. After true, the caller must give the packet a route of flowtable.h. */
bool nat64_conntrack_allow_offload(const struct sk_buff *skb);

#endif
