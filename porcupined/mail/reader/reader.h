/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Whether the mail for an address reaches a reader: a user who can log in, directly or through a share, a forward or a
 * script's redirect. A mailing list, another server and /dev/null count as readers too. Functions block, run in the
 * core, and return 1, 0 or -errno. 'allowed' is the value of forward.allowed_domains. See
 * Documentation/design/persons.md.
 */
#ifndef PORCUPINED_MAIL_READER_READER_H
#define PORCUPINED_MAIL_READER_READER_H

#include "porcupined/mail/mail.h"

/* The address is canonical. With catch_all, an unknown one is followed through its domain's catch-all. */
int address_has_reader(struct mail *mail, char *const *allowed, const char *address, bool catch_all);
/* For the mail that has reached the account, so an alias of the account's own name does not count. */
int account_has_reader(struct mail *mail, char *const *allowed, const struct store_account *account);

#endif
