// SPDX-License-Identifier: GPL-2.0-or-later
/* Extensions for the scenario that call kernel functions; each is loaded by itself. */
#include "vmlinux.h"
#include <bpf/bpf_endian.h>
#include <bpf/bpf_helpers.h>

#include "tests/vm/spine/frame.h"

extern int spine_dispatch(struct xdp_md *context) __ksym;
extern int spine_forward(struct xdp_md *context, __u32 peer) __ksym;
extern int spine_call(struct xdp_md *context, __u32 callee) __ksym;

/* By the peer whose handle is the number; above 9, it lies about that. */
SEC("xdp")
int forward(struct xdp_md *context)
{
	struct frame *frame = ours(context);

	if (!frame)
		return XDP_PASS;
	return frame->number < 10 ? spine_forward(context, frame->number) : XDP_REDIRECT;
}

/* What it calls answers; or the number is 100 and the error. */
SEC("xdp")
int calls(struct xdp_md *context)
{
	struct frame *frame = ours(context);
	int answer;

	if (!frame)
		return XDP_PASS;
	answer = spine_call(context, 0);
	frame->number = answer < 0 ? 100 - answer : frame->number + 1;
	return answer < 0 ? XDP_PASS : answer;
}

struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(max_entries, 1);
	__type(key, __u32);
	__type(value, int);
} last_answer SEC(".maps");

SEC("xdp")
int calls_and_notes(struct xdp_md *context)
{
	const int zero = 0, answer = spine_call(context, 0);

	bpf_map_update_elem(&last_answer, &zero, &answer, BPF_ANY);
	return XDP_PASS;
}

SEC("xdp")
int dispatches(struct xdp_md *context)
{
	return spine_dispatch(context);
}

char LICENSE[] SEC("license") = "GPL";
