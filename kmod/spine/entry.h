/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Keeps the entry program in the packet path. The kernel reports no change of a BPF link, so a repair would always
 * come after a gap. The spine device therefore locks the entry program's link: see spine_xdp_link_lock().
 *
 * All functions need RTNL.
 */
#ifndef OSNC_SPINE_ENTRY_H
#define OSNC_SPINE_ENTRY_H

#include "kmod/spine/device.h"

/* Whether an XDP program of @lower calls spine_dispatch(). */
bool spine_entry_is_attached(const struct net_device *lower);

/* Locks the link if the spine device has an XDP program or the lock was requested, and otherwise unlocks it. */
void spine_entry_update(struct spine_device *device, bool has_program);

/* Applies OSNC_SPINE_LINK_LOCK. Returns 0, or -errno with the reason. */
int spine_entry_request_lock(struct spine_device *device, bool is_requested, struct netlink_ext_ack *extack);

void spine_entry_exit(struct spine_device *device);

#endif
