/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The bound on wrong passwords over all nodes, for each client and each account; see Documentation/design/admission.md.
 * A login passes guess_init(), guess_begin(), guess_end() and guess_release(). No I/O; any thread; 'now' as in tally.h.
 */
#ifndef PORCUPINED_SERVE_GUESS_H
#define PORCUPINED_SERVE_GUESS_H

#include <netinet/in.h>

#include "porcupined/node/tally.h"

#define GUESS_HOLD_MS 250 /* for the charges of other nodes to arrive */

enum guess_subject { GUESS_CLIENT, GUESS_ACCOUNT, GUESS_SUBJECTS };

struct guess_request {
	uint64_t limits[GUESS_SUBJECTS]; /* wrong passwords at once, then one a minute; 0 = no limit */
	struct in6_addr client;          /* from keel_networks_client() */
	bool trusted;                    /* the client stands for many users: its limit applies to each account apart */
	const char *user;
	const char *hash; /* another one starts the counts afresh */
	const char *password;
};

struct guess {
	struct tally *tally; /* NULL: no limit is set */
	struct guess_bound {
		uint64_t key, limit;
		bool enforced;
	} bounds[GUESS_SUBJECTS];
	uint64_t password_key, known_key;
	uint64_t hold_until;
	bool pending, counted;
};

enum guess_verdict {
	GUESS_GRANTED,
	GUESS_WAIT,     /* other logins decide; repeat the call soon */
	GUESS_REPEATED, /* granted without a charge: the password has been wrong before */
	GUESS_CLIENT_EXCEEDED,
	GUESS_ACCOUNT_EXCEEDED,
};

enum guess_outcome {
	GUESS_UNCHARGED, /* the password is right, or a local error hides the result */
	GUESS_WRONG,
	GUESS_UNCACHED, /* not hashed, but the client learns that the login cache lacks it */
};

/* Keeps no pointer into the request. */
void guess_init(struct guess *guess, struct tally *tally, const struct guess_request *request, uint64_t now);
/* Before the hash. GUESS_GRANTED charges the attempt, unless the password is cached, and guess_end() is due. */
enum guess_verdict guess_begin(struct guess *guess, bool cached, uint64_t now);
void guess_end(struct guess *guess, enum guess_outcome outcome, uint64_t now);
/* Whether the client may learn the result, whichever it is. Never GUESS_REPEATED. */
enum guess_verdict guess_release(const struct guess *guess, uint64_t now);
/* After a login: the account's limit no longer applies to this client. */
void guess_remember(const struct guess *guess, uint64_t now);

#endif
