// SPDX-License-Identifier: GPL-2.0-or-later
/* An object that would send packets to a device of its own choice. */
#include "vmlinux.h"

#include "bpf/include/spine.bpf.h"

SPINE_EXTENSION("stray");

SEC("spine/packet")
int on_packet(struct xdp_md *packet)
{
	return bpf_redirect(1, 0);
}

char LICENSE[] SEC("license") = "GPL";
