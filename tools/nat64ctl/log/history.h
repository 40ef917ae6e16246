/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Who had an address and port at a time, from the lines of a log (record.h) in their order. The answer is either complete or says where the log is silent:
 * a recorder that was not there, events that were lost, lines that cannot be read.
 *
 * Pure: lines in, an answer out.
 */
#ifndef NAT64CTL_LOG_HISTORY_H
#define NAT64CTL_LOG_HISTORY_H

#include "tools/nat64ctl/log/record.h"

#define HISTORY_HOLDERS_MAX 64 /* that had this port; those that ended before the query's time are forgotten first */

struct history_query {
	struct in_addr address;
	uint16_t port;
	uint8_t protocol;    /* enum osnc_nat64_l4, or RECORD_ANY_PROTOCOL */
	int64_t from, until; /* milliseconds since 1970: some moment of from <= t < until */
};

struct history_holder {
	uint32_t instance;
	char name[OSNC_NAT64_NAME_MAX];
	struct record_holding holding;
	int64_t since, until; /* as far as the log tells */
	bool from_before;     /* it was there already when the log began to know */
	bool open;            /* no end of it is told */
	bool unlisted;        /* open, and a list that began has not had it yet */
};

struct history {
	struct history_query query;
	bool known; /* all that is there at this line is */
	int64_t known_since;
	int64_t last;     /* of the lines so far; 0: none */
	bool complete;    /* the log knows all of the query's time */
	bool has_address; /* some line assigns a port of the address */
	int64_t silent_from,
		silent_until; /* unless complete: between these nothing is known; 0: before or beyond the log */
	struct history_holder holders[HISTORY_HOLDERS_MAX];
	unsigned count;
};

void history_begin(struct history *history, const struct history_query *query);
void history_take(struct history *history, const struct record *record);
/* A line that is none: what it would have told is not known. */
void history_take_bad(struct history *history);
/* After the last line. Then complete says whether the holders that history_next() gives are all there were. */
void history_end(struct history *history);
/* Those that had it at a moment of the query's time: the one after this (NULL: the first), or NULL. */
const struct history_holder *history_next(const struct history *history, const struct history_holder *after);

#endif
