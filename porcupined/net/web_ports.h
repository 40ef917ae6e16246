/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The HTTP ports, and what each serves. Main thread. */
#ifndef PORCUPINED_NET_WEB_PORTS_H
#define PORCUPINED_NET_WEB_PORTS_H

#include "porcupined/link/web.h"
#include "porcupined/node/node.h"

/* Before the privileges are dropped. Each adds to node->listeners, and returns 0, or -errno with error. */
int web_bind(struct node *node, struct keel_buffer *error);
int web_bind_console(struct node *node, struct keel_buffer *error);
int web_bind_metrics(struct node *node, struct keel_buffer *error);
/* Gives the listener for ACME's challenges that socket, or none for -1. Returns its index. */
size_t web_challenge_set(struct node *node, int fd);
/* Whether a listener for plain HTTP has taken that address, and answers ACME's challenges there. */
bool web_has_address(const char *address);
bool web_has_portal(void);
/* The first public port that has the service, with or without TLS; or 0. */
unsigned web_port(enum web_service service, bool tls);
/* That of web.listen, or 0. */
unsigned web_https_port(void);
/* Adds the public ports to the status. */
void web_ports_describe(json_t *ports);

#endif
