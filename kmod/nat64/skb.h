/* SPDX-License-Identifier: GPL-2.0-only */
/* Between the stack's packet and the core's. skb->data is at the IP header throughout. */
#ifndef OSNC_NAT64_SKB_H
#define OSNC_NAT64_SKB_H

#include <linux/if_arp.h>
#include <linux/ip.h>
#include <linux/ipv6.h>
#include <linux/skbuff.h>
#include <linux/tcp.h>
#include <linux/udp.h>
#include <net/ip.h>

#include "kmod/nat64/core/core.h"

/*
 * What a hook leaves in skb->cb for what comes after other people's hooks: behind the IP layer's own part, in front of GSO's (at octet 32).
 */
struct nat64_cb {
	union {
		struct inet_skb_parm h4;
		struct inet6_skb_parm h6;
		/*
		 * opening.c borrows the offsets of extension headers in h6. Only local delivery reads them, and they
		 * survive both reassembly and segmentation.
		 */
		struct {
			int iif;
			u32 mark;
			int out_ifindex;
			bool is_pending;
		} from6;
	};
	u32 instance_id;
	union {
		/* of an IPv6 fragment, what its datagram's first one told: fragment.c */
		struct {
			__be16 source_port;
			union {
				__be16 destination_port;
				u16 total;
			};
		};
		int ifindex; /* of the input device of an IPv4 packet: transit.c */
		u32 mark4;   /* of a packet that was IPv4: mark.c */
	};
};

#define NAT64_CB(skb) ((struct nat64_cb *)(skb)->cb)
/* In IP6CB(skb)->flags and IPCB(skb)->flags, where the kernel uses bits up to 1 << 11: it came out of a translator. */
#define NAT64_CB_TRANSLATED (1 << 15)
/* There too: it was routed into a device of ours. */
#define NAT64_CB_DEVICE (1 << 14)
/* In IPCB(skb)->flags: the OUTPUT chains see the device of its IPv6 host. */
#define NAT64_CB_HOST_OUTPUT (1 << 13)
/* In IP6CB(skb)->flags: mark.c has saved the IPv4 mark. */
#define NAT64_CB_MARK_SAVED (1 << 13)
/* In IP6CB(skb)->flags of a packet that was IPv4: opening.c has yet to create its session. */
#define NAT64_CB_OPENING (1 << 12)
/* In the flags of a packet that has yet to be translated: it has been counted as a miss of the fast path. */
#define NAT64_CB_MISSED (1 << 12)

/* Kinds of GSO packets whose one header says all; what flips or stays with the family. */
#define NAT64_GSO_KEPT \
	(SKB_GSO_TCPV4 | SKB_GSO_TCPV6 | SKB_GSO_UDP_L4 | SKB_GSO_TCP_ECN | SKB_GSO_TCP_FIXEDID | SKB_GSO_DODGY)

/* Whether a received packet still has its Ethernet header. */
static inline bool nat64_skb_has_ethernet(const struct sk_buff *skb)
{
	return skb->dev->type == ARPHRD_ETHER && skb_mac_header_was_set(skb) && skb_mac_header_len(skb) == ETH_HLEN;
}

/* The skb as the core sees it. */
static inline void nat64_skb_packet(struct sk_buff *skb, struct nat64_packet *packet)
{
	packet->data = skb->data;
	packet->headroom = skb_headroom(skb);
	packet->linear = skb_headlen(skb);
	packet->len = skb->len;
	packet->sum = skb->ip_summed == CHECKSUM_PARTIAL ? NAT64_SUM_PARTIAL : NAT64_SUM_FULL;
}

/* The slow path of nat64_skb_parse(). verdict is the result for the linear part. */
enum nat64_verdict nat64_skb_parse_nonlinear(struct sk_buff *skb, u8 family, struct nat64_packet *packet,
					     struct nat64_flow *flow, enum nat64_verdict verdict);

/* nat64_parse(), with what the core must see pulled into the linear part. */
static __always_inline enum nat64_verdict nat64_skb_parse(struct sk_buff *skb, u8 family, struct nat64_packet *packet,
							  struct nat64_flow *flow)
{
	enum nat64_verdict verdict;

	nat64_skb_packet(skb, packet);
	verdict = nat64_parse(packet, family, flow);
	return skb_is_nonlinear(skb) ? nat64_skb_parse_nonlinear(skb, family, packet, flow, verdict) : verdict;
}

/*
 * Whether only its segments can be translated: too long for the other family's length field, or segments of a kind that carry headers of their own.
 * growth is what the IP header gains (negative: loses).
 */
static __always_inline bool nat64_skb_must_segment(const struct sk_buff *skb, int growth)
{
	return skb_is_gso(skb) && ((skb_shinfo(skb)->gso_type & ~NAT64_GSO_KEPT) || (int)skb->len + growth > 0xffff);
}

/* The segments as a list, as for a device with these features; skb is gone. ERR_PTR: it was freed. */
struct sk_buff *nat64_skb_segment(struct sk_buff *skb, netdev_features_t features);

/* Octets of the packet, or of one segment of a GSO packet, once header octets stand in place of what is in front of the upper layer. */
static __always_inline unsigned int nat64_skb_wire_length(const struct sk_buff *skb, const struct nat64_flow *flow,
							  unsigned int header)
{
	unsigned int upper = sizeof(struct udphdr);

	if (likely(!skb_is_gso(skb)))
		return header + skb->len - flow->outer.l4;
	if (flow->outer.upper == NAT64_TCP)
		upper = 4 * ((const struct tcphdr *)(skb->data + flow->outer.l4))->doff;
	return header + upper + skb_shinfo(skb)->gso_size;
}

/* The slow path of nat64_skb_writable(). need is the headroom. */
bool nat64_skb_make_writable(struct sk_buff *skb, const struct nat64_flow *flow, unsigned int need);

/* Makes what the core rewrites ours alone, with growth octets in front of it and reserve more for what the device puts there. False: no memory. */
static __always_inline bool nat64_skb_writable(struct sk_buff *skb, const struct nat64_flow *flow, unsigned int growth,
					       unsigned int reserve)
{
	if (likely(skb->ip_summed != CHECKSUM_PARTIAL && !skb_cloned(skb) && skb_headroom(skb) >= growth + reserve))
		return true;
	return nat64_skb_make_writable(skb, flow, growth + reserve);
}

/* Takes over what the core made of the packet. protocol is the new one; the MAC header is gone. */
void nat64_skb_apply(struct sk_buff *skb, const struct nat64_packet *packet, __be16 protocol);

/*
 * Cuts an IPv6 packet that begins with IPv6 header and fragment header into fragments of at most limit octets (but 8 of payload at least), onto list; skb is gone.
 * 0 or -ENOMEM (list empty then). Source: RFC 8200 4.5.
 */
int nat64_skb_fragment6(struct sk_buff *skb, unsigned int limit, unsigned int reserve, struct sk_buff_head *list);

#endif
