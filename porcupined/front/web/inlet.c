// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/web/inlet.h"

#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/param.h>
#include <sys/queue.h>
#include <unistd.h>

#include "tools/lib/keel/assert.h"

struct inlet {
	SLIST_ENTRY(inlet) link;
	int fd;                     /* readable while a socket waits */
	struct keel_buffer waiting; /* of int */
};

static SLIST_HEAD(, inlet) inlets;
static struct keel_buffer tickets; /* by descriptor */

struct inlet *inlet_alloc(void)
{
	struct inlet *inlet = calloc(1, sizeof(*inlet));

	if (!inlet)
		return NULL;
	inlet->fd = eventfd(0, EFD_SEMAPHORE | EFD_NONBLOCK | EFD_CLOEXEC);
	if (inlet->fd < 0) {
		free(inlet);
		return NULL;
	}
	SLIST_INSERT_HEAD(&inlets, inlet, link);
	return inlet;
}

int inlet_fd(const struct inlet *inlet)
{
	return inlet->fd;
}

static struct connection_ticket *ticket_place(int fd)
{
	keel_assert(fd >= 0 && (size_t)fd < tickets.len / sizeof(struct connection_ticket));
	return (struct connection_ticket *)(void *)tickets.data + fd;
}

const struct connection_ticket *inlet_ticket(int fd)
{
	return ticket_place(fd);
}

bool inlet_push(struct inlet *inlet, int fd, const struct connection_ticket *ticket)
{
	/* A shortage of memory passes. */
	tickets.failed = inlet->waiting.failed = 0;
	while (!tickets.failed && tickets.len / sizeof(*ticket) <= (size_t)fd)
		keel_buffer_append(&tickets, ticket, sizeof(*ticket));
	if (tickets.failed || keel_buffer_append(&inlet->waiting, &fd, sizeof(fd))) {
		close(fd);
		return false;
	}
	*ticket_place(fd) = *ticket;
	eventfd_write(inlet->fd, 1);
	return true;
}

int inlet_accept(int listener, struct sockaddr *address, socklen_t *len, int flags) __asm__("accept4");

int inlet_accept(int listener, struct sockaddr *address, socklen_t *len, int flags)
{
	struct inlet *inlet = SLIST_FIRST(&inlets);
	struct sockaddr_in6 peer;
	eventfd_t count;
	int fd;

	while (inlet && inlet->fd != listener)
		inlet = SLIST_NEXT(inlet, link);
	keel_assert(inlet);
	if (eventfd_read(inlet->fd, &count))
		return -1;
	memcpy(&fd, inlet->waiting.data, sizeof(fd));
	keel_buffer_drop(&inlet->waiting, sizeof(fd));
	peer = ticket_place(fd)->peer.in6;
	/* getnameinfo() would open a socket to name the interface. */
	if (peer.sin6_family == AF_INET6)
		peer.sin6_scope_id = 0;
	*len = MIN(*len, (socklen_t)sizeof(peer));
	memcpy(address, &peer, *len);
	return fd;
}
