// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/serve/login.h"

#include <errno.h>
#include <string.h>
#include <time.h>

#include "porcupined/net/loop.h"
#include "porcupined/node/metrics.h"
#include "tools/lib/keel/log.h"

#define LOGINS_WAITING 1000 /* logins that may wait for hashing; a worker does some 30 a second */

static uint64_t monotonic_ns(void)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	return (uint64_t)now.tv_sec * 1000000000u + (uint64_t)now.tv_nsec;
}

static void charge_failure(const struct connection *c)
{
	if (!c->exempt)
		limits_take(c->loop->node->limits, c->key, LIMITS_FAILURES, loop_monotonic_ms(),
			    c->rules->failed_logins_per_minute);
}

/* Why a login cannot be looked at now. An answer that tells a remembered password from another is a guess, and must be paid for as one. */
static int not_now(const struct connection *c, bool cached)
{
	struct node *node = c->loop->node;

	if (!c->exempt && !limits_left(node->limits, c->key, LIMITS_FAILURES, loop_monotonic_ms(),
				       c->rules->failed_logins_per_minute))
		return -EPERM;
	if (cached || keel_worker_waiting(node->workers) < LOGINS_WAITING)
		return 0;
	charge_failure(c);
	return -EAGAIN;
}

int login_begin(struct login *l, const struct connection *c, const char *user, const char *password)
{
	struct node *node = c->loop->node;
	const size_t len = strlen(password);
	/* a name without a domain belongs to this host */
	int ret = strchr(user, '@') ? address_parse(user, false, l->user)
				    : address_canonical(user, c->rules->hostname, false, l->user);

	l->began = monotonic_ns();
	l->found = l->cached = false;
	l->password[0] = '\0';
	if (ret)
		l->user[0] = '\0';
	if (len < sizeof(l->password))
		memcpy(l->password, password, len + 1);
	if (!ret && !store_account_find(node->store, l->user, &l->account)) {
		l->found = true;
		l->cached = !(l->account.flags & STORE_ACCOUNT_DISABLED) && *l->password &&
			    login_cache_find(node->logins, l->account.id.octet, l->account.lsn, l->password,
					     loop_monotonic_ms() / 1000, c->rules->cache_seconds);
	}
	ret = not_now(c, l->cached);
	if (ret)
		password_wipe(l->password, sizeof(l->password));
	return ret;
}

int login_verify(struct login *l, struct node *node)
{
	int ret = 0;

	if (!l->cached) {
		/* an unknown address costs as much time as a known one */
		ret = password_verify(l->found && !(l->account.flags & STORE_ACCOUNT_DISABLED) ? l->account.hash : "",
				      l->password);
		if (!ret)
			login_cache_add(node->logins, l->account.id.octet, l->account.lsn, l->password,
					loop_monotonic_ms() / 1000);
	}
	password_wipe(l->password, sizeof(l->password));
	return ret;
}

void login_note(const struct login *l, const struct connection *c, int result, const char *why)
{
	if (result == -EACCES && !c->dead)
		charge_failure(c);
	keel_histogram_observe(&node_metric.login, monotonic_ns() - l->began);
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
