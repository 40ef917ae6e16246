/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Mail from the system to a postmaster or a user, which the whole cluster sends once while a property exists. */
#ifndef PORCUPINED_NOTICE_NOTICE_H
#define PORCUPINED_NOTICE_NOTICE_H

#include "porcupined/link/notice.h"
#include "porcupined/mail/mail.h"

struct node;
struct rules;

struct notice {
	const struct store_account *account; /* has the property; NULL is the queue's account */
	const char *key;
	uint64_t seconds;                       /* after which the property expires; 0: the caller removes it */
	const struct store_property_edit *edit; /* in place of these two: the notice is sent if the edit succeeds */

	const char *from;                              /* optional: the address in From */
	const char *domain;                            /* of the postmaster in From */
	const char *to[NOTICE_RECIPIENTS_MAX];         /* for the header; not quoted. Unused ones are NULL */
	const char *recipients[NOTICE_RECIPIENTS_MAX]; /* "postmaster" is the site's. Unused ones are NULL */
	const struct keel_buffer *more_recipients;     /* optional; each with a NUL */
	const char *id;                                /* begins the Message-ID */
	const char *subject;
	const char *text; /* UTF-8, with CRLF */
};

/* Blocks. Returns 1 if the property exists, 0 or -errno. With synced, this node's state may lag. */
int notice_is_sent(struct node *node, const struct store_account *account, const char *key, bool synced);
/*
 * Blocks while a front runs the recipients' scripts. A full mailbox gets the notice too, and one with several of the addresses
 * gets one copy. Returns 0 if any recipient has it, -EEXIST if it has been sent already, or -errno.
 */
int notice_send(struct node *node, const struct rules *rules, const struct notice *notice);
/* Appends the message, for a caller that delivers it. Returns 0 or -errno. */
int notice_format(struct keel_buffer *out, const struct rules *rules, const struct notice *notice);
/* Blocks. Stores the notice in the account's INBOX, where no script or forward can divert it. Returns 0 or -errno. */
int notice_store(struct node *node, const struct rules *rules, const struct notice *notice);

#endif
