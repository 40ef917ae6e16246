/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps node->keyring current, and activates pending DKIM keys when DNS shows them. */
#ifndef PORCUPINED_JOBS_KEY_JOB_H
#define PORCUPINED_JOBS_KEY_JOB_H

#include "porcupined/node/node.h"

/* Sets node->keyring; before the outbound thread and the loops start. Returns 0 or -errno. */
int key_job_init(struct node *node);
/* Any thread but an event loop: a verb may have changed the keys. Returns 0, or -errno if the job has to retry. */
int key_job_notify(struct node *node);

#endif
