// SPDX-License-Identifier: LGPL-2.1-or-later
#include "tools/lib/spine/ring.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <unistd.h>

int spine_ring_open(struct spine_ring *ring, struct osnc_spine_new_endpoint *wish)
{
	void *memory;
	int error;

	ring->event = -1;
	ring->door = open("/dev/" OSNC_SPINE_DOOR, O_RDWR | O_CLOEXEC);
	if (ring->door < 0)
		return -errno;
	ring->event = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	if (ring->event < 0)
		goto close;
	wish->event = ring->event;
	if (ioctl(ring->door, OSNC_SPINE_IOC_ENDPOINT, wish))
		goto close;
	memory = mmap(NULL, wish->size, PROT_READ | PROT_WRITE, MAP_SHARED, ring->door, 0);
	if (memory == MAP_FAILED)
		goto close;
	ring->shared = memory;
	ring->receive = (void *)((char *)memory + wish->receive_at);
	ring->send = (void *)((char *)memory + wish->send_at);
	ring->receive_slots = wish->receive;
	ring->send_slots = wish->send;
	ring->size = wish->size;
	return 0;
close:
	error = errno;
	spine_ring_close(ring);
	return -error;
}

void spine_ring_close(struct spine_ring *ring)
{
	if (ring->shared)
		munmap(ring->shared, ring->size);
	if (ring->event >= 0)
		close(ring->event);
	close(ring->door);
}

int spine_ring_flush(struct spine_ring *ring)
{
	if (ring->queued == __atomic_load_n(&ring->shared->sent, __ATOMIC_ACQUIRE))
		return 0;
	return ioctl(ring->door, OSNC_SPINE_IOC_SEND) < 0 ? -errno : 0;
}

int spine_ring_is_gone(const struct spine_ring *ring)
{
	return (int)__atomic_load_n(&ring->shared->gone, __ATOMIC_ACQUIRE);
}

int spine_ring_doze(struct spine_ring *ring)
{
	uint64_t count;

	/* what is left of an earlier message would wake for nothing */
	if (read(ring->event, &count, sizeof(count)) < 0 && errno != EAGAIN)
		return 0;
	__atomic_store_n(&ring->shared->sleeps, 1, __ATOMIC_SEQ_CST);
	__atomic_thread_fence(__ATOMIC_SEQ_CST); /* the kernel writes a message, then looks whether we sleep */
	return !spine_ring_next(ring) && !spine_ring_is_gone(ring);
}

void spine_ring_sleep(struct spine_ring *ring, int timeout)
{
	struct pollfd event = { .fd = ring->event, .events = POLLIN };

	if (spine_ring_doze(ring))
		poll(&event, 1, timeout);
}
