/* SPDX-License-Identifier: GPL-2.0-only OR BSD-2-Clause */
/* The datagrams that the applications' extensions handle: unfragmented IPv4 without options. The host gets the rest. */
#ifndef SPINE_UDP_BPF_H
#define SPINE_UDP_BPF_H

#include <linux/if_ether.h>
#include <linux/in.h>
#include <stdbool.h>
#include <stddef.h>

#include "bpf/include/applications.h"
#include "bpf/include/spine.bpf.h"

#define IP_HEADER 20
#define UDP_HEADER 8
#define UDP_PAYLOAD (ETH_HLEN + IP_HEADER + UDP_HEADER) /* offset in the frame */

struct ip_udp {
	__u8 version_length, tos;
	__be16 total_length, id, fragment;
	__u8 ttl, protocol;
	__u16 ip_checksum;
	__be32 source, destination;
	__be16 source_port, destination_port, udp_length;
	__u16 udp_checksum;
};

struct datagram {
	struct app_address destination;
	__u32 length; /* of the payload */
};

/* False unless the packet holds a whole datagram. Checksums are not verified. */
static __always_inline bool datagram_parse(struct xdp_md *packet, struct datagram *datagram)
{
	const __be16 *type = spine_data(packet) + 2 * ETH_ALEN;
	const struct ip_udp *header = (const void *)(type + 1);
	__u32 length;

	if (!spine_has(packet, header) || *type != bpf_htons(ETH_P_IP) || header->version_length != 0x45 ||
	    header->protocol != IPPROTO_UDP || header->fragment & bpf_htons(0x3fff))
		return false;
	length = bpf_ntohs(header->udp_length);
	if (length < UDP_HEADER || IP_HEADER + length != bpf_ntohs(header->total_length) ||
	    ETH_HLEN + IP_HEADER + length > bpf_xdp_get_buff_len(packet))
		return false;
	datagram->destination = (struct app_address){ header->destination, header->destination_port, 0 };
	datagram->length = length - UDP_HEADER;
	return true;
}

static __always_inline bool address_equal(const struct app_address *a, const struct app_address *b)
{
	return a->address == b->address && a->port == b->port;
}

#endif
