/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Root's packet handler may be any program that the kernel attaches to a device. The contract serves a budget and
 * isolation; such a handler has neither, and the module keeps its effects away from tenants.
 */
#ifndef OSNC_SPINE_UNBOUNDED_H
#define OSNC_SPINE_UNBOUNDED_H

#include <net/xdp.h>

#include "kmod/spine/device.h"

/* What a run is charged. At 0 it would run in quarantine, which works by an empty bucket. */
#define SPINE_UNBOUNDED_COST 1

/* The bytes in front of a packet that bpf_xdp_adjust_meta() has reserved; the kernel counts them in a u8. */
struct spine_metadata {
	u32 length;
	u8 bytes[U8_MAX];
};

/* Applies the kernel's rules for the XDP program of a device. Returns 0 or -EINVAL. */
int spine_unbounded_check(const struct bpf_prog *prog, struct netlink_ext_ack *extack);

static inline bool spine_metadata_exists(const struct xdp_buff *packet)
{
	return packet->data_meta < packet->data;
}

/* Takes the metadata off the packet, so that a tenant can neither read nor forge it. */
void spine_metadata_hide(struct xdp_buff *packet, struct spine_metadata *metadata);

/* Puts it in front of the packet again. Returns false if the packet has grown into its place. */
bool spine_metadata_restore(struct xdp_buff *packet, const struct spine_metadata *metadata);

#endif
