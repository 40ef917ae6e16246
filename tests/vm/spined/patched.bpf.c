// SPDX-License-Identifier: GPL-2.0-or-later
/* A program with a global function, and one that replaces that function through freplace. */
#include "vmlinux.h"
#include <bpf/bpf_helpers.h>

__noinline int decide(struct xdp_md *packet)
{
	volatile int verdict = XDP_PASS;

	return packet ? verdict : XDP_DROP;
}

SEC("xdp")
int outer(struct xdp_md *packet)
{
	return decide(packet);
}

SEC("?freplace")
int patch(struct xdp_md *packet)
{
	return XDP_DROP;
}

char LICENSE[] SEC("license") = "GPL";
