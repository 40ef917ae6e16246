/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Trains rspamd, on a thread of its own, with the messages that IMAP clients move into or out of Junk. */
#ifndef PORCUPINED_JOBS_TRAINING_H
#define PORCUPINED_JOBS_TRAINING_H

#include "porcupined/mail/mail.h"

struct rules_training;

/* Main thread, like the next two. Copies the rules. */
void training_configure(const struct rules_training *rules);
/* Returns 0 or -errno. */
int training_start(struct mail *mail);
/* After mail_stop(). Drops the messages that wait, and logs their number. Idempotent. */
void training_stop(void);
/* On a worker, which it may block: copies are the new entries of a COPY or MOVE between these mailboxes. */
void training_note(const struct store_account *account, const struct store_id *from, const struct store_id *to,
		   const struct store_message *copies, size_t n);

#endif
