// SPDX-License-Identifier: GPL-2.0-only
/*
 * counter: counts packets and octets by what they carry, in the map "counts". Whoever asks handler 0 of its endpoint for a kind, by argument 0, is told the
 * packets, by arguments 0 (high) and 1 (low), and the octets, by 2 and 3.
 */
#include "bpf/kernel_types.h"

#include "bpf/include/spine.bpf.h"

SPINE_EXTENSION("counter");
SPINE_OWN(0, "numbers", 0);

enum kind {
	OTHER,
	ARP,
	IPV4,
	IPV6,
	MESSAGE,
	KINDS,
};

struct count {
	__u64 packets, octets;
};

struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(max_entries, KINDS);
	__type(key, __u32);
	__type(value, struct count);
} counts SEC(".maps");

static __always_inline enum kind kind_of(const struct ethhdr *frame)
{
	switch (bpf_ntohs(frame->h_proto)) {
	case 0x0806:
		return ARP;
	case 0x0800:
		return IPV4;
	case 0x86dd:
		return IPV6;
	case OSNC_SPINE_AM_ETHERTYPE:
		return MESSAGE;
	default:
		return OTHER;
	}
}

SEC("spine/packet")
int count_packet(struct xdp_md *packet)
{
	const struct ethhdr *frame = spine_data(packet);
	const __u32 kind = spine_has(packet, frame) ? kind_of(frame) : OTHER;
	struct count *count = bpf_map_lookup_elem(&counts, &kind);

	if (count) {
		__sync_fetch_and_add(&count->packets, 1);
		__sync_fetch_and_add(&count->octets, bpf_xdp_get_buff_len(packet));
	}
	return SPINE_PASS;
}

SEC("spine/am/0")
int tell(struct xdp_md *packet)
{
	struct spine_message *message = spine_data(packet);
	const struct count *count;
	__u32 kind;

	if (!spine_has(packet, message))
		return SPINE_PASS;
	kind = bpf_ntohl(message->argument[0]);
	count = bpf_map_lookup_elem(&counts, &kind);
	if (!count)
		return SPINE_PASS;
	message->argument[0] = bpf_htonl(count->packets >> 32);
	message->argument[1] = bpf_htonl(count->packets);
	message->argument[2] = bpf_htonl(count->octets >> 32);
	message->argument[3] = bpf_htonl(count->octets);
	message->length = 0;
	return SPINE_REPLY;
}

char LICENSE[] SEC("license") = "GPL";
