/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A connection to another server, which the core hands to the front "outbound". */
#ifndef PORCUPINED_NODE_CONFINED_SESSION_H
#define PORCUPINED_NODE_CONFINED_SESSION_H

struct node;

/* See session.h and download.h in front/link/. */
enum confined_protocol { CONFINED_SMTP, CONFINED_DOWNLOAD };

/*
 * Any thread. Takes over the connection and the front's end of the session's socket, and starts the front if there is
 * none. Both are closed if that fails.
 */
void confined_session_start(const struct node *node, enum confined_protocol protocol, int server, int session);

#endif
