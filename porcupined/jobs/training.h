/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Trains rspamd with the messages that feedback.h has labelled. */
#ifndef PORCUPINED_JOBS_TRAINING_H
#define PORCUPINED_JOBS_TRAINING_H

#include <jansson.h>

#include "porcupined/mail/mail.h"
#include "porcupined/node/scheduler.h"

extern const struct job_type training_job, training_status_job;

struct training_lesson {
	const struct store_account *account;
	const struct store_id *mailbox;
	const uint64_t *lsns;
	size_t n; /* not 0 */
	bool is_junk;
	bool is_correction; /* a move into or out of Junk */
};

/* After the scheduler and the workers have stopped. Drops the messages that wait, and logs their number. Idempotent. */
void training_stop(void);
/* Any thread; never waits. Copies the lesson. */
void training_add(const struct node *node, const struct training_lesson *lesson);
/* For a job's step. Returns the controller's reply, or NULL after it has logged the cause. */
json_t *training_controller_get(const struct job_step *step, const char *path);
/*
 * Any thread; never waits. Returns NULL without a controller, and until its first poll has ended. The keys are "state"
 * (learning, working or unreachable), and the counts "junk", "wanted" and "needed" (of each kind).
 */
json_t *training_status(void);

#endif
