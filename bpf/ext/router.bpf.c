// SPDX-License-Identifier: GPL-2.0-only
/*
 * router: forwards IPv4 and IPv6 from its device to others without the host. Where packets go it looks up in tables that spined keeps like the kernel's own
 * (bpf/include/router.h). What is not a plain packet to a known neighbour goes on to the host as it came: its own packets, those that it must answer (no route,
 * no time left, too big), fragments to be made, options, and all that RFC 1812 has dropped.
 */

/* These come first to escape CO-RE: wire formats do not move, and a relocated access costs three instructions more. */
#include <linux/ip.h>
#include <linux/ipv6.h>

#include "bpf/kernel_types.h"

#include "bpf/include/router.h"
#include "bpf/include/spine.bpf.h"

SPINE_EXTENSION("router");
SPINE_PRIORITY(1000000); /* who wants to see packets before they leave is asked before */
SPINE_BUDGET(OSNC_SPINE_RATE_MAX, 4294967295);

/* Devices that packets may leave by. */
SPINE_MAYBE_PEER(1, "port1");
SPINE_MAYBE_PEER(2, "port2");
SPINE_MAYBE_PEER(3, "port3");
SPINE_MAYBE_PEER(4, "port4");
SPINE_MAYBE_PEER(5, "port5");
SPINE_MAYBE_PEER(6, "port6");
SPINE_MAYBE_PEER(7, "port7");
SPINE_MAYBE_PEER(8, "port8");
SPINE_MAYBE_PEER(9, "port9");
SPINE_MAYBE_PEER(10, "port10");
SPINE_MAYBE_PEER(11, "port11");
SPINE_MAYBE_PEER(12, "port12");
SPINE_MAYBE_PEER(13, "port13");
SPINE_MAYBE_PEER(14, "port14");
SPINE_MAYBE_PEER(15, "port15");
SPINE_MAYBE_PEER(16, "port16");

#define ETHERTYPE_IPV4 0x0800
#define ETHERTYPE_IPV6 0x86dd

struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(map_flags, BPF_F_MMAPABLE);
	__uint(max_entries, ROUTER_BLOCKS);
	__type(key, __u32);
	__type(value, struct router_block);
} router_blocks SEC(".maps");

struct router router;

/* The entry that an address ends at. @octets: 4 or 16, a constant, as the kernel runs no loop. */
static __always_inline __u32 find(__u32 family, const __u8 *address, __u32 octets)
{
	__u32 entry = router.root[family][bpf_ntohs(*(const __be16 *)address)];
	__u32 i;

#pragma unroll
	for (i = 2; i < octets; i++) {
		const struct router_block *block;
		__u32 number;

		if (!(entry & ROUTER_ENTRY_BLOCK))
			break;
		number = entry & ~ROUTER_ENTRY_BLOCK;
		block = bpf_map_lookup_elem(&router_blocks, &number);
		if (!block)
			return ROUTER_HOP_HOST;
		entry = block->entry[address[i]];
	}
	return entry & ROUTER_ENTRY_HOP;
}

/* Sends the frame, whose packet has so many octets, to the hop; else it is as before. */
static __always_inline int leave(struct xdp_md *packet, struct ethhdr *frame, __u32 family, __u32 number, __u32 length)
{
	struct router_hop *hop = &router.hop[number & ROUTER_ENTRY_HOP];
	const __u32 port = hop->port;
	int verdict;

	if (!port || length > hop->most)
		return SPINE_PASS;
	verdict = spine_forward(packet, port | OSNC_SPINE_YIELD(router.self.yield[family]));
	if (verdict != OSNC_SPINE_FORWARD)
		return verdict;
	if (!hop->used)
		hop->used = 1;
	/* memcpy() would copy two bytes at a time */
	*(__u64 *)frame = *(const __u64 *)hop->hardware;
	((__u32 *)frame)[2] = ((const __u32 *)hop->hardware)[2];
	return verdict;
}

/* The sum of a header without options, 0xffff if it is whole. */
static __always_inline __u32 sum_of(const struct iphdr *ip)
{
	const __u32 *word = (const __u32 *)ip;
	__u64 sum = (__u64)word[0] + word[1] + word[2] + word[3] + word[4];

	/* Two folds leave less than 2 * 0xffff, so no other multiple of 0xffff can remain. */
	sum = (sum & 0xffff) + (sum >> 16);
	return (sum & 0xffff) + (sum >> 16);
}

/* No host has such an address: the first octet is 0, 127, or that of a group or beyond. */
static __always_inline int is_strange4(__u8 first)
{
	return !first || first == 127 || first >= 224;
}

static __always_inline int route4(struct xdp_md *packet, struct ethhdr *frame, void *end)
{
	struct iphdr *ip = (void *)(frame + 1);
	__u32 length, check, source;
	int verdict;

	if ((void *)(ip + 1) > end || *(const __u8 *)ip != 0x45 || ip->ttl <= 1 || !router.self.on[ROUTER_IPV4])
		return SPINE_PASS;
	length = bpf_ntohs(ip->tot_len);
	if (length < sizeof(*ip) || length > (long)end - (long)ip || sum_of(ip) != 0xffff ||
	    is_strange4((__u8)ip->saddr))
		return SPINE_PASS;
	source = find(ROUTER_IPV4, (const __u8 *)&ip->saddr, 4);
	if (source == ROUTER_HOP_MARTIAN || (source == ROUTER_HOP_NONE && router.self.loose[ROUTER_IPV4]))
		return SPINE_PASS;
	verdict = leave(packet, frame, ROUTER_IPV4, find(ROUTER_IPV4, (const __u8 *)&ip->daddr, 4), length);
	if (verdict == OSNC_SPINE_FORWARD) {
		/* RFC 1624: the octet of the time is the upper one of its word */
		check = ip->check + bpf_htons(0x0100);
		ip->check = (__sum16)(check + (check >= 0xffff));
		ip->ttl--;
	}
	return verdict;
}

/* Unspecified, loopback, or with an IPv4 address in it; of the link; a group. */
static __always_inline int is_strange6(const __u8 *address)
{
	const __u32 first = bpf_ntohs(*(const __be16 *)address);

	return !first || (first & 0xffc0) == 0xfe80 || first >= 0xff00;
}

static __always_inline int route6(struct xdp_md *packet, struct ethhdr *frame, void *end)
{
	struct ipv6hdr *ip = (void *)(frame + 1);
	const __u8 *source = (const __u8 *)&ip->saddr, *destination = (const __u8 *)&ip->daddr;
	__u32 length;
	int verdict;

	/* options for every router on the way are the host's business: next header 0 */
	if ((void *)(ip + 1) > end || *(const __u8 *)ip >> 4 != 6 || ip->hop_limit <= 1 || !ip->nexthdr ||
	    !router.self.on[ROUTER_IPV6])
		return SPINE_PASS;
	length = sizeof(*ip) + bpf_ntohs(ip->payload_len);
	if (length > (long)end - (long)ip || is_strange6(source))
		return SPINE_PASS;
	verdict = leave(packet, frame, ROUTER_IPV6, find(ROUTER_IPV6, destination, 16), length);
	if (verdict == OSNC_SPINE_FORWARD)
		ip->hop_limit--;
	return verdict;
}

/* Processors may do this at the same time, and then write the same. */
static __always_inline int is_mirrored(void)
{
	const __u64 now = bpf_jiffies64();

	if (router.pulse.seen != router.pulse.beat) {
		router.pulse.seen = router.pulse.beat;
		router.pulse.until = now + ROUTER_PATIENCE;
	}
	return now < router.pulse.until;
}

SEC("spine/packet")
int route(struct xdp_md *packet)
{
	void *end = (void *)(long)packet->data_end;
	struct ethhdr *frame = (void *)(long)packet->data;

	if ((void *)(frame + 1) > end || *(const __u32 *)frame != *(const __u32 *)router.self.hardware ||
	    ((const __u16 *)frame)[2] != *(const __u16 *)(router.self.hardware + 4) || !is_mirrored())
		return SPINE_PASS;
	if (frame->h_proto == bpf_htons(ETHERTYPE_IPV4))
		return route4(packet, frame, end);
	if (frame->h_proto == bpf_htons(ETHERTYPE_IPV6))
		return route6(packet, frame, end);
	return SPINE_PASS;
}

char LICENSE[] SEC("license") = "GPL";
