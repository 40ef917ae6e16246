/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Turns what users do with their mail into entries of their sender lists, and into lessons for rspamd. */
#ifndef PORCUPINED_JOBS_FEEDBACK_H
#define PORCUPINED_JOBS_FEEDBACK_H

#include "porcupined/mail/mail.h"
#include "porcupined/node/scheduler.h"

extern const struct job_type feedback_job;

/* On a worker, which it may block: copies are the new entries of a COPY or MOVE between these mailboxes. */
void feedback_note_copy(const struct node *node, const struct rules *rules, const struct store_account *account,
			const struct store_id *from, const struct store_id *to, const struct store_message *copies,
			size_t n);
/* Never waits. Takes a user's APPEND or MAIL_FLAGS that has succeeded. */
void feedback_note_command(const struct node *node, const struct rules *rules, const struct mail_submit *submit);
/* Never waits. The user has written to these canonical addresses, each of which ends with a NUL. */
void feedback_note_recipients(const struct node *node, const struct rules *rules, const struct store_account *account,
			      const struct keel_buffer *addresses);
/* After the scheduler and the workers have stopped. Idempotent. */
void feedback_stop(void);

#endif
