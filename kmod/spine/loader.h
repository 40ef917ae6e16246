/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * A stock loader knows one device. It is given the spine device, while its program runs on the lower one. This file
 * bridges that gap for AF_XDP sockets and xdp-forward, and refuses the forwarders for which it cannot be bridged.
 */
#ifndef OSNC_SPINE_LOADER_H
#define OSNC_SPINE_LOADER_H

#include <net/xdp.h>

#include "kmod/spine/device.h"

/*
 * Makes the lower device a port if @prog is xdp-forward's. Returns 0, or -errno if @prog would be of no use on @device.
 * In the loader's task, with RTNL and spine_lock held.
 */
int spine_loader_prepare(const struct spine_device *device, struct bpf_prog *prog, struct netlink_ext_ack *extack);

/*
 * After an unbounded @handler has redirected @packet. Returns XDP_REDIRECT, or XDP_DROP if the target is a socket of
 * the spine device, which has then got a copy.
 */
u32 spine_loader_redirect(const struct spine_handler *handler, const struct xdp_buff *packet);

#endif
