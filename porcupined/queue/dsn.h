/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Prepares a delivery status notification (RFC 3464) for submission: finds its recipients and spools its body. */
#ifndef PORCUPINED_QUEUE_DSN_H
#define PORCUPINED_QUEUE_DSN_H

#include "porcupined/mail/queue/queue.h"
#include "porcupined/queue/dispatch.h"

/* Begins the ID and the Message-ID of a DSN for the postmaster. */
#define DSN_POSTMASTER_PREFIX "pm-dsn."

struct dsn;

enum dsn_kind {
	DSN_RESULT,
	DSN_DELAY,    /* a warning: delivery continues */
	DSN_UNWANTED, /* a failure of which the sender gets no report: only the postmaster or the owner hears of it */
};

/*
 * Returns a DSN about the message of item, which must outlive it, or NULL if out of memory. failures are copied, except
 * their recipients and orcpts, which are xtext.
 */
struct dsn *dsn_new(struct outbound *outbound, const struct item *item, const struct queue_failure *failures, size_t n,
		    enum dsn_kind kind);
void dsn_free(struct dsn **dsn);

/*
 * Adds the DSN to submit, as body and deliveries; leaves submit unchanged if it has no recipient. done() runs
 * once on the outbound thread, possibly before this function returns. The DSN must outlive the submission. For a failed
 * entry with QUEUE_KEEP, it adds a copy of the message for the redirecting account instead. If a failed message has
 * an unknown local sender or an unproven From, it adds a DSN with the whole message for the postmaster.
 */
void dsn_prepare(struct dsn *dsn, struct mail_submit *submit, void (*done)(struct mail_submit *submit, int error));
/* After the submission has succeeded. */
void dsn_trace(const struct dsn *dsn);

/* Whether the postmaster gets a DSN if the item fails. */
bool dsn_needs_postmaster(const struct rules *rules, const struct item *item);
/* Whether the item's recipient then gets a notice that the redirecting account has the message. */
bool dsn_needs_notice(const struct item *item);
/* Whether a failure would lose the message without any report, so that the item must wait for an operator. */
bool dsn_needs_hold(const struct item *item);

#endif
