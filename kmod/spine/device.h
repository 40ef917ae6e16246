/* SPDX-License-Identifier: GPL-2.0-only */
/* A device of kind "spine": stands on another device, whose packets its extensions see. */
#ifndef OSNC_SPINE_DEVICE_H
#define OSNC_SPINE_DEVICE_H

#include <linux/llist.h>
#include <linux/mutex.h>
#include <linux/netdevice.h>
#include <linux/workqueue.h>

#include "kmod/spine/extension.h"

struct spine_device {
	struct net_device *dev;
	struct net_device *lower;
	struct spine_set __rcu *set; /* changed with spine_lock held; NULL: none */
	struct hlist_node node;      /* by lower, for packets */
	int cpu;                     /* the dedicated CPU, or -1; see cpu.h */
	struct socket __rcu *socket; /* for messages from beyond a router; NULL: none. Changed with RTNL held */
	u16 port;                    /* its own */
	u32 sid;
	struct spine_relabel relabel;
	u32 heard;                              /* tick in which an Active Message came from the device below */
	u32 limit;                              /* extensions that it may have */
	atomic_long_t drop[__OSNC_SPINE_DROPS]; /* Active Messages for no endpoint of it, by reason */
	spinlock_t socket_lock;                 /* over deliveries to its AF_XDP sockets */
	/* the program in generic mode, see generic.h; changed with RTNL held */
	struct {
		u32 id;                  /* as last seen; 0: none */
		const struct cred *cred; /* of the first loader */
		bool is_refused;         /* and its loader could take the lower device down */
		u32 owner;               /* of the refused program */
		u32 forbidden;           /* that owner if the policy forbids it, or U32_MAX; the poll renews it */
		struct delayed_work poll;
	} generic;
	/* see entry.h; changed with RTNL held */
	struct {
		bool is_requested;
		struct bpf_link *link; /* locked; NULL: none */
	} entry;
	/* see fallback.h; changed with RTNL held */
	struct {
		bool is_started;
		struct bpf_prog *displaced; /* the lower device's own program in generic mode, which runs first */
		struct bpf_link *link;      /* of that program, frozen; see xdp_link.h */
	} fallback;
	/* with a dedicated CPU */
	struct list_head dedicated;
	bool was_threaded;          /* the lower device, before */
	struct llist_head deferred; /* messages that arrived on other CPUs */
	atomic_t deferred_count;
	struct work_struct delivery;
};

/* Over every device's node and set. Taken within RTNL, never around it. */
extern struct mutex spine_lock;

/* Rises with every change of a device's set or of the devices there are. With spine_lock held. */
extern u32 spine_generation;

/* The device on @lower, or NULL. With rcu_read_lock(), or spine_lock, held. */
struct spine_device *spine_device_find(const struct net_device *lower);

/* The device of this index, or NULL with the words why. With spine_lock held. */
struct spine_device *spine_device_get(struct net *net, u32 index, struct netlink_ext_ack *extack);

/* Calls @visit for every device until it returns other than 0, and returns that. With spine_lock held. */
int spine_device_each(int (*visit)(struct spine_device *device, void *data), void *data);

/* Puts @set in the place of that which @device has; what it had is freed after the packets under way, its extensions are not. With spine_lock held. */
void spine_device_set(struct spine_device *device, struct spine_set *set);

static inline struct spine_set *spine_device_current(const struct spine_device *device)
{
	return rcu_dereference_protected(device->set, lockdep_is_held(&spine_lock));
}

int spine_device_register(void);
/* All devices are gone afterwards. */
void spine_device_unregister(void);

#endif
