// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/spine/transfer.h"

#include <linux/io.h>
#include <linux/nospec.h>
#include <linux/poll.h>

#include "kmod/compat/kfunc.h"
#include "kmod/spine/access.h"
#include "kmod/spine/core/clip.h"
#include "kmod/spine/failure.h"
#include "kmod/spine/handle.h"
#include "kmod/spine/region.h"
#include "kmod/spine/run.h"

/* Weighted instructions per 8 bytes. Reads of a BAR are uncached, and each waits for the bus. */
#define WEIGHT_MEMORY 1
#define WEIGHT_PCI_WRITE 4
#define WEIGHT_PCI_READ 1024

/* The part of a region that one call may touch. */
struct span {
	struct spine_region *region;
	u64 offset;
	u32 length;
};

static __always_inline struct spine_region *transfer_get_region(struct spine_frame *frame, u32 number, bool writes)
{
	const u32 right = writes ? OSNC_SPINE_RIGHT_WRITE : OSNC_SPINE_RIGHT_READ;
	struct spine_region *region;
	struct spine_handle *handle;

	if (unlikely(!frame)) /* the program is not an extension */
		return ERR_PTR(-EBADF);
	handle = spine_handle_find(frame->extension, number, OSNC_SPINE_OBJECT_REGION, right);
	if (unlikely(!handle)) {
		spine_frame_fault(frame, SPINE_FAULT_HANDLE);
		return ERR_PTR(-EBADF);
	}
	/* before the rights, which spine_handle_set_region() renews first */
	region = smp_load_acquire(&handle->region);
	if (unlikely(!region)) {
		spine_extension_count(frame->extension, LOST, 1);
		return ERR_PTR(-ENOENT);
	}
	if (unlikely(!frame->handles || !(READ_ONCE(handle->granted) & right)) &&
	    !spine_access(spine_frame_sid(frame), handle->sid, writes ? OSNC_OP_WRITE_REGION : OSNC_OP_READ_REGION)) {
		spine_frame_fault(frame, SPINE_FAULT_ACCESS);
		return ERR_PTR(-EBADF);
	}
	this_cpu_inc(frame->extension->uses[number]);
	return region;
}

static __always_inline int transfer_get_span(struct spine_frame *frame, u32 number, bool writes, u64 position,
					     u32 length, struct span *span)
{
	const u32 row = upper_32_bits(position), column = lower_32_bits(position);
	const struct osnc_spine_window *window;

	span->region = transfer_get_region(frame, number, writes);
	if (IS_ERR(span->region))
		return PTR_ERR(span->region);
	window = rcu_dereference_check(span->region->window, rcu_read_lock_bh_held());
	span->length = spine_window_clip(window, row, column, length);
	span->offset = spine_window_offset(window, array_index_nospec(row, window->rows),
					   array_index_nospec(column, window->width));
	return 0;
}

/* The contract cannot know a length, so it is paid for at run time, within the same limits as spine_call(). */
static __always_inline bool transfer_charge(struct spine_frame *frame, u32 length, u32 weight)
{
	const u32 cost = DIV_ROUND_UP(length, 8) * weight;
	struct spine_extension *payer = frame->payer;

	if (unlikely(frame->spent + cost > OSNC_SPINE_COST_MAX ||
		     !spine_bucket_take(&this_cpu_ptr(payer->cpu)->bucket, &payer->budget, cost, (u32)jiffies))) {
		spine_extension_count(payer, OVER_BUDGET, 1);
		return false;
	}
	frame->spent += cost;
	spine_extension_count(payer, CHARGED, cost);
	return true;
}

static __always_inline int transfer_copy(struct xdp_md *context, u32 number, bool writes, u64 position,
					 u32 packet_offset, u32 length)
{
	const struct xdp_buff *packet = (const struct xdp_buff *)context;
	struct spine_frame *frame = this_cpu_read(spine_frame_top);
	const u32 size = packet->data_end - packet->data;
	const struct spine_backing *backing;
	struct span span = { 0 };
	u8 *data;
	int ret = transfer_get_span(frame, number, writes, position, length, &span);

	if (ret)
		return ret;
	if (packet_offset > size || length > size - packet_offset)
		return -EINVAL;
	if (!span.length)
		return 0;
	backing = &span.region->backing;
	if (!transfer_charge(frame, span.length,
			     backing->memory ? WEIGHT_MEMORY
			     : writes        ? WEIGHT_PCI_WRITE
					     : WEIGHT_PCI_READ))
		return -EBUSY;
	data = packet->data + array_index_nospec(packet_offset, size);
	if (backing->memory && writes)
		memcpy(backing->memory + span.offset, data, span.length);
	else if (backing->memory)
		memcpy(data, backing->memory + span.offset, span.length);
	else if (writes)
		memcpy_toio(backing->io + span.offset, data, span.length);
	else
		memcpy_fromio(data, backing->io + span.offset, span.length);
	return span.length;
}

static __always_inline u32 *transfer_get_word(u32 number, bool writes, u64 position)
{
	struct span span = { 0 };
	const int ret = transfer_get_span(this_cpu_read(spine_frame_top), number, writes, position, sizeof(u32), &span);

	if (ret)
		return ERR_PTR(ret);
	if (span.length != sizeof(u32))
		return ERR_PTR(-ERANGE);
	if (!span.region->backing.memory || span.offset % sizeof(u32))
		return ERR_PTR(-EINVAL);
	return span.region->backing.memory + span.offset;
}

__bpf_kfunc_start_defs();

__bpf_kfunc int spine_region_write(struct xdp_md *context, __u32 handle, __u64 position, __u32 packet_offset,
				   __u32 length)
{
	return spine_failure_check(SPINE_KFUNC_spine_region_write,
				   transfer_copy(context, handle, true, position, packet_offset, length));
}

__bpf_kfunc int spine_region_read(struct xdp_md *context, __u32 handle, __u64 position, __u32 packet_offset,
				  __u32 length)
{
	return spine_failure_check(SPINE_KFUNC_spine_region_read,
				   transfer_copy(context, handle, false, position, packet_offset, length));
}

__bpf_kfunc __s64 spine_region_load(struct xdp_md *context, __u32 handle, __u64 position)
{
	const u32 *word = transfer_get_word(handle, false, position);

	if (IS_ERR(word))
		return spine_failure_record(SPINE_KFUNC_spine_region_load, PTR_ERR(word));
	smp_rmb(); /* so that a version number can validate an earlier spine_region_read() */
	return smp_load_acquire(word);
}

__bpf_kfunc int spine_region_store(struct xdp_md *context, __u32 handle, __u64 position, __u32 value)
{
	u32 *word = transfer_get_word(handle, true, position);

	if (IS_ERR(word))
		return spine_failure_record(SPINE_KFUNC_spine_region_store, PTR_ERR(word));
	smp_store_release(word, value);
	return 0;
}

__bpf_kfunc int spine_region_notify(struct xdp_md *context, __u32 handle)
{
	struct spine_region *region = transfer_get_region(this_cpu_read(spine_frame_top), handle, true);

	if (IS_ERR(region))
		return spine_failure_record(SPINE_KFUNC_spine_region_notify, PTR_ERR(region));
	smp_mb(); /* the host program rearms and then reads the region; this is the other half */
	if (!READ_ONCE(region->notified)) {
		WRITE_ONCE(region->notified, 1);
		wake_up_interruptible_poll(&region->wait, EPOLLIN);
	}
	return 0;
}

__bpf_kfunc_end_defs();
