/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which calls of the mail interface a front may make. The default is refusal. Pure. */
#ifndef PORCUPINED_DAEMON_FRONTS_RIGHTS_H
#define PORCUPINED_DAEMON_FRONTS_RIGHTS_H

#include "porcupined/link/link.h"
#include "porcupined/mail/wire/request.h"

struct rights {
	const struct keel_buffer *site_accounts; /* each in STORE_ADDRESS_MAX bytes: sieve.site_account, now and before */
	const struct store_account *queue;       /* its ID is zero if this node does not know it */
	bool has_author; /* the account that the request names as the author is logged in to submit mail */
};

/*
 * Reads the payload of LINK_MAIL into a zeroed head and request; c needs memory. The request's body has no spool yet.
 * Returns false if it is malformed.
 */
bool rights_mail_decode(struct codec *c, struct link_mail *head, union mail_request *request);
/* For a front that delivers. Returns NULL, or what the request wants beyond the rights. */
const char *rights_mail_check(const struct rights *rights, const union mail_request *request);

const char *rights_deliveries_check(const struct rights *rights, const struct mail_submit *submit);

/* ---- needs.c: the calls of users ---- */

/* What the front must hold for a call. The pointers are borrowed. */
struct need {
	const struct store_id *account;          /* NULL: a login of any account */
	const struct store_id *mailbox, *target; /* optional: mailboxes of the account */
	uint64_t lsn;                            /* the one message that it reads or expunges, or 0 */
	bool is_own;                             /* a login of the account itself; otherwise shares will do */
	uint32_t rights;                         /* that those give on the mailbox, or without one on any */
	bool is_about_keywords;                  /* a watch's session cannot wait for the answer */
};

/* Fills a zeroed need. Returns NULL, or what the request wants that no login allows. */
const char *rights_mail_need(const union mail_request *request, struct need *need);
/* The same for the further calls of jobs. */
const char *rights_job_need(const struct rights *rights, const union mail_request *request, struct need *need);
/* Whether a name is UTF-8 without control characters. */
bool rights_name_is_text(const char *name);
bool rights_name_entry(const struct need *need, const struct store_id *queue, const struct store_message *entry);
bool rights_are_shared(const struct need *need, const struct shares *shares);
/* Whether the command is that edit of the owner's property, with any deliveries and nothing else. */
bool rights_name_notice(const struct mail_submit *submit, const struct store_account *owner,
			const struct store_property_edit *edit);

#endif
