/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which calls of the mail interface the inbound front may make. The default is refusal. Pure. */
#ifndef PORCUPINED_DAEMON_FRONTS_RIGHTS_H
#define PORCUPINED_DAEMON_FRONTS_RIGHTS_H

#include "porcupined/front/link/link.h"
#include "porcupined/mail/wire/request.h"

struct rights {
	const struct keel_buffer *site_accounts; /* each in STORE_ADDRESS_MAX bytes: sieve.site_account, now and before */
	const struct store_account *queue;       /* its ID is zero if this node does not know it */
};

/*
 * Reads the payload of LINK_MAIL into a zeroed head and request; c needs memory. The request's body has no spool yet.
 * Returns false if it is malformed.
 */
bool rights_mail_decode(struct codec *c, struct link_mail *head, union mail_request *request);
/* Returns NULL, or what the request wants beyond the rights. */
const char *rights_mail_check(const struct rights *rights, const union mail_request *request);

#endif
