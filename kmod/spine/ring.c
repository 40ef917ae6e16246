// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/spine/ring.h"

#include <linux/log2.h>
#include <linux/vmalloc.h>

#include "kmod/compat/event.h"
#include "kmod/compat/mapping.h"
#include "kmod/spine/memlock.h"

/* ---- memory ---------------------------------------------------------------------------------------------------- */

static bool is_length(u32 slots)
{
	return is_power_of_2(slots) && slots <= OSNC_SPINE_RING_MAX;
}

int spine_ring_make(struct spine_ring *ring, struct osnc_spine_new_endpoint *wish)
{
	int ret;

	BUILD_BUG_ON(sizeof(struct osnc_spine_slot) != 320 || sizeof(struct osnc_spine_rings) != 128);
	if (!is_length(wish->receive) || !is_length(wish->send))
		return -EINVAL;
	wish->receive_at = sizeof(struct osnc_spine_rings);
	wish->send_at = wish->receive_at + wish->receive * sizeof(struct osnc_spine_slot);
	wish->size = PAGE_ALIGN(wish->send_at + wish->send * sizeof(struct osnc_spine_slot));
	ring->size = wish->size;
	ring->cred = spine_memlock_charge(ring->size >> PAGE_SHIFT);
	if (!ring->cred)
		return -ENOBUFS;
	ring->shared = vmalloc_user(ring->size);
	if (!ring->shared) {
		ret = -ENOMEM;
		goto free;
	}
	if (wish->event >= 0) {
		ring->event = eventfd_ctx_fdget(wish->event);
		if (IS_ERR(ring->event)) {
			ret = PTR_ERR(ring->event);
			ring->event = NULL;
			goto free;
		}
	}
	ring->receive = (void *)ring->shared + wish->receive_at;
	ring->send = (void *)ring->shared + wish->send_at;
	ring->receive_slots = wish->receive;
	ring->send_slots = wish->send;
	return 0;
free:
	spine_ring_free(ring);
	return ret;
}

void spine_ring_free(struct spine_ring *ring)
{
	if (ring->event)
		eventfd_ctx_put(ring->event);
	vfree(ring->shared);
	if (ring->cred)
		spine_memlock_uncharge(ring->cred, ring->size >> PAGE_SHIFT);
	memset(ring, 0, sizeof(*ring));
}

/* A child does not get the mapping: two that both take from a ring would lose messages. */
int spine_ring_map(const struct spine_ring *ring, struct vm_area_struct *mapping)
{
	if (mapping->vm_pgoff || !(mapping->vm_flags & VM_SHARED))
		return -EINVAL;
	compat_mapping_flags(mapping, VM_DONTCOPY);
	return remap_vmalloc_range(mapping, ring->shared, 0);
}

/* ---- for the program ------------------------------------------------------------------------------------------- */

static void wake(struct spine_ring *ring)
{
	smp_mb(); /* the program says that it sleeps, then looks once more; this is the other half */
	if (!READ_ONCE(ring->shared->sleeps))
		return;
	WRITE_ONCE(ring->shared->sleeps, 0);
	if (ring->event)
		compat_event_signal(ring->event);
}

void spine_ring_push(struct spine_ring *ring)
{
	smp_store_release(&ring->shared->received, ++ring->received);
	wake(ring);
}

void spine_ring_close(struct spine_ring *ring)
{
	WRITE_ONCE(ring->shared->gone, 1);
	wake(ring);
}
