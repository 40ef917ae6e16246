// SPDX-License-Identifier: GPL-2.0-or-later
/* A tc classifier with a map and helper calls, for policy-root.test. */
#include "vmlinux.h"
#include <bpf/bpf_helpers.h>

static __u64 last_packet;

SEC("tc")
int classify(struct __sk_buff *packet)
{
	const __u64 previous = last_packet;

	last_packet = bpf_ktime_get_ns();
	return previous > last_packet || bpf_skb_pull_data(packet, 0);
}

char LICENSE[] SEC("license") = "GPL";
