// SPDX-License-Identifier: GPL-2.0-or-later
/* Programs as people write them, none of which the contract of extensions may refuse. siege.c installs each. */
#include "vmlinux.h"
#include <bpf/bpf_endian.h>
#include <bpf/bpf_helpers.h>

#define MAP(name, kind, size, key_type, value_type) \
	struct {                                    \
		__uint(type, BPF_MAP_TYPE_##kind);  \
		__uint(max_entries, size);          \
		__type(key, key_type);              \
		__type(value, value_type);          \
	} name SEC(".maps")

struct flow {
	__be32 from, to;
	__be16 from_port, to_port;
};

struct prefix {
	__u32 length;
	__be32 address;
};

struct rate {
	__u64 since;
	__u64 tokens;
};

MAP(counters, ARRAY, 256, __u32, __u64);
MAP(own_counters, PERCPU_ARRAY, 256, __u32, __u64);
MAP(flows, HASH, 1024, struct flow, __u64);
MAP(recent, LRU_HASH, 1024, struct flow, __u64);
MAP(own_flows, PERCPU_HASH, 64, struct flow, __u64);
MAP(own_recent, LRU_PERCPU_HASH, 64, struct flow, __u64);
MAP(rates, HASH, 64, __be32, struct rate);

struct {
	__uint(type, BPF_MAP_TYPE_LPM_TRIE);
	__uint(max_entries, 64);
	__uint(map_flags, BPF_F_NO_PREALLOC);
	__type(key, struct prefix);
	__type(value, __u32);
} prefixes SEC(".maps");

struct {
	__uint(type, BPF_MAP_TYPE_RINGBUF);
	__uint(max_entries, 4096);
} reports SEC(".maps");

volatile const __u32 blocked_port = 23;
__u64 packets, octets;

extern int spine_forward(struct xdp_md *context, __u32 peer) __ksym;
extern int spine_call(struct xdp_md *context, __u32 callee) __ksym;

#define FAIR(name) SEC("xdp") int name(struct xdp_md *context)
#define AT(type, offset) ((type *)((void *)(long)context->data + (offset)))
#define HAS(pointer) ((void *)((pointer) + 1) <= (void *)(long)context->data_end)

static __always_inline struct iphdr *ipv4(struct xdp_md *context)
{
	void *data = (void *)(long)context->data, *end = (void *)(long)context->data_end;
	struct ethhdr *ethernet = data;
	struct iphdr *ip = data + sizeof(*ethernet);

	if ((void *)(ip + 1) > end)
		return 0;
	return ethernet->h_proto == bpf_htons(0x0800) && ip->ihl == 5 ? ip : 0;
}

static __always_inline struct udphdr *udp(struct xdp_md *context)
{
	void *data = (void *)(long)context->data, *end = (void *)(long)context->data_end;
	struct ethhdr *ethernet = data;
	struct iphdr *ip = data + sizeof(*ethernet);
	struct udphdr *header = (void *)(ip + 1);

	if ((void *)(header + 1) > end)
		return 0;
	return ethernet->h_proto == bpf_htons(0x0800) && ip->ihl == 5 && ip->protocol == 17 ? header : 0;
}

static __always_inline int count(void *map, __u32 which)
{
	__u64 *counter = bpf_map_lookup_elem(map, &which);

	if (counter)
		__sync_fetch_and_add(counter, 1);
	return XDP_PASS;
}

static __always_inline int remember(struct xdp_md *context, void *map)
{
	struct iphdr *ip = ipv4(context);
	struct udphdr *header = udp(context);
	struct flow flow = { 0 };
	__u64 one = 1, *seen;

	if (!ip || !header)
		return XDP_PASS;
	flow = (struct flow){ ip->saddr, ip->daddr, header->source, header->dest };
	seen = bpf_map_lookup_elem(map, &flow);
	if (seen)
		*seen += 1;
	else
		bpf_map_update_elem(map, &flow, &one, BPF_ANY);
	return XDP_PASS;
}

/* ---- answers --------------------------------------------------------------------------------------------------- */

FAIR(passes)
{
	return XDP_PASS;
}

FAIR(drops_nothing_that_is_long)
{
	return context->data_end - context->data < 14 ? XDP_DROP : XDP_PASS;
}

FAIR(drops_a_port)
{
	struct udphdr *header = udp(context);

	return header && header->dest == bpf_htons(blocked_port) ? XDP_DROP : XDP_PASS;
}

FAIR(drops_fragments)
{
	struct iphdr *ip = ipv4(context);

	return ip && ip->frag_off & bpf_htons(0x3fff) ? XDP_DROP : XDP_PASS;
}

FAIR(drops_strange_headers)
{
	struct iphdr *ip = ipv4(context);

	return ip && (ip->version != 4 || bpf_ntohs(ip->tot_len) < 20) ? XDP_DROP : XDP_PASS;
}

/* ---- counters -------------------------------------------------------------------------------------------------- */

FAIR(counts_packets)
{
	return count(&counters, 0);
}
FAIR(counts_packets_by_processor)
{
	return count(&own_counters, 0);
}
FAIR(counts_by_queue)
{
	return count(&counters, context->rx_queue_index & 255);
}

FAIR(counts_by_protocol)
{
	struct iphdr *ip = ipv4(context);

	return ip ? count(&counters, ip->protocol) : XDP_PASS;
}

FAIR(counts_by_service_class)
{
	struct iphdr *ip = ipv4(context);

	return ip ? count(&own_counters, ip->tos >> 2) : XDP_PASS;
}

FAIR(counts_in_its_data)
{
	__sync_fetch_and_add(&packets, 1);
	__sync_fetch_and_add(&octets, context->data_end - context->data);
	return XDP_PASS;
}

FAIR(counts_by_size)
{
	const __u32 length = context->data_end - context->data;

	return count(&counters, length < 64 ? 0 : length < 128 ? 1 : length < 512 ? 2 : length < 1024 ? 3 : 4);
}

FAIR(counts_on_one_processor)
{
	return count(&counters, bpf_get_smp_processor_id() & 255);
}

/* ---- conversations --------------------------------------------------------------------------------------------- */

FAIR(remembers_flows)
{
	return remember(context, &flows);
}
FAIR(remembers_recent_flows)
{
	return remember(context, &recent);
}
FAIR(remembers_flows_by_processor)
{
	return remember(context, &own_flows);
}
FAIR(remembers_recent_flows_by_processor)
{
	return remember(context, &own_recent);
}

FAIR(forgets_a_flow)
{
	struct flow flow = { 0 };

	bpf_map_delete_elem(&flows, &flow);
	bpf_map_delete_elem(&recent, &flow);
	return XDP_PASS;
}

FAIR(limits_a_rate)
{
	struct iphdr *ip = ipv4(context);
	struct rate first = { bpf_ktime_get_ns(), 100 }, *rate;

	if (!ip)
		return XDP_PASS;
	rate = bpf_map_lookup_elem(&rates, &ip->saddr);
	if (!rate) {
		bpf_map_update_elem(&rates, &ip->saddr, &first, BPF_NOEXIST);
		return XDP_PASS;
	}
	rate->tokens += (first.since - rate->since) / 1000000;
	rate->since = first.since;
	if (!rate->tokens)
		return XDP_DROP;
	rate->tokens--;
	return XDP_PASS;
}

/* ---- lists of addresses ---------------------------------------------------------------------------------------- */

FAIR(finds_a_prefix)
{
	struct iphdr *ip = ipv4(context);
	struct prefix prefix = { .length = 32 };

	if (!ip)
		return XDP_PASS;
	prefix.address = ip->daddr;
	return bpf_map_lookup_elem(&prefixes, &prefix) ? XDP_DROP : XDP_PASS;
}

FAIR(learns_a_prefix)
{
	struct prefix prefix = { .length = 24 };
	__u32 one = 1;

	bpf_map_update_elem(&prefixes, &prefix, &one, BPF_ANY);
	bpf_map_delete_elem(&prefixes, &prefix);
	return XDP_PASS;
}

/* ---- headers are written --------------------------------------------------------------------------------------- */

FAIR(takes_a_hop)
{
	struct iphdr *ip = ipv4(context);
	__u32 sum;

	if (!ip || ip->ttl <= 1)
		return XDP_PASS;
	sum = ip->check + bpf_htons(0x0100);
	ip->check = sum + (sum >= 0xffff);
	ip->ttl--;
	return XDP_PASS;
}

FAIR(sums_a_header)
{
	struct iphdr *ip = ipv4(context);

	return ip && !bpf_csum_diff(0, 0, (__be32 *)ip, sizeof(*ip), 0) ? XDP_DROP : XDP_PASS;
}

FAIR(marks_a_class)
{
	struct iphdr *ip = ipv4(context);

	if (ip) {
		const __u32 sum = (__u16)~ip->check + (__u16)~bpf_htons(ip->tos) + bpf_htons(ip->tos | 4);

		ip->check = ~((sum & 0xffff) + (sum >> 16));
		ip->tos |= 4;
	}
	return XDP_PASS;
}

FAIR(sends_back)
{
	struct ethhdr *ethernet = AT(struct ethhdr, 0);
	__u8 address[6];

	if (!HAS(ethernet) || ethernet->h_proto != bpf_htons(0x88b5))
		return XDP_PASS;
	__builtin_memcpy(address, ethernet->h_dest, 6);
	__builtin_memcpy(ethernet->h_dest, ethernet->h_source, 6);
	__builtin_memcpy(ethernet->h_source, address, 6);
	return XDP_TX;
}

FAIR(changes_a_port)
{
	struct udphdr *header = udp(context);

	if (header && header->dest == bpf_htons(8080)) {
		header->dest = bpf_htons(80);
		header->check = 0;
	}
	return XDP_PASS;
}

FAIR(reads_octets)
{
	__u8 copy[14] = { 0 };

	return bpf_xdp_load_bytes(context, 0, copy, sizeof(copy)) ? XDP_DROP : XDP_PASS;
}

FAIR(writes_octets)
{
	__u8 copy[6];

	if (!bpf_xdp_load_bytes(context, 0, copy, sizeof(copy)))
		bpf_xdp_store_bytes(context, 0, copy, sizeof(copy));
	return XDP_PASS;
}

FAIR(asks_for_the_length)
{
	return bpf_xdp_get_buff_len(context) < 14 ? XDP_DROP : XDP_PASS;
}

/* ---- reports --------------------------------------------------------------------------------------------------- */

FAIR(reports_a_packet)
{
	__u64 now = bpf_ktime_get_ns();

	bpf_ringbuf_output(&reports, &now, sizeof(now), BPF_RB_NO_WAKEUP);
	return XDP_PASS;
}

FAIR(reports_in_place)
{
	__u64 *entry = bpf_ringbuf_reserve(&reports, sizeof(*entry), 0);

	if (entry) {
		*entry = context->ingress_ifindex;
		bpf_ringbuf_submit(entry, 0);
	}
	return XDP_PASS;
}

FAIR(thinks_again)
{
	__u64 *entry = bpf_ringbuf_reserve(&reports, sizeof(*entry), 0);

	if (entry)
		bpf_ringbuf_discard(entry, 0);
	return XDP_PASS;
}

/* ---- arithmetic and ways --------------------------------------------------------------------------------------- */

FAIR(samples)
{
	return bpf_get_prandom_u32() % 100 ? XDP_PASS : count(&counters, 9);
}
FAIR(reads_the_time)
{
	return bpf_jiffies64() + bpf_ktime_get_coarse_ns() ? XDP_PASS : XDP_DROP;
}

FAIR(adds_in_an_unrolled_loop)
{
	__u8 *octet = AT(__u8, 0);
	__u32 sum = 0, i;

	if ((void *)(octet + 32) > (void *)(long)context->data_end)
		return XDP_PASS;
#pragma clang loop unroll(full)
	for (i = 0; i < 32; i++)
		sum = sum * 31 + octet[i];
	return sum == 1 ? XDP_DROP : XDP_PASS;
}

FAIR(divides)
{
	const __u64 length = context->data_end - context->data;

	return length % 7 == 9 || length / (length | 1) > 2 ? XDP_DROP : XDP_PASS;
}

FAIR(chooses_among_many)
{
	struct iphdr *ip = ipv4(context);

	if (!ip)
		return XDP_PASS;
	switch (ip->protocol) {
	case 1:
		return count(&counters, 1);
	case 6:
		return count(&counters, 2);
	case 17:
		return count(&own_counters, 3);
	case 47:
	case 50:
		return count(&own_counters, 4);
	default:
		return XDP_PASS;
	}
}

static __noinline __u32 mix(__u32 a, __u32 b)
{
	a ^= b << 13;
	a ^= a >> 17;
	return a * 0x9e3779b1;
}

FAIR(calls_its_functions)
{
	struct iphdr *ip = ipv4(context);

	return ip ? count(&counters, mix(mix(ip->saddr, ip->daddr), ip->protocol) & 255) : XDP_PASS;
}

__attribute__((noinline)) int weigh(__u32 a, __u32 b)
{
	return mix(a, b) > b ? XDP_PASS : XDP_DROP;
}

FAIR(calls_a_global_function)
{
	return weigh(context->rx_queue_index, 7) == 77 ? XDP_DROP : XDP_PASS;
}

FAIR(exchanges_a_number)
{
	__u64 old = __sync_val_compare_and_swap(&packets, 0, 1);

	return __sync_lock_test_and_set(&octets, old) == 42 ? XDP_DROP : XDP_PASS;
}

/* ---- other extensions and devices ------------------------------------------------------------------------------ */

FAIR(forwards)
{
	return udp(context) ? spine_forward(context, 0) : XDP_PASS;
}
FAIR(calls_another)
{
	return udp(context) && spine_call(context, 1) == XDP_DROP ? XDP_DROP : XDP_PASS;
}

FAIR(shares_its_load)
{
	struct iphdr *ip = ipv4(context);

	return ip ? spine_forward(context, mix(ip->saddr, ip->daddr) & 3) : XDP_PASS;
}

FAIR(resizes_the_frame)
{
	return bpf_xdp_adjust_head(context, -4) || bpf_xdp_adjust_tail(context, 4) ? XDP_DROP : XDP_PASS;
}

char LICENSE[] SEC("license") = "GPL";
