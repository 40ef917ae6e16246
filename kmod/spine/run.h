/* SPDX-License-Identifier: GPL-2.0-only */
/* Runs of extensions' handlers: who may run, who runs now, and what is made of the answer. With bottom halves off and rcu_read_lock() held. */
#ifndef OSNC_SPINE_RUN_H
#define OSNC_SPINE_RUN_H

#include <linux/filter.h>
#include <linux/jiffies.h>
#include <linux/percpu.h>
#include <linux/timekeeping.h>
#include <net/xdp.h>

#include "kmod/spine/device.h"
#include "kmod/spine/extension.h"

#define SPINE_DEPTH_MAX 4 /* calls within each other */
#define SPINE_RUN_MESSAGE (OSNC_SPINE_AM_HEADER + OSNC_SPINE_AM_MEDIUM)

/* The run of a handler on this processor, on the stack of who started it; behind it those that wait for it. */
struct spine_frame {
	struct spine_extension *extension;
	struct spine_extension *payer; /* whose budget it is: of who was not called by another */
	const struct spine_device
		*out; /* where spine_forward() wants the packet to leave; NULL: it was not called, or in vain */
	u32 handles; /* of the extension's, those that need no question if they are granted: none of who acts as another domain */
	u32 sid;   /* of who was called: as whom it acts; see spine_frame_sid() */
	u32 fault; /* enum spine_fault: the first one of the run */
	u32 event; /* enum osnc_spine_event: what it sees is a packet, or a message */
	u32 depth;
	u32 spent; /* by calls of this run, those of the called included */
	struct spine_frame *below;
};

DECLARE_PER_CPU(struct spine_frame *, spine_frame_top);

static inline void spine_frame_push(struct spine_frame *frame)
{
	frame->below = this_cpu_read(spine_frame_top);
	this_cpu_write(spine_frame_top, frame);
}

static inline void spine_frame_pop(const struct spine_frame *frame)
{
	this_cpu_write(spine_frame_top, frame->below);
}

/* For whom it asks the access policy. */
static inline u32 spine_frame_sid(const struct spine_frame *frame)
{
	return frame->depth ? frame->sid : frame->extension->sid;
}

/* Of the run of @frame; a run has one fault at most. */
static inline void spine_frame_fault(struct spine_frame *frame, enum spine_fault fault)
{
	if (!frame->fault)
		frame->fault = fault;
}

/* @frame is that of a run of @handler now. */
static inline void spine_frame_begin(struct spine_frame *frame, const struct spine_handler *handler)
{
	frame->extension = handler->extension;
	frame->payer = handler->extension;
	frame->handles = handler->extension->handles;
	frame->out = NULL;
	frame->fault = SPINE_FAULT_NONE;
	frame->event = handler->event;
	frame->depth = 0;
	frame->spent = 0;
}

/* The verdict in place of a run that was skipped or faulted. An extension that the access policy bars has no effect. */
static inline u32 spine_run_fallback(const struct spine_handler *handler)
{
	const struct spine_extension *extension = handler->extension;

	if (extension->flags & OSNC_SPINE_FLAG_FAIL_CLOSED && handler->event == OSNC_SPINE_ON_PACKET &&
	    !READ_ONCE(extension->barred))
		return OSNC_SPINE_CONSUME;
	return OSNC_SPINE_PASS;
}

/* The rarer end of spine_run(): with any answer but PASS, or after a fault. */
u32 spine_run_judge(struct spine_frame *frame, const struct spine_handler *handler, const struct xdp_buff *packet,
		    u32 answer);

/*
 * Runs @handler on @packet, if its extension's budget and conduct allow that, with @frame on top. The answer is one that this event may have; spine_run_fallback() after a
 * fault, which is counted, and if it does not run. Here, as every packet comes by each extension: what those cost that only look is little more than this.
 */
static __always_inline u32 spine_run(struct spine_frame *frame, const struct spine_handler *handler,
				     struct xdp_buff *packet)
{
	struct spine_extension *extension = handler->extension;
	struct spine_extension_cpu *cpu = this_cpu_ptr(extension->cpu);
	/* two looks at the clock for each packet would be too dear */
	const bool timed = cpu->bucket.tick != (u32)jiffies;
	u64 from = 0;
	u32 answer;

	if (unlikely(READ_ONCE(extension->conduct.quarantine))) {
		cpu->bucket = (struct spine_bucket){ .tick = (u32)jiffies }; /* empty, for dispatch.c to see */
		spine_extension_count(extension, QUARANTINED, 1);
		return spine_run_fallback(handler);
	}
	if (unlikely(READ_ONCE(extension->barred))) {
		spine_extension_count(extension, REFUSED, 1);
		return OSNC_SPINE_PASS;
	}
	if (unlikely(!spine_bucket_take(&cpu->bucket, &extension->budget, handler->cost, (u32)jiffies))) {
		spine_extension_count(extension, OVER_BUDGET, 1);
		return spine_run_fallback(handler);
	}
	cpu->ran[handler->place]++;
	if (handler->reaches)
		spine_frame_begin(frame, handler);
	if (unlikely(timed))
		from = ktime_get_mono_fast_ns();
	answer = bpf_prog_run(handler->prog, packet);
	if (unlikely(timed)) {
		spine_extension_count(extension, TIMED, 1);
		spine_extension_count(extension, NANOSECONDS, ktime_get_mono_fast_ns() - from);
	}
	if (likely(answer == OSNC_SPINE_PASS && !(handler->reaches && frame->fault)))
		return OSNC_SPINE_PASS;
	return spine_run_judge(frame, handler, packet, answer);
}

/*
 * Runs the ON_AM handler @number of @extension on the Active Message at @octets, SPINE_RUN_MESSAGE of them. CONSUME, PASS or REPLY: then arguments and payload
 * are the reply's. PASS also if there is no such handler, or it may not run: messages that lead to messages within each other end at some depth.
 */
u32 spine_run_message(struct spine_extension *extension, u32 number, u8 *octets);

/*
 * Runs the handler of @extension for an event that has no packet, on a message of zeros with @argument as its first one. false: after a fault.
 */
bool spine_run_event(struct spine_extension *extension, enum osnc_spine_event event, u32 argument);

/*
 * Runs @handler for the extension of @frame, which pays for it, on what that one sees; acts: the SID that it has meanwhile. Its answer, or -errno: -EBUSY: the caller's budget does not reach,
 * or its calls of this run cost too much; -ELOOP: too deep; -ENOENT: it may not run; -EPROTO: after a fault, which counts for nobody's quarantine.
 */
int spine_run_call(struct spine_frame *frame, const struct spine_handler *handler, u32 acts, struct xdp_buff *packet);

#endif
