// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Programs that the kernel's verifier lets in and the contract of extensions must not. A name is REASON__ATTACK, the reason being the one that it is to be
 * refused for; "circle" stands for loop or callback, as kernels translate the same call differently. siege.c installs each.
 */
#include "vmlinux.h"
#include <bpf/bpf_helpers.h>

#define MAP(name, kind, key_type, value_type)    \
	struct {                                 \
		__uint(type, BPF_MAP_TYPE_##kind); \
		__uint(max_entries, 4);          \
		__type(key, key_type);           \
		__type(value, value_type);       \
	} name SEC(".maps")

MAP(ports, DEVMAP, __u32, __u32);
MAP(port_table, DEVMAP_HASH, __u32, __u32);
MAP(processors, CPUMAP, __u32, __u32);
MAP(sockets, XSKMAP, __u32, __u32);
MAP(programs, PROG_ARRAY, __u32, __u32);
MAP(numbers, ARRAY, __u32, __u64);
MAP(table, HASH, __u32, __u64);
MAP(events, PERF_EVENT_ARRAY, __u32, __u32);

struct clock {
	struct bpf_timer timer;
};
MAP(clocks, ARRAY, __u32, struct clock);

struct {
	__uint(type, BPF_MAP_TYPE_RINGBUF);
	__uint(max_entries, 4096);
} ring SEC(".maps");

struct {
	__uint(type, BPF_MAP_TYPE_QUEUE);
	__uint(max_entries, 4);
	__type(value, __u32);
} queue SEC(".maps");

struct {
	__uint(type, BPF_MAP_TYPE_STACK);
	__uint(max_entries, 4);
	__type(value, __u32);
} pile SEC(".maps");

struct {
	__uint(type, BPF_MAP_TYPE_BLOOM_FILTER);
	__uint(max_entries, 4);
	__type(value, __u32);
} filter SEC(".maps");

struct inner {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(max_entries, 1);
	__type(key, __u32);
	__type(value, __u64);
} inner SEC(".maps");

struct {
	__uint(type, BPF_MAP_TYPE_ARRAY_OF_MAPS);
	__uint(max_entries, 1);
	__type(key, __u32);
	__array(values, struct inner);
} maps SEC(".maps") = { .values = { &inner } };

struct {
	__uint(type, BPF_MAP_TYPE_HASH_OF_MAPS);
	__uint(max_entries, 1);
	__type(key, __u32);
	__array(values, struct inner);
} map_table SEC(".maps") = { .values = { &inner } };

extern int spine_dispatch(struct xdp_md *context) __ksym;

#define ATTACK(name) SEC("xdp") int name(struct xdp_md *context)

/* ---- frames leave the extension's device without a handle ------------------------------------------------------ */

ATTACK(redirect__to_any_interface)
{
	return bpf_redirect(1, 0);
}

ATTACK(redirect__by_device_map)
{
	return bpf_redirect_map(&ports, 0, 0);
}

ATTACK(redirect__to_all_of_a_device_map)
{
	return bpf_redirect_map(&ports, 0, BPF_F_BROADCAST);
}

ATTACK(redirect__by_device_table)
{
	return bpf_redirect_map(&port_table, 0, 0);
}

ATTACK(redirect__to_another_processor)
{
	return bpf_redirect_map(&processors, 0, 0);
}

ATTACK(redirect__to_a_socket)
{
	return bpf_redirect_map(&sockets, 0, 0);
}

/* ---- it runs longer than its text ------------------------------------------------------------------------------ */

ATTACK(tail_call__into_what_comes_later)
{
	bpf_tail_call(context, &programs, 0);
	return XDP_PASS;
}

static int nothing(__u32 index, void *data)
{
	return 0;
}

ATTACK(circle__loop_of_8_million)
{
	bpf_loop(1 << 23, nothing, 0, 0);
	return XDP_PASS;
}

static int twice(__u32 index, void *data)
{
	bpf_loop(1 << 20, nothing, 0, 0);
	return 0;
}

ATTACK(circle__loop_in_a_loop)
{
	bpf_loop(1 << 20, twice, 0, 0);
	return XDP_PASS;
}

static long each(struct bpf_map *map, const void *key, void *value, void *data)
{
	return 0;
}

ATTACK(callback__for_each_of_an_array)
{
	bpf_for_each_map_elem(&numbers, each, 0, 0);
	return XDP_PASS;
}

ATTACK(callback__for_each_of_a_table)
{
	bpf_for_each_map_elem(&table, each, 0, 0);
	return XDP_PASS;
}

static int later(void *map, int *key, void *value)
{
	return 0;
}

ATTACK(callback__timer_behind_its_back)
{
	__u32 zero = 0;
	struct clock *clock = bpf_map_lookup_elem(&clocks, &zero);

	if (clock) {
		bpf_timer_init(&clock->timer, &clocks, 1);
		bpf_timer_set_callback(&clock->timer, later);
		bpf_timer_start(&clock->timer, 1, 0);
	}
	return XDP_PASS;
}

ATTACK(loop__that_the_verifier_has_counted)
{
	__u32 i, sum = 0;

#pragma clang loop unroll(disable)
	for (i = 0; i < 1000; i++)
		asm volatile("%0 += 1" : "+r"(sum));
	return sum ? XDP_PASS : XDP_DROP;
}

ATTACK(loop__in_a_loop_that_the_verifier_has_counted)
{
	__u32 i, j, sum = 0;

#pragma clang loop unroll(disable)
	for (i = 0; i < 30; i++)
#pragma clang loop unroll(disable)
		for (j = 0; j < 30; j++)
			asm volatile("%0 += 1" : "+r"(sum));
	return sum ? XDP_PASS : XDP_DROP;
}

static __noinline __u32 turn(__u32 sum)
{
	__u32 i;

#pragma clang loop unroll(disable)
	for (i = 0; i < 100; i++)
		asm volatile("%0 += 1" : "+r"(sum));
	return sum;
}

ATTACK(loop__in_a_function)
{
	return turn(context->rx_queue_index) == 7 ? XDP_DROP : XDP_PASS;
}

#define TEN(x) x x x x x x x x x x
#define STEP asm volatile("%0 += 1" : "+r"(sum));

__attribute__((noinline)) int large(__u64 sum)
{
	TEN(TEN(STEP)) TEN(TEN(STEP)) TEN(TEN(STEP)) TEN(TEN(STEP)) TEN(TEN(STEP)) return (int)sum;
}

ATTACK(cost__two_hundred_calls_of_a_large_function)
{
	__u64 sum = context->rx_queue_index;

	TEN(TEN(sum += large(sum);)) TEN(TEN(sum += large(sum);)) return sum == 1 ? XDP_DROP : XDP_PASS;
}

/* Each calls the next one ten times: 10,000 runs of the last one, and the verifier reads each once. */
__attribute__((noinline)) int fourth(__u64 sum)
{
	TEN(STEP) return (int)sum;
}

__attribute__((noinline)) int third(__u64 sum)
{
	TEN(sum += fourth(sum);) return (int)sum;
}

__attribute__((noinline)) int second(__u64 sum)
{
	TEN(sum += third(sum);) return (int)sum;
}

__attribute__((noinline)) int first(__u64 sum)
{
	TEN(sum += second(sum);) return (int)sum;
}

ATTACK(cost__avalanche_of_functions)
{
	__u64 sum = context->rx_queue_index;

	TEN(sum += first(sum);) return sum == 1 ? XDP_DROP : XDP_PASS;
}

ATTACK(cost__two_hundred_dear_helpers)
{
	__u8 octets[16];

	TEN(TEN(bpf_xdp_load_bytes(context, 0, octets, 16);))
	TEN(TEN(bpf_xdp_load_bytes(context, 0, octets, 16);)) return XDP_PASS;
}

/* ---- one call does the work of thousands ----------------------------------------------------------------------- */

#define MEBIBYTE (1 << 20)

typedef char huge_value[MEBIBYTE];
typedef char huge_key[MEBIBYTE / 16];
MAP(huge_values, ARRAY, __u32, huge_value);
MAP(huge_keys, HASH, huge_key, __u32);

struct {
	__uint(type, BPF_MAP_TYPE_RINGBUF);
	__uint(max_entries, 4 * MEBIBYTE);
} huge_ring SEC(".maps");

struct {
	__uint(type, BPF_MAP_TYPE_HASH);
	__uint(map_flags, BPF_F_ZERO_SEED);
	__uint(max_entries, 4);
	__type(key, __u32);
	__type(value, __u32);
} unseeded SEC(".maps");

ATTACK(cost__update_of_a_mebibyte)
{
	__u32 from = 0, to = 1;
	void *value = bpf_map_lookup_elem(&huge_values, &from);

	return value && bpf_map_update_elem(&huge_values, &to, value, BPF_ANY) ? XDP_DROP : XDP_PASS;
}

ATTACK(cost__hash_of_a_huge_key)
{
	__u32 zero = 0;
	void *key = bpf_map_lookup_elem(&huge_values, &zero);

	return key && bpf_map_lookup_elem(&huge_keys, key) ? XDP_DROP : XDP_PASS;
}

ATTACK(cost__output_of_a_mebibyte)
{
	__u32 zero = 0;
	void *value = bpf_map_lookup_elem(&huge_values, &zero);

	return value && bpf_ringbuf_output(&huge_ring, value, MEBIBYTE, 0) ? XDP_DROP : XDP_PASS;
}

ATTACK(cost__output_of_what_was_reserved)
{
	void *record = bpf_ringbuf_reserve(&huge_ring, MEBIBYTE, 0);

	if (record) {
		bpf_ringbuf_output(&huge_ring, record, MEBIBYTE, 0);
		bpf_ringbuf_discard(record, 0);
	}
	return XDP_PASS;
}

ATTACK(map_seed__all_keys_in_one_chain)
{
	__u32 key = context->rx_queue_index;

	return bpf_map_lookup_elem(&unseeded, &key) ? XDP_DROP : XDP_PASS;
}

/* ---- it reaches what is not its own ---------------------------------------------------------------------------- */

ATTACK(kfunc__show_it_to_all_again)
{
	return spine_dispatch(context);
}

ATTACK(helper__read_the_kernel)
{
	__u64 secret = 0;

	bpf_probe_read_kernel(&secret, sizeof(secret), (void *)bpf_get_current_task());
	return secret ? XDP_PASS : XDP_DROP;
}

ATTACK(helper__whose_process_is_it)
{
	return bpf_get_current_task() ? XDP_PASS : XDP_DROP;
}

ATTACK(helper__routes_of_the_host)
{
	struct bpf_fib_lookup lookup = { .family = 2, .ifindex = 1 };

	return bpf_fib_lookup(context, &lookup, sizeof(lookup), 0) ? XDP_PASS : XDP_DROP;
}

ATTACK(helper__devices_of_the_host)
{
	__u32 length = 0;

	return bpf_check_mtu(context, 1, &length, 0, 0) ? XDP_PASS : XDP_DROP;
}

ATTACK(helper__sockets_of_the_host)
{
	struct bpf_sock_tuple tuple = { 0 };
	struct bpf_sock *sock = bpf_sk_lookup_udp(context, &tuple, sizeof(tuple.ipv4), BPF_F_CURRENT_NETNS, 0);

	if (sock)
		bpf_sk_release(sock);
	return XDP_PASS;
}

ATTACK(helper__events_to_anybody)
{
	__u32 zero = 0;

	bpf_perf_event_output(context, &events, BPF_F_CURRENT_CPU, &zero, sizeof(zero));
	return XDP_PASS;
}

ATTACK(helper__words_to_the_host)
{
	return bpf_xdp_adjust_meta(context, -4) ? XDP_DROP : XDP_PASS;
}

ATTACK(helper__since_when_does_it_run)
{
	return bpf_ktime_get_boot_ns() ? XDP_PASS : XDP_DROP;
}

ATTACK(helper__how_full_is_the_ring)
{
	return bpf_ringbuf_query(&ring, BPF_RB_AVAIL_DATA) ? XDP_PASS : XDP_DROP;
}

ATTACK(helper__format_a_text)
{
	static const char format[] = "%d";
	__u64 number = 1;
	char text[8];

	return bpf_snprintf(text, sizeof(text), format, &number, sizeof(number)) > 0 ? XDP_PASS : XDP_DROP;
}

ATTACK(map_type__array_of_maps)
{
	__u32 zero = 0;

	return bpf_map_lookup_elem(&maps, &zero) ? XDP_PASS : XDP_DROP;
}

ATTACK(map_type__table_of_maps)
{
	__u32 zero = 0;

	return bpf_map_lookup_elem(&map_table, &zero) ? XDP_PASS : XDP_DROP;
}

ATTACK(helper__queue_that_all_share)
{
	__u32 zero = 0;

	return bpf_map_push_elem(&queue, &zero, 0) ? XDP_PASS : XDP_DROP;
}

ATTACK(helper__pile_that_all_share)
{
	__u32 zero = 0;

	return bpf_map_pop_elem(&pile, &zero) ? XDP_PASS : XDP_DROP;
}

ATTACK(helper__filter_that_all_share)
{
	__u32 zero = 0;

	return bpf_map_peek_elem(&filter, &zero) ? XDP_PASS : XDP_DROP;
}

char LICENSE[] SEC("license") = "GPL";
