/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Regions: memory of a host program, or a frame buffer, that extensions reach through handles. A region lives as long
 * as its file. Handles name it, so they are empty while it does not exist and lead to it again when it returns.
 */
#ifndef OSNC_SPINE_REGION_H
#define OSNC_SPINE_REGION_H

#include <linux/fs.h>
#include <linux/list.h>
#include <linux/mutex.h>
#include <linux/wait.h>

#include "kmod/include/uapi/linux/osnc_spine.h"
#include "kmod/spine/backing.h"

struct spine_device;

struct spine_region {
	struct osnc_spine_window __rcu *window; /* changed with spine_lock held */
	struct spine_backing backing;
	u32 notified;
	wait_queue_head_t wait;
	struct address_space mapping; /* the host program's mappings of a frame buffer */
	struct mutex fault_lock;      /* orders their page faults with revocation */

	/* With spine_lock held. Device, owner and name identify the region. */
	struct list_head node;
	struct spine_device *device; /* NULL: revoked */
	u32 owner;
	char name[OSNC_SPINE_NAME_MAX];
};

/* OSNC_SPINE_IOC_REGION: returns the region's file descriptor, or -errno. */
int spine_region_create(struct osnc_spine_new_region __user *argument);

/* With spine_lock held. NULL: there is none. */
struct spine_region *spine_region_find(const struct spine_device *device, u32 owner, const char *name);

/* The security identifier of @region, which may be NULL. */
u32 spine_region_sid(const struct spine_region *region);

/* Revokes the regions of a device that is being removed. With spine_lock held. */
void spine_region_forget(const struct spine_device *device);

int spine_region_init(void);
void spine_region_exit(void);

#endif
