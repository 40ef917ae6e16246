// SPDX-License-Identifier: GPL-2.0-or-later
/* Variables of many types for --set, and enough of them that libbpf sorts more than 1 KiB in the reader's sandbox. */
#define BPF_NO_PRESERVE_ACCESS_INDEX
#include "vmlinux.h"
#include <bpf/bpf_helpers.h>

#define EIGHT(X, n) X(n##0) X(n##1) X(n##2) X(n##3) X(n##4) X(n##5) X(n##6) X(n##7)
#define COUNTERS(X) EIGHT(X, 1) EIGHT(X, 2) EIGHT(X, 3) EIGHT(X, 4) EIGHT(X, 5) EIGHT(X, 6) EIGHT(X, 7) EIGHT(X, 8)
#define DEFINE(n) __u64 length_##n;
#define COUNT(n) length_##n += length == (n);

COUNTERS(DEFINE)

const volatile enum xdp_action verdict = XDP_DROP;
const int folded = 1;

/* In this order, without padding */
volatile __be32 address SEC(".data.all") = 1;
volatile __be16 port SEC(".data.all") = 1;
volatile __s8 offset SEC(".data.all") = 1;
volatile bool verbose SEC(".data.all") = false;
volatile char label[4] SEC(".data.all") = "-";

SEC("xdp")
int settable(struct xdp_md *context)
{
	const __u32 length = bpf_xdp_get_buff_len(context);

	COUNTERS(COUNT)
	return address + port + offset + verbose + label[0] ? verdict : XDP_ABORTED;
}

char LICENSE[] SEC("license") = "GPL";
