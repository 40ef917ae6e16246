/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The look-ups of an SMTP session. If one for RCPT must wait, the RCPT commands behind it in the input are looked up
 * meanwhile, so that they share its round trips.
 */
#ifndef PORCUPINED_FRONT_INBOUND_LOOKUP_H
#define PORCUPINED_FRONT_INBOUND_LOOKUP_H

#include "porcupined/front/delivery/recipient.h"
#include "porcupined/front/net/clients.h"
#include "porcupined/node/callout.h"

/* For one MAIL or RCPT. It is allocated on demand, to keep idle sessions small. */
struct lookup {
	struct recipient found; /* MAIL uses only its resolve and targets */
	struct lookup_queue *queue;
	struct callout callout; /* back is NULL until it starts */
	struct lookup *next;
	unsigned command; /* of RCPT: see smtp_session_command() */
	/* Copies for the call, since the transaction may end while that is pending. */
	struct smtp_path path;
	struct mail_author author;
	char account[STORE_ADDRESS_MAX];
	char texts[];
};

/* The look-ups whose RCPT commands have not been answered, in order. The owner sets done() and zeroes the rest. */
struct lookup_queue {
	struct lookup *first;
	unsigned pending;
	unsigned horizon;                         /* the last command that was looked up early */
	void (*done)(struct lookup_queue *queue); /* none is pending any more */
};

/* The session, at SMTP_EVENT_RCPT. */
struct lookup_origin {
	const struct connection *c;
	const struct smtp_session *session;
	const char *sender;
	bool from_program;
	struct keel_cursor input; /* that the engine has not consumed */
	const char *account;      /* that has logged in, or NULL */
	bool is_trusted;
};

/* Returns NULL if out of memory. */
struct lookup *lookup_new(struct lookup_queue *queue, const struct connection *c, const struct smtp_path *path,
			  const char *sender, void (*done)(struct mail_call *call));
void lookup_free(struct lookup *lookup);

/* Looks the current recipient up, unless that has happened. True: done() follows. */
bool lookup_queue_start(struct lookup_queue *queue, const struct lookup_origin *origin);
/* After that, asks the next hop about a routed recipient, unless that has happened. True: done() follows again. */
bool lookup_queue_verify(struct lookup_queue *queue, const struct connection *c, unsigned command);
/* After that, returns the look-up of that command for the caller to free, or NULL if memory was short. */
struct lookup *lookup_queue_take(struct lookup_queue *queue, unsigned command);
/* Frees the look-ups of commands that the engine has refused itself, or will never see. None may be pending. */
void lookup_queue_clear(struct lookup_queue *queue);

#endif
