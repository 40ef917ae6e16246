// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/spine/xdp_link.h"

#include <linux/rcupdate.h>
#include <linux/rtnetlink.h>

#include "kmod/spine/dispatch.h"

/* The beginning of the kernel's private struct bpf_xdp_link. */
struct xdp_link {
	struct bpf_link link;
	struct net_device *dev; /* under RTNL; NULL: the link's operations change no device */
};

/* All XDP links have the same operations. */
static const struct bpf_link_ops *kernel_operations;
static struct bpf_link_ops frozen_operations, locked_operations;

static int frozen_detach(struct bpf_link *link)
{
	return -EBUSY;
}

static int frozen_update(struct bpf_link *link, struct bpf_prog *new_prog, struct bpf_prog *old_prog)
{
	return -EBUSY;
}

static int locked_update(struct bpf_link *link, struct bpf_prog *new_prog, struct bpf_prog *old_prog)
{
	if (!spine_dispatch_is_called(new_prog))
		return -EBUSY;
	return kernel_operations->update_prog(link, new_prog, old_prog);
}

static void operations_replace(struct bpf_link *link, const struct bpf_link_ops *operations)
{
	if (!kernel_operations) {
		kernel_operations = link->ops;
		frozen_operations = *kernel_operations;
		frozen_operations.detach = frozen_detach;
		frozen_operations.update_prog = frozen_update;
		locked_operations = frozen_operations;
		locked_operations.update_prog = locked_update;
	}
	/* bpf(2) reads the table without a lock. */
	smp_store_release(&link->ops, operations);
}

bool spine_xdp_link_lock(struct bpf_link *link)
{
	ASSERT_RTNL();
	if (!atomic64_inc_not_zero(&link->refcnt))
		return false;
	operations_replace(link, &locked_operations);
	return true;
}

void spine_xdp_link_unlock(struct bpf_link *link)
{
	WRITE_ONCE(link->ops, kernel_operations);
	/* The release takes RTNL. Linux 6.1 defers it to a work item only in atomic context. */
	local_bh_disable();
	preempt_disable(); /* for PREEMPT_RT */
	bpf_link_put(link);
	preempt_enable();
	local_bh_enable();
}

struct bpf_link *spine_xdp_link_freeze(struct net_device *dev)
{
	struct bpf_xdp_entity *slot = &dev->xdp_state[XDP_MODE_SKB];
	struct xdp_link *xdp = (struct xdp_link *)slot->link;

	ASSERT_RTNL();
	if (!xdp || WARN_ON_ONCE(xdp->dev != dev))
		return NULL;
	/* An operation may be waiting for RTNL already. It must find no device, so the slot takes over the program. */
	xdp->dev = NULL;
	bpf_prog_inc(xdp->link.prog);
	*slot = (struct bpf_xdp_entity){ .prog = xdp->link.prog };
	if (!atomic64_inc_not_zero(&xdp->link.refcnt)) {
		netdev_notice(dev,
			      "XDP program %s stays attached after its link's release; detach it with ip-link(8)\n",
			      slot->prog->aux->name);
		return NULL;
	}
	operations_replace(&xdp->link, &frozen_operations);
	netdev_notice(dev, "XDP link %u cannot change until the spine device's program in generic mode is detached\n",
		      xdp->link.id);
	return &xdp->link;
}

void spine_xdp_link_thaw(struct net_device *dev, struct bpf_link *link)
{
	struct bpf_xdp_entity *slot = &dev->xdp_state[XDP_MODE_SKB];
	struct xdp_link *xdp = container_of(link, struct xdp_link, link);

	ASSERT_RTNL();
	/* The kernel has emptied the slot if the device is being removed. */
	if (slot->prog) {
		bpf_prog_put(slot->prog);
		*slot = (struct bpf_xdp_entity){ .link = (struct bpf_xdp_link *)xdp };
		xdp->dev = dev;
	}
	spine_xdp_link_unlock(link);
}

void spine_xdp_link_exit(void)
{
	/* A preempted caller of bpf(2) may still be using the table, and holds no reference to this module. */
	if (kernel_operations)
		synchronize_rcu_tasks();
}
