// SPDX-License-Identifier: GPL-2.0-or-later
/* Plain XDP programs, each of which breaks the contract in its own way. compare.py has their verdicts. */
#define BPF_NO_PRESERVE_ACCESS_INDEX
#include "vmlinux.h"
#include <bpf/bpf_endian.h>
#include <bpf/bpf_helpers.h>

#include "tests/vm/xdp/maps.bpf.h"

#define AF_INET 2
#define CLOCK_MONOTONIC 1
#define OUT 77 /* the interface index of compare.py's second link */

#define DATA(context) ((__u8 *)(long)(context)->data)
#define END(context) ((__u8 *)(long)(context)->data_end)

static const __u32 zero;

/* A program that passes everything but untagged UDP, for which the block after it decides. */
#define PROGRAM_IN(section, name) \
	static __always_inline int name##_udp(struct xdp_md *context, __u32 length); \
	SEC(section) int name(struct xdp_md *context) \
	{ \
		const __u8 *data = DATA(context); \
\
		if (data + 42 > END(context) || data[12] != 8 || data[23] != IPPROTO_UDP) \
			return XDP_PASS; \
		return name##_udp(context, bpf_xdp_get_buff_len(context)); \
	} \
	static __always_inline int name##_udp(struct xdp_md *context, __u32 length)
#define PROGRAM(name) PROGRAM_IN("xdp", name)

/* ---- tail calls; their targets come first, as the default program must skip them ---- */

SEC("xdp")
int stage_reply(struct xdp_md *context)
{
	return XDP_TX;
}

SEC("xdp")
int stage_again(struct xdp_md *context)
{
	__u32 *runs = bpf_map_lookup_elem(&stage_runs, &zero);

	if (!runs)
		return XDP_PASS;
	++*runs;
	bpf_tail_call(context, &stages, 1);
	return *runs % 33 ? XDP_PASS : XDP_DROP; /* the kernel's limit */
}

PROGRAM(tail_call)
{
	bpf_tail_call(context, &stages, length > 500 ? 2 : 0);
	return XDP_DROP;
}

PROGRAM(tail_limit)
{
	bpf_tail_call(context, &stages, 1);
	return XDP_PASS;
}

static __noinline int stage_enter(struct xdp_md *context)
{
	volatile int verdict = XDP_DROP;

	bpf_tail_call(context, &stages, 0);
	return verdict;
}

PROGRAM(tail_nested)
{
	return stage_enter(context);
}

/* ---- loops ---- */

SEC("xdp")
int tag_loop(struct xdp_md *context)
{
	__u8 *type = DATA(context) + 12;

#pragma nounroll
	for (int i = 0; i < 10 && type + 6 <= END(context) && type[0] == 0x81; i++)
		type += 4;
	return type + 12 <= END(context) && type[0] == 8 && type[11] == IPPROTO_UDP ? XDP_DROP : XDP_PASS;
}

__noinline int bytes_count(struct xdp_md *context)
{
	__u8 byte;
	int count = 0;

#pragma nounroll
	while (count < 100 && !bpf_xdp_load_bytes(context, count, &byte, 1))
		count++;
	return count;
}

PROGRAM(global_loop)
{
	return bytes_count(context) == 100 ? XDP_TX : XDP_DROP;
}

PROGRAM_IN("xdp.frags", frags_loop)
{
	return bytes_count(context) == 100 ? XDP_DROP : XDP_TX;
}

static long sum_add(__u32 index, __u32 *sum)
{
	*sum += index;
	return 0;
}

PROGRAM(helper_loop)
{
	__u32 sum = 0;

	bpf_loop(length, sum_add, &sum, 0);
	return sum > 100000 ? XDP_DROP : XDP_TX;
}

static long cell_count(void *map, __u32 *key, __u32 *value, __u32 *count)
{
	++*count;
	return 0;
}

PROGRAM(each_element)
{
	__u32 count = 0;

	bpf_for_each_map_elem(&cells, cell_count, &count, 0);
	return count == 5 ? XDP_DROP : XDP_PASS;
}

/* ---- redirects ---- */

PROGRAM(to_index)
{
	return bpf_redirect(OUT, 0);
}

PROGRAM(to_devmap)
{
	return bpf_redirect_map(&ports, length > 500, XDP_TX);
}

PROGRAM(to_all)
{
	return bpf_redirect_map(&port_hash, 0, BPF_F_BROADCAST | BPF_F_EXCLUDE_INGRESS);
}

PROGRAM(to_cpu)
{
	return bpf_redirect_map(&cpus, 0, XDP_DROP);
}

PROGRAM(to_socket)
{
	return bpf_redirect_map(&sockets, context->rx_queue_index, XDP_DROP);
}

PROGRAM(to_route)
{
	struct bpf_fib_lookup route = { .family = AF_INET, .ifindex = context->ingress_ifindex, .tot_len = length };

	bpf_xdp_load_bytes(context, 30, &route.ipv4_dst, 4);
	if (bpf_fib_lookup(context, &route, sizeof(route), 0) != BPF_FIB_LKUP_RET_SUCCESS)
		return XDP_DROP;
	bpf_xdp_store_bytes(context, 0, route.dmac, 6);
	return bpf_redirect(route.ifindex, 0);
}

/* ---- maps ---- */

PROGRAM(event_output)
{
	return bpf_perf_event_output(context, &events, BPF_F_CURRENT_CPU | 42ull << 32, &length, 4) ? XDP_PASS
												    : XDP_DROP;
}

/* The two UDP frames are short, then long. */
static __always_inline int length_peek(void *map, __u32 length)
{
	bpf_map_push_elem(map, &length, 0);
	if (bpf_map_peek_elem(map, &length))
		return XDP_PASS;
	return length > 500 ? XDP_DROP : XDP_TX;
}

PROGRAM(in_queue)
{
	return length_peek(&queue, length);
}

PROGRAM(on_stack)
{
	return length_peek(&stack, length);
}

PROGRAM(in_bloom)
{
	__u32 key = 7;
	const bool seen = !bpf_map_peek_elem(&bloom, &key);

	bpf_map_push_elem(&bloom, &key, 0);
	return seen ? XDP_DROP : XDP_TX;
}

static __always_inline int table_search(void *outer, __u32 key)
{
	void *table = bpf_map_lookup_elem(outer, &key);

	return table && bpf_map_lookup_elem(table, &zero) ? XDP_DROP : XDP_TX;
}

PROGRAM(array_of_maps)
{
	return table_search(&table_array, length > 500);
}

PROGRAM(hash_of_maps)
{
	return table_search(&table_hash, length < 500);
}

PROGRAM(in_sockmap)
{
	struct bpf_sock *socket = bpf_map_lookup_elem(&peers, &zero);

	if (!socket)
		return XDP_DROP;
	bpf_sk_release(socket);
	return XDP_PASS;
}

static long command_ignore(struct bpf_dynptr *command, void *arg)
{
	return 0;
}

PROGRAM(user_ring)
{
	return bpf_user_ringbuf_drain(&commands, command_ignore, NULL, 0) ? XDP_PASS : XDP_DROP;
}

/* The kernel refuses a timer in a map to which user space has no reference. */
PROGRAM(with_timer)
{
	struct reminder *alarm = bpf_map_lookup_elem(&alarms, &zero);

	return alarm && !bpf_timer_init(&alarm->timer, &alarms, CLOCK_MONOTONIC) ? XDP_TX : XDP_DROP;
}

/* ---- other helpers ---- */

PROGRAM(with_metadata)
{
	return bpf_xdp_adjust_meta(context, -8) || bpf_xdp_adjust_tail(context, -2) ? XDP_DROP : XDP_PASS;
}

PROGRAM(mtu_check)
{
	__u32 mtu = 0;

	return bpf_check_mtu(context, 0, &mtu, 1000, 0) ? XDP_ABORTED : XDP_TX;
}

PROGRAM(socket_lookup)
{
	struct bpf_sock_tuple tuple = { 0 };
	struct bpf_sock *socket;

	bpf_xdp_load_bytes(context, 26, &tuple.ipv4, sizeof(tuple.ipv4));
	socket = bpf_sk_lookup_udp(context, &tuple, sizeof(tuple.ipv4), BPF_F_CURRENT_NETNS, 0);
	if (!socket)
		return XDP_DROP;
	bpf_sk_release(socket);
	return XDP_PASS;
}

char LICENSE[] SEC("license") = "GPL";
