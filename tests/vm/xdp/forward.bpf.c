// SPDX-License-Identifier: GPL-2.0-or-later
/* Forwarders that send a packet only to the devices in their map of ports. The first has xdp-forward's name. */
#define BPF_NO_PRESERVE_ACCESS_INDEX
#include "vmlinux.h"
#include <bpf/bpf_endian.h>
#include <bpf/bpf_helpers.h>

struct {
	__uint(type, BPF_MAP_TYPE_DEVMAP_HASH);
	__uint(max_entries, 8);
	__type(key, __u32);
	__type(value, __u32);
} exits SEC(".maps");

static __always_inline int forward(struct xdp_md *packet)
{
	struct bpf_fib_lookup route = { .family = 2, .ifindex = packet->ingress_ifindex };
	__u16 type = 0;

	bpf_xdp_load_bytes(packet, offsetof(struct ethhdr, h_proto), &type, sizeof(type));
	bpf_xdp_load_bytes(packet, sizeof(struct ethhdr) + offsetof(struct iphdr, daddr), &route.ipv4_dst, 4);
	if (type != bpf_htons(0x0800) || bpf_fib_lookup(packet, &route, sizeof(route), 0))
		return XDP_PASS;
	return bpf_redirect_map(&exits, route.ifindex, XDP_PASS);
}

SEC("xdp")
int xdp_fwd_fib_full(struct xdp_md *packet)
{
	return forward(packet);
}

SEC("xdp")
int own_forwarder(struct xdp_md *packet)
{
	return forward(packet);
}

char LICENSE[] SEC("license") = "GPL";
