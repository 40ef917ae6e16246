// SPDX-License-Identifier: GPL-2.0-or-later
/* Gives each injected frame the next header of a list, then runs the program that is measured. */
#include <linux/bpf.h>

#include <bpf/bpf_helpers.h>

#include "tests/bench/spine/replay.h"

struct replay_header headers[REPLAY_HEADERS];
__u32 count, position;

struct {
	__uint(type, BPF_MAP_TYPE_PROG_ARRAY);
	__uint(max_entries, 1);
	__type(key, __u32);
	__type(value, __u32);
} next SEC(".maps");

SEC("xdp")
int replay(struct xdp_md *context)
{
	struct replay_header *header = (void *)(long)context->data;
	const void *end = (void *)(long)context->data_end;
	const __u32 index = position;

	if ((void *)(header + 1) > end)
		return XDP_ABORTED;
	*header = headers[index % REPLAY_HEADERS];
	position = index + 1 < count ? index + 1 : 0;
	bpf_tail_call(context, &next, 0);
	return XDP_ABORTED;
}

SEC("xdp")
int drop(struct xdp_md *context)
{
	return XDP_DROP;
}

SEC("xdp")
int pass(struct xdp_md *context)
{
	return XDP_PASS;
}

char LICENSE[] SEC("license") = "GPL";
