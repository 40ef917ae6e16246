/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The course of a caller's message: to the node, or else to the spool. */
#ifndef SENDMAIL_SEND_H
#define SENDMAIL_SEND_H

#include "tools/sendmail/submit.h"

/* spool is the path of its socket, or "". Reports failures on stderr, and returns a status of sysexits.h. */
int job_send(struct job *job, const char *spool);

#endif
