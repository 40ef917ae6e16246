/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The connection to the node. */
#ifndef SENDMAIL_SUBMIT_H
#define SENDMAIL_SUBMIT_H

#include <errno.h>

#include "porcupined/protocol/smtp/client.h"
#include "tools/sendmail/compose.h"

struct job {
	const char *socket;
	unsigned wait;                 /* seconds for which a node that is down may come back */
	const char *sender;            /* "" is the null sender */
	struct keel_buffer recipients; /* each with a NUL */
	struct smtp_dsn dsn;
	struct author author; /* the node supplies its domain */
	struct draft draft;
	struct keel_buffer outcomes; /* of the last attempt, one for each recipient; empty if there has been none */
};

static inline struct smtp_outcome *job_outcomes(const struct job *job)
{
	return (struct smtp_outcome *)(void *)job->outcomes.data;
}

static inline bool outcome_is_open(const struct smtp_outcome *outcome)
{
	return outcome->fate != SMTP_FATE_TAKEN && outcome->fate != SMTP_FATE_REFUSED;
}

/* Returns the recipient after that one, the first for NULL, and NULL after the last. */
const char *job_recipient_next(const struct job *job, const char *recipient);
/* Borrows the address, which is also that of a missing From field. */
void job_set_sender(struct job *job, const char *sender);
void job_exit(struct job *job);

/* Whether that error of socket_connect() means that the program is not running. */
static inline bool socket_is_down(int error)
{
	return error == -ENOENT || error == -ECONNREFUSED;
}

/* Tries for that many seconds while the socket is down. Returns the descriptor or -errno. */
int socket_connect(const char *path, unsigned seconds);
/* Reports an error of job_attempt() on stderr. */
void job_warn(const struct job *job, int error);
/* Waits that long for the node, and submits the message. Returns 0 with the outcomes, or -errno. */
int job_attempt(struct job *job, unsigned seconds);
/* Connects standard input and output to the node. Returns a status of sysexits.h. */
int job_converse(const struct job *job);

#endif
