// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/account/login/token_login.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "porcupined/account/ldap/directory.h"
#include "porcupined/node/metrics.h"
#include "porcupined/node/trace/event.h"
#include "porcupined/account/login/login.h"
#include "porcupined/account/login/token_user.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/clock.h"
#include "tools/lib/keel/container.h"
#include "tools/lib/keel/log.h"
#include "porcupined/account/login/login_limit.h"

#define PROVIDER_THREADS 16
#define PROVIDER_WAITING_MAX 1000

struct token_logins {
	struct oauth_provider *provider;
	pthread_mutex_t lock;
	struct keel_worker_pool *pool; /* started by the first login that needs it */
};

struct token_login {
	struct login *login;
	struct token_logins *logins;
	struct rules *rules; /* a reference to the loop's, which may be newer than the session's */
	struct keel_worker_job job;
	struct oauth_check check;
	struct token_user user;
	int error; /* of its search */
	char token[];
};

int token_logins_new(struct token_logins **out)
{
	struct token_logins *logins = malloc(sizeof(*logins));

	if (!logins)
		return -ENOMEM;
	*logins = (struct token_logins){ .provider = oauth_provider_new(), .lock = PTHREAD_MUTEX_INITIALIZER };
	if (!logins->provider) {
		free(logins);
		return -ENOMEM;
	}
	*out = logins;
	return 0;
}

static enum job_outcome keys_step(struct job_step *step)
{
	struct oauth_provider *provider = step->node->token_logins->provider;

	step->pause_ms = oauth_provider_renew(provider, &step->rules->oauth.config, &step->error) ?: 1;
	return step->error.len ? JOB_FAILED : JOB_DONE;
}

static uint64_t keys_interval_ms(const struct rules *rules)
{
	return *rules->oauth.config.issuer ? rules->oauth.config.key_lifetime * 1000 : 0;
}

const struct job_type token_keys_job = { .name = "oauth-keys",
					 .summary = "Keeps this node's copy of the OpenID provider's keys current.",
					 .interval_get = keys_interval_ms,
					 .step = keys_step };

void token_logins_stop(struct token_logins *logins)
{
	if (!logins)
		return;
	oauth_provider_stop(logins->provider);
	keel_worker_pool_free(&logins->pool);
}

void token_logins_free(struct token_logins **logins)
{
	token_logins_stop(*logins);
	if (*logins)
		oauth_provider_free(&(*logins)->provider);
	free(keel_take(*logins));
}

/* Returns NULL if the threads cannot be started. */
static struct keel_worker_pool *provider_pool(struct token_logins *logins)
{
	struct keel_worker_pool *pool;

	pthread_mutex_lock(&logins->lock);
	if (!logins->pool)
		keel_worker_pool_new_named("oauth", PROVIDER_THREADS, &logins->pool);
	pool = logins->pool;
	pthread_mutex_unlock(&logins->lock);
	return pool;
}

static void token_login_free(struct token_login *t)
{
	explicit_bzero(t->token, strlen(t->token));
	rules_put(&t->rules);
	free(t);
}

/* Not "login failed", which fail2ban counts: a token cannot be guessed, and honest clients present expired ones. */
static void token_login_fail(struct token_login *t, int error, const char *why)
{
	static struct keel_log_limit limits[] = { { .burst = 60, .interval = 60 }, { .burst = 1000, .interval = 60 } };
	struct login *l = t->login;
	const struct login_client *c = l->client;
	const char *client = *c->origin.text ? c->origin.text : "local";
	const bool refused = error == -EKEYREJECTED;

	keel_count(refused ? &node_metric.tokens_refused : &node_metric.tokens_deferred);
	keel_log_limited(&limits[refused], refused ? KEEL_LOG_INFO : KEEL_LOG_WARNING,
			 refused ? "token refused" : "token not checked", "protocol", c->kind->name, "client", client,
			 "user", l->user, "why", why, NULL);
	trace_login(c->loop->node->trace, &(struct trace_event){ .kind = refused ? "login-failed" : "login-deferred",
								 .protocol = c->kind->name,
								 .client = client,
								 .account = l->user,
								 .reason = why });
	token_login_free(t);
	l->done(l->client, error);
}

static void token_login_admit(struct token_login *t)
{
	struct login *l = t->login;

	keel_count(&node_metric.tokens_valid);
	token_login_free(t);
	memcpy(l->user, l->account.address, sizeof(l->user));
	l->found = l->checked = true;
	login_limit_init(l, "");
	guess_remember(&l->guess, loop_monotonic_ms());
	login_admit(l);
}

static void account_decide(struct token_login *t, int error, const char *why)
{
	const struct login_client *c = t->login->client;

	if (c->dead || c->loop->node->empty)
		token_login_fail(t, -EAGAIN, "the client has gone, or this node has no cluster and no account");
	else if (why)
		token_login_fail(t, error == -EAGAIN ? -EAGAIN : -EKEYREJECTED, why);
	else
		token_login_admit(t);
}

/* On a thread of the directory, if there is one. A client may send any of its user's names as the identity. */
static void user_search(struct keel_worker_job *job)
{
	struct token_login *t = KEEL_CONTAINER_OF(job, struct token_login, job);
	struct login *l = t->login;

	t->error = token_user_find(&t->user);
	if (t->error || !l->has_identity || !strcmp(l->identity, l->account.address))
		return;
	if (!strcmp(l->name, t->check.user) || token_user_has_name(&t->user, l->name))
		l->has_identity = false;
}

static void user_searched(struct keel_worker_job *job)
{
	struct token_login *t = KEEL_CONTAINER_OF(job, struct token_login, job);
	char why[sizeof(t->user.why)];

	memcpy(why, t->user.why, sizeof(why));
	account_decide(t, t->error, t->error ? why : NULL);
}

static void account_find(struct token_login *t)
{
	struct login *l = t->login;
	const struct login_client *c = l->client;
	const int ret = token_user_parse(c, t->check.user, l->user);

	t->user = (struct token_user){ c, &t->check, &l->account };
	t->job.run = user_search;
	t->job.done = user_searched;
	if (directory_is_configured(c->loop->node->directory)) {
		if (!directory_submit(c->loop->node->directory, &t->job))
			token_login_fail(t, -EAGAIN, "too many logins wait for the directory");
		return;
	}
	if (ret) {
		token_login_fail(t, -EKEYREJECTED,
				 "the value of oauth.username_claim is not an address or a login name");
		return;
	}
	keel_worker_submit(c->loop->node->workers, KEEL_WORKER_QUICK, &t->job);
}

static void check_finish(struct token_login *t)
{
	if (t->login->client->dead) {
		struct login *l = t->login;

		token_login_free(t);
		l->done(l->client, -EAGAIN);
	} else if (t->check.verdict == OAUTH_VALID) {
		account_find(t);
	} else {
		token_login_fail(t, t->check.verdict == OAUTH_INVALID ? -EKEYREJECTED : -EAGAIN, t->check.why);
	}
}

static void online_run(struct keel_worker_job *job)
{
	struct token_login *t = KEEL_CONTAINER_OF(job, struct token_login, job);

	oauth_check_online(t->logins->provider, &t->check);
}

static void online_done(struct keel_worker_job *job)
{
	struct token_login *t = KEEL_CONTAINER_OF(job, struct token_login, job);

	if (t->check.verdict == OAUTH_INVALID)
		guess_rates_charge(&t->login->guess, loop_monotonic_ms());
	check_finish(t);
}

static void online_start(struct token_login *t)
{
	struct keel_worker_pool *pool = provider_pool(t->logins);

	/* One client must not flood the provider. */
	if (login_limit_check_rates(t->login)) {
		token_login_fail(t, -EPERM, t->login->limit);
		return;
	}
	if (!pool || keel_worker_waiting(pool, KEEL_WORKER_SLOW) >= PROVIDER_WAITING_MAX) {
		token_login_fail(t, -EAGAIN, "too many logins wait for the provider");
		return;
	}
	t->job.run = online_run;
	t->job.done = online_done;
	keel_worker_submit(pool, KEEL_WORKER_SLOW, &t->job);
}

static void cached_run(struct keel_worker_job *job)
{
	struct token_login *t = KEEL_CONTAINER_OF(job, struct token_login, job);

	oauth_check_cached(t->logins->provider, &t->check);
}

static void screen_run(struct keel_worker_job *job)
{
	struct token_login *t = KEEL_CONTAINER_OF(job, struct token_login, job);

	oauth_check_screen(t->logins->provider, &t->check);
}

/* Not on the node's workers, since the front may be busy for long. */
static void screen_start(struct token_login *t)
{
	struct keel_worker_pool *pool = provider_pool(t->logins);

	if (!pool || keel_worker_waiting(pool, KEEL_WORKER_QUICK) >= PROVIDER_WAITING_MAX) {
		token_login_fail(t, -EAGAIN, "too many unknown tokens wait for their check");
		return;
	}
	t->job.run = screen_run;
	keel_worker_submit(pool, KEEL_WORKER_QUICK, &t->job);
}

/* Also follows the screen. */
static void cached_done(struct keel_worker_job *job)
{
	struct token_login *t = KEEL_CONTAINER_OF(job, struct token_login, job);

	if (t->check.verdict == OAUTH_NEEDS_SCREEN && !t->login->client->dead) {
		screen_start(t);
		return;
	}
	/* At shutdown, connections are closed before the pool is stopped. */
	if (t->check.verdict != OAUTH_NEEDS_PROVIDER || t->login->client->dead) {
		check_finish(t);
		return;
	}
	t->check.began = keel_clock_ms(CLOCK_MONOTONIC);
	online_start(t);
}

int token_login_start(struct login *l, const char *token)
{
	const struct login_client *c = l->client;
	const size_t size = strlen(token) + 1;
	struct token_login *t = calloc(1, sizeof(*t) + size);

	if (!t)
		return -EAGAIN;
	memcpy(t->token, token, size);
	t->login = l;
	t->logins = c->loop->node->token_logins;
	t->rules = rules_get(c->loop->rules);
	t->check.config = &t->rules->oauth.config;
	t->check.token = t->token;
	t->job = (struct keel_worker_job){
		.run = cached_run, .done = cached_done, .back = c->loop->box, .owner = c->origin.key
	};
	keel_worker_submit(c->loop->node->workers, KEEL_WORKER_QUICK, &t->job);
	return 0;
}
