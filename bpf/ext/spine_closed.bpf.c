// SPDX-License-Identifier: GPL-2.0-only
/* The stand-in for a filter with --on-failure drop that spined cannot restore. */
#include "bpf/kernel_types.h"
#include <bpf/bpf_helpers.h>

SEC("xdp")
int spine_closed(struct xdp_md *context)
{
	return XDP_DROP;
}

char LICENSE[] SEC("license") = "GPL";
