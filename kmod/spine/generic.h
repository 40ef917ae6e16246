/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * An XDP program that is attached to a spine device in generic mode becomes an extension, like one in native mode.
 * The kernel attaches it without asking the driver, so these functions follow dev->xdp_prog and cannot fail the loader.
 */
#ifndef OSNC_SPINE_GENERIC_H
#define OSNC_SPINE_GENERIC_H

#include "kmod/spine/device.h"

void spine_generic_init(struct spine_device *device);

/* With RTNL held, and without spine_lock, as are the next two. */
void spine_generic_exit(struct spine_device *device);

/* From ndo_fix_features, which a first attachment calls in the loader's task when it disables LRO. */
void spine_generic_attach(struct spine_device *device);

/* Applies a replacement or a detachment that the poll has not seen yet. */
void spine_generic_update(struct spine_device *device);

/* Whether the program last seen in generic mode is installed. In any context. */
bool spine_generic_is_running(const struct spine_device *device);

/* Returns the verdict on a packet: it is dropped while the attached program is refused or awaits the poll. */
u32 spine_generic_guard(const struct spine_device *device);

#endif
