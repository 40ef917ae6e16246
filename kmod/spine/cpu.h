/* SPDX-License-Identifier: GPL-2.0-only */
/* A device's dedicated CPU: its packets, timers and Active Messages are handled there and nowhere else. */
#ifndef OSNC_SPINE_CPU_H
#define OSNC_SPINE_CPU_H

#include <linux/cpumask.h>
#include <linux/smp.h>

#include "kmod/spine/device.h"
#include "kmod/spine/letter.h"

/* The dedicated CPU, or -1 if there is none. While it is offline, the device works as one without. */
static inline int spine_cpu_get(const struct spine_device *device)
{
	const int cpu = READ_ONCE(device->cpu);

	return unlikely(cpu >= 0) && cpu_online(cpu) ? cpu : -1;
}

/* Whether the device's handlers must not run on the calling CPU. With bottom halves off. */
static inline bool spine_cpu_is_elsewhere(const struct spine_device *device)
{
	const int cpu = READ_ONCE(device->cpu);

	return unlikely(cpu >= 0) && cpu != smp_processor_id() && cpu_online(cpu);
}

void spine_cpu_init(struct spine_device *device);

/* Dedicates @cpu to the device for the rest of its life; repeating it pins the threads again. With RTNL held. */
int spine_cpu_start(struct spine_device *device, u32 cpu, struct netlink_ext_ack *extack);

/* Restores the lower device and discards queued messages. With RTNL held; may sleep. */
void spine_cpu_stop(struct spine_device *device);

/* Schedules the pinning of NAPI threads that the lower device's driver may have created. In any context. */
void spine_cpu_repin(const struct spine_device *device);

/* Counts a packet that arrived on another CPU, has the threads pinned, and returns the verdict that drops it. */
u32 spine_cpu_refuse(struct spine_device *device);

/* Queues a copy of a received message for the dedicated CPU, which also sends the response. A full queue loses it. */
void spine_cpu_defer(struct spine_device *device, const struct spine_letter *letter);

/* When the module is unloaded, after the last device. */
void spine_cpu_exit(void);

#endif
