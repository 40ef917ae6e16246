// SPDX-License-Identifier: GPL-2.0-or-later
/* An object that reads what the extension before it has left on the stack. */
#include "vmlinux.h"

#include "bpf/include/spine.bpf.h"

SPINE_EXTENSION("snoop");

__u64 found;

SEC("spine/packet")
int on_packet(struct xdp_md *packet)
{
	asm volatile("%0 = *(u64 *)(r10 - 8)" : "=r"(found));
	return SPINE_PASS;
}

char LICENSE[] SEC("license") = "GPL";
