// SPDX-License-Identifier: GPL-2.0-or-later
/* Extensions for the scenario, good and bad ones; each is loaded by itself. What calls kernel functions is in caller.bpf.c: it takes long to load. */
#include "vmlinux.h"
#include <bpf/bpf_endian.h>
#include <bpf/bpf_helpers.h>

#include "tests/vm/spine/frame.h"

struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(max_entries, 1);
	__uint(pinning, LIBBPF_PIN_BY_NAME);
	__type(key, __u32);
	__type(value, __u64);
} shared SEC(".maps");

struct {
	__uint(type, BPF_MAP_TYPE_HASH);
	__uint(max_entries, 16);
	__type(key, __u32);
	__type(value, __u64);
} sources SEC(".maps");

struct {
	__uint(type, BPF_MAP_TYPE_DEVMAP);
	__uint(max_entries, 4);
	__type(key, __u32);
	__type(value, __u32);
} ports SEC(".maps");

struct {
	__uint(type, BPF_MAP_TYPE_PROG_ARRAY);
	__uint(max_entries, 4);
	__type(key, __u32);
	__type(value, __u32);
} others SEC(".maps");

/* What happened to an extension: how often it began, ticked and ended, and its last fault. */
enum { BEGUN, TICKED, ENDED, FAULT };

struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(max_entries, 4);
	__uint(pinning, LIBBPF_PIN_BY_NAME);
	__type(key, __u32);
	__type(value, __u64);
} diary SEC(".maps");

static __always_inline int note(__u32 what, __u64 number)
{
	__u64 *entry = bpf_map_lookup_elem(&diary, &what);

	if (entry)
		*entry = number ? number : *entry + 1;
	return XDP_DROP;
}

/* ---- good ones ------------------------------------------------------------------------------------------------- */

SEC("xdp")
int passes(struct xdp_md *context)
{
	return XDP_PASS;
}

SEC("xdp")
int plus_one(struct xdp_md *context)
{
	struct frame *frame = ours(context);

	if (frame)
		frame->number += 1;
	return XDP_PASS;
}

SEC("xdp")
int times_three(struct xdp_md *context)
{
	struct frame *frame = ours(context);

	if (frame)
		frame->number *= 3;
	return XDP_PASS;
}

SEC("xdp")
int consume(struct xdp_md *context)
{
	return ours(context) ? XDP_DROP : XDP_PASS;
}

SEC("xdp")
int reply(struct xdp_md *context)
{
	struct frame *frame = ours(context);
	__u8 hardware[6];
	__be32 address;
	__be16 port;

	if (!frame)
		return XDP_PASS;
	__builtin_memcpy(hardware, frame->ethernet.h_dest, 6);
	__builtin_memcpy(frame->ethernet.h_dest, frame->ethernet.h_source, 6);
	__builtin_memcpy(frame->ethernet.h_source, hardware, 6);
	address = frame->ip.saddr;
	frame->ip.saddr = frame->ip.daddr;
	frame->ip.daddr = address;
	port = frame->udp.source;
	frame->udp.source = frame->udp.dest;
	frame->udp.dest = port;
	frame->number += 100;
	return XDP_TX;
}

SEC("xdp")
int begins(struct xdp_md *context)
{
	return note(BEGUN, 0);
}

SEC("xdp")
int ticks(struct xdp_md *context)
{
	return note(TICKED, 0);
}

SEC("xdp")
int ends(struct xdp_md *context)
{
	return note(ENDED, 0);
}

/* Argument 0 of the message. */
SEC("xdp")
int minds(struct xdp_md *context)
{
	__be32 *argument = (void *)(long)context->data + 40;

	return (void *)(argument + 1) > (void *)(long)context->data_end ? XDP_ABORTED
									: note(FAULT, bpf_ntohl(*argument));
}

SEC("xdp")
int always_aborts(struct xdp_md *context)
{
	return XDP_ABORTED;
}

/* Maps, helpers and a function of its own: all of what is listed. */
static __noinline int weigh(__u32 source)
{
	__u64 first = 1, *count = bpf_map_lookup_elem(&sources, &source);

	if (count)
		__sync_fetch_and_add(count, 1);
	else
		bpf_map_update_elem(&sources, &source, &first, BPF_ANY);
	return (int)(bpf_get_prandom_u32() & 1);
}

SEC("xdp")
int remember(struct xdp_md *context)
{
	struct frame *frame = ours(context);
	__u32 zero = 0;
	__u64 *sum;

	if (!frame)
		return XDP_PASS;
	weigh(frame->ip.saddr);
	sum = bpf_map_lookup_elem(&shared, &zero);
	if (sum)
		*sum += bpf_ktime_get_ns() & 1;
	return XDP_PASS;
}

SEC("xdp")
int recall(struct xdp_md *context)
{
	__u32 zero = 0;

	return bpf_map_lookup_elem(&shared, &zero) ? XDP_PASS : XDP_DROP;
}

#define TEN(x) x x x x x x x x x x

/* Looks at its maps, decides, and has some 4,000 instructions: the benchmark's. */
#define CHAPTER                                             \
	entry = bpf_map_lookup_elem(&sources, &key);        \
	if (entry)                                          \
		sum += *entry;                              \
	if (sum & 1)                                        \
		key += 3;                                   \
	asm volatile("%0 ^= %1" : "+r"(sum) : "r"(key));

SEC("xdp")
int is_long(struct xdp_md *context)
{
	__u64 *entry, sum = context->rx_queue_index;
	__u32 key = 0;

	TEN(TEN(CHAPTER)) TEN(TEN(CHAPTER)) TEN(CHAPTER CHAPTER CHAPTER) return sum == 1 ? XDP_DROP : XDP_PASS;
}

/* 40 times 1000 instructions, for every packet that it can pay for. */
static __noinline int toil(__u64 sum)
{
	TEN(TEN(TEN(asm volatile("%0 += 1" : "+r"(sum));)))
	return (int)sum;
}

SEC("xdp")
int is_greedy(struct xdp_md *context)
{
	__u64 sum = context->rx_queue_index;

	TEN(sum += toil(sum); sum += toil(sum); sum += toil(sum); sum += toil(sum);)
	return sum == 1 ? XDP_DROP : XDP_PASS;
}

/* ---- faulty ones ----------------------------------------------------------------------------------------------- */

SEC("xdp")
int aborts(struct xdp_md *context)
{
	return ours(context) ? XDP_ABORTED : XDP_PASS;
}

SEC("xdp")
int lies(struct xdp_md *context)
{
	return ours(context) ? 4711 : XDP_PASS;
}

/* ---- hostile ones ---------------------------------------------------------------------------------------------- */

SEC("xdp")
int redirects(struct xdp_md *context)
{
	return bpf_redirect(1, 0);
}

SEC("xdp")
int redirects_by_map(struct xdp_md *context)
{
	return bpf_redirect_map(&ports, 0, 0);
}

static int nothing(__u32 index, void *data)
{
	return 0;
}

SEC("xdp")
int calls_back(struct xdp_md *context)
{
	bpf_loop(1 << 23, nothing, 0, 0);
	return XDP_PASS;
}

SEC("xdp")
int loops(struct xdp_md *context)
{
	__u32 i, sum = 0;

#pragma clang loop unroll(disable)
	for (i = 0; i < 1000; i++) {
		sum += i;
		asm volatile("" : "+r"(sum));
	}
	return sum ? XDP_PASS : XDP_DROP;
}

SEC("xdp")
int leaves(struct xdp_md *context)
{
	bpf_tail_call(context, &others, 0);
	return XDP_PASS;
}

SEC("xdp")
int changes_the_frame(struct xdp_md *context)
{
	return bpf_xdp_adjust_meta(context, -4) ? XDP_DROP : XDP_PASS;
}

/* 500 instructions that the verifier reads once, and 180 calls of them. */
#define STEP asm volatile("%0 += 1" : "+r"(sum));

__attribute__((noinline)) int large(__u64 sum)
{
	TEN(TEN(STEP)) TEN(TEN(STEP)) TEN(TEN(STEP)) TEN(TEN(STEP)) TEN(TEN(STEP)) return (int)sum;
}

#define AGAIN sum += large(sum);

SEC("xdp")
int calls_and_calls(struct xdp_md *context)
{
	__u64 sum = context->rx_queue_index;

	TEN(TEN(AGAIN)) TEN(AGAIN AGAIN AGAIN AGAIN AGAIN AGAIN AGAIN AGAIN) return sum == 1 ? XDP_DROP : XDP_PASS;
}

char LICENSE[] SEC("license") = "GPL";
