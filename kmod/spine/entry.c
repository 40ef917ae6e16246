// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/spine/entry.h"

#include <linux/rtnetlink.h>

#include "kmod/spine/dispatch.h"
#include "kmod/spine/xdp_link.h"

/* Returns the slot that has the entry program, or NULL. */
static const struct bpf_xdp_entity *entry_find(const struct net_device *lower)
{
	int mode;

	for (mode = 0; mode < __MAX_XDP_MODE; mode++) {
		const struct bpf_xdp_entity *slot = &lower->xdp_state[mode];
		const struct bpf_link *link = spine_xdp_link_of(slot);

		/* Its release is waiting for RTNL. */
		if (link && !atomic64_read(&link->refcnt))
			continue;
		if (spine_dispatch_is_called(link ? link->prog : slot->prog))
			return slot;
	}
	return NULL;
}

bool spine_entry_is_attached(const struct net_device *lower)
{
	return entry_find(lower);
}

void spine_entry_update(struct spine_device *device, bool has_program)
{
	const struct bpf_xdp_entity *slot = NULL;
	struct bpf_link *link = NULL;

	ASSERT_RTNL();
	if (has_program || device->entry.is_requested)
		slot = entry_find(device->lower);
	if (slot)
		link = spine_xdp_link_of(slot);
	if (link == device->entry.link)
		return;
	if (device->entry.link)
		spine_xdp_link_unlock(device->entry.link);
	device->entry.link = NULL;
	if (link && spine_xdp_link_lock(link))
		device->entry.link = link;
}

int spine_entry_request_lock(struct spine_device *device, bool is_requested, struct netlink_ext_ack *extack)
{
	const bool has_program = dev_xdp_prog_count(device->dev);

	/* The caller's capability has been checked only for the spine device's namespace. */
	if (!net_eq(dev_net(device->dev), dev_net(device->lower))) {
		NL_SET_ERR_MSG(extack, "lock: the lower device is in another network namespace");
		return -EXDEV;
	}
	/* The kernel attaches nothing below a device that has a program, so the entry program could not return. */
	if (!is_requested && has_program && device->entry.link) {
		NL_SET_ERR_MSG(extack, "the spine device has an XDP program; unload that first");
		return -EBUSY;
	}
	WRITE_ONCE(device->entry.is_requested, is_requested);
	spine_entry_update(device, has_program);
	return 0;
}

void spine_entry_exit(struct spine_device *device)
{
	WRITE_ONCE(device->entry.is_requested, false);
	spine_entry_update(device, false);
}
