/* SPDX-License-Identifier: GPL-2.0-only */
/* A function that an freplace program has taken over no longer runs the instructions that the contract reads. */
#ifndef OSNC_SPINE_FREPLACE_H
#define OSNC_SPINE_FREPLACE_H

#include <linux/types.h>

struct bpf_prog;

/* Whether a function of the JIT-compiled @prog has been replaced. */
bool spine_freplace_detect(const struct bpf_prog *prog);

/* Between these two, attaching an freplace program to @prog fails with -EBUSY. They nest, and may sleep. */
void spine_freplace_forbid(struct bpf_prog *prog);
void spine_freplace_allow(struct bpf_prog *prog);

/* Logs a warning if this kernel lacks the means for the functions above. */
void spine_freplace_report_gaps(void);

#endif
