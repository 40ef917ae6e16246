// SPDX-License-Identifier: GPL-2.0-or-later
/* Calls the region kfunc that a message names, on that message, and replies with the result in argument 0. */
#include "tests/vm/spine/probe.h"

#include "bpf/include/spine.bpf.h"

SPINE_EXTENSION("probe");
SPINE_REGION(PROBE_READ_WRITE, "buffer", SPINE_READ | SPINE_WRITE);
SPINE_REGION(PROBE_READ_ONLY, "constant", SPINE_READ);
SPINE_OWN(2, "service", 0);

static __always_inline long probe_call(struct xdp_md *context, const struct spine_message *message)
{
	const __u32 request = bpf_ntohl(message->argument[0]), length = bpf_ntohl(message->argument[3]);
	const __u64 position = SPINE_AT(bpf_ntohl(message->argument[1]), bpf_ntohl(message->argument[2]));
	const __u32 handle = request >> 8 & 0xff, offset = request >> 16;

	switch (request & 0xff) {
	case PROBE_WRITE:
		return spine_region_write(context, handle, position, offset, length);
	case PROBE_READ:
		return spine_region_read(context, handle, position, offset, length);
	case PROBE_LOAD:
		return spine_region_load(context, handle, position);
	case PROBE_STORE:
		return spine_region_store(context, handle, position, length);
	case PROBE_NOTIFY:
		return spine_region_notify(context, handle);
	default:
		return spine_is_bound(context, handle);
	}
}

SEC("spine/am/0")
int probe(struct xdp_md *context)
{
	struct spine_message *message = spine_data(context);
	long result;

	if (!spine_has(context, message))
		return SPINE_PASS;
	result = probe_call(context, message);
	message->argument[0] = bpf_htonl(result);
	return SPINE_REPLY;
}

char LICENSE[] SEC("license") = "GPL";
