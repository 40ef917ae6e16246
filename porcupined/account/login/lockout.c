// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/account/login/lockout.h"

#include <arpa/inet.h>
#include <pthread.h>
#include <stdio.h>

#include "porcupined/mail/value/address.h"
#include "tools/lib/keel/clock.h"

#define LOCKOUTS_MAX 32
#define WINDOW_DELAYS 5 /* times problems.delay, for which a deferred login counts */

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct lockout {
	struct origin origin;
	char user[ADDRESS_MAX];
	const char *limit; /* NULL in an unused row */
	uint64_t when_ms;
} lockouts[LOCKOUTS_MAX];

/* The client's row, or else the oldest. */
static struct lockout *lockout_find(const struct in6_addr *client)
{
	struct lockout *oldest = lockouts;

	for (struct lockout *row = lockouts; row < lockouts + LOCKOUTS_MAX; row++) {
		if (IN6_ARE_ADDR_EQUAL(&row->origin.client, client))
			return row;
		if (row->when_ms < oldest->when_ms)
			oldest = row;
	}
	return oldest;
}

void lockout_note(const struct origin *origin, const char *user, const char *limit)
{
	struct lockout *row;

	/* No entry of limits.trusted_networks could name a Unix socket. */
	if (!*origin->text)
		return;
	pthread_mutex_lock(&lock);
	row = lockout_find(&origin->client);
	*row = (struct lockout){ .origin = *origin, .limit = limit, .when_ms = keel_clock_ms(CLOCK_MONOTONIC) };
	snprintf(row->user, sizeof(row->user), "%s", user);
	pthread_mutex_unlock(&lock);
}

/* The subject is the client as limits.trusted_networks would list it. */
static void lockout_report(const struct lockout *row, const char *node, struct problem_set *findings)
{
	const struct in6_addr *client = &row->origin.client;
	char address[INET6_ADDRSTRLEN], network[INET6_ADDRSTRLEN + sizeof("/64")];

	if (IN6_IS_ADDR_V4MAPPED(client))
		inet_ntop(AF_INET, &client->s6_addr32[3], network, sizeof(network));
	else
		snprintf(network, sizeof(network), "%s/64", inet_ntop(AF_INET6, client, address, sizeof(address)));
	problem_note(findings, PROBLEM_LOGINS_DEFERRED, network, node,
		     "several accounts log in from %s, and the failures there have reached %s, which has deferred %s",
		     row->origin.text, row->limit, *row->user ? row->user : "a login");
}

void lockouts_examine(const struct rules *rules, const char *node, struct problem_set *findings)
{
	const uint64_t window_ms = WINDOW_DELAYS * (uint64_t)rules->problems.delay_ms;

	pthread_mutex_lock(&lock);
	for (const struct lockout *row = lockouts; row < lockouts + LOCKOUTS_MAX; row++) {
		const bool is_recent = row->limit && keel_clock_ms(CLOCK_MONOTONIC) - row->when_ms < window_ms;

		if (is_recent && !origin_is_trusted(rules, &row->origin.address))
			lockout_report(row, node, findings);
	}
	pthread_mutex_unlock(&lock);
}
