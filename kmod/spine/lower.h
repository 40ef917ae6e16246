/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The access policy for the lower devices of a spine device; see OSNC_DEVICE_LOWERS_MAX. Their SIDs come from the
 * daemon's map "devices", as in bpf/lsm/device.h. The caller holds spine_lock, unless a function says
 * otherwise.
 */
#ifndef OSNC_SPINE_LOWER_H
#define OSNC_SPINE_LOWER_H

#include <linux/types.h>

struct bpf_map;
struct spine_device;

/* Takes a reference to @map, which may be NULL, in place of the last. Returns 1 if it is another one, 0 or -EINVAL. */
int spine_lower_set_table(struct bpf_map *map);

/* Whether the active policy names any device. */
bool spine_lower_is_mediated(void);

/*
 * Whether @source may perform @operation on the device and on its lower devices. Records the decisions. A handler may
 * call it too.
 */
bool spine_lower_access(u32 source, const struct spine_device *device, u32 operation);

/* The SID, among those of the device and its lower devices, with the strictest verdict. Records nothing. */
u32 spine_lower_strictest(u32 source, const struct spine_device *device, u32 operation);

#endif
