/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Trains rspamd with the messages that IMAP clients move into or out of Junk. */
#ifndef PORCUPINED_JOBS_TRAINING_H
#define PORCUPINED_JOBS_TRAINING_H

#include <jansson.h>

#include "porcupined/mail/mail.h"
#include "porcupined/node/scheduler.h"

extern const struct job_type training_job, training_status_job;

/* Main thread, like the next one. */
void training_configure(const struct rules *rules);
/* After the scheduler and the workers have stopped. Drops the messages that wait, and logs their number. Idempotent. */
void training_stop(void);
/* On a worker, which it may block: copies are the new entries of a COPY or MOVE between these mailboxes. */
void training_note(const struct node *node, const struct store_account *account, const struct store_id *from,
		   const struct store_id *to, const struct store_message *copies, size_t n);
/* For a job's step. Returns the controller's reply, or NULL after it has logged the cause. */
json_t *training_controller_get(const struct job_step *step, const char *path);
/*
 * Any thread; never waits. Returns NULL without a controller, and until its first poll has ended. The keys are "state"
 * (learning, working or unreachable), and the counts "junk", "wanted" and "needed" (of each kind).
 */
json_t *training_status(void);

#endif
