/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds the person for whom a report is meant, whose address may have changed hands while the message was queued. */
#ifndef PORCUPINED_QUEUE_DSN_PERSON_H
#define PORCUPINED_QUEUE_DSN_PERSON_H

#include "porcupined/mail/mail.h"
#include "porcupined/queue/dispatch.h"

enum dsn_person_result {
	DSN_PERSON_AT_ADDRESS,
	DSN_PERSON_FOUND, /* the report goes to 'account' */
	DSN_PERSON_GONE,
};

struct dsn_person {
	struct mail *mail;
	const struct item *item;
	bool is_for_alias;                   /* for the account whose forward has failed, and not for the sender */
	const struct mail_resolve *resolved; /* the address that the entry has */

	enum dsn_person_result result;
	struct store_account account;
};

/* Blocks. Returns 0 or -errno. */
int dsn_person_find(struct dsn_person *person);

#endif
