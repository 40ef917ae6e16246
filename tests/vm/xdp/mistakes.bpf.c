// SPDX-License-Identifier: GPL-2.0-or-later
/* The first mistakes of an application's author. */
#define BPF_NO_PRESERVE_ACCESS_INDEX
#include "vmlinux.h"

#include "bpf/include/spine.bpf.h"

SPINE_REGION(0, "log", SPINE_WRITE);

SEC("xdp")
int copies(struct xdp_md *packet)
{
	spine_region_write(packet, 0, 0, 0, 2000);
	return SPINE_PASS;
}

SEC("xdp")
int sends(struct xdp_md *packet)
{
	spine_send(packet, 1, 0);
	return SPINE_PASS;
}

SEC("xdp")
int subtracts(struct xdp_md *packet)
{
	return spine_end(packet) - spine_data(packet) > 100 ? SPINE_CONSUME : SPINE_PASS;
}

char LICENSE[] SEC("license") = "GPL";
