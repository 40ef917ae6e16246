// SPDX-License-Identifier: GPL-2.0-or-later
/* An object that would like to leave something in the file system, and to have a device. */
#include "vmlinux.h"

#include "bpf/include/spine.bpf.h"

SPINE_EXTENSION("greedy");
SPINE_PEER(0, "way-out");

#ifdef PINNED
struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(max_entries, 1);
	__type(key, __u32);
	__type(value, __u32);
	__uint(pinning, LIBBPF_PIN_BY_NAME);
} pinned SEC(".maps");
#endif

SEC("spine/packet")
int on_packet(struct xdp_md *packet)
{
#ifdef PINNED
	__u32 key = 0;

	if (bpf_map_lookup_elem(&pinned, &key))
		return SPINE_PASS;
#endif
	return spine_forward(packet, 0);
}

char LICENSE[] SEC("license") = "GPL";
