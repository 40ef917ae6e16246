// SPDX-License-Identifier: GPL-2.0-or-later
/* Stores the sum of variables from each kind of section. libbpf treats a section of only static variables specially. */
#include <linux/bpf.h>

#include <bpf/bpf_helpers.h>

struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(max_entries, 5);
	__type(key, __u32);
	__type(value, __u32);
} sums SEC(".maps");

static volatile __u32 static_zero;
static volatile __u32 static_variable = 1;
static const volatile __u32 static_constant = 20;
__u32 global_variable SEC(".data.global") = 300;
const volatile __u32 global_constant SEC(".rodata.global") = 4000;

SEC("xdp")
int sections(struct xdp_md *packet)
{
	const __u32 key = 4;
	__u32 *sum = bpf_map_lookup_elem(&sums, &key);

	if (sum)
		*sum = static_zero + static_variable + static_constant + global_variable + global_constant;
	return XDP_PASS;
}

char LICENSE[] SEC("license") = "GPL";
