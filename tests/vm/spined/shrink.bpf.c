// SPDX-License-Identifier: GPL-2.0-or-later
/* Moves the start of a message. spine_send() must refuse what is left, or it would read beyond the buffer. */
#include "vmlinux.h"

#include "bpf/include/spine.bpf.h"

#define EINVAL 22

SPINE_EXTENSION("shrink");
SPINE_OWN(0, "door", 62);
SPINE_ENDPOINT(1, "other");

SEC("spine/am/0")
int on_message(struct xdp_md *message)
{
	struct spine_message *header;

	if (bpf_xdp_adjust_head(message, OSNC_SPINE_AM_MEDIUM))
		return SPINE_PASS;
	header = spine_data(message);
	if (!spine_has(message, header))
		return SPINE_PASS;
	header->version = OSNC_SPINE_AM_VERSION;
	return spine_send(message, 1, 0) == -EINVAL ? SPINE_CONSUME : SPINE_PASS;
}

char LICENSE[] SEC("license") = "GPL";
