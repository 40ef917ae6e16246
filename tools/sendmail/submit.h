/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The connection to the node. Failures are reported on stderr; results are statuses of sysexits.h. */
#ifndef SENDMAIL_SUBMIT_H
#define SENDMAIL_SUBMIT_H

#include "porcupined/protocol/smtp/dsn.h"
#include "tools/sendmail/compose.h"

struct job {
	const char *socket;
	unsigned wait;                 /* seconds for which a node that is down may come back */
	const char *sender;            /* "" is the null sender */
	struct keel_buffer recipients; /* each with a NUL */
	struct smtp_dsn dsn;
	struct author author; /* the node supplies its domain */
	struct draft draft;
};

int job_submit(const struct job *job);
/* Connects standard input and output to the node. */
int job_converse(const struct job *job);

#endif
