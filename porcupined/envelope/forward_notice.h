/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The notice that tells an account's forwarding address, at most once a day, that mail has stayed in the account. */
#ifndef PORCUPINED_ENVELOPE_FORWARD_NOTICE_H
#define PORCUPINED_ENVELOPE_FORWARD_NOTICE_H

#include "porcupined/envelope/envelope.h"

#define FORWARD_NOTICE_KEY_SIZE 16

/* Each has a notice of its own, since the mailbox or the remedy differs. */
enum forward_cause { FORWARD_CAUSE_JUNK, FORWARD_CAUSE_FAILURE, FORWARD_CAUSE_LIMIT };

struct forward_notice {
	enum forward_cause cause;
	const char *account; /* quoted */
	const char *recipient;
	const char *hostname;
	const char *message_id; /* of the mail, for the trace; may be NULL */

	/* The caller zeroes the rest, and forward_notice_build() sets it. */
	uint8_t key[FORWARD_NOTICE_KEY_SIZE]; /* which the account has for a day after a notice, as for a vacation reply */
	struct envelope_queued queued;        /* a job that tests and sets the key; it points into this structure */
	char id[40];
	struct keel_buffer owner, argument, text;
};

/* Returns 0 or -ENOMEM. */
int forward_notice_build(struct forward_notice *notice);
void forward_notice_exit(struct forward_notice *notice);

#endif
