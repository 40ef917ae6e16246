// SPDX-License-Identifier: GPL-2.0-or-later
/* A small program outside the contract: it skips VLAN tags in a loop. */
#define BPF_NO_PRESERVE_ACCESS_INDEX
#include "vmlinux.h"
#include <bpf/bpf_helpers.h>

SEC("xdp")
int skips_tags(struct xdp_md *context)
{
	const __u8 *type = (__u8 *)(long)context->data + 12, *end = (__u8 *)(long)context->data_end;

#pragma nounroll
	for (int i = 0; i < 10 && type + 6 <= end && type[0] == 0x81; i++)
		type += 4;
	return type + 2 <= end && type[0] == 8 ? XDP_DROP : XDP_PASS;
}

char LICENSE[] SEC("license") = "GPL";
