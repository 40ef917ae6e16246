/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Answers the open queries of a table of zone.h, on a session's loop. */
#ifndef PORCUPINED_FRONT_INBOUND_VERIFICATION_DNS_ROUND_H
#define PORCUPINED_FRONT_INBOUND_VERIFICATION_DNS_ROUND_H

#include <jansson.h>

#include "porcupined/front/net/clients.h"

/* The owner sets the first members, and zeroes the rest. */
struct dns_round {
	struct loop *loop;
	json_t *answers;
	uint64_t deadline_ms;                                  /* monotonic; from then on, queries fail at once */
	unsigned queries_left;                                 /* likewise without these */
	size_t bytes_left;                                     /* an answer whose records are larger fails */
	void (*done)(struct dns_round *round, bool cancelled); /* by a shutdown */

	LIST_HEAD(, dns_round_query) queries;
	struct event timer;
	struct loop_wait wait;
};

/* Any thread, between rounds. Answers queries from the cache. Returns true if there were some, and none is left. */
bool dns_round_recall(struct dns_round *round);
/* Not while the loop is draining. done() runs later, when no query is open. */
void dns_round_start(struct dns_round *round);

#endif
