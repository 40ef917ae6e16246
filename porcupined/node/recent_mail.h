/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The results of the mail that this node has lately sent and received, for the list of problems. Core; any thread. */
#ifndef PORCUPINED_NODE_RECENT_MAIL_H
#define PORCUPINED_NODE_RECENT_MAIL_H

#include "porcupined/node/problem/blame.h"
#include "porcupined/node/problem/result.h"
#include "porcupined/node/tally.h"
#include "porcupined/node/turned_away.h"

struct recent_attempt {
	enum result_fate fate;
	const char *route;   /* or "" */
	const char *message; /* the same for all its recipients */
	const char *recipient;
	const char *party;            /* see struct result */
	const char *exchanger;        /* the domain's preferred mail server, or "" if the mail takes a next hop */
	bool is_own;                  /* an account of the site has written the message */
	const char *server;           /* or "" */
	uint64_t age;                 /* of the message, in seconds */
	struct blame_attempt outcome; /* of a failure */
};

void recent_mail_note_attempt(const struct recent_attempt *attempt);
/* Returns true if the mail would count with a proof of its sender. The caller may then note it again. */
bool recent_mail_note_turned_away(struct tally *tally, const struct turned_away *mail);
/* Returns the results as result_set_encode() does. 'delay_ms' is problems.delay. */
json_t *recent_mail_report(int64_t delay_ms);
/* Returns a copy of the table of node/problem/full.h. */
json_t *recent_mail_report_full(int64_t delay_ms);

#endif
