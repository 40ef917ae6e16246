/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What other servers and mail clients need to find a site: its DNS records and its autoconfiguration file. No I/O. */
#ifndef PORCUPINED_NODE_SITE_H
#define PORCUPINED_NODE_SITE_H

#include <jansson.h>
#include <stdbool.h>

#include "tools/lib/keel/buffer.h"

/* X(listener, Thunderbird's element, its server type, implicit TLS), in the order of preference. */
#define SITE_SERVICES(X)                                                                                               \
	X(imaps, "incomingServer", "imap", true)                                                                       \
	X(imap, "incomingServer", "imap", false)                                                                       \
	X(pop3s, "incomingServer", "pop3", true)                                                                       \
	X(pop3, "incomingServer", "pop3", false)                                                                       \
	X(submissions, "outgoingServer", "smtp", true)                                                                 \
	X(submission, "outgoingServer", "smtp", false)

enum site_service {
#define X(listener, element, type, implicit_tls) SITE_##listener,
	SITE_SERVICES(X)
#undef X
		SITE_SERVICE_COUNT
};

struct site {
	json_t *hosts;                      /* to which clients connect, sorted: one for the site, or each node's */
	unsigned ports[SITE_SERVICE_COUNT]; /* 0: not offered */
	unsigned managesieve_port;
	unsigned autoconfig_port;
	bool smarthost;
};

void site_exit(struct site *site);
/* Appends Thunderbird's config-v1.1.xml, which is the same for every domain. */
void site_autoconfig_append(const struct site *site, struct keel_buffer *out);
/* A new object: "records" (name, type, value) and "notes". 'exchangers' is an array of host names. */
json_t *site_records(const struct site *site, const char *domain, json_t *exchangers);

#endif
