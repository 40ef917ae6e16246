/* SPDX-License-Identifier: GPL-2.0-only */
#ifndef OSNC_SPINE_DISPATCH_H
#define OSNC_SPINE_DISPATCH_H

#include <linux/types.h>

struct bpf_prog;
struct xdp_md;

/* The kfunc that an entry program calls. */
int spine_dispatch(struct xdp_md *context);

/* Whether @prog, which may be NULL, calls spine_dispatch(). */
bool spine_dispatch_is_called(const struct bpf_prog *prog);

/* Offers the kfunc spine_dispatch() to XDP programs. */
int spine_dispatch_register(void);

#endif
