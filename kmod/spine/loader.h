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
 * Whether @prog or a program behind it may read ingress_ifindex. It gets the lower device's index, while its loader may
 * store rules under the spine device's. In the loader's task.
 */
bool spine_loader_reads_index(const struct bpf_prog *prog);
/* Logs that such a program has been installed. */
void spine_loader_report_index(const struct spine_device *device, const struct bpf_prog *prog);
/* Whether such a program runs on @device. */
bool spine_loader_has_index_reader(const struct spine_device *device);

/*
 * After an unbounded @handler has redirected @packet. Returns XDP_REDIRECT, or XDP_DROP if the target is a socket of
 * the spine device, which has then got a copy.
 */
u32 spine_loader_redirect(const struct spine_handler *handler, const struct xdp_buff *packet);

#endif
