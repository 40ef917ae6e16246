/* SPDX-License-Identifier: GPL-2.0-only */
/* The kfuncs with which extensions reach regions. Documentation/abi/osnc_spine.md describes them. */
#ifndef OSNC_SPINE_TRANSFER_H
#define OSNC_SPINE_TRANSFER_H

#include <linux/bpf.h>
#include <linux/types.h>

int spine_region_write(struct xdp_md *context, __u32 handle, __u64 position, __u32 packet_offset, __u32 length);
int spine_region_read(struct xdp_md *context, __u32 handle, __u64 position, __u32 packet_offset, __u32 length);
__s64 spine_region_load(struct xdp_md *context, __u32 handle, __u64 position);
int spine_region_store(struct xdp_md *context, __u32 handle, __u64 position, __u32 value);
int spine_region_notify(struct xdp_md *context, __u32 handle);

#endif
