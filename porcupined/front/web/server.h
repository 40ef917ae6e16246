/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The HTTPS server of the console or the portal. Main thread; a server may be NULL. See design/console.md. */
#ifndef PORCUPINED_FRONT_WEB_SERVER_H
#define PORCUPINED_FRONT_WEB_SERVER_H

#include "porcupined/node/node.h"

struct evhttp_request;
struct history;

/* Opens the console's listener. Returns 0, or -errno with error; console_server_free() is due either way. */
int console_server_bind(struct node *node, struct console_server **out, struct keel_buffer *error);
/* The portal has no listener of its own. Returns NULL if out of memory. */
struct console_server *console_server_alloc_portal(struct node *node);
/* For evhttp_set_gencb(). */
void console_server_serve(struct evhttp_request *http, void *server);
/* history is borrowed, and NULL for the portal. Returns 0 or -errno. */
int console_server_start(struct console_server *server, const struct history *history);
/* The services are about to halt: requests that have not begun are refused. */
void console_server_cancel(struct console_server *server);
/* After the loops and the mail interface have stopped: answers the requests in flight. The server then serves again. */
void console_server_join(struct console_server *server);
void console_server_free(struct console_server **server);
unsigned console_server_port(const struct console_server *server);

#endif
