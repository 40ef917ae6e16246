/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * What an extension may use of a processor: a token bucket of weighted instructions, charged with the cost of its contract before each run; and how it
 * behaves: after three faults it is kept from running at all.
 *
 * Pure: ticks are the caller's clock, a free-running count that may wrap. One bucket is for one processor; conduct is guarded by the caller.
 */
#ifndef OSNC_SPINE_CORE_BUDGET_H
#define OSNC_SPINE_CORE_BUDGET_H

#include <linux/types.h>

struct spine_bucket {
	__u32 tokens; /* weighted instructions, at most the burst */
	__u32 tick;   /* when it was filled last */
};

/* Of all buckets of an extension. */
struct spine_budget {
	__u32 rate;  /* weighted instructions a tick */
	__u32 burst; /* that may be saved up */
};

/* A full bucket. */
void spine_bucket_begin(struct spine_bucket *bucket, const struct spine_budget *budget, __u32 tick);

/* Puts in what has come together since it was filled last. */
void spine_bucket_fill(struct spine_bucket *bucket, const struct spine_budget *budget, __u32 tick);

/* Takes @cost. 0: there is not as much in it, nothing is taken, and the extension is to be skipped. Here, as it is done for each extension and packet. */
static inline int spine_bucket_take(struct spine_bucket *bucket, const struct spine_budget *budget, __u32 cost,
				    __u32 tick)
{
	if (tick != bucket->tick)
		spine_bucket_fill(bucket, budget, tick);
	if (bucket->tokens < cost)
		return 0;
	bucket->tokens -= cost;
	return 1;
}

/* Why an extension's run was a fault: name, word, what it means. Append only. */
/* clang-format off */
#define SPINE_FAULTS(X) \
	X(NONE,    "none",    "no fault") \
	X(ABORTED, "aborted", "the handler returned XDP_ABORTED") \
	X(VERDICT, "verdict", "the handler returned a value that is not a valid verdict for its event") \
	X(HANDLE,  "handle",  "the handler used a handle that is unbound, has the wrong object type or lacks the right") \
	X(FORWARD, "forward", "the handler returned FORWARD without a successful spine_forward()") \
	X(ACCESS,  "access",  "the access policy refused an operation of the handler")
/* clang-format on */

enum spine_fault {
#define X(name, word, text) SPINE_FAULT_##name,
	SPINE_FAULTS(X)
#undef X
		SPINE_FAULT_COUNT
};

#define SPINE_FAULTS_MAX 3 /* the last of these puts an extension into quarantine */

struct spine_conduct {
	__u32 faults;    /* so far; it does not rise in quarantine */
	__u8 quarantine; /* 1: it does not run any more */
	__u8 reason;     /* enum spine_fault: of the last fault */
};

/* Takes down a fault. 1: this one puts it into quarantine; 0: not yet, or it was there before. */
int spine_conduct_fault(struct spine_conduct *conduct, enum spine_fault fault);

/* The word of a fault; NULL beyond the list. */
const char *spine_fault_word(__u32 fault);

#endif
