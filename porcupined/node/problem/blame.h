/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tells the failures of mail that may be the site's fault from those that every site has. No I/O. */
#ifndef PORCUPINED_NODE_PROBLEM_BLAME_H
#define PORCUPINED_NODE_PROBLEM_BLAME_H

#include <stdbool.h>

/* An attempt to send a message to one recipient. */
struct blame_attempt {
	unsigned code;      /* of the server's reply; 0 without one */
	const char *status; /* RFC 3463; "5.0.0" or "4.0.0" if the reply has none */
	const char *text;
	bool lacks_mx; /* the recipient's domain has no MX record */
};

bool blame_attempt_counts(const struct blame_attempt *attempt);
/* Of an attempt that counts: whether a server has chosen not to accept the message. */
bool blame_attempt_is_refusal(const struct blame_attempt *attempt);

#endif
