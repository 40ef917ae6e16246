// SPDX-License-Identifier: GPL-2.0-or-later
/* Reads a kernel option, as programs do that convert bpf_jiffies64(). */
#include "bpf/kernel_types.h"
#include <bpf/bpf_helpers.h>

extern unsigned int CONFIG_HZ __kconfig;

SEC("xdp")
int ticking(struct xdp_md *context)
{
	return CONFIG_HZ >= 100 ? XDP_DROP : XDP_PASS;
}

char LICENSE[] SEC("license") = "GPL";
