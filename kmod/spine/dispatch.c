// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/spine/dispatch.h"

#include <linux/module.h>

#include "kmod/compat/kfunc.h"
#include "kmod/spine/callable.h"
#include "kmod/spine/cpu.h"
#include "kmod/spine/device.h"
#include "kmod/spine/generic.h"
#include "kmod/spine/guard.h"
#include "kmod/spine/link.h"
#include "kmod/spine/operation.h"
#include "kmod/spine/run.h"

/* Kept apart, so that the short way has the registers to itself. */
static noinline u32 run_long(struct spine_frame *frame, const struct spine_handler *handler, struct xdp_buff *packet)
{
	if (READ_ONCE(handler->guarded))
		return spine_guard_run(frame, handler, packet);
	return spine_run(frame, handler, packet);
}

/* Its purse does not reach: it is empty in quarantine, and no purse reaches for one that is barred. */
static __always_inline void skip_count(struct spine_extension *extension)
{
	if (READ_ONCE(extension->conduct.quarantine))
		spine_extension_count(extension, QUARANTINED, 1);
	else if (unlikely(READ_ONCE(extension->barred)))
		spine_extension_count(extension, REFUSED, 1);
	else
		spine_extension_count(extension, OVER_BUDGET, 1);
}

/* For a handler that may be guarded or fail closed. The others are skipped in line: their neighbours pay for it. */
static noinline u32 skip(struct spine_frame *frame, const struct spine_handler *handler, struct xdp_buff *packet)
{
	if (READ_ONCE(handler->guarded))
		return spine_guard_run(frame, handler, packet);
	skip_count(handler->extension);
	return spine_run_fallback(handler);
}

/* A program whose purse reaches takes a short way here: what else could keep it from running has not changed since the tick, or has emptied the purse. */
static u32 show(const struct spine_set *set, struct xdp_buff *packet)
{
	const struct spine_listener *at = set->listener, *const end = at + set->listeners;
	struct spine_frame frame __uninitialized; /* each run begins it */
	u32 verdict = OSNC_SPINE_PASS;

	/* An unbounded handler has called spine_dispatch(), which would recurse until the stack overflows. */
	if (unlikely(this_cpu_read(spine_frame_top)))
		return XDP_ABORTED;
	frame.below = NULL;
	this_cpu_write(spine_frame_top, &frame);
	for (; at != end; at++) {
		struct spine_extension_cpu *cpu = this_cpu_ptr(at->cpu);
		const u32 cost = READ_ONCE(at->cost);

		if (unlikely((u32)jiffies != cpu->bucket.tick)) {
			verdict = run_long(&frame, at->handler, packet);
			if (verdict != OSNC_SPINE_PASS)
				break;
			continue;
		}
		if (unlikely(cpu->bucket.tokens < cost)) {
			struct spine_extension *extension = at->handler->extension;

			if (likely(cost != SPINE_COST_BARRED && !(extension->flags & OSNC_SPINE_FLAG_FAIL_CLOSED))) {
				skip_count(extension);
				continue;
			}
			verdict = skip(&frame, at->handler, packet);
			if (verdict != OSNC_SPINE_PASS)
				break;
			continue;
		}
		cpu->bucket.tokens -= cost;
		cpu->shown++;
		if (at->reaches) {
			spine_frame_begin(&frame, at->handler);
			verdict = bpf_prog_run(at->prog, packet);
			if (likely(verdict == OSNC_SPINE_PASS && !frame.fault))
				continue;
		} else {
			verdict = bpf_prog_run(at->prog, packet);
			if (likely(verdict == OSNC_SPINE_PASS))
				continue;
		}
		verdict = spine_run_judge(&frame, at->handler, packet, verdict);
		if (verdict != OSNC_SPINE_PASS)
			break;
	}
	spine_frame_pop(&frame);
	return verdict;
}

/* A bond attaches its XDP program to its ports, so its packets arrive with a port as their device. */
static noinline struct spine_device *spine_device_find_master(struct net_device *port)
{
	const struct net_device *master = netdev_master_upper_dev_get_rcu(port);

	return master ? spine_device_find(master) : NULL;
}

__bpf_kfunc_start_defs();

/*
 * Shows the packet to the extensions of the device that stands on the packet's, in their order, until one does not let it go on. Returns the verdict, which
 * is one of enum xdp_action: the calling program returns it at once.
 */
__bpf_kfunc int spine_dispatch(struct xdp_md *context)
{
	struct xdp_buff *packet = (struct xdp_buff *)context;
	const struct spine_set *set = NULL;
	const bool open = !softirq_count();
	struct spine_device *device;
	u32 verdict = OSNC_SPINE_PASS;

	BUILD_BUG_ON((int)OSNC_SPINE_CONSUME != (int)XDP_DROP || (int)OSNC_SPINE_PASS != (int)XDP_PASS ||
		     (int)OSNC_SPINE_REPLY != (int)XDP_TX || (int)OSNC_SPINE_FORWARD != (int)XDP_REDIRECT);
	/* programs run as readers of RCU, and those of a driver with bottom halves off; a test run need not */
	if (unlikely(open))
		local_bh_disable();
	device = spine_device_find(packet->rxq->dev);
	if (unlikely(!device))
		device = spine_device_find_master(packet->rxq->dev);
	if (device && unlikely(spine_cpu_is_elsewhere(device)))
		verdict = spine_cpu_refuse(device);
	else if (device && unlikely(spine_link_concerns(packet)))
		verdict = spine_link_receive(device, packet);
	if (device && verdict == OSNC_SPINE_PASS && unlikely(READ_ONCE(device->generic.id)))
		verdict = spine_generic_guard(device);
	if (device && verdict == OSNC_SPINE_PASS)
		set = rcu_dereference_bh(device->set);
	if (set && set->listeners)
		verdict = show(set, packet);
	if (unlikely(open))
		local_bh_enable();
	return (int)verdict;
}

__bpf_kfunc_end_defs();

/* All for programs of type XDP: a module may register one set for each type. */
BTF_KFUNCS_START(xdp_kfuncs)
BTF_ID_FLAGS(func, spine_dispatch)
#define X(name, weight) BTF_ID_FLAGS(func, name)
SPINE_KFUNCS(X)
#undef X
BTF_KFUNCS_END(xdp_kfuncs)

static const struct btf_kfunc_id_set xdp_set = {
	.owner = THIS_MODULE,
	.set = &xdp_kfuncs,
};

bool spine_dispatch_is_called(const struct bpf_prog *prog)
{
	const s32 target = (s32)((unsigned long)spine_dispatch - (unsigned long)__bpf_call_base);
	u32 i;

	for (i = 0; prog && i < prog->len; i++) {
		const struct bpf_insn *insn = &prog->insnsi[i];

		if (insn->code == (BPF_JMP | BPF_CALL) && insn->src_reg == BPF_PSEUDO_KFUNC_CALL && insn->imm == target)
			return true;
	}
	return false;
}

int spine_dispatch_register(void)
{
	return register_btf_kfunc_id_set(BPF_PROG_TYPE_XDP, &xdp_set);
}
