// SPDX-License-Identifier: GPL-2.0-or-later
/* Each kind of handler notes the CPUs that it has run on, as a mask. */
#include "vmlinux.h"

#include "bpf/include/spine.bpf.h"

SPINE_EXTENSION("where");
SPINE_TICK(10);
SPINE_MATCH("icmp");
SPINE_OWN(0, "door", 60);
SPINE_SHARE(cpus, 1001);

struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(max_entries, 5);
	__type(key, __u32); /* enum osnc_spine_event - 1 */
	__type(value, __u32);
} cpus SEC(".maps");

static __always_inline int cpu_note(__u32 event, int verdict)
{
	const __u32 key = event - 1;
	__u32 *mask = bpf_map_lookup_elem(&cpus, &key);

	if (mask)
		*mask |= 1 << bpf_get_smp_processor_id();
	return verdict;
}

SEC("spine/packet")
int on_packet(struct xdp_md *packet)
{
	return cpu_note(OSNC_SPINE_ON_PACKET, SPINE_PASS);
}

SEC("spine/am/0")
int on_message(struct xdp_md *message)
{
	return cpu_note(OSNC_SPINE_ON_AM, SPINE_REPLY);
}

SEC("spine/tick")
int on_tick(struct xdp_md *message)
{
	return cpu_note(OSNC_SPINE_ON_TICK, SPINE_PASS);
}

SEC("spine/init")
int on_init(struct xdp_md *message)
{
	return cpu_note(OSNC_SPINE_ON_INIT, SPINE_PASS);
}

SEC("spine/exit")
int on_exit(struct xdp_md *message)
{
	return cpu_note(OSNC_SPINE_ON_EXIT, SPINE_PASS);
}

char LICENSE[] SEC("license") = "GPL";
