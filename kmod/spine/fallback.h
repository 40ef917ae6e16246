/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Stands in for a missing entry program while a spine device has a program in generic mode. The kernel accepts that
 * program without asking the driver, and then refuses an entry program on the lower device.
 */
#ifndef OSNC_SPINE_FALLBACK_H
#define OSNC_SPINE_FALLBACK_H

#include "kmod/spine/device.h"

/* Before the first device is created, and after the last one is removed. */
int spine_fallback_init(void);
void spine_fallback_exit(void);

/* Does nothing if it has started, or if the lower device has an entry program. With RTNL held, as is the next. */
void spine_fallback_start(struct spine_device *device);

/* Does nothing if it has not started. */
void spine_fallback_stop(struct spine_device *device);

/* In any context. */
bool spine_fallback_is_running(const struct spine_device *device);

#endif
