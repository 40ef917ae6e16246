/* SPDX-License-Identifier: GPL-2.0-only */
/* A function that an freplace program has taken over no longer runs the instructions that the contract reads. */
#ifndef OSNC_SPINE_FREPLACE_H
#define OSNC_SPINE_FREPLACE_H

#include <linux/types.h>

struct bpf_prog;

/* Whether a function of the JIT-compiled @prog has been replaced. */
bool spine_freplace_detect(const struct bpf_prog *prog);

#endif
