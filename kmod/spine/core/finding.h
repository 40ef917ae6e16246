/* SPDX-License-Identifier: GPL-2.0-only */
/* The result of a contract check. Its layout is part of the BPF interface: spine_facts() writes it. */
#ifndef OSNC_SPINE_CORE_FINDING_H
#define OSNC_SPINE_CORE_FINDING_H

#include <linux/types.h>

struct spine_finding {
	__u32 refusal; /* enum spine_refusal */
	__u32 at;      /* the offending instruction; for SPINE_REFUSAL_COST the first one of the program */
	__u32 cost;    /* of the longest path, if there is no refusal, or the refusal is SPINE_REFUSAL_COST */
};

#endif
