/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What lender.bpf.c and borrower.bpf.c both are: an extension that answers a message with how many its map has seen. */
#ifndef TESTS_SPINED_TALLY_H
#define TESTS_SPINED_TALLY_H

#include "vmlinux.h"

#include "bpf/include/spine.bpf.h"

SPINE_OWN(0, "door", 0);

/* Named like that of the extension counter, whose shape is another. */
struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(max_entries, 1);
	__type(key, __u32);
	__type(value, __u32);
} counts SEC(".maps");

SEC("spine/am/0")
int tell(struct xdp_md *packet)
{
	__u32 key = 0, *count = bpf_map_lookup_elem(&counts, &key);
	struct spine_message *message = spine_data(packet);

	if (!count)
		return SPINE_PASS;
	++*count;
	if (spine_has(packet, message))
		message->argument[1] = bpf_htonl(*count);
	return SPINE_REPLY;
}

char LICENSE[] SEC("license") = "GPL";

#endif
