/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The targets of a message, and the store entries that they become. Addresses come in as "local@domain", unquoted. */
#ifndef PORCUPINED_DELIVERY_ENVELOPE_H
#define PORCUPINED_DELIVERY_ENVELOPE_H

#include "porcupined/mail/mail.h"
#include "porcupined/queue/queue.h"
#include "porcupined/smtp/dsn.h"

#define ENVELOPE_TARGETS_MAX 65000u /* a transaction of the store has 65535 records */

enum envelope_kind {
	ENVELOPE_ACCOUNT,
	ENVELOPE_REMOTE,  /* a recipient in another domain */
	ENVELOPE_FORWARD, /* a target of an alias in another domain */
	ENVELOPE_DISCARD,
	ENVELOPE_NOTICE, /* a result that the sender may have to be told */
};

/* Texts are offsets for envelope_text(); 0 is the empty text. */
struct envelope_target {
	enum envelope_kind kind;
	enum queue_notice notice;
	struct store_id account;
	uint16_t bucket;
	uint8_t notify;
	bool repeated;    /* an earlier target gets the message in its place */
	size_t recipient; /* as accepted */
	size_t address;   /* to which that leads */
	size_t srs_sender, orcpt;
};

/* A zeroed one is empty. */
struct envelope {
	struct keel_buffer targets; /* struct envelope_target */
	struct keel_buffer texts;
	struct keel_buffer deliveries, entries; /* of envelope_deliveries() */
	unsigned recipients;                    /* accepted */
	bool queued;                            /* a target is in another domain */
	bool forwarded;
};

/* Leaves it empty. */
void envelope_free(struct envelope *e);

const struct envelope_target *envelope_targets(const struct envelope *e, size_t *n);
const char *envelope_text(const struct envelope *e, size_t offset);

/*
 * Adds a recipient with its targets, or without if it is in another domain. Uses notify and orcpt of dsn. Returns 0, or
 * -ENOMEM or -E2BIG without a change.
 */
int envelope_add(struct envelope *e, const char *recipient, const struct mail_targets *targets,
		 const struct smtp_dsn *dsn);
/* Discards the message for a recipient as accepted (quoted, in any case), or for all if that is NULL. */
void envelope_remove(struct envelope *e, const char *recipient);
/* The message has been delivered to that quoted address before: a recipient that forwards it would close a loop. */
void envelope_break_loop(struct envelope *e, const char *delivered_to);
/* Whether loops were all that the message had for recipients. */
bool envelope_is_loop(const struct envelope *e);

struct envelope_message {
	const struct store_account *queue;
	const char *sender;
	uint64_t size;
	uint32_t flags, queue_flags; /* of entries for accounts, and in the queue */
	uint8_t ret;
	struct queue_entry entry; /* id, message_id, envid and signer count */
	bool spam, held;
};

/* Sets the deliveries of submit, which the envelope owns; there may be none. Returns 0 or -ENOMEM. */
int envelope_deliveries(struct envelope *e, const struct envelope_message *message, struct mail_submit *submit);

#endif
