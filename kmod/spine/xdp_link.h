/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Restricts the BPF link of a lower device's XDP program. While an upper device has a program, the kernel refuses
 * netlink requests that change the lower device's program, but lets a link do so without a notification.
 */
#ifndef OSNC_SPINE_XDP_LINK_H
#define OSNC_SPINE_XDP_LINK_H

#include <linux/bpf.h>
#include <linux/netdevice.h>

/* Returns the link of one of a device's XDP modes, or NULL. The kernel's private struct bpf_xdp_link begins with it. */
static inline struct bpf_link *spine_xdp_link_of(const struct bpf_xdp_entity *slot)
{
	return (struct bpf_link *)slot->link;
}

/*
 * For the link of an entry program. Until it is unlocked, a detachment fails with EBUSY, as does an update to a program
 * that is not an entry program, and the release is deferred. Returns false if the release has begun. With RTNL held.
 */
bool spine_xdp_link_lock(struct bpf_link *link);
void spine_xdp_link_unlock(struct bpf_link *link);

/*
 * For the link in generic mode. Until the link is thawed, an update or a detachment fails with EBUSY, and the
 * release is deferred. Returns NULL if there is nothing to thaw. With RTNL held, as is the next.
 */
struct bpf_link *spine_xdp_link_freeze(struct net_device *dev);

/* @link is the result of spine_xdp_link_freeze(). */
void spine_xdp_link_thaw(struct net_device *dev, struct bpf_link *link);

/* After the last link is unlocked or thawed. */
void spine_xdp_link_exit(void);

#endif
