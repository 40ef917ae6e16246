// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/account/login/login_limit.h"

#include <errno.h>

#include "porcupined/account/login/lockout.h"
#include "porcupined/node/metrics.h"

static void bounds_select(struct login *l, const char *user, const char *hash)
{
	const struct login_client *c = l->client;
	const struct rules *rules = c->rules;
	struct guess_request request = {
		.client = c->origin.client,
		.trusted = c->exempt,
		.user = user,
		.hash = hash,
		.password = l->password,
		.buckets = c->loop->node->limits,
		.wait_ms = rules->settings.login_wait * 1000,
		.is_token = l->is_token,
	};

	/* The next login with this name must get as far as the search that leads to the account. */
	if (l->is_searched && l->found)
		request.name = l->name;
	/* Nobody guesses the 120 random bits of an application password, so no limit applies to one that is right. */
	if (!l->is_app) {
		request.limits[GUESS_CLIENT] = rules->settings.guesses_per_client;
		request.limits[GUESS_ACCOUNT] = rules->settings.guesses_per_account;
		request.rates[GUESS_CLIENT] = rules->settings.failed_logins_per_minute;
		request.rates[GUESS_ACCOUNT] = rules->settings.failed_logins_per_user;
	}
	guess_init(&l->guess, c->loop->node->tally, &request, loop_monotonic_ms());
}

void login_limit_init(struct login *l, const char *hash)
{
	bounds_select(l, l->found ? l->account.address : l->user, hash);
}

/* 'may_exist' is false for a name without an account, whose login would fail anyway. */
static int verdict_apply(struct login *l, enum guess_verdict verdict, bool may_exist)
{
	l->limit = guess_verdict_setting(verdict);
	if (verdict == GUESS_CLIENT_EXCEEDED)
		keel_count(&node_metric.guesses_client);
	if (verdict == GUESS_ACCOUNT_EXCEEDED)
		keel_count(&node_metric.guesses_account);
	if (may_exist && guess_locks_out_office(&l->guess, verdict, loop_monotonic_ms()))
		lockout_note(&l->client->origin, l->user, l->limit);
	return l->limit ? -EPERM : 0;
}

int login_limit_apply(struct login *l, enum guess_verdict verdict)
{
	return verdict_apply(l, verdict, l->found);
}

int login_limit_check_rates(struct login *l)
{
	const bool is_unresolved = !l->found && !l->is_token;

	bounds_select(l, is_unresolved ? l->name : l->user, "");
	return verdict_apply(l, guess_rates_check(&l->guess, loop_monotonic_ms()), true);
}
