/* SPDX-License-Identifier: GPL-2.0-only */
/* Detects the features of the host stack that forwarding in XDP would bypass. */
#ifndef OSNC_SPINE_STACK_H
#define OSNC_SPINE_STACK_H

#include <linux/netdevice.h>

/* Returns the mask of enum osnc_spine_stack that applies to @lower now. */
u32 spine_stack_query(struct net_device *lower);

#endif
