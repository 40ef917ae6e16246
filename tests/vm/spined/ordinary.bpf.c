// SPDX-License-Identifier: GPL-2.0-or-later
/* An object as it is written for plain XDP: several programs, no manifest, and none of SPINE's headers. */
#define BPF_NO_PRESERVE_ACCESS_INDEX /* CO-RE adds registers to packet pointers, which a tenant may not */
#include "vmlinux.h"
#include <bpf/bpf_endian.h>
#include <bpf/bpf_helpers.h>

#define ETHERTYPE_IPV4 0x0800
#define ECHO_REQUEST 8
#define GROWTH 24

struct {
	__uint(type, BPF_MAP_TYPE_HASH);
	__uint(max_entries, 2);
	__type(key, __be32);
	__type(value, __u64);
	__uint(pinning, LIBBPF_PIN_BY_NAME);
} blocked SEC(".maps");

struct locked {
	struct bpf_spin_lock lock;
	__u32 count;
};

struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(max_entries, 5);
	__type(key, __u32);
	__type(value, struct locked);
} by_protocol SEC(".maps");

struct {
	__uint(type, BPF_MAP_TYPE_PERCPU_ARRAY);
	__uint(max_entries, 1);
	__type(key, __u32);
	__type(value, __u32);
} per_cpu SEC(".maps");

const volatile __u32 factor = 2;
__u32 step = 3;
__u64 stale;

struct ping {
	struct ethhdr frame;
	struct iphdr ip;
	struct icmphdr icmp;
} __attribute__((packed, aligned(2)));

/* A macro, because the verifier does not let a tenant compare a packet pointer with NULL. */
#define PING_OR_PASS(ping, packet)                                                                              \
	struct ping *ping = (void *)(long)(packet)->data;                                                       \
	if ((void *)(ping + 1) > (void *)(long)(packet)->data_end ||                                            \
	    ping->frame.h_proto != bpf_htons(ETHERTYPE_IPV4) || ping->ip.protocol != IPPROTO_ICMP ||           \
	    ping->icmp.type != ECHO_REQUEST)                                                                    \
	return XDP_PASS

/* Drops and counts the pings of the sources in the map. */
SEC("xdp")
int block(struct xdp_md *packet)
{
	PING_OR_PASS(ping, packet);
	const __be32 source = ping->ip.saddr;
	__u64 *count = bpf_map_lookup_elem(&blocked, &source);

	if (!count)
		return XDP_PASS;
	++*count;
	return XDP_DROP;
}

SEC("xdp_locking")
int locking(struct xdp_md *packet)
{
	PING_OR_PASS(ping, packet);
	const __u32 protocol = ping->ip.protocol, zero = 0;
	struct locked *locked = bpf_map_lookup_elem(&by_protocol, &protocol);
	const __u32 *extra = bpf_map_lookup_elem(&per_cpu, &zero);

	if (!locked)
		return XDP_PASS;
	if (!extra)
		return XDP_PASS;
	bpf_spin_lock(&locked->lock);
	locked->count += factor * step + *extra;
	bpf_spin_unlock(&locked->lock);
	return XDP_PASS;
}

/* Answers pings, with a frame that has grown at its end. */
SEC("xdp.frags")
int pong(struct xdp_md *packet)
{
	PING_OR_PASS(ping, packet);
	const struct ethhdr frame = ping->frame;
	const __be32 source = ping->ip.saddr;
	const __u32 sum = ping->icmp.checksum + bpf_htons(ECHO_REQUEST << 8);

	__builtin_memcpy(ping->frame.h_dest, frame.h_source, sizeof(frame.h_dest));
	__builtin_memcpy(ping->frame.h_source, frame.h_dest, sizeof(frame.h_dest));
	ping->ip.saddr = ping->ip.daddr;
	ping->ip.daddr = source;
	ping->icmp.type = 0;
	ping->icmp.checksum = sum + (sum >> 16);
	return bpf_xdp_adjust_tail(packet, 4) ? XDP_DROP : XDP_TX;
}

/* Notes what the headroom holds, and leaves ones there. */
SEC("xdp")
int headroom(struct xdp_md *packet)
{
	PING_OR_PASS(ping, packet);
	__u64 *word;

	if (bpf_xdp_adjust_head(packet, -GROWTH))
		return XDP_DROP;
	word = (void *)(long)packet->data;
	if ((void *)(word + 1) > (void *)(long)packet->data_end)
		return XDP_DROP;
	stale = *word;
	*word = ~0ULL;
	return bpf_xdp_adjust_head(packet, GROWTH) ? XDP_DROP : XDP_PASS;
}

/* Turns a ping into a packet of another protocol. */
SEC("xdp")
int rewrite(struct xdp_md *packet)
{
	PING_OR_PASS(ping, packet);
	ping->ip.protocol = IPPROTO_UDP;
	return XDP_PASS;
}

/* Sends a ping back as it came, so in its sender's name. */
SEC("xdp")
int reflect(struct xdp_md *packet)
{
	PING_OR_PASS(ping, packet);
	return XDP_TX;
}

SEC("xdp")
int chatty(struct xdp_md *packet)
{
	PING_OR_PASS(ping, packet);
	bpf_printk("ping from %x", ping->ip.saddr);
	return XDP_PASS;
}

SEC("tc")
int classify(struct __sk_buff *skb)
{
	return 0;
}

char LICENSE[] SEC("license") = "GPL";
