/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The frames of one session with another mail server. Each session has a Unix socket of its own between the core's
 * outbound thread and the front "outbound"; either end closes it to end the session. Pure.
 */
#ifndef PORCUPINED_LINK_SESSION_H
#define PORCUPINED_LINK_SESSION_H

#include <sys/socket.h>

#include "porcupined/mail/codec.h"
#include "porcupined/protocol/smtp/client.h"

#define SESSION_REPORT_MAX (64u << 10) /* bytes of a frame from the front */

struct session_header {
	uint32_t len; /* of the payload */
	uint32_t kind;
};

enum session_order {
	SESSION_OPEN,   /* struct session_opening */
	SESSION_MAIL,   /* struct session_envelope */
	SESSION_FIELDS, /* bytes that go out unchanged */
	SESSION_TEXT,   /* a part of the stored message; an empty one ends it */
	SESSION_DOT,
	SESSION_QUIT,
};

/* The first three stand for those of enum smtp_client_event. The last two never come from the front. */
enum session_event {
	SESSION_READY,
	SESSION_BODY,
	SESSION_DONE,
	SESSION_CLOSED,
	SESSION_TLS_FAILED, /* the trouble's text has the cause */
	SESSION_UNREACHED,  /* there is no connection */
	SESSION_DRAINED,    /* there is room for more of the body */
};

/* What the server's certificate must prove. */
enum session_proof { SESSION_PROOF_NONE, SESSION_PROOF_NAME, SESSION_PROOF_STS, SESSION_PROOF_DANE };

struct session_opening {
	struct smtp_client_config config; /* without is_peer() */
	struct sockaddr_storage address;
	const char *host;
	uint32_t timeout; /* seconds, of each wait */
	enum session_proof proof;
	const char *dane_base, *dane_domain;
	struct keel_buffer tlsa; /* the usable records, each as a slice */
};

struct session_envelope {
	struct smtp_client_mail mail; /* a reader points it to the arrays below, and leaves the outcomes */
	bool seven_bit;               /* convert the message for a server without 8BITMIME */
	char author[512];             /* unless empty, it replaces From: see from_rewrite_init() */
	const char *recipients[SMTP_CLIENT_RECIPIENTS];
	struct smtp_dsn dsns[SMTP_CLIENT_RECIPIENTS];
};

/* Every event has this, and during a transaction the outcomes so far. */
struct session_state {
	struct smtp_outcome trouble; /* see smtp_client_trouble() */
	bool is_in_doubt, offers_eight_bit, has_tls;
	bool has_ended; /* the server has closed the connection */
	bool has_timed_out;
};

/* What the core has ordered, which limits what the front may report. */
struct session_progress {
	enum session_phase {
		SESSION_GREETING,
		SESSION_IDLE,
		SESSION_ENVELOPE,
		SESSION_SENDING,
		SESSION_SENT,
		SESSION_BETWEEN,
		SESSION_QUITTING,
		SESSION_OVER,
	} phase;
	size_t recipients; /* of the transaction in progress, or 0 */
	bool is_probe, needs_tls;
};

struct session_report {
	struct session_state state;
	struct smtp_outcome outcomes[SMTP_CLIENT_RECIPIENTS];
};

/* As the functions of mail/codec.h. */
void session_code_opening(struct codec *c, struct session_opening *opening);
void session_code_envelope(struct codec *c, struct session_envelope *envelope);
void session_code_report(struct codec *c, struct session_report *report, size_t recipients);
/* Reads a front's frame and advances progress. Returns false if it is malformed, out of turn or impossible. */
bool session_report_accept(struct session_progress *progress, uint32_t event, struct codec *c,
			   struct session_report *report);

#endif
