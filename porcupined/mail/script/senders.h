/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The stored sender lists. The functions block, and return 0 or -errno; -ESRCH if the account is gone. */
#ifndef PORCUPINED_MAIL_SCRIPT_SENDERS_H
#define PORCUPINED_MAIL_SCRIPT_SENDERS_H

#include "porcupined/filter/junk/sender_list.h"
#include "porcupined/mail/mail.h"

/* Appends the entries. The account NULL is the site. */
int senders_load(struct mail *mail, const struct store_account *account, struct keel_buffer *list);
/* edit() returns whether it has changed the list. It runs again if another change came first. */
int senders_change(struct mail *mail, const struct store_account *account,
		   bool (*edit)(struct keel_buffer *list, void *arg), void *arg);
/* The same for the site's list. */
int site_list_change(struct mail *mail, bool (*edit)(struct keel_buffer *list, void *arg), void *arg);

#endif
