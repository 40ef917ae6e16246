/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The memory that an endpoint shares with its host program: two rings of messages. The program may write anything there at any time, so nothing is read
 * twice, and the kernel's own counters are here.
 */
#ifndef OSNC_SPINE_RING_H
#define OSNC_SPINE_RING_H

#include <linux/minmax.h>
#include <linux/mm_types.h>

#include "kmod/include/uapi/linux/osnc_spine.h"

struct eventfd_ctx;

struct spine_ring {
	struct osnc_spine_rings *shared;
	struct osnc_spine_slot *receive, *send;
	u32 receive_slots, send_slots; /* powers of two */
	u32 received, sent;
	struct eventfd_ctx *event; /* NULL: none */
	const struct cred *cred;   /* whose locked memory it is */
	unsigned long size;
};

/* As @wish says; writes there where the rings are. May sleep. -EINVAL, -EBADF, -ENOMEM; -ENOBUFS: more locked memory than the user may have. */
int spine_ring_make(struct spine_ring *ring, struct osnc_spine_new_endpoint *wish);

/* Nobody has it mapped any more. In any context but a hard interrupt; also of a ring of zeros. */
void spine_ring_free(struct spine_ring *ring);

int spine_ring_map(const struct spine_ring *ring, struct vm_area_struct *mapping);

/* The next slot to be filled for the program; NULL: there is no room. The receiving side's caller holds a lock. */
static inline struct osnc_spine_slot *spine_ring_room(const struct spine_ring *ring)
{
	/* a program that claims to have taken what it never got has no room */
	if (ring->received - smp_load_acquire(&ring->shared->taken) >= ring->receive_slots)
		return NULL;
	return &ring->receive[ring->received & (ring->receive_slots - 1)];
}

/* That one is filled: wakes the program if it sleeps. */
void spine_ring_push(struct spine_ring *ring);

/* How many slots the program wants sent, at most all of the ring. */
static inline u32 spine_ring_queued(const struct spine_ring *ring)
{
	const u32 queued = smp_load_acquire(&ring->shared->queued) - ring->sent;

	return min(queued, ring->send_slots);
}

/* The first one of them, and that it is done with. */
static inline struct osnc_spine_slot *spine_ring_next(const struct spine_ring *ring)
{
	return &ring->send[ring->sent & (ring->send_slots - 1)];
}

static inline void spine_ring_done(struct spine_ring *ring)
{
	smp_store_release(&ring->shared->sent, ++ring->sent);
}

/* Nothing will come any more. */
void spine_ring_close(struct spine_ring *ring);

#endif
