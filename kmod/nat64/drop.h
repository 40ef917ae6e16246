/* SPDX-License-Identifier: GPL-2.0-only */
/* Drops in the kernel's terms, for dropwatch and pwru. A module cannot add reasons of its own. */
#ifndef OSNC_NAT64_DROP_H
#define OSNC_NAT64_DROP_H

#include <linux/skbuff.h>

#include "kmod/nat64/core/verdict.h"

/* The reason that the stack gives a like packet. */
static inline enum skb_drop_reason nat64_drop_reason(enum nat64_verdict verdict)
{
	switch (verdict) {
	case NAT64_TRUNCATED:
	case NAT64_TINY_FRAGMENT:
	case NAT64_BAD_L4:
		return SKB_DROP_REASON_HDR_TRUNC;
	case NAT64_BAD_VERSION:
	case NAT64_BAD_HEADER_LENGTH:
	case NAT64_BAD_TOTAL_LENGTH:
	case NAT64_BAD_CHAIN:
	case NAT64_BAD_FRAGMENT:
	case NAT64_SOURCE_ROUTE:
	case NAT64_HOP_LIMIT:
		return SKB_DROP_REASON_IP_INHDR;
	case NAT64_NO_NEXT_HEADER:
	case NAT64_UNKNOWN_L4:
		return SKB_DROP_REASON_IP_NOPROTO;
	case NAT64_ICMP_FRAGMENT:
	case NAT64_ICMP_TYPE:
	case NAT64_ICMP_INNER:
	case NAT64_ICMP_INNER_ERROR:
	case NAT64_ICMP_EXTENSION:
		return SKB_DROP_REASON_UNHANDLED_PROTO;
	case NAT64_UDP_ZERO:
	case NAT64_UDP_ZERO_FRAGMENT:
		return SKB_DROP_REASON_UDP_CSUM;
	case NAT64_FTP_CHECKSUM:
		return SKB_DROP_REASON_TCP_CSUM;
	case NAT64_TOO_BIG_FOR_IPV4:
	case NAT64_PACKET_TOO_BIG:
		return SKB_DROP_REASON_PKT_TOO_BIG;
	case NAT64_BAD_SUFFIX:
	case NAT64_WKP_NON_GLOBAL:
	case NAT64_SOURCE_UNMAPPED:
	case NAT64_DESTINATION_UNMAPPED:
	case NAT64_SCOPE:
	case NAT64_MAP_SOURCE:
	case NAT64_FORWARDING_OFF:
		return SKB_DROP_REASON_IP_INADDRERRORS;
	case NAT64_FORGED_SOURCE:
		return SKB_DROP_REASON_IP_RPFILTER;
	case NAT64_NO_ROUTE:
		return SKB_DROP_REASON_IP_OUTNOROUTES;
	case NAT64_NO_MAPPING:
	case NAT64_NO_SESSION:
	case NAT64_SYN_HELD:
	case NAT64_MAP_PORT:
	case NAT64_MAP_STRAY:
		return SKB_DROP_REASON_NO_SOCKET;
	case NAT64_NO_MEMORY:
		return SKB_DROP_REASON_NOMEM;
	case NAT64_BIG_TCP:
		return SKB_DROP_REASON_SKB_GSO_SEG;
	case NAT64_XFRM:
		return SKB_DROP_REASON_XFRM_POLICY;
	default: /* filters and limits, as conntrack and NAT report theirs */
		return SKB_DROP_REASON_NETFILTER_DROP;
	}
}

static inline void nat64_drop(struct sk_buff *skb, enum nat64_verdict verdict)
{
	kfree_skb_reason(skb, nat64_drop_reason(verdict));
}

#endif
