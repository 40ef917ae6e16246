/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * One client: a socket, TLS or not, and the protocol on it. A connection belongs to the thread of its loop. Replies to all the input of one
 * read go out in one write; while a protocol waits for an answer, or its client does not read, nothing more is read.
 *
 * libevent tells when; reading and writing are done here, with one buffer a loop, so that an idle session holds no buffer.
 */
#ifndef PORCUPINED_FRONT_NET_CONNECTION_H
#define PORCUPINED_FRONT_NET_CONNECTION_H

#include <event2/event.h>
#include <event2/event_struct.h>
#include <openssl/ssl.h>
#include <stdbool.h>
#include <stdint.h>

#include "porcupined/front/net/deadline.h"
#include "porcupined/front/net/pacer.h"
#include "porcupined/net/capacity.h"
#include "porcupined/net/ticket.h"
#include "tools/lib/keel/buffer.h"
#include "tools/lib/keel/endpoint.h"

struct connection;
struct connection_user;
struct loop;
struct rules;

/* What a protocol wants after a step. */
enum connection_verdict {
	CONNECTION_READ,  /* more input; all there was has been used */
	CONNECTION_WAIT,  /* nothing until connection_resume() */
	CONNECTION_FLUSH, /* another step once the output has gone */
	CONNECTION_TLS,   /* the handshake, once the output has gone */
	CONNECTION_CLOSE, /* the end, once the output has gone */
};

enum connection_end { CONNECTION_TIMEOUT, CONNECTION_SHUTDOWN, CONNECTION_REVOKED, CONNECTION_DISPLACED };
/* Initializes a table from enum connection_end to a protocol's reasons. */
#define CONNECTION_END_REASONS(prefix) \
	{ \
		prefix##TIMEOUT, prefix##SHUTDOWN, prefix##REVOKED, prefix##CONNECTIONS \
	}

/* A protocol. Its state embeds struct connection as the first member. */
struct connection_kind {
	const char *name;
	size_t size;
	uint8_t list; /* enum loop_list: which timeout counts */
	bool secret;  /* it has a login; its input may hold passwords, and is wiped */
	_Atomic uint64_t *taken;
	_Atomic int64_t *sessions;
	/* Makes the session and greets; refuse: with the refusal, then step() closes. False: no memory. */
	bool (*open)(struct connection *c, bool refuse, struct keel_buffer *out);
	/* Uses input from *at on, never past end, and appends replies to out. */
	enum connection_verdict (*step)(struct connection *c, const uint8_t **at, const uint8_t *end,
					struct keel_buffer *out);
	/* The handshake that CONNECTION_TLS asked for is done. */
	void (*secured)(struct connection *c, struct keel_buffer *out);
	/* Says goodbye: step() closes afterwards. */
	void (*expire)(struct connection *c, enum connection_end why, struct keel_buffer *out);
	/* Of LOOP_IMAP: appends a reply that means nothing, if the client expects one at any time. */
	void (*keep_alive)(struct connection *c, struct keel_buffer *out);
	/* Frees what open() and step() made. */
	void (*close)(struct connection *c);
};

struct connection_arrival {
	const struct connection_kind *kind;
	struct connection_ticket ticket;
	int fd; /* connected and non-blocking */
	bool secure;
	struct capacity_slot slot; /* if the core has admitted the client already */
	void (*slot_move)(struct capacity_slot *from, struct capacity_slot *to);
};

struct connection {
	const struct connection_kind *kind;
	struct loop *loop;
	struct rules *rules;
	SSL *ssl; /* NULL = plain text */
	struct event read_event, write_event;
	struct keel_buffer input;           /* came while the protocol waited */
	struct keel_buffer output;          /* what the socket did not take */
	struct connection *next, *previous; /* of its timeout list */
	uint64_t active;                    /* loop seconds */
	struct in6_addr address;            /* of the client, for keel_networks_contain() */
	struct in6_addr client;             /* that the limits count; see keel_networks_client() */
	uint64_t key;                       /* the same for limits.h */
	uint64_t kept_alive;                /* loop seconds */
	uint64_t queued_until;              /* monotonic ms; 0 unless it waits for its turn */
	TAILQ_ENTRY(connection) queue_link;
	struct capacity_slot slot;
	struct connection_ticket ticket;
	struct deadline deadline;
	struct pacer_step handshake_step;
	size_t progress;                       /* bytes of input since capacity_renew() */
	struct connection_user *user;          /* NULL before a login */
	struct connection_user *login;         /* the same, from the start of the attempt on */
	char *name;                            /* owned; see client_name.h; NULL before a look-up */
	void (*uncount)(struct connection *c); /* set while the session counts for its user */
	void (*logout)(struct connection *c);  /* set with login: frees it, after the last job */
	int fd;
	unsigned holds;   /* jobs that refer to it */
	uint8_t list;     /* enum loop_list */
	uint8_t protocol; /* of its listener */
	bool displaced;   /* it ends after the answer that it waits for */
	bool opened;
	bool secure;    /* TLS comes first */
	bool admitting; /* awaits a PROXY header */
	bool revoked;   /* its login is no longer valid */
	bool reading;   /* read_event is pending */
	bool waiting, flushing, starting, handshaking, closing;
	bool dead;   /* the socket is closed; freed with the last hold */
	bool local;  /* the peer is on this machine */
	bool exempt; /* from the limits of an address */
	char peer[KEEL_ENDPOINT_TEXT];
};

/* Takes over the socket. On the loop's thread. */
void connection_new(struct loop *loop, struct connection_arrival *arrival);
/* An answer has come: appends to this, then connection_resume(). Not within step(). */
struct keel_buffer *connection_answer(struct connection *c);
void connection_resume(struct connection *c);
/* While a job refers to the connection it stays, even if the client goes. drop() returns false if it is gone now. */
void connection_hold(struct connection *c);
bool connection_drop(struct connection *c);
/* Ends it as time or the node wants: says so if it can, waits for what is being stored. */
void connection_expire(struct connection *c, enum connection_end why);
/* Its login is no longer valid. It ends after the answer that it waits for. */
void connection_revoke(struct connection *c);
void connection_keep_alive(struct connection *c);
/* Closes it now, with a goodbye if the protocol is between two commands and the socket takes it. */
void connection_end(struct connection *c, enum connection_end why);
/* Ends the session at once. A socket that has taken its last answers stays until they have arrived (linger.h). */
void connection_close(struct connection *c);

#endif
