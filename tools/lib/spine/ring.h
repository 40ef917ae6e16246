/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The memory that an endpoint shares with the kernel: messages to send, messages that came, and how to wake each other. */
#ifndef OSNC_SPINE_LIBRARY_RING_H
#define OSNC_SPINE_LIBRARY_RING_H

#include <stddef.h>

#include "kmod/include/uapi/linux/osnc_spine.h"

struct spine_ring {
	int door;  /* /dev/spine */
	int event; /* an eventfd */
	struct osnc_spine_rings *shared;
	struct osnc_spine_slot *receive, *send;
	__u32 receive_slots, send_slots;
	__u32 taken, queued;
	size_t size;
};

/* 0 or -errno. @wish says which endpoint, and is told what it left open. */
int spine_ring_open(struct spine_ring *ring, struct osnc_spine_new_endpoint *wish);
void spine_ring_close(struct spine_ring *ring);

/* A slot to be filled for sending, after those that were queued; NULL: there is none until the kernel has sent. */
static inline struct osnc_spine_slot *spine_ring_room(struct spine_ring *ring)
{
	if (ring->queued - __atomic_load_n(&ring->shared->sent, __ATOMIC_ACQUIRE) >= ring->send_slots)
		return NULL;
	return &ring->send[ring->queued & (ring->send_slots - 1)];
}

static inline void spine_ring_queue(struct spine_ring *ring)
{
	__atomic_store_n(&ring->shared->queued, ++ring->queued, __ATOMIC_RELEASE);
}

/* Has the kernel send what is queued. 0 or -errno. */
int spine_ring_flush(struct spine_ring *ring);

/* The first slot that came and was not taken yet; NULL: none. It is the caller's until spine_ring_take(). */
static inline const struct osnc_spine_slot *spine_ring_next(const struct spine_ring *ring)
{
	if (ring->taken == __atomic_load_n(&ring->shared->received, __ATOMIC_ACQUIRE))
		return NULL;
	return &ring->receive[ring->taken & (ring->receive_slots - 1)];
}

static inline void spine_ring_take(struct spine_ring *ring)
{
	__atomic_store_n(&ring->shared->taken, ++ring->taken, __ATOMIC_RELEASE);
}

/* Says that the next message shall make the eventfd readable. 0: there is one already. */
int spine_ring_doze(struct spine_ring *ring);

/* Waits for it, at most @timeout milliseconds (-1: any time). */
void spine_ring_sleep(struct spine_ring *ring, int timeout);

int spine_ring_is_gone(const struct spine_ring *ring);

#endif
