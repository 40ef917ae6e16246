/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Has the front "jobs" answer a question about the header of a stored message. Blocks. */
#ifndef PORCUPINED_JOBS_JUNK_HEADER_TASK_H
#define PORCUPINED_JOBS_JUNK_HEADER_TASK_H

#include "porcupined/mail/mail.h"
#include "porcupined/node/confined_task.h"

/* The caller sets the task's kind and the start of its request, and the account, mailbox and lsn of the read. */
struct header_task {
	struct confined_task task;
	struct mail_read read;
};

/* Appends the return path and the start of the message to the request. Returns 0 or -errno; -ENOENT if it is gone. */
int header_task_run(struct header_task *task, struct mail *mail);
void header_task_exit(struct header_task *task);

#endif
