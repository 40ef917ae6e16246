// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/serve/login.h"

#include <errno.h>
#include <string.h>
#include <time.h>

#include "porcupined/net/loop.h"
#include "porcupined/node/metrics.h"
#include "porcupined/serve/user.h"
#include "tools/lib/keel/clock.h"
#include "tools/lib/keel/container.h"
#include "tools/lib/keel/log.h"

#define LOGINS_WAITING 1000 /* logins that may wait for hashing; a worker does some 30 a second */

static void charge_failure(const struct connection *c)
{
	if (!c->exempt)
		limits_take(c->loop->node->limits, c->key, LIMITS_FAILURES, loop_monotonic_ms(),
			    c->rules->failed_logins_per_minute);
}

/* 'ask' is limits_left() or limits_take(). */
static bool user_may_fail(const struct login *l, typeof(limits_take) *ask)
{
	const struct connection *c = l->connection;

	return ask(c->loop->node->limits, l->key, LIMITS_FAILURES, loop_monotonic_ms(),
		   c->rules->failed_logins_per_user);
}

/* A flood of these costs no hashing, so it must not flood the log. */
static void login_log_deferred(const struct login *l, int error)
{
	static struct keel_log_limit limit = { .burst = 60, .interval = 60 };
	const struct connection *c = l->connection;
	const char *why = "too many pending logins, or the store is unavailable";

	if (c->loop->node->empty)
		why = "this node has no cluster and no added domain or account";
	if (error == -EPERM)
		why = user_may_fail(l, limits_left) ? "limits.failed_logins_per_minute"
						    : "limits.failed_logins_per_user";
	keel_log_limited(&limit, KEEL_LOG_INFO, "login deferred", "protocol", c->kind->name, "client",
			 *c->peer ? c->peer : "local", "user", l->user, "why", why, NULL);
}

/* Why a login cannot be looked at now. An answer that tells a remembered password from another is a guess, and must be paid for as one. */
static int not_now(const struct login *l)
{
	const struct connection *c = l->connection;
	struct node *node = c->loop->node;

	if (!user_may_fail(l, limits_left))
		return -EPERM;
	if (!c->exempt && !limits_left(node->limits, c->key, LIMITS_FAILURES, loop_monotonic_ms(),
				       c->rules->failed_logins_per_minute))
		return -EPERM;
	if (l->cached || keel_worker_waiting(node->workers) < LOGINS_WAITING)
		return 0;
	charge_failure(c);
	return -EAGAIN;
}

/* On a worker. */
static void login_verify(struct keel_worker_job *job)
{
	struct login *l = KEEL_CONTAINER_OF(job, struct login, job);
	int ret = 0;

	if (!l->cached) {
		/* an unknown address costs as much time as a known one */
		ret = password_verify(l->found && !(l->account.flags & STORE_ACCOUNT_DISABLED) ? l->account.hash : "",
				      l->password);
		if (!ret)
			login_cache_add(l->connection->loop->node->logins, l->account.id.octet, l->account.lsn,
					l->password, loop_monotonic_ms() / 1000);
	}
	password_wipe(l->password, sizeof(l->password));
	l->result = ret;
}

static void login_verified(struct keel_worker_job *job)
{
	struct login *l = KEEL_CONTAINER_OF(job, struct login, job);

	l->checked = true;
	/* Parallel guesses all passed not_now(). Those beyond the user's limit get one answer, right or wrong. */
	if (!user_may_fail(l, l->result == -EACCES ? limits_take : limits_left))
		l->result = -EPERM;
	else if (!l->result && !l->connection->dead)
		l->result = user_attach(l->connection, &l->account);
	l->done(l->connection, l->result);
}

/* Continues after the look-up, which ended with error. Returns 0 if a worker now checks the password. */
static int login_check(struct login *l, int error)
{
	struct connection *c = l->connection;
	struct node *node = c->loop->node;
	/* A failed look-up says nothing about the password. At shutdown, connections are closed before the workers go. */
	int ret = c->dead || (error && error != -ENOENT) ? -EAGAIN : 0;

	/* A client that is told of a wrong password discards the right one. */
	if (node->empty)
		ret = -EAGAIN;
	l->found = !error;
	if (!ret) {
		l->cached = l->found && !(l->account.flags & STORE_ACCOUNT_DISABLED) && *l->password &&
			    login_cache_find(node->logins, l->account.id.octet, l->account.lsn, l->password,
					     loop_monotonic_ms() / 1000, c->rules->cache_seconds);
		ret = not_now(l);
	}
	if (ret) {
		password_wipe(l->password, sizeof(l->password));
		login_log_deferred(l, ret);
		return ret;
	}
	l->job = (struct keel_worker_job){ .run = login_verify, .done = login_verified, .back = c->loop->box };
	keel_worker_submit(node->workers, l->cached ? KEEL_WORKER_QUICK : KEEL_WORKER_SLOW, &l->job);
	return 0;
}

static void login_looked_up(struct mail_call *call)
{
	struct login *l = KEEL_CONTAINER_OF(call, struct login, find.call);
	const int ret = login_check(l, call->error);

	if (ret)
		l->done(l->connection, ret);
}

int login_begin(struct login *l, struct connection *c, const char *user, const char *password,
		void (*done)(struct connection *c, int result))
{
	const size_t len = strlen(password);
	int ret = strchr(user, '@') ? address_parse(user, false, l->user)
				    : address_canonical(user, c->rules->login_domain, false, l->user);

	l->began = keel_clock_ns(CLOCK_MONOTONIC);
	l->found = l->cached = l->checked = false;
	l->password[0] = '\0';
	l->connection = c;
	l->done = done;
	if (len < sizeof(l->password))
		memcpy(l->password, password, len + 1);
	l->find = (struct mail_account){ .call = { .box = c->loop->box, .done = login_looked_up },
					 .address = l->user,
					 .account = &l->account,
					 .current = true };
	if (ret)
		l->user[0] = '\0';
	l->key = c->rules->failed_logins_per_user ? user_key(l->user, c->key) : 0;
	if (ret) {
		ret = login_check(l, -ENOENT);
	} else if (mail_account(c->loop->node->mail, &l->find) != MAIL_PENDING) {
		ret = login_check(l, l->find.call.error);
	}
	if (!ret)
		connection_hold(c);
	return ret;
}

void login_note(const struct login *l, const struct connection *c, int result, const char *why)
{
	if (!l->checked)
		return;
	if (result == -EACCES && !c->dead)
		charge_failure(c);
	keel_histogram_observe(&node_metric.login, keel_clock_ns(CLOCK_MONOTONIC) - l->began);
	if (!result)
		keel_count(&node_metric.logins);
	if (!result && l->cached)
		keel_count(&node_metric.logins_cached);
	if (result == -EACCES)
		keel_count(&node_metric.logins_bad);
	keel_log(KEEL_LOG_INFO, result ? "login failed" : "login", "protocol", c->kind->name, "client",
		 *c->peer ? c->peer : "local", "user", l->user, "tls", c->ssl ? "yes" : "no", result ? "why" : NULL,
		 why, NULL);
}
