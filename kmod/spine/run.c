// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/spine/run.h"

#include "kmod/compat/redirect.h"
#include "kmod/spine/cpu.h"
#include "kmod/spine/guard.h"
#include "kmod/spine/loader.h"
#include "kmod/spine/unbounded.h"

#define SPINE_WITHIN_MAX 3 /* frames below that of a message: each has one on the stack */

DEFINE_PER_CPU(struct spine_frame *, spine_frame_top);

/* Whether the extension has as much left on this processor for what it calls; then it is taken. */
static bool pay(struct spine_extension *extension, u32 cost)
{
	if (unlikely(!spine_bucket_take(&this_cpu_ptr(extension->cpu)->bucket, &extension->budget, cost,
					(u32)jiffies))) {
		spine_extension_count(extension, OVER_BUDGET, 1);
		return false;
	}
	spine_extension_count(extension, CHARGED, cost);
	return true;
}

/* Whether a handler for this event may give the answer. */
static bool may_answer(u32 event, u32 answer)
{
	switch (answer) {
	case OSNC_SPINE_PASS:
	case OSNC_SPINE_CONSUME:
		return true;
	case OSNC_SPINE_REPLY:
		return event == OSNC_SPINE_ON_PACKET || event == OSNC_SPINE_ON_AM;
	case OSNC_SPINE_FORWARD:
		return event == OSNC_SPINE_ON_PACKET;
	default:
		return false;
	}
}

/* What is wrong with the run that has just ended. */
static enum spine_fault fault_of(const struct spine_frame *frame, u32 event, u32 answer)
{
	if (frame->fault)
		return frame->fault;
	if (!may_answer(event, answer))
		return answer == XDP_ABORTED ? SPINE_FAULT_ABORTED : SPINE_FAULT_VERDICT;
	if (answer == OSNC_SPINE_FORWARD && !frame->out)
		return SPINE_FAULT_FORWARD;
	return SPINE_FAULT_NONE;
}

/* Many XDP programs abort on malformed packets. If that counted towards quarantine, any sender could disable them. */
static bool fault_drops_packet(const struct spine_handler *handler, enum spine_fault fault)
{
	return handler->extension->flags & OSNC_SPINE_FLAG_ABORT_DROPS && handler->event == OSNC_SPINE_ON_PACKET &&
	       (fault == SPINE_FAULT_ABORTED || fault == SPINE_FAULT_VERDICT);
}

u32 spine_run_judge(struct spine_frame *frame, const struct spine_handler *handler, const struct xdp_buff *packet,
		    u32 answer)
{
	struct spine_extension *extension = handler->extension;
	const u32 event = handler->event;
	enum spine_fault fault;

	if (!handler->reaches)
		spine_frame_begin(frame, handler);
	fault = fault_of(frame, event, answer);
	if (unlikely(fault == SPINE_FAULT_FORWARD) && handler->unbounded) {
		/* it has told the kernel the target itself */
		spine_extension_count(extension, PASSED, -1);
		spine_extension_count(extension, FORWARDED, 1);
		return spine_loader_redirect(handler, packet);
	}
	frame->fault = fault;
	spine_extension_count(extension, PASSED, -1);
	if (fault) {
		if (event != OSNC_SPINE_ON_FAULT)
			spine_run_event(extension, OSNC_SPINE_ON_FAULT, fault);
		if (fault_drops_packet(handler, fault)) {
			spine_extension_count(extension, FAULTED, 1);
			return OSNC_SPINE_CONSUME;
		}
		spine_extension_fault(extension, fault);
		return spine_run_fallback(handler);
	}
	if (answer == OSNC_SPINE_CONSUME)
		spine_extension_count(extension, CONSUMED, 1);
	else if (answer == OSNC_SPINE_REPLY)
		spine_extension_count(extension, REPLIED, 1);
	else if (answer == OSNC_SPINE_FORWARD)
		spine_extension_count(extension, FORWARDED, 1);
	if (answer == OSNC_SPINE_FORWARD)
		compat_redirect(frame->out->lower->ifindex);
	return answer;
}

/* Without the packet of a device. */
static __always_inline u32 run_octets(struct spine_frame *frame, const struct spine_handler *handler, u8 *octets)
{
	struct xdp_rxq_info queue = { .dev = handler->extension->device->lower };
	struct xdp_buff message;
	u32 answer;

	xdp_init_buff(&message, SPINE_RUN_MESSAGE, &queue);
	xdp_prepare_buff(&message, octets, 0, SPINE_RUN_MESSAGE, false);
	spine_frame_push(frame);
	answer = spine_run(frame, handler, &message);
	spine_frame_pop(frame);
	return answer;
}

u32 spine_run_message(struct spine_extension *extension, u32 number, u8 *octets)
{
	const struct spine_handler *handler = spine_extension_handler(extension, OSNC_SPINE_ON_AM, number);
	const struct spine_frame *below = this_cpu_read(spine_frame_top);
	struct spine_frame frame __uninitialized; /* the run begins it */
	u32 within = 0;

	for (; below; below = below->below)
		within++;
	return handler && within < SPINE_WITHIN_MAX ? run_octets(&frame, handler, octets) : OSNC_SPINE_PASS;
}

bool spine_run_event(struct spine_extension *extension, enum osnc_spine_event event, u32 argument)
{
	const struct spine_handler *handler = spine_extension_handler(extension, event, 0);
	u8 octets[SPINE_RUN_MESSAGE] __aligned(8) = { OSNC_SPINE_AM_VERSION };
	struct spine_frame frame = { 0 };

	if (!handler)
		return true;
	*(__be32 *)(octets + OSNC_SPINE_AM_OFF_ARGUMENT) = cpu_to_be32(argument);
	run_octets(&frame, handler, octets);
	return !frame.fault;
}

/* A tenant's handler that root calls on a packet with metadata. */
static noinline int spine_run_call_hidden(struct spine_frame *frame, const struct spine_handler *handler, u32 acts,
					  struct xdp_buff *packet)
{
	struct spine_metadata metadata __uninitialized;
	int ret;

	spine_metadata_hide(packet, &metadata);
	ret = spine_run_call(frame, handler, acts, packet);
	return spine_metadata_restore(packet, &metadata) ? ret : -EPROTO;
}

int spine_run_call(struct spine_frame *frame, const struct spine_handler *handler, u32 acts, struct xdp_buff *packet)
{
	struct spine_frame called = {
		.extension = handler->extension,
		.payer = frame->payer,
		.handles = acts == handler->extension->sid ? handler->extension->handles : 0,
		.sid = acts,
		.depth = frame->depth + 1,
		.event = frame->event,
		.spent = frame->spent + handler->cost,
	};
	u32 answer;

	if (unlikely(spine_metadata_exists(packet)) && called.extension->owner)
		return spine_run_call_hidden(frame, handler, acts, packet);
	if (called.depth > SPINE_DEPTH_MAX)
		return -ELOOP;
	if (READ_ONCE(called.extension->conduct.quarantine) || READ_ONCE(called.extension->barred))
		return -ENOENT;
	if (spine_cpu_is_elsewhere(called.extension->device))
		return -EXDEV;
	if (called.spent > OSNC_SPINE_COST_MAX || !pay(called.payer, handler->cost))
		return -EBUSY;
	spine_extension_count(called.extension, CALLED, 1);
	if (unlikely(handler->scrubs))
		spine_guard_scrub(packet);
	spine_frame_push(&called);
	answer = bpf_prog_run(handler->prog, packet);
	spine_frame_pop(&called);
	frame->spent = called.spent;
	/* whoever called it may have given it what made it fail: that must not bring it into quarantine */
	if (fault_of(&called, OSNC_SPINE_ON_PACKET, answer)) {
		spine_extension_count(called.extension, FAULTED, 1);
		return -EPROTO;
	}
	if (answer == OSNC_SPINE_FORWARD)
		frame->out = called.out;
	return (int)answer;
}
