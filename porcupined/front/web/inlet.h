/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Gives libevent's HTTP server the connections that the core has accepted. That server takes them only from accept4(),
 * which a front may not call. So this program has its own accept4(), and an inlet stands in for the listening socket.
 * For one thread.
 */
#ifndef PORCUPINED_FRONT_WEB_INLET_H
#define PORCUPINED_FRONT_WEB_INLET_H

#include "porcupined/front/net/connection.h"

struct inlet;

/* It lasts as long as the process. Returns NULL if memory or descriptors are short. */
struct inlet *inlet_alloc(void);
/* For keel_http_add_socket(). */
int inlet_fd(const struct inlet *inlet);
/* Takes over the socket. Returns false, and closes it, if out of memory. */
bool inlet_push(struct inlet *inlet, int fd, const struct connection_ticket *ticket);
/* That of a socket which came from an inlet, and is still open. */
const struct connection_ticket *inlet_ticket(int fd);

#endif
