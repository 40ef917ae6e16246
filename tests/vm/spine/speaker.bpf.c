// SPDX-License-Identifier: GPL-2.0-or-later
/* Extensions for the scenario that take part in Active Messages; each is loaded by itself. */
#include "vmlinux.h"

#include "bpf/include/spine.bpf.h"

/* With its first argument and 1, and the payload as it came. */
SEC("xdp")
int answers(struct xdp_md *context)
{
	struct spine_message *message = spine_data(context);

	if (!spine_has(context, message))
		return SPINE_PASS;
	message->argument[0] = bpf_htonl(bpf_ntohl(message->argument[0]) + 1);
	return SPINE_REPLY;
}

/* Asks handler 1 of handle 1 the same, and says whether that went. */
SEC("xdp")
int relays(struct xdp_md *context)
{
	struct spine_message *message = spine_data(context);
	const int status = spine_send(context, 1, 1);

	if (!spine_has(context, message))
		return SPINE_PASS;
	message->argument[0] = bpf_htonl(-status);
	message->length = 0;
	return SPINE_REPLY;
}

/* Into the ring of handle 2. */
SEC("xdp")
int delivers(struct xdp_md *context)
{
	return spine_deliver(context, 2) ? SPINE_PASS : SPINE_CONSUME;
}

SEC("xdp")
int swallows(struct xdp_md *context)
{
	return SPINE_CONSUME;
}

SEC("xdp")
int declines(struct xdp_md *context)
{
	return SPINE_PASS;
}

char LICENSE[] SEC("license") = "GPL";
