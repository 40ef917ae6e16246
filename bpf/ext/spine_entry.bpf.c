// SPDX-License-Identifier: GPL-2.0-only
/* The one program of ours that is attached to a device: shows each packet to the extensions of the spine device that stands on it. */
#include "bpf/kernel_types.h"
#include <bpf/bpf_helpers.h>

extern int spine_dispatch(struct xdp_md *context) __ksym;

SEC("xdp")
int spine_entry(struct xdp_md *context)
{
	return spine_dispatch(context);
}

char LICENSE[] SEC("license") = "GPL";
