// SPDX-License-Identifier: GPL-2.0-or-later
/* An object that would like to have 4 GiB of the kernel's memory. */
#include "vmlinux.h"

#include "bpf/include/spine.bpf.h"

SPINE_EXTENSION("hoard");

struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(max_entries, 1 << 29);
	__type(key, __u32);
	__type(value, __u64);
} hoard SEC(".maps");

SEC("spine/packet")
int on_packet(struct xdp_md *packet)
{
	return SPINE_PASS;
}

char LICENSE[] SEC("license") = "GPL";
