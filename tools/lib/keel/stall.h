/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Decides whether a thread hangs, from one sample a second. Samples and CPU time are counted, and no clock, so neither
 * a pause of the machine nor a small share of a CPU looks like a hang. Pure.
 */
#ifndef KEEL_STALL_H
#define KEEL_STALL_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/param.h>

#define KEEL_STALL_SAMPLE_NS UINT64_C(1000000000)

struct keel_stall_sample {
	uint64_t cpu_ns;     /* the thread's CPU clock */
	bool has_progressed; /* since the last sample */
	bool may_sleep;      /* it is in a wait that another party ends */
};

/* A zeroed one needs a first sample with progress. */
struct keel_stall {
	uint64_t cpu_ns;  /* of the last sample */
	uint64_t busy_ns; /* since the last progress */
	unsigned asleep;  /* samples in a row */
};

/* Returns true if the thread has computed without progress, or slept without a reason, for that long. */
static inline bool keel_stall_update(struct keel_stall *stall, struct keel_stall_sample sample, unsigned seconds)
{
	const uint64_t used_ns = sample.cpu_ns - stall->cpu_ns;

	if (sample.has_progressed) {
		*stall = (struct keel_stall){ .cpu_ns = sample.cpu_ns };
		return false;
	}
	stall->cpu_ns = sample.cpu_ns;
	/* A guest's kernel may charge a pause of its machine to the thread that was running. */
	stall->busy_ns += MIN(used_ns, KEEL_STALL_SAMPLE_NS);
	stall->asleep = used_ns || sample.may_sleep ? 0 : stall->asleep + 1;
	return stall->busy_ns >= seconds * KEEL_STALL_SAMPLE_NS || stall->asleep >= seconds;
}

#endif
