/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What relay.c, the connection, shares with relay_message.c, the message that it sends. */
#ifndef PORCUPINED_QUEUE_RELAY_RELAY_H
#define PORCUPINED_QUEUE_RELAY_RELAY_H

#include "porcupined/queue/dispatch.h"
#include "porcupined/queue/relay/hosts.h"
#include "porcupined/queue/relay/session.h"
#include "porcupined/queue/relay/signing.h"
#include "porcupined/queue/tls/verify.h"

/* The message that is being sent. It outlives its relay if a call is pending then. */
struct relay_reader {
	struct mail_read read;
	struct signing_job signing;
	struct relay *relay; /* NULL: abandoned */
	bool pending;
	bool prepared; /* the signing job has begun */
	bool ended;    /* the body has been sent, and the attempt to claim the entries has begun */
	bool fetched;  /* read has a part of the body that has not been sent */
};

/* A server's temporary refusal of an entry. */
struct relay_deferral {
	uint64_t number;
	struct smtp_outcome outcome;
};

struct relay {
	struct relay *next, *previous;
	struct outbound *o;
	struct destination *to;
	struct rules *rules;
	const struct route *route; /* in rules; NULL: none */
	struct hosts hosts;
	struct verification verification;
	struct resolver_address address; /* of this connection */
	char shown[320];                 /* the server, for logs */
	struct relay_session session;
	enum session_proof proof;
	bool needs_tls, has_implicit_tls; /* these three of the session */
	struct attempt trouble;           /* why the last server was of no use */
	/* the message under way, or the one at which the last server went away */
	struct item *items[SMTP_CLIENT_RECIPIENTS];
	struct smtp_outcome outcomes[SMTP_CLIENT_RECIPIENTS];
	size_t n;
	/* The last server that deferred the message, if the relay has gone on to another one. */
	struct relay_deferral deferrals[SMTP_CLIENT_RECIPIENTS];
	size_t deferrals_n;
	char deferred_by[256];
	unsigned deferring_servers;
	bool moving;       /* this session ends, and the message goes to the next server */
	bool leaving;      /* counted in to->leaving */
	unsigned messages; /* so far */
	struct relay_reader *reader;
	void (*read_done)(struct relay *r); /* a pending call of the reader has ended */
	bool sending;                       /* of its body, there is more */
	bool may_fall_back;                 /* an earlier relay has lost a session with opportunistic TLS */
	bool answered;                      /* the server of this session has replied about a message */
	bool plain;                         /* TLS has failed with this server: without it */
	bool unreadable;                    /* the message under way is: that is not the server's fault */
	bool throttled;                     /* the last server that was offered the message answered 421 */
	bool dismissed; /* a server has closed the connection within the message: that is its reply */
	bool progress;  /* a server has decided on a message */
};

/* Starts the next message. False: none is due. True with r->reader->pending: call again from read_done(). */
bool relay_message_next(struct relay *r);
/* At SESSION_BODY. */
void relay_body_begin(struct relay *r);
/* Sends as much of the body as has been read and the session should hold. */
void relay_body_send(struct relay *r);
/* relay_outcome.c: after the body. Sends the final dot if the entries are claimed, else drops the connection. */
void relay_body_end(struct relay *r);
/* Records the outcomes of the message. */
void relay_message_done(struct relay *r);
/* A front has died at its work on the message. */
void relay_message_poisoned(struct relay *r);
/* No further server has decided on a deferred message: records the replies that deferred it. */
void relay_settle_deferred(struct relay *r);
/* At the end of a session: notes whether its TLS has worked. True: connect to the server again, without TLS. */
bool relay_fall_back(struct relay *r);
void relay_reader_close(struct relay_reader **at);

#endif
