/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The job that probes the webmail. */
#ifndef PORCUPINED_JOBS_WEBMAIL_WATCH_H
#define PORCUPINED_JOBS_WEBMAIL_WATCH_H

#include "porcupined/node/scheduler.h"

#define WEBMAIL_FAULT_SIZE 768

extern const struct job_type webmail_watch_job;

/* Any thread. Writes why the last probe has failed, or returns false. */
bool webmail_watch_fault(char out[WEBMAIL_FAULT_SIZE]);

#endif
