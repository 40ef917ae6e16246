/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * A packet's way through the translator, once a filter let it in: find the instance, look at all that may refuse it, then rewrite and send it on.
 * Called under rcu_read_lock(). All return a netfilter verdict: NF_ACCEPT leaves the packet to the stack as it came, NF_STOLEN is everything else.
 */
#ifndef OSNC_NAT64_PATH_H
#define OSNC_NAT64_PATH_H

#include <linux/netfilter.h>
#include <linux/tcp.h>
#include <net/ip6_fib.h>
#include <net/route.h>

#include "kmod/nat64/device.h"
#include "kmod/nat64/error.h"
#include "kmod/nat64/mapping.h"
#include "kmod/nat64/namespace.h"

struct nat64_pass {
	struct net *net;
	struct net_device *in; /* of what the host itself sends: the one that IPv6 would have it leave by */
	struct sock *sk;       /* its sender, or NULL */
	bool local;            /* the host sends it */
	bool device;           /* it was routed into in, a device of ours: the stack forwarded it, and will once more */
	bool peek;             /* the IPv6 forward chain is still ahead, so the session table must not change */
	u8 credit;             /* what its flow's hop limit was given back, so that it falls by one, not two */
	unsigned int mtu4;     /* of the IPv4 route, once a packet from IPv6 has one */
	const struct nat64_entry *entry;
	struct sk_buff *followers; /* with peek: held fragments, which must not overtake this one */
	struct nat64_fault fault;
	struct nat64_packet packet;
	struct nat64_flow flow;
	struct nat64_map map;
};

/* The ways in: a packet that one of these entries may want. state has net, in and sk (of the host's own: out). */
typedef unsigned int nat64_path_fn(const struct nat64_snapshot *snapshot, const struct nat64_span *span,
				   struct sk_buff *skb, const struct nf_hook_state *state);

/* All of a pass that is not filled on the way: the rest, some hundred octets, is not cleared for nothing. */
static inline void nat64_pass_begin(struct nat64_pass *pass, struct net *net, struct net_device *in)
{
	pass->net = net;
	pass->in = in;
	pass->sk = NULL;
	pass->local = false;
	pass->device = false;
	pass->peek = false;
	pass->credit = 0;
	pass->entry = NULL;
	pass->fault = (struct nat64_fault){ 0 };
	pass->map.hairpin = pass->map.embedded = pass->map.pending = 0;
	pass->map.way = NULL;
}

/* The first entry of the span that has a word to say about the packet, in pass->entry: its verdict. NAT64_NOT_OURS: none has. */
enum nat64_verdict nat64_path_find6(const struct nat64_snapshot *snapshot, const struct nat64_span *span,
				    struct sk_buff *skb, struct nat64_pass *pass);
enum nat64_verdict nat64_path_find4(const struct nat64_snapshot *snapshot, const struct nat64_span *span,
				    struct sk_buff *skb, struct nat64_pass *pass);
/* Whether the rules cover the packet's destination. */
bool nat64_path_covers(const struct nat64_rules *rules, const struct sk_buff *skb, u8 family);
/*
 * A pool4 address may be the router's own: whether what came to this of a packet to it is the router's: nothing is mapped there, or it cannot be carried. The
 * flow is looked at for NAT64_SYN_HELD only.
 */
bool nat64_path_is_hosts(struct net *net, const struct net_device *in, const struct nat64_rules *rules,
			 const struct nat64_flow *flow, __be32 destination, enum nat64_verdict verdict);
/* The instance with this number; NULL: it is gone. */
const struct nat64_entry *nat64_path_entry(const struct nat64_snapshot *snapshot, u32 id);
/* Counts, traces, tells the sender, frees (but NAT64_FRAGMENT_HELD, which is not ours any more): NF_STOLEN. */
unsigned int nat64_path_refuse(struct nat64_pass *pass, struct sk_buff *skb, u8 family, enum nat64_verdict verdict);
/* The way in of a packet from elsewhere, by a device of ours or not. */
nat64_path_fn *nat64_path_again(bool device, u8 family);
/* The whole way again for each segment of a GSO packet. */
unsigned int nat64_path_segments(const struct nat64_snapshot *snapshot, const struct nat64_span *span,
				 struct sk_buff *skb, u8 family, struct nat64_pass *pass);

/* Whether the packet is a SYN whose MSS the instance clamps. The parser has seen that the TCP header is linear. */
static inline bool nat64_path_clamps(const struct nat64_pass *pass)
{
	const struct tcphdr *tcp = (const void *)(pass->packet.data + pass->flow.outer.l4);

	return pass->flow.outer.upper == NAT64_TCP && unlikely(tcp->syn) && pass->entry->rules->mss_clamp;
}

/* The MSS that both sides of a TCP connection can use: mtu6 and mtu4 are those of the way out and back. */
void nat64_path_clamp(struct nat64_pass *pass, unsigned int mtu6, unsigned int mtu4);

/* Once, before the first packet. */
void nat64_path64_init(void);

/* An IPv6 packet in PREROUTING, one that the host itself sends, in LOCAL_OUT, and an IPv4 packet in PREROUTING. */
nat64_path_fn nat64_path64, nat64_path64_local, nat64_path46;
/* Packets that were routed into a device of ours, which is state->in; one entry. NF_STOLEN. */
nat64_path_fn nat64_path64_device, nat64_path46_device;

/* The output device that the IPv6 forward chain sees for a mapped packet with this route, which is NULL for a hairpin. */
struct net_device *nat64_path64_output(const struct nat64_pass *pass, const struct rtable *route);

/* Only rewrites a whole, writable IPv6 packet that is forwarded. False leaves it unchanged. */
bool nat64_path64_rewrite(struct nat64_pass *pass, struct sk_buff *skb);

/* Whether the route ends at the host. A tunnel or a point-to-point link needs no gateway to lead further. */
static inline bool nat64_path46_is_on_link(const struct dst_entry *dst)
{
	if (((const struct rt6_info *)dst)->rt6i_flags & RTF_GATEWAY || dst->lwtstate)
		return false;
	return !(dst->dev->flags & (IFF_POINTOPOINT | IFF_NOARP));
}

/* The longest IPv6 packet into which an IPv4 packet without DF is translated, on a route with this MTU. */
static inline unsigned int nat64_path46_fragment_size(const struct nat64_rules *rules, const struct dst_entry *dst,
						      unsigned int mtu)
{
	if (rules->on_link_mtu && nat64_path46_is_on_link(dst))
		return mtu;
	return min_t(unsigned int, mtu, rules->lowest_ipv6_mtu);
}

/* An IPv4 packet for a transit instance, from skb->dev, that has passed IPv4's chains. Takes the packet over. */
void nat64_path46_transit(const struct nat64_snapshot *snapshot, const struct nat64_entry *entry, struct sk_buff *skb);

/* The stack takes one off the hop limit in front of a device of ours and one behind. A way that leads into such a device again costs: a loop has to end. */
static inline void nat64_path_credit(struct nat64_pass *pass, const struct net_device *out)
{
	if (unlikely(pass->device) && pass->flow.outer.ttl < 255 && !nat64_device_is(out)) {
		pass->credit = 1;
		pass->flow.outer.ttl++;
	}
}

/* Takes a packet that was just made IPv4 back to IPv6 (RFC 7757 section 4); pass->entry is the instance. NF_ACCEPT: it is for the router itself, and stays the caller's. */
unsigned int nat64_path_hairpin(struct nat64_pass *pass, struct sk_buff *skb);

#endif
