/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Moves an account's copies of one message to Junk. Blocks. */
#ifndef PORCUPINED_JOBS_JUNK_RECALL_H
#define PORCUPINED_JOBS_JUNK_RECALL_H

#include <jansson.h>

#include "porcupined/mail/mail.h"

struct recall {
	struct mail *mail;
	json_t *ids;           /* an object; header_has_id() holds for one of its keys */
	uint64_t since, until; /* bound the message's time of arrival */
	bool is_dry_run;

	json_t *rows; /* gets an object for each mailbox with copies */
	json_int_t messages;
};

/* Returns 0 or -errno. */
int recall_account(struct recall *recall, const struct store_account *account);

#endif
