/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The maps of kinds.bpf.c: the types that the contract refuses. */
#ifndef TESTS_VM_XDP_MAPS_BPF_H
#define TESTS_VM_XDP_MAPS_BPF_H

#define TABLE(name, kind, entries, value_type) \
	struct { \
		__uint(type, BPF_MAP_TYPE_##kind); \
		__uint(max_entries, entries); \
		__type(key, __u32); \
		__type(value, value_type); \
	} name SEC(".maps")

#define KEYLESS(name, kind) \
	struct { \
		__uint(type, BPF_MAP_TYPE_##kind); \
		__uint(max_entries, 8); \
		__type(value, __u32); \
	} name SEC(".maps")

struct reminder {
	struct bpf_timer timer;
};

TABLE(ports, DEVMAP, 2, __u32);
TABLE(port_hash, DEVMAP_HASH, 2, __u32);
TABLE(cpus, CPUMAP, 1, __u32);
TABLE(sockets, XSKMAP, 1, __u32);
TABLE(events, PERF_EVENT_ARRAY, 0, __u32);
TABLE(alarms, ARRAY, 1, struct reminder);
TABLE(cells, ARRAY, 5, __u32);
TABLE(stage_runs, ARRAY, 1, __u32);
TABLE(peers, SOCKMAP, 1, __u32);
KEYLESS(queue, QUEUE);
KEYLESS(stack, STACK);
KEYLESS(bloom, BLOOM_FILTER);

struct {
	__uint(type, BPF_MAP_TYPE_USER_RINGBUF);
	__uint(max_entries, 4096);
} commands SEC(".maps");

struct inner {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(max_entries, 1);
	__type(key, __u32);
	__type(value, __u32);
} inner SEC(".maps");

#define OUTER(name, kind) \
	struct { \
		__uint(type, BPF_MAP_TYPE_##kind); \
		__uint(max_entries, 2); \
		__type(key, __u32); \
		__array(values, struct inner); \
	} name SEC(".maps") = { .values = { [1] = &inner } }

OUTER(table_array, ARRAY_OF_MAPS);
OUTER(table_hash, HASH_OF_MAPS);

int stage_reply(struct xdp_md *context);
int stage_again(struct xdp_md *context);

struct {
	__uint(type, BPF_MAP_TYPE_PROG_ARRAY);
	__uint(max_entries, 3);
	__type(key, __u32);
	__array(values, int(struct xdp_md *));
} stages SEC(".maps") = { .values = { [0] = (void *)stage_reply, [1] = (void *)stage_again } };

#endif
