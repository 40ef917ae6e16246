/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What a restore stores together with an account's record, so that one command can create many accounts. */
#ifndef PORCUPINED_MAIL_VALUE_ACCOUNT_SETUP_H
#define PORCUPINED_MAIL_VALUE_ACCOUNT_SETUP_H

#include "porcupined/mail/value/types.h"

struct account_setup_mailbox {
	const char *name;
	uint32_t uidvalidity; /* 0: that of a new mailbox; uidnext and first_recent are then unused */
	uint32_t uidnext, first_recent, uses;
};

/* Only a new account may have mailboxes, subscriptions, or properties that expire. */
struct account_setup {
	struct store_property *properties;
	struct account_setup_mailbox *mailboxes; /* with distinct names; INBOX may be among them */
	const char **subscriptions;
	size_t n_properties, n_mailboxes, n_subscriptions;
};

struct store_txn;

/* Follows store_txn_account() for the account, whose guard covers it. A cluster needs version 13. 0 or -errno. */
int store_txn_account_setup(struct store_txn *txn, const struct store_account *account, bool is_new,
			    const struct account_setup *setup);

#endif
