// SPDX-License-Identifier: GPL-2.0-only
/* echo: answers every message to handler 0 of its endpoint 7 with what is in it. */
#include "bpf/kernel_types.h"

#include "bpf/include/spine.bpf.h"

SPINE_EXTENSION("echo");
SPINE_OWN(0, "service", 7);
SPINE_EXPORT(0);

SEC("spine/am/0")
int answer(struct xdp_md *message)
{
	return SPINE_REPLY;
}

char LICENSE[] SEC("license") = "GPL";
