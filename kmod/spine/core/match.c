// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/spine/core/match.h"

#include <linux/if_ether.h>
#include <linux/in.h>
#include <linux/in6.h>

#define VLAN_TAG 4
#define VLAN_HEADER_USUAL (ETH_HLEN + 2 * VLAN_TAG) /* every first buffer has the IP header behind it */
#define IPV4_HEADER 20
#define IPV4_OFFSET_MASK 0x1fff
#define IPV6_HEADER 40
#define IPV6_OFFSET_MASK 0xfff8
#define EXTENSION_MIN 8
#define PORTS 4 /* bytes */

static __u16 be16_read(const __u8 *at)
{
	return (__u16)(at[0] << 8 | at[1]);
}

static int protocol_is_extension(const struct spine_flow *flow, __u8 protocol)
{
	if (protocol == IPPROTO_AH)
		return 1;
	if (flow->version != 6)
		return 0;
	return protocol == IPPROTO_HOPOPTS || protocol == IPPROTO_ROUTING || protocol == IPPROTO_FRAGMENT ||
	       protocol == IPPROTO_DSTOPTS;
}

static __u32 extension_size(__u8 protocol, const __u8 *header)
{
	if (protocol == IPPROTO_FRAGMENT)
		return EXTENSION_MIN;
	if (protocol == IPPROTO_AH)
		return 4 * (header[1] + 2); /* RFC 4302, 2.2 */
	return 8 * (header[1] + 1);
}

/* A fragment other than the first names only the header that follows in the first one. */
static void flow_end_in_fragment(struct spine_flow *flow, __u8 next)
{
	flow->protocol = next;
	flow->is_cut = protocol_is_extension(flow, next);
}

/* This and the two IP parsers return the offset of the transport header, or 0 if this packet does not contain it. */
static __u32 flow_skip_extensions(struct spine_flow *flow, const __u8 *ip, __u32 size, __u32 start, __u8 next)
{
	__u32 at = start;

	while (protocol_is_extension(flow, next)) {
		const __u8 current_header = next;

		flow->has_ah |= current_header == IPPROTO_AH;
		if (at + EXTENSION_MIN > size) {
			flow->is_cut = 1;
			return 0;
		}
		next = ip[at];
		if (current_header == IPPROTO_FRAGMENT && be16_read(ip + at + 2) & IPV6_OFFSET_MASK) {
			flow_end_in_fragment(flow, next);
			return 0;
		}
		at += extension_size(current_header, ip + at);
	}
	flow->protocol = next;
	flow->is_cut = at > start && at + PORTS > size;
	return at;
}

static __u32 flow_parse_ipv4(struct spine_flow *flow, const __u8 *ip, __u32 size, enum spine_side side)
{
	if (size < IPV4_HEADER || ip[0] >> 4 != 4 || (ip[0] & 15) * 4 < IPV4_HEADER)
		return 0;
	flow->version = 4;
	flow->address = ip + 12 + 4 * side;
	if (be16_read(ip + 6) & IPV4_OFFSET_MASK) {
		flow_end_in_fragment(flow, ip[9]);
		return 0;
	}
	return flow_skip_extensions(flow, ip, size, (ip[0] & 15) * 4, ip[9]);
}

static __u32 flow_parse_ipv6(struct spine_flow *flow, const __u8 *ip, __u32 size, enum spine_side side)
{
	if (size < IPV6_HEADER || ip[0] >> 4 != 6)
		return 0;
	flow->version = 6;
	flow->address = ip + 8 + 16 * side;
	return flow_skip_extensions(flow, ip, size, IPV6_HEADER, ip[6]);
}

/* The host discards what follows the payload, so a sender could put harmless ports there. GSO can leave length 0. */
static __u32 ipv4_size(const __u8 *ip, __u32 size)
{
	const __u32 total = size < IPV4_HEADER ? 0 : be16_read(ip + 2);

	return total >= IPV4_HEADER && total < size ? total : size;
}

/* The same; jumbograms have length 0. */
static __u32 ipv6_size(const __u8 *ip, __u32 size)
{
	const __u32 payload = size < IPV6_HEADER ? 0 : be16_read(ip + 4);

	return payload && IPV6_HEADER + payload < size ? IPV6_HEADER + payload : size;
}

static int protocol_has_ports(__u8 protocol)
{
	return protocol == IPPROTO_UDP || protocol == IPPROTO_TCP || protocol == IPPROTO_SCTP ||
	       protocol == IPPROTO_UDPLITE || protocol == IPPROTO_DCCP;
}

void spine_flow_parse(struct spine_flow *flow, const __u8 *frame, __u32 size, enum spine_side side)
{
	__u32 at = ETH_HLEN, transport = 0;
	__u16 type;

	*flow = (struct spine_flow){ .version = 0 };
	if (size < ETH_HLEN)
		return;
	/* The host strips any number of tags with VLAN ID 0. */
	for (type = be16_read(frame + at - 2); type == ETH_P_8021Q || type == ETH_P_8021AD;) {
		at += VLAN_TAG;
		if (at > size) {
			flow->is_cut = 1;
			return;
		}
		type = be16_read(frame + at - 2);
	}
	if (type == ETH_P_IP) {
		size = at + ipv4_size(frame + at, size - at);
		transport = flow_parse_ipv4(flow, frame + at, size - at, side);
	} else if (type == ETH_P_IPV6) {
		size = at + ipv6_size(frame + at, size - at);
		transport = flow_parse_ipv6(flow, frame + at, size - at, side);
	} else {
		return;
	}
	if (!transport || at + transport + PORTS > size) {
		/* Tags can fill the first buffer of a jumbo frame. */
		flow->is_cut |= at > VLAN_HEADER_USUAL;
		return;
	}
	if (protocol_has_ports(flow->protocol))
		flow->port = be16_read(frame + at + transport + 2 * side);
}

static int prefix_contains(const struct osnc_spine_match *match, const __u8 *address)
{
	const __u32 bytes = match->prefix / 8, bits = match->prefix % 8;
	__u32 i;

	for (i = 0; i < bytes; i++)
		if (address[i] != match->address[i])
			return 0;
	return !bits || !((address[i] ^ match->address[i]) >> (8 - bits));
}

static int match_accept_address(const struct osnc_spine_match *match, const struct spine_flow *flow)
{
	return !match->version || (match->version == flow->version && prefix_contains(match, flow->address));
}

static int match_accept(const struct osnc_spine_match *match, const struct spine_flow *flow)
{
	const int is_ah = match->protocol == IPPROTO_AH && flow->has_ah;

	if (match->protocol && match->protocol != flow->protocol && !is_ah)
		return 0;
	if (match->port_max && (flow->port < match->port_min || flow->port > match->port_max))
		return 0;
	return match_accept_address(match, flow);
}

int spine_matches_accept(const struct spine_matches *matches, const struct spine_flow *flow)
{
	__u32 i;

	for (i = 0; i < matches->count; i++)
		if (match_accept(&matches->match[i], flow))
			return 1;
	return 0;
}

int spine_matches_may_accept(const struct spine_matches *matches, const struct spine_flow *flow)
{
	__u32 i;

	if (!flow->is_cut)
		return spine_matches_accept(matches, flow);
	/* The address is out of reach, too. */
	if (!flow->version)
		return 1;
	for (i = 0; i < matches->count; i++)
		if (match_accept_address(&matches->match[i], flow))
			return 1;
	return 0;
}

int spine_match_is_valid(const struct osnc_spine_match *match)
{
	const __u32 bits = match->version == 4 ? 32 : match->version == 6 ? 128 : 0;

	return (bits || !match->version) && match->prefix <= bits && !match->reserved &&
	       match->port_min <= match->port_max && (match->port_min || !match->port_max);
}
