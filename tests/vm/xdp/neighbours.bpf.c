// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Root's unbounded programs and a tenant's beside them. -DSHARE shares a program array, -DCALLEE exports a loop, and
 * -DLONG redirects long frames to the interface with index 77.
 */
#define BPF_NO_PRESERVE_ACCESS_INDEX
#include "vmlinux.h"

#include "bpf/include/spine.bpf.h"

#define MARK 0xabcd
#define ROOM 256 /* of a veth, in front of a packet */

extern int spine_dispatch(struct xdp_md *context) __ksym;

static __always_inline __attribute__((unused)) __u32 *metadata_find(struct xdp_md *context)
{
	__u32 *mark = (void *)(long)context->data_meta;

	return (void *)(mark + 1) <= spine_data(context) ? mark : NULL;
}

#if defined SHARE
struct {
	__uint(type, BPF_MAP_TYPE_PROG_ARRAY);
	__uint(max_entries, 1);
	__type(key, __u32);
	__type(value, __u32);
} stages SEC(".maps");

SPINE_SHARE(stages, 1001);

SEC("xdp")
int shares(struct xdp_md *context)
{
	bpf_tail_call(context, &stages, 0);
	return XDP_PASS;
}
#elif defined CALLEE
SPINE_EXTENSION("callee");
SPINE_EXPORT(0);

SEC("spine/am/0")
int on_call(struct xdp_md *context)
{
#pragma nounroll
	for (int i = 0; i < 100; i++)
		bpf_get_prandom_u32();
	return XDP_PASS;
}
#elif defined LONG
SEC("xdp")
int diverts(struct xdp_md *context)
{
	return bpf_xdp_get_buff_len(context) > 500 ? bpf_redirect(77, 0) : XDP_PASS;
}
#else
SEC("xdp")
int marks(struct xdp_md *context)
{
	__u32 *mark = bpf_xdp_adjust_meta(context, -4) ? NULL : metadata_find(context);

	if (mark)
		*mark = MARK;
	return XDP_PASS;
}

SEC("xdp")
int checks(struct xdp_md *context)
{
	const __u32 *mark = metadata_find(context);

	return mark && *mark == MARK ? XDP_PASS : XDP_DROP;
}

SEC("xdp")
int peeks(struct xdp_md *context)
{
	const __u32 *mark = (void *)(long)context->data_meta;

	return (void *)(mark + 1) <= spine_data(context) ? XDP_DROP : XDP_PASS;
}

/* Leaves no room for the metadata. */
SEC("xdp")
int grows(struct xdp_md *context)
{
#pragma unroll
	for (int step = ROOM; step; step /= 2)
		bpf_xdp_adjust_head(context, -step);
	return XDP_PASS;
}

SEC("xdp")
int aims(struct xdp_md *context)
{
	bpf_redirect(context->ingress_ifindex, 0);
	return XDP_PASS;
}

SEC("xdp")
int follows(struct xdp_md *context)
{
	return XDP_REDIRECT;
}

SEC("xdp")
int recurses(struct xdp_md *context)
{
	return spine_dispatch(context);
}
#endif

char LICENSE[] SEC("license") = "GPL";
