/* SPDX-License-Identifier: GPL-2.0-only */
/* The checks around a packet handler that has a match or a confinement, or that must not see stale headroom. */
#ifndef OSNC_SPINE_GUARD_H
#define OSNC_SPINE_GUARD_H

#include "kmod/spine/run.h"

/* Reads OSNC_SPINE_ATTR_MATCH or OSNC_SPINE_ATTR_CONFINE, which may be NULL. Returns 0 or -EINVAL. */
int spine_guard_read(struct spine_matches *matches, const struct nlattr *attribute, struct netlink_ext_ack *extack);

/* Adds both attributes to a dump. Returns 0 or -EMSGSIZE. */
int spine_guard_put(struct sk_buff *message, const struct spine_extension *extension);

/* Zeroes the headroom that bpf_xdp_adjust_head() can expose: it holds parts of earlier packets. */
void spine_guard_scrub(struct xdp_buff *packet);

/* spine_run() for a guarded handler. A packet that does not match passes, and is neither counted nor charged. */
u32 spine_guard_run(struct spine_frame *frame, const struct spine_handler *handler, struct xdp_buff *packet);

#endif
