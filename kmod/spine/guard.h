/* SPDX-License-Identifier: GPL-2.0-only */
/* The checks around a packet handler that has a match or a confinement, or that must not see stale headroom. */
#ifndef OSNC_SPINE_GUARD_H
#define OSNC_SPINE_GUARD_H

#include "kmod/spine/run.h"

/* Gives a new extension the attributes MATCH and CONFINE among @attrs. Returns 0, -EINVAL or -ENOMEM. */
int spine_guard_init(struct spine_extension *extension, struct nlattr **attrs, struct netlink_ext_ack *extack);

/* Changes the confinement of an installed extension, for all packets after the return. With spine_lock held. */
int spine_guard_confine(struct spine_extension *extension, const struct nlattr *attribute,
			struct netlink_ext_ack *extack);

/* Adds both attributes to a dump, with spine_lock held. Returns 0 or -EMSGSIZE. */
int spine_guard_put(struct sk_buff *message, const struct spine_extension *extension);

/* Zeroes the headroom that bpf_xdp_adjust_head() can expose: it holds parts of earlier packets. */
void spine_guard_scrub(struct xdp_buff *packet);

/* spine_run() for a guarded handler. A packet that does not match passes, and is neither counted nor charged. */
u32 spine_guard_run(struct spine_frame *frame, const struct spine_handler *handler, struct xdp_buff *packet);

#endif
