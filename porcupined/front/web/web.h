/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The public web server. Each of its listeners serves some of the same pages. Main thread. */
#ifndef PORCUPINED_FRONT_WEB_WEB_H
#define PORCUPINED_FRONT_WEB_WEB_H

#include "porcupined/node/node.h"

enum web_service {
	WEB_PORTAL = 1,
	WEB_FILES = 2, /* the settings for clients, and the MTA-STS policy */
	WEB_UNSUBSCRIBE = 4,
	WEB_CHALLENGE = 8,
	WEB_REDIRECT = 16, /* to HTTPS */
};

/* Before the privileges are dropped. Also sets node->portal. Returns 0, or -errno with error. */
int web_bind(struct node *node, struct keel_buffer *error);
/* Returns 0 or -ENOMEM. */
int web_start(void);
/* Follows the end of the workers. */
void web_stop(void);
/* Whether a listener for plain HTTP has taken that address, and answers ACME's challenges there. */
bool web_has_address(const char *address);
/* The first port that has the service, with or without TLS; or 0. */
unsigned web_port(enum web_service service, bool tls);
/* Adds the ports to the status. */
void web_ports_describe(json_t *ports);

#endif
