// SPDX-License-Identifier: GPL-2.0-or-later
/* Drops ICMP echo requests. Their length selects a failure: 1 byte of data aborts, 2 bytes use an unbound handle. */
#include "vmlinux.h"

#include "bpf/include/spine.bpf.h"

SPINE_EXTENSION("noping");

#define ETHERTYPE_IPV4 0x0800
#define HEADERS (sizeof(struct iphdr) + sizeof(struct icmphdr))

SEC("spine/packet")
int noping(struct xdp_md *packet)
{
	struct ethhdr *frame = spine_data(packet);
	struct iphdr *ip = (void *)(frame + 1);

	if (!spine_has(packet, ip) || frame->h_proto != bpf_htons(ETHERTYPE_IPV4) || ip->protocol != IPPROTO_ICMP)
		return SPINE_PASS;
	if (ip->tot_len == bpf_htons(HEADERS + 1))
		return XDP_ABORTED;
	if (ip->tot_len == bpf_htons(HEADERS + 2))
		return spine_forward(packet, 9);
	return SPINE_CONSUME;
}

char LICENSE[] SEC("license") = "GPL";
