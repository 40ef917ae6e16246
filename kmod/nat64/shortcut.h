/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * A shortcut is the result of the ordinary path for one direction of an offloaded flow. Nothing invalidates it: each
 * packet validates it against the kernel's conntrack entries and route, the session and the configuration.
 */
#ifndef OSNC_NAT64_SHORTCUT_H
#define OSNC_NAT64_SHORTCUT_H

#include <linux/ip.h>
#include <linux/rhashtable.h>
#include <net/ipv6.h>
#include <net/netfilter/nf_conntrack.h>

#include "kmod/nat64/path.h"

/* A packet as it arrives. Unused bytes are zero. */
struct nat64_shortcut_key {
	union nat64_addr source, destination;
	__be16 source_port, destination_port;
	u16 protocol, family;
} __aligned(8);

struct nat64_shortcut_conntrack {
	struct nf_conn *ct; /* with a reference */
	enum ip_conntrack_dir direction;
};

struct nat64_shortcut {
	struct rhash_head node;
	struct nat64_shortcut_key key;
	struct nat64_map_half result; /* after translation and NAT */
	struct nat64_shortcut_conntrack received, sent;
	struct dst_entry *dst; /* with a reference */
	u32 dst_cookie;
	int in_ifindex, out_ifindex;
	u32 entry_index; /* in the snapshot */
	u64 rules_serial;
	struct nat64_session_handle session;
	u32 used; /* jiffies; the only field that changes */
	struct rcu_head rcu;
};

struct nat64_shortcuts {
	struct rhashtable table;
	struct nat64_net *nn;
	struct delayed_work expiry;
};

/* Both may sleep. No packet may use the table during the second. */
int nat64_shortcuts_init(struct nat64_shortcuts *shortcuts, struct nat64_net *nn);
void nat64_shortcuts_exit(struct nat64_shortcuts *shortcuts);

/* Adds a copy with references of its own. On failure, the flow stays on the ordinary path. Requires RCU. */
void nat64_shortcut_add(struct nat64_shortcuts *shortcuts, const struct nat64_shortcut *wanted);

/* The packet's shortcut, if the kernel still offloads both of its conntrack entries; or NULL. Requires RCU. */
struct nat64_shortcut *nat64_shortcut_find(struct nat64_shortcuts *shortcuts, const struct nat64_flow *flow);

/* Whether a parsed packet is plain TCP data or UDP, which is all that a shortcut carries. */
static inline bool nat64_shortcut_suits(const struct sk_buff *skb, const struct nat64_flow *flow)
{
	const struct nat64_half *outer = &flow->outer;

	if (outer->flags & ~NAT64_F_DF ||
	    outer->l4 != (flow->family == 4 ? sizeof(struct iphdr) : sizeof(struct ipv6hdr)))
		return false;
	if (outer->upper != NAT64_TCP)
		return outer->upper == NAT64_UDP;
	return !(tcp_flag_word(skb->data + outer->l4) & (TCP_FLAG_SYN | TCP_FLAG_FIN | TCP_FLAG_RST));
}

/* The first hooks of PREROUTING. Their private data is a struct nat64_shortcuts. */
nf_hookfn nat64_shortcut_hook4, nat64_shortcut_hook6;

#endif
