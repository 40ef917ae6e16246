// SPDX-License-Identifier: GPL-2.0-or-later
/* An ordinary filter that drops the packets of the devices in a pinned map. */
#include <linux/bpf.h>
#include <bpf/bpf_helpers.h>

struct {
	__uint(type, BPF_MAP_TYPE_HASH);
	__uint(max_entries, 4);
	__type(key, __u32);
	__type(value, __u8);
	__uint(pinning, LIBBPF_PIN_BY_NAME);
} closed SEC(".maps");

SEC("xdp")
int guard(struct xdp_md *packet)
{
	const __u32 device = packet->ingress_ifindex;

	return bpf_map_lookup_elem(&closed, &device) ? XDP_DROP : XDP_PASS;
}

char LICENSE[] SEC("license") = "GPL";
