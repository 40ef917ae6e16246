// SPDX-License-Identifier: GPL-2.0-only
/*
 * lrp: lazy receiver processing. One hash lookup finds the ring of the application that a datagram is for. If that ring
 * is full, the datagram is dropped before any work has been spent on it.
 */
#include "bpf/include/udp.bpf.h"

#define RESERVE_TRIES 4 /* against other CPUs that deliver to the same ring */

SPINE_EXTENSION("lrp");

#define RING(n) SPINE_REGION(n, "ring" #n, SPINE_READ | SPINE_WRITE)
#define TEN_RINGS(tens)                                                            \
	RING(tens##0); RING(tens##1); RING(tens##2); RING(tens##3); RING(tens##4); \
	RING(tens##5); RING(tens##6); RING(tens##7); RING(tens##8); RING(tens##9)
TEN_RINGS();
TEN_RINGS(1);
TEN_RINGS(2);
TEN_RINGS(3);
TEN_RINGS(4);
TEN_RINGS(5);
RING(60);
RING(61);
RING(62);
RING(63);

struct {
	__uint(type, BPF_MAP_TYPE_HASH);
	__uint(max_entries, LRP_FILTERS);
	__type(key, struct app_address);
	__type(value, struct lrp_filter);
} filters SEC(".maps");

struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(max_entries, LRP_RINGS);
	__type(key, __u32);
	__type(value, struct lrp_producer);
} rings SEC(".maps");

static __always_inline bool ring_reserve(struct lrp_producer *producer, __u32 tail, __u32 *index)
{
#pragma unroll
	for (int i = 0; i < RESERVE_TRIES; i++) {
		const __u32 head = *(volatile __u32 *)&producer->head;

		if (head - tail >= LRP_SLOTS)
			return false;
		*index = head;
		if (__sync_val_compare_and_swap(&producer->head, head, head + 1) == head)
			return true;
	}
	return false;
}

SEC("spine/packet")
int lrp_deliver(struct xdp_md *packet)
{
	const struct lrp_filter *filter;
	struct lrp_producer *producer;
	__u32 ring, index, length;
	struct datagram datagram;
	__s64 tail;
	__u64 slot;

	if (!datagram_parse(packet, &datagram))
		return SPINE_PASS;
	length = IP_HEADER + UDP_HEADER + datagram.length;
	filter = bpf_map_lookup_elem(&filters, &datagram.destination);
	if (!filter || length > LRP_PACKET_MAX)
		return SPINE_PASS;
	ring = filter->ring;
	producer = bpf_map_lookup_elem(&rings, &ring);
	if (!producer || producer->cookie != filter->cookie)
		return SPINE_PASS;
	tail = spine_region_load(packet, ring, offsetof(struct lrp_ring, tail));
	if (tail < 0)
		return SPINE_PASS;
	if (!ring_reserve(producer, tail, &index)) {
		__sync_fetch_and_add(&producer->dropped, 1);
		return SPINE_CONSUME;
	}
	slot = offsetof(struct lrp_ring, slot) + (index % LRP_SLOTS) * sizeof(struct lrp_slot);
	if (spine_region_write(packet, ring, slot + offsetof(struct lrp_slot, packet), ETH_HLEN, length) != (int)length)
		length = 0;
	spine_region_store(packet, ring, slot, LRP_STAMP(index, length));
	spine_region_notify(packet, ring);
	return length ? SPINE_CONSUME : SPINE_PASS;
}

char LICENSE[] SEC("license") = "GPL";
