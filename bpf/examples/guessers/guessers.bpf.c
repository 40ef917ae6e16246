// SPDX-License-Identifier: GPL-2.0-only
/* Drops the packets of listed IPv4 addresses, each until its deadline. See "Blocking guessers" in the site guide. */
#include <linux/if_ether.h>
#include <linux/ip.h>
#include <spine/spine.bpf.h>

#define NS_PER_SECOND 1000000000ULL

SPINE_EXTENSION("guessers");

/* A full map reuses its least recently used entry, so expired ones need no removal. */
struct {
	__uint(type, BPF_MAP_TYPE_LRU_HASH);
	__uint(max_entries, 16384);
	__type(key, __be32);  /* source address */
	__type(value, __u64); /* the end of the block, in seconds since boot */
} blocked SEC(".maps");

SEC("spine/packet")
int on_packet(struct xdp_md *packet)
{
	struct ethhdr *frame = spine_data(packet);
	struct iphdr *ip = (void *)(frame + 1);
	const __u64 *deadline;

	if (!spine_has(packet, ip) || frame->h_proto != bpf_htons(ETH_P_IP))
		return SPINE_PASS;
	deadline = bpf_map_lookup_elem(&blocked, &ip->saddr);
	if (deadline && bpf_ktime_get_ns() < *deadline * NS_PER_SECOND)
		return SPINE_CONSUME;
	return SPINE_PASS;
}

char LICENSE[] SEC("license") = "GPL";
