// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/net/linger.h"

#include <errno.h>
#include <event2/event_struct.h>
#include <linux/sockios.h>
#include <stdbool.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/queue.h>
#include <sys/socket.h>
#include <unistd.h>

#include "tools/lib/keel/cleanup.h"

struct slot {
	TAILQ_ENTRY(slot) link;
	struct linger_set *linger;
	struct event readable;
	uint64_t since;
	size_t discarded;
};

struct linger_set {
	struct event_base *base;
	TAILQ_HEAD(, slot) used, unused; /* used: the oldest first */
	struct slot slots[LINGER_SOCKETS];
};

/* False: no more comes, or no more is taken. */
static bool discard_input(struct slot *slot)
{
	char octets[16 << 10];

	while (slot->discarded <= LINGER_OCTETS) {
		const ssize_t n = recv(event_get_fd(&slot->readable), octets, sizeof(octets), 0);

		if (n <= 0)
			return n && errno == EAGAIN;
		slot->discarded += (size_t)n;
	}
	return false;
}

static void release(struct slot *slot)
{
	event_del(&slot->readable);
	close(event_get_fd(&slot->readable));
	TAILQ_REMOVE(&slot->linger->used, slot, link);
	TAILQ_INSERT_HEAD(&slot->linger->unused, slot, link);
}

/* The kernel goes on sending for a closed socket as long as no input comes. */
static void give_up(struct slot *slot)
{
	discard_input(slot);
	release(slot);
}

static void on_readable(evutil_socket_t fd, short what, void *arg)
{
	if (!discard_input(arg))
		release(arg);
}

void linger_close(struct linger_set *linger, int fd, uint64_t now)
{
	struct slot *slot;

	if (TAILQ_EMPTY(&linger->unused))
		give_up(TAILQ_FIRST(&linger->used));
	slot = TAILQ_FIRST(&linger->unused);
	TAILQ_REMOVE(&linger->unused, slot, link);
	*slot = (struct slot){ .linger = linger, .since = now };
	TAILQ_INSERT_TAIL(&linger->used, slot, link);
	event_assign(&slot->readable, linger->base, fd, EV_READ | EV_PERSIST, on_readable, slot);
	if (shutdown(fd, SHUT_WR) || event_add(&slot->readable, NULL))
		give_up(slot);
}

static bool is_under_way(const struct slot *slot)
{
	int unacknowledged;

	return !ioctl(event_get_fd(&slot->readable), SIOCOUTQ, &unacknowledged) && unacknowledged;
}

void linger_tick(struct linger_set *linger, uint64_t now)
{
	struct slot *slot = TAILQ_FIRST(&linger->used), *next;

	for (; slot && slot->since + LINGER_SECONDS <= now; slot = next) {
		next = TAILQ_NEXT(slot, link);
		if (slot->since + LINGER_SECONDS_MOST <= now || !is_under_way(slot))
			give_up(slot);
	}
}

int linger_new(struct event_base *base, struct linger_set **out)
{
	struct linger_set *linger = malloc(sizeof(*linger));

	if (!linger)
		return -ENOMEM;
	linger->base = base;
	TAILQ_INIT(&linger->used);
	TAILQ_INIT(&linger->unused);
	for (size_t i = 0; i < LINGER_SOCKETS; i++)
		TAILQ_INSERT_TAIL(&linger->unused, &linger->slots[i], link);
	*out = linger;
	return 0;
}

void linger_limit(struct linger_set *linger, size_t sockets)
{
	for (size_t i = sockets ? sockets : 1; i < LINGER_SOCKETS; i++)
		TAILQ_REMOVE(&linger->unused, &linger->slots[i], link);
}

void linger_free(struct linger_set **at)
{
	struct linger_set *linger = keel_take(*at);

	while (linger && !TAILQ_EMPTY(&linger->used))
		give_up(TAILQ_FIRST(&linger->used));
	free(linger);
}
