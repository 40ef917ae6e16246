// SPDX-License-Identifier: GPL-2.0-or-later
/* An object that leaves its messages to another extension. */
#include "vmlinux.h"

#include "bpf/include/spine.bpf.h"

SPINE_EXTENSION("client");
SPINE_CALLEE(0, "server");

SEC("spine/am/0")
int pass_on(struct xdp_md *message)
{
	return spine_call(message, 0) == SPINE_REPLY ? SPINE_REPLY : SPINE_PASS;
}

char LICENSE[] SEC("license") = "GPL";
