/* SPDX-License-Identifier: GPL-2.0-or-later */
/* POP3 has one mailbox, so its users would never see what is filed as spam. */
#ifndef PORCUPINED_NODE_POP3_JUNK_H
#define PORCUPINED_NODE_POP3_JUNK_H

#include "porcupined/mail/mail.h"

#define POP3_JUNK_DETAIL "+junk"

/* For MAIL_LIST_MAILBOXES: copies the mailbox that gets spam to a zeroed struct store_mailbox. */
int pop3_junk_find(const struct store_mailbox *mailbox, void *found);

#endif
