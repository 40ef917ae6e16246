/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Devices of kind "nat64": what is routed into one in one family comes in by it in the other. A device uses an instance of the namespace that it was made
 * in, by name, or has a stateless one that is made and goes with it.
 */
#ifndef OSNC_NAT64_DEVICE_H
#define OSNC_NAT64_DEVICE_H

#include <linux/netdevice.h>
#include <linux/skbuff.h>

#include "kmod/nat64/namespace.h"

/* The kind, with the module; its end removes all devices. */
int nat64_device_register(void);
void nat64_device_unregister(void);
/* Whose instances see packets that come by a device of either kind. */
struct nat64_net *nat64_device_net(const struct net_device *dev);
/* A namespace ends: devices that are in it, or were made there. */
void nat64_device_end(struct nat64_net *nn);
/* With the namespace's lock held: its snapshot (NULL: no instance) is in force, devices find their instances in it. */
void nat64_device_commit(struct nat64_net *nn, const struct nat64_snapshot *snapshot);

/* Whether it is one of ours. */
bool nat64_device_is(const struct net_device *dev);
/* Under RCU: the instance of one of ours, or NULL. */
const struct nat64_entry *nat64_device_entry(const struct net_device *dev);
/* A packet that was translated comes in by it; skb is gone. */
void nat64_device_receive(struct net_device *dev, struct sk_buff *skb);

#endif
