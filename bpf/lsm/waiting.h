/* SPDX-License-Identifier: GPL-2.0-only */
/* Waiting for the daemon to label the current task. */
#ifndef OSNC_LSM_WAITING_H
#define OSNC_LSM_WAITING_H

#include "bpf/lsm/subject.h"

/*
 * Whom nobody has asked about is asked about now, and the answer takes a fraction of this if another processor has time for the daemon. That is for hooks that must not sleep, and for
 * machines without osnc_wait.ko; see label_await().
 */
#define PATIENCE 2000000 /* ns */
#define LOOKS (1 << 20)

struct waiting {
	struct osnc_access_subject *subject;
	__u64 until;
};

static long look_again(__u32 i, const struct waiting *w)
{
	return label_take(w->subject) || bpf_ktime_get_ns() > w->until;
}

static struct osnc_access_subject *patient_subject(const struct osnc_access_state *s)
{
	struct osnc_access_subject *subject = current_subject();

	if (subject && !subject->sid && bpf_ktime_get_ns() - s->beat < OSNC_ACCESS_BEAT_LATE) {
		struct waiting waiting = { subject, bpf_ktime_get_ns() + PATIENCE };

		loop_with_context(LOOKS, look_again, &waiting);
	}
	return subject;
}

/* Of osnc_wait.ko. */
extern int osnc_wait(__u32 microseconds) __ksym __weak;

#define SECOND 1000000000ull
#define NAPS 64
#define NAP_SHORTEST 100 /* microseconds; each is twice the one before */
#define NAP_LONGEST 20000

/* Sleeps until the current task has a label, for at most a second. Only for sleepable programs. */
static void label_await(const struct osnc_access_state *s)
{
	const __u64 until = bpf_ktime_get_ns() + SECOND;
	struct osnc_access_subject *subject = current_subject();
	__u32 nap = NAP_SHORTEST;

	if (!subject || subject->sid)
		return;
	for (int i = 0; i < NAPS && bpf_ktime_get_ns() < until && bpf_ktime_get_ns() - s->beat < OSNC_ACCESS_BEAT_LATE;
	     i++) {
		struct osnc_access_identity identity = subject->identity;

		if (osnc_wait(nap) || bpf_map_lookup_elem(&identities, &identity))
			return;
		nap = nap < NAP_LONGEST / 2 ? 2 * nap : NAP_LONGEST;
	}
}

#endif
