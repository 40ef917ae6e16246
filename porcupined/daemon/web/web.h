/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The core's side of the web fronts: their ports, and the answers to their requests. Main thread. */
#ifndef PORCUPINED_DAEMON_WEB_WEB_H
#define PORCUPINED_DAEMON_WEB_WEB_H

#include "porcupined/front/link/web.h"
#include "porcupined/node/node.h"

/* ---- ports.c ---- */

/* Before the privileges are dropped. Each adds to node->listeners, and returns 0, or -errno with error. */
int web_bind(struct node *node, struct keel_buffer *error);
int web_bind_console(struct node *node, struct keel_buffer *error);
int web_bind_metrics(struct node *node, struct keel_buffer *error);
/* An acme_listener_fn. */
int web_challenge_listen(struct node *node, int fd);
/* Whether a listener for plain HTTP has taken that address, and answers ACME's challenges there. */
bool web_has_address(const char *address);
bool web_has_portal(void);
/* The first public port that has the service, with or without TLS; or 0. */
unsigned web_port(enum web_service service, bool tls);
/* That of web.listen, or 0. */
unsigned web_https_port(void);
/* Adds the public ports to the status. */
void web_ports_describe(json_t *ports);

/* ---- web.c ---- */

/* After the first start of the services. Each front starts with its first client. Returns 0 or -errno. */
int web_start(struct node *node);

/* These are due after an error of the start too. */

/* The services are about to halt: calls that have not begun are refused. */
void web_cancel(struct node *node);
/* After the loops and the mail interface have stopped: ends the calls that use them. */
void web_join(struct node *node);
/* After services_halt(): lets the fronts send their last answers, and ends them. */
void web_stop(struct node *node);
void web_free(struct node *node);

#endif
