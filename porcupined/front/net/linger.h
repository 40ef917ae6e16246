/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Sockets whose session is over, and whose last answers may still be under way. A closed socket that has input, or gets some, resets the
 * connection and drops what it has not sent (RFC 1122 4.2.2.13): a message, say, that the same POP3 session has deleted. So only the sending
 * half is closed at first, and input is thrown away. For one thread.
 */
#ifndef PORCUPINED_FRONT_NET_LINGER_H
#define PORCUPINED_FRONT_NET_LINGER_H

#include <event2/event.h>
#include <stdint.h>

#define LINGER_SOCKETS 256       /* at one time; one more closes the oldest */
#define LINGER_OCTETS (1u << 20) /* of input that a socket may still get */
#define LINGER_SECONDS 2         /* for a peer that has acknowledged everything */
#define LINGER_SECONDS_MOST 600  /* for one that has not: RFC 1939 3's autologout */

struct linger_set;

/* 0 or -ENOMEM. */
int linger_new(struct event_base *base, struct linger_set **out);
/* Before the first socket: keeps at most that many, and at least one. */
void linger_limit(struct linger_set *linger, size_t sockets);
/* Closes all that is left. Before the base is freed. */
void linger_free(struct linger_set **linger);
/* Takes fd, a stream socket that does not block, and closes it when the peer has, or at one of the limits. now: monotonic seconds. */
void linger_close(struct linger_set *linger, int fd, uint64_t now);
/* Closes those whose time is up. */
void linger_tick(struct linger_set *linger, uint64_t now);

#endif
