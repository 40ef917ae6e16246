/* SPDX-License-Identifier: GPL-2.0-only */
/* Counters of an instance, one set a CPU. */
#ifndef OSNC_NAT64_STATS_H
#define OSNC_NAT64_STATS_H

#include <linux/percpu.h>
#include <linux/types.h>

#include "kmod/nat64/core/verdict.h"
#include "kmod/nat64/instance.h"

/* Everything counted beside verdicts: X(field, counter, text). */
/* clang-format off */
#define NAT64_TOTALS(X) \
	X(packets_64, "packets_64", "packets translated from IPv6 to IPv4") \
	X(octets_64,  "octets_64",  "bytes translated from IPv6 to IPv4, counted before translation") \
	X(packets_46, "packets_46", "packets translated from IPv4 to IPv6") \
	X(octets_46,  "octets_46",  "bytes translated from IPv4 to IPv6, counted before translation") \
	X(segmented,  "segmented",  "GSO packets segmented before translation") \
	X(fragmented, "fragmented", "IPv4 packets fragmented during translation to IPv6") \
	X(clamped,    "clamped",    "TCP SYNs whose MSS was lowered") \
	X(errors_sent, "errors_sent", "ICMP errors sent about dropped packets") \
	X(probes_sent, "probes_sent", "probes sent to the IPv6 hosts of idle TCP sessions") \
	X(ftp_followed,   "ftp_followed",   "FTP control connections tracked by ftp-alg") \
	X(ftp_unfollowed, "ftp_unfollowed", "FTP control connections not tracked: ftp-connections reached, or out of memory") \
	X(ftp_rewritten,  "ftp_rewritten",  "FTP commands and replies rewritten") \
	X(ftp_refused,    "ftp_refused",    "PASV replies turned into 425: they named no port") \
	X(ftp_unexpected, "ftp_unexpected", "EPRT commands that got no mapping: subscriber limit reached, or no port on this address") \
	X(datagrams_evicted, "datagrams_evicted", "incomplete fragmented datagrams forgotten early because their table was full") \
	X(offloaded, "offloaded", "translated packets of offloaded flows that skipped the chains") \
	X(offloaded_bytes, "offloaded_bytes", "bytes of offloaded flows that skipped the chains, counted before translation")

/* Why a packet of an offloaded flow takes the ordinary path: X(NAME, counter, text). nat64ctl check quotes the text. */
#define NAT64_MISSES(X) \
	X(UNLEARNED, "missed_unlearned_bytes", "bytes in a direction that has no fast path yet: the rules must add the flow in both families, and its route must not use IPsec or encapsulation; for a one-way flow, see Offloading in nat64(7)") \
	X(UNLISTED, "missed_unlisted_bytes", "bytes from or to a device that no flowtable covers: list the device, or all devices below it") \
	X(DEVICE, "missed_device_bytes", "bytes that arrived on another device than the one for which the flow was offloaded") \
	X(INGRESS, "missed_ingress_bytes", "bytes from a device with an ingress chain: move its rules to a prerouting chain") \
	X(BRIDGE, "missed_bridge_bytes", "bytes that br_netfilter had seen: unload that module, or turn off its net.bridge.bridge-nf-call settings") \
	X(VRF, "missed_vrf_bytes", "bytes from a device in a VRF") \
	X(IPSEC, "missed_ipsec_bytes", "bytes that arrived through IPsec") \
	X(HEADER, "missed_header_bytes", "bytes in packets with SYN, FIN, RST, IP options or extension headers, in fragments, or in UDP without a checksum") \
	X(FRAGMENTATION, "missed_fragmentation_bytes", "bytes in IPv4 packets without DF that had to be fragmented: set on-link-mtu=1, or raise lowest-ipv6-mtu") \
	X(MERGED, "missed_merged_bytes", "bytes merged by large receive offload or as a tunnel's segments: turn that offload off with ethtool") \
	X(ERROR, "missed_error_bytes", "bytes in packets that exceeded the MTU or the hop limit, or arrived while forwarding was off") \
	X(ROUTE, "missed_route_bytes", "bytes in the first packets after a change of routes") \
	X(SESSION, "missed_session_bytes", "bytes in packets whose session was closing or had ended") \
	X(MEMORY, "missed_memory_bytes", "bytes in packets for whose headroom or copy there was no memory")
/* clang-format on */

enum nat64_miss {
#define X(name, ...) NAT64_MISS_##name,
	NAT64_MISSES(X)
#undef X
		NAT64_MISS_COUNT,
	NAT64_MISS_NONE = NAT64_MISS_COUNT,
};

struct nat64_counters {
#define X(name, ...) u64 name;
	NAT64_TOTALS(X)
#undef X
	u64 verdict[NAT64_VERDICT_COUNT];
	u64 missed[NAT64_MISS_COUNT];
};

#define nat64_count(instance, name) this_cpu_inc((instance)->counters->name)
#define nat64_count_by(instance, name, n) this_cpu_add((instance)->counters->name, n)

/* Sums over the CPUs. */
void nat64_stats_sum(const struct nat64_instance *instance, struct nat64_counters *sum);

struct nat64_counter_row {
	const char *name;
	const char *text;
	unsigned int offset; /* of a u64 in struct nat64_counters */
};

/* Every counter, in the order in which it is shown. */
extern const struct nat64_counter_row nat64_counter_rows[];
extern const unsigned int nat64_counter_rows_n;

/* The counter's name, and what it means. */
const char *nat64_verdict_name(enum nat64_verdict verdict);
const char *nat64_verdict_text(enum nat64_verdict verdict);

#endif
