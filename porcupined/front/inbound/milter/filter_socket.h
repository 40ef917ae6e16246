/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The socket to a milter, which a front gets from the core. */
#ifndef PORCUPINED_FRONT_INBOUND_MILTER_FILTER_SOCKET_H
#define PORCUPINED_FRONT_INBOUND_MILTER_FILTER_SOCKET_H

#include <sys/socket.h>

/* Returns a non-blocking socket that has begun to connect, or -errno. -EAGAIN: a Unix socket's backlog is full. */
int filter_socket_open(const struct sockaddr *address, socklen_t len);

#endif
