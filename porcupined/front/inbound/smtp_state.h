/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the kinds of SMTP session share. */
#ifndef PORCUPINED_FRONT_INBOUND_SMTP_STATE_H
#define PORCUPINED_FRONT_INBOUND_SMTP_STATE_H

#include "porcupined/front/inbound/incoming.h"
#include "porcupined/front/inbound/lookup.h"
#include "porcupined/front/inbound/smtp_server.h"
#include "porcupined/front/net/clients.h"
#include "porcupined/node/metrics.h"

struct smtp_server {
	struct connection c;
	struct smtp_session *session;
	struct submission *submission; /* NULL unless the client logs in, or may relay without a login */
	struct incoming *incoming;     /* from the first RCPT of a transaction on */
	struct lookup_queue lookups;
	const struct recipient *answered; /* the look-up of a RCPT command, while it is being answered */
	bool trusted;                     /* the client may relay without a login */
	char user[16];                    /* on the sendmail socket: "uid N" */
};

/* Initializes a struct connection_kind; 'counted' is the first word of its metrics. */
#define SMTP_SERVER_KIND(name_, counted, open_, secret_) \
	{ \
		.name = (name_), .size = sizeof(struct smtp_server), .list = LOOP_SMTP, .secret = (secret_), \
		.taken = &node_metric.counted##_connections, .sessions = &node_metric.counted##_sessions, \
		.open = (open_), .step = smtp_server_step, .secured = smtp_server_secured, \
		.expire = smtp_server_expire, .close = smtp_server_close \
	}

/* For a kind's open(). The second gives the session a struct submission. */
bool smtp_server_open(struct connection *c, bool refuse, const struct smtp_config *config, struct keel_buffer *out);
bool smtp_server_open_submitting(struct connection *c, bool refuse, const struct smtp_config *config,
				 bool trusted_author, struct keel_buffer *out);
enum connection_verdict smtp_server_step(struct connection *c, const uint8_t **at, const uint8_t *end,
					 struct keel_buffer *out);
void smtp_server_secured(struct connection *c, struct keel_buffer *out);
void smtp_server_expire(struct connection *c, enum connection_end why, struct keel_buffer *out);
void smtp_server_close(struct connection *c);
/* Ends a wait that has been answered. */
void smtp_server_resume(struct smtp_server *s);

#endif
