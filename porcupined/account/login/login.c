// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/account/login/login.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "porcupined/account/ldap/directory.h"
#include "porcupined/node/metrics.h"
#include "porcupined/node/trace/event.h"
#include "porcupined/account/login/app_login.h"
#include "porcupined/account/login/directory_login.h"
#include "porcupined/account/login/login_pause.h"
#include "porcupined/account/login/login_recorder.h"
#include "porcupined/account/login/master_login.h"
#include "porcupined/account/login/token_login.h"
#include "porcupined/account/login/user.h"
#include "porcupined/account/login/web_login.h"
#include "porcupined/mail/value/directory_id.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/clock.h"
#include "tools/lib/keel/container.h"
#include "tools/lib/keel/log.h"
#include "porcupined/account/login/login_limit.h"

#define LOGINS_WAITING 1000 /* queued checks, above which only those of known and exempt clients are added */

static void login_trace(const struct login *l, const char *kind, const char *reason)
{
	const struct login_client *c = l->client;

	trace_login(c->loop->node->trace, &(struct trace_event){ .kind = kind,
								 .protocol = c->kind->name,
								 .client = *c->origin.text ? c->origin.text : "local",
								 .account = l->user,
								 .reason = reason });
}

/* A flood of these costs no hashing, so it must not flood the log. */
static int login_defer(struct login *l, int error)
{
	static struct keel_log_limit limit = { .burst = 60, .interval = 60 };
	const struct login_client *c = l->client;
	const char *why = "too many pending logins, or the store is unavailable";

	if (c->loop->node->empty)
		why = "this node has no cluster and no added domain or account";
	if (l->obstacle)
		why = l->obstacle;
	if (error == -EPERM)
		why = l->limit;
	guess_leave(&l->guess);
	password_wipe(l->password, sizeof(l->password));
	keel_log_limited(&limit, KEEL_LOG_INFO, "login deferred", "protocol", c->kind->name, "client",
			 *c->origin.text ? c->origin.text : "local", "user", l->user, "why", why, NULL);
	login_trace(l, "login-deferred", why);
	return error;
}

/* ---- after the hash ---- */

static void answer_resume(evutil_socket_t fd, short what, void *arg);

void login_admit(struct login *l)
{
	if (l->client->dead || web_login_owns(l->client))
		l->done(l->client, 0);
	else if (l->has_identity && strcmp(l->identity, l->account.address) != 0)
		master_login_start(l);
	else
		l->done(l->client, user_attach(l, NULL));
}

static void account_compare(struct mail_call *call)
{
	struct login *l = KEEL_CONTAINER_OF(call, struct login, find.call);

	if (call->error || l->account.lsn != l->checked_lsn ||
	    memcmp(&l->account.id, &l->checked_id, sizeof(l->checked_id)) != 0)
		l->done(l->client, -EAGAIN);
	else
		login_admit(l);
}

/* The password may have changed during the wait, or the account may have been suspended. */
static void account_reread(struct login *l)
{
	const struct loop *loop = l->client->loop;

	l->checked_id = l->account.id;
	l->checked_lsn = l->account.lsn;
	memcpy(l->name, l->account.address, sizeof(l->name));
	l->find = (struct mail_account){ .call = { .box = loop->box, .done = account_compare },
					 .address = l->name,
					 .account = &l->account,
					 .current = true };
	if (mail_account(loop->node->mail, &l->find) != MAIL_PENDING)
		account_compare(&l->find.call);
}

/* Only a client that has the right password learns this, so the answer reveals no more than the portal's login. */
static bool factor_refuses(const struct login *l)
{
	if (web_login_owns(l->client) || !login_uses_own_password(l))
		return false;
	return user_needs_app_password(l->client, &l->account);
}

static void login_answer(struct login *l)
{
	const enum guess_verdict verdict = guess_release(&l->guess, loop_monotonic_ms());
	int ret = l->result;

	if (verdict == GUESS_WAIT) {
		ret = login_pause_begin(l, answer_resume);
		if (!ret)
			return;
	}
	if (login_limit_apply(l, verdict))
		ret = -EPERM;
	if (!ret && factor_refuses(l))
		ret = -EKEYEXPIRED;
	if (ret) {
		l->done(l->client, ret);
		return;
	}
	guess_remember(&l->guess, loop_monotonic_ms());
	if (l->paused_ms > LOGIN_STALE_MS)
		account_reread(l);
	else
		login_admit(l);
}

static void answer_resume(evutil_socket_t fd, short what, void *arg)
{
	login_pause_end(arg);
	login_answer(arg);
}

static bool own_password_is_off(const struct login *l)
{
	const enum own_password setting = l->client->rules->own_password;

	return setting == OWN_PASSWORD_NEVER || (setting == OWN_PASSWORD_WEB && !web_login_owns(l->client));
}

/* Whether the password fails without a look at the account's own, and so never reaches a directory. */
static bool password_is_barred(const struct login *l)
{
	return l->account.flags & STORE_ACCOUNT_DISABLED || l->is_former || own_password_is_off(l);
}

static const char *login_hash(const struct login *l)
{
	return l->found && !password_is_barred(l) ? l->account.hash : "";
}

/* Returns NULL unless the directory decides on the password. */
static const char *login_directory_id(const struct login *l)
{
	return *login_hash(l) ? directory_account_id(&l->account) : NULL;
}

/* The account's cached password now fails too; so the answer reveals nothing, and is not charged as a guess. */
static void obstacle_charge(struct login *l)
{
	/* A server that works must not be flooded with searches. */
	const bool is_down = directory_is_down(l->client->loop->node->directory);

	guess_end(&l->guess, is_down ? GUESS_UNCHARGED : GUESS_UNDECIDED, loop_monotonic_ms());
}

/* On a worker. */
static void login_verify(struct keel_worker_job *job)
{
	struct login *l = KEEL_CONTAINER_OF(job, struct login, job);
	int ret = 0;

	if (!l->cached) {
		const char *id = login_directory_id(l);

		/* an unknown address costs as much time as a known one */
		if (id)
			ret = directory_login_verify(l, id);
		else
			ret = password_verify(login_hash(l), l->password);
		if (!ret)
			login_cache_add(l->client->loop->node->logins, l->account.id.octet, l->account.lsn, l->password,
					loop_monotonic_ms() / 1000);
	}
	password_wipe(l->password, sizeof(l->password));
	l->result = ret;
}

static void login_verified(struct keel_worker_job *job)
{
	struct login *l = KEEL_CONTAINER_OF(job, struct login, job);
	const bool wrong = l->result == -EACCES;

	if (!l->cached)
		flight_end(&l->flight);
	if (l->obstacle) {
		obstacle_charge(l);
		l->done(l->client, login_defer(l, -EAGAIN));
		return;
	}
	l->checked = true;
	l->repeated &= wrong;
	if (l->repeated) {
		l->done(l->client, l->result);
		return;
	}
	guess_end(&l->guess, wrong ? GUESS_WRONG : GUESS_UNCHARGED, loop_monotonic_ms());
	login_answer(l);
}

/* ---- before the hash ---- */

static void try_resume(evutil_socket_t fd, short what, void *arg);

/* The reserve keeps a flood from strangers from holding up the clients at which the account has logged in. */
static bool queue_has_room(const struct login *l)
{
	const struct node *node = l->client->loop->node;
	const size_t waiting_max = l->guess.is_pooled ? LOGINS_WAITING : 2 * LOGINS_WAITING;

	if (login_directory_id(l))
		return directory_waiting(node->directory) < waiting_max;
	return keel_worker_waiting(node->workers, KEEL_WORKER_SLOW) < waiting_max;
}

static bool password_is_known(const struct login *l)
{
	const struct login_client *c = l->client;

	if (l->is_app)
		return true;
	if (login_directory_id(l) && directory_is_down(c->loop->node->directory))
		return false;
	return *login_hash(l) && *l->password &&
	       login_cache_find(c->loop->node->logins, l->account.id.octet, l->account.lsn, l->password,
				loop_monotonic_ms() / 1000, c->rules->settings.cache_seconds);
}

static int login_submit_bind(struct login *l)
{
	struct directory *directory = l->client->loop->node->directory;

	if (directory_submit_unbounded(directory, &l->job))
		return 0;
	flight_end(&l->flight);
	if (!directory_is_configured(directory))
		l->obstacle = "the account belongs to a directory, but directory.servers is not set";
	obstacle_charge(l);
	return -EAGAIN;
}

/* Returns 0 if login_verified() will run. */
static int login_submit(struct login *l)
{
	const struct login_client *c = l->client;

	l->job = (struct keel_worker_job){ .run = login_verify, .done = login_verified, .back = c->loop->box };
	l->job.owner = c->origin.key;
	if (!l->cached)
		flight_begin(&l->flight, l->guess.password_key);
	if (!l->cached && login_directory_id(l))
		return login_submit_bind(l);
	keel_worker_submit(c->loop->node->workers, l->cached ? KEEL_WORKER_QUICK : KEEL_WORKER_SLOW, &l->job);
	return 0;
}

/* Whether another login's check may put the password into the cache. A wrong one is waited for only once. */
static bool login_may_follow(const struct login *l)
{
	const struct login_client *c = l->client;
	const bool has_cache = login_cache_is_enabled(c->loop->node->logins) && c->rules->settings.cache_seconds;

	return has_cache && !l->cached && !l->has_followed && flight_exists(l->guess.password_key);
}

/* The wait is not charged as a guess, so it must not reveal whether the password is in the cache. */
static bool login_needs_room(const struct login *l)
{
	/* The login that this one has followed was charged for the same password. */
	return !l->is_app && !(l->has_followed && l->cached);
}

/* Returns 0 if a worker now checks the password, or if this is called again later. */
static int login_try(struct login *l)
{
	enum guess_verdict verdict;
	bool follows;

	if (l->client->dead)
		return -EAGAIN;
	if (l->is_following && flight_exists(l->guess.password_key))
		return login_pause_for_work(l, try_resume);
	l->is_following = false;
	l->cached = password_is_known(l);
	if (login_needs_room(l) && !queue_has_room(l))
		return login_pause_for_work(l, try_resume);
	/* The limits come first, or the wait would tell a client beyond them that the owner uses this password. */
	follows = login_may_follow(l);
	verdict = guess_begin(&l->guess, l->cached || follows, loop_monotonic_ms());
	if (verdict == GUESS_WAIT)
		return login_pause_begin(l, try_resume);
	if (login_limit_apply(l, verdict))
		return -EPERM;
	l->repeated = verdict == GUESS_REPEATED;
	if (!follows || l->repeated)
		return login_submit(l);
	l->is_following = l->has_followed = true;
	return login_pause_for_work(l, try_resume);
}

static void try_resume(evutil_socket_t fd, short what, void *arg)
{
	struct login *l = arg;
	int ret;

	login_pause_end(l);
	ret = login_try(l);
	if (ret)
		l->done(l->client, login_defer(l, ret));
}

static bool login_submit_name(struct login *l);

/* Continues after the look-up, which ended with error. Returns 0 if done() will run. */
static int login_check(struct login *l, int error)
{
	struct login_client *c = l->client;
	int ret;

	/* A failed look-up says nothing about the password. At shutdown, connections are closed before the workers go. */
	if (c->dead || (error && error != -ENOENT))
		return login_defer(l, -EAGAIN);
	/* A client that is told of a wrong password discards the right one. */
	if (c->loop->node->empty)
		return login_defer(l, -EAGAIN);
	l->found = !error;
	if (login_submit_name(l))
		return 0;
	login_limit_init(l, l->found && password_is_barred(l) ? "!" : login_hash(l));
	ret = login_try(l);
	return ret ? login_defer(l, ret) : 0;
}

/* Any other password goes on to the account's own. */
static int login_check_app(struct login *l, int error)
{
	l->is_app = !error;
	l->is_former = error == -EKEYREVOKED;
	return login_check(l, error == -ENOENT || l->is_former ? 0 : error);
}

static void login_app_found(void *arg, int error)
{
	struct login *l = arg;
	const int ret = login_check_app(l, error);

	if (ret)
		l->done(l->client, ret);
}

static int login_find_app(struct login *l, int error);

/* On a worker. */
static void login_search(struct keel_worker_job *job)
{
	struct login *l = KEEL_CONTAINER_OF(job, struct login, job);

	l->result = directory_login_find(l);
}

static void login_searched(struct keel_worker_job *job)
{
	struct login *l = KEEL_CONTAINER_OF(job, struct login, job);
	int ret;

	l->is_searched = true;
	/* All names of an account share its limits. */
	if (!l->result)
		memcpy(l->user, l->account.address, sizeof(l->user));
	ret = login_find_app(l, l->result);
	if (ret)
		l->done(l->client, ret);
}

static void name_search(struct keel_worker_job *job)
{
	struct login *l = KEEL_CONTAINER_OF(job, struct login, job);

	l->result = directory_login_find_name(l);
}

static bool name_needs_search(const struct login *l)
{
	return *l->name && !l->is_searched;
}

/*
 * A name without a domain may be one user's login name in the directory, and another's address in auth.default_domain.
 * The login name decides, as for a token. Returns whether the search has begun.
 */
static bool login_submit_name(struct login *l)
{
	const struct login_client *c = l->client;
	const bool is_ambiguous = l->found && name_needs_search(l) && !strchr(l->name, '@') &&
				  directory_account_id(&l->account);

	if (!is_ambiguous || l->is_former || password_is_known(l) || login_limit_check_rates(l))
		return false;
	l->job = (struct keel_worker_job){ .run = name_search, .done = login_searched, .back = c->loop->box };
	l->job.owner = c->origin.key;
	return !directory_is_down(c->loop->node->directory) && directory_submit(c->loop->node->directory, &l->job);
}

/* The directory may know a name that is no account's address. Returns 0 if done() will run. */
static int login_submit_search(struct login *l)
{
	const struct login_client *c = l->client;

	if (login_limit_check_rates(l))
		return login_defer(l, -EPERM);
	l->job = (struct keel_worker_job){ .run = login_search, .done = login_searched, .back = c->loop->box };
	l->job.owner = c->origin.key;
	return directory_submit(c->loop->node->directory, &l->job) ? 0 : login_defer(l, -EAGAIN);
}

/* Continues after the look-up of the account, which ended with error. Returns 0 if done() will run. */
static int login_find_app(struct login *l, int error)
{
	const bool records_use = !web_login_owns(l->client);
	const struct app_login_request request = { &l->account, l->digest, records_use, login_app_found, l };
	int ret;

	if (error == -ENOENT && name_needs_search(l) && directory_is_configured(l->client->loop->node->directory))
		return login_submit_search(l);
	if (error || l->client->dead)
		return login_check(l, error);
	if (l->account.flags & STORE_ACCOUNT_DISABLED)
		return login_check(l, 0);
	if (!(l->account.flags & STORE_ACCOUNT_APP_PASSWORDS) && !directory_account_id(&l->account))
		return login_check(l, 0);
	if (!app_password_digest(l->password, l->digest))
		return login_check(l, 0);
	ret = app_login_find(l->client->loop, &request);
	return ret == -EINPROGRESS ? 0 : login_check_app(l, ret);
}

static void login_looked_up(struct mail_call *call)
{
	struct login *l = KEEL_CONTAINER_OF(call, struct login, find.call);
	const int ret = login_find_app(l, call->error);

	if (ret)
		l->done(l->client, ret);
}

/*
 * Sets l->identity, and returns the name that the password belongs to. A client that cannot send an identity writes
 * ADDRESS*MASTER, which is no other account's name, since a domain has no asterisk.
 */
static const char *identity_take(struct login *l, const struct keel_sasl *credentials)
{
	const char *user = credentials->user;
	const char *domain = *user == '"' ? NULL : strchr(user, '@');
	const char *separator = domain ? strchr(domain, '*') : NULL;
	char name[2 * ADDRESS_MAX];

	l->has_identity = *credentials->identity && strcmp(credentials->identity, user) != 0;
	if (l->has_identity) {
		login_name_parse(l->client, credentials->identity, false, l->identity);
		return user;
	}
	if (!separator || (size_t)(separator - user) >= sizeof(name))
		return user;
	*(char *)mempcpy(name, user, (size_t)(separator - user)) = '\0';
	l->has_identity = true;
	login_name_parse(l->client, name, false, l->identity);
	return separator + 1;
}

/* Returns 0 if done() will run. */
static int password_login_start(struct login *l, const char *name, const char *password)
{
	const struct loop *loop = l->client->loop;
	const size_t len = strlen(password);

	l->is_password = true;
	if (len < sizeof(l->password))
		memcpy(l->password, password, len + 1);
	if (!*l->user)
		return login_check(l, -ENOENT);
	if (strlen(name) < sizeof(l->name))
		snprintf(l->name, sizeof(l->name), "%s", name);
	l->find = (struct mail_account){ .call = { .box = loop->box, .done = login_looked_up },
					 .address = l->user,
					 .account = &l->account,
					 .current = true };
	if (mail_account(loop->node->mail, &l->find) == MAIL_PENDING)
		return 0;
	return login_find_app(l, l->find.call.error);
}

int login_begin(struct login *l, struct login_client *c, const struct keel_sasl *credentials,
		void (*done)(struct login_client *c, int result))
{
	const char *name;
	int ret;

	*l = (struct login){ .client = c, .done = done, .began = keel_clock_ns(CLOCK_MONOTONIC) };
	l->is_token = keel_sasl_has_token(credentials);
	name = identity_take(l, credentials);
	/* Until a token is validated, the limits and the log have only the client's word. */
	login_name_parse(c, l->is_token ? credentials->identity : name, false, l->user);
	if (l->is_token && strlen(credentials->identity) < sizeof(l->name))
		snprintf(l->name, sizeof(l->name), "%s", credentials->identity);
	if (l->is_token)
		ret = token_login_start(l, credentials->secret);
	else
		ret = password_login_start(l, name, credentials->secret);
	if (!ret)
		login_client_hold(c);
	return ret;
}

/* For the operator. The client is not told of a suspension. */
static const char *login_describe_failure(const struct login *l)
{
	if (l->found && (l->account.flags & STORE_ACCOUNT_SUSPENDED))
		return "account suspended";
	if (l->is_former)
		return "a removed application password";
	if (l->found && own_password_is_off(l))
		return "not an application password (auth.own_password)";
	return l->repeated ? "wrong user or password, as before" : "wrong user or password";
}

static const char *login_method(const struct login *l)
{
	if (l->is_master)
		return "master";
	if (l->is_token)
		return "token";
	return l->is_app ? "app-password" : "password";
}

void login_note(const struct login *l, const struct login_client *c, int result, const char *why)
{
	if (!l->checked)
		return;
	keel_histogram_observe(&node_metric.login, keel_clock_ns(CLOCK_MONOTONIC) - l->began);
	if (!result) {
		keel_count(&node_metric.logins);
		login_recorder_note(&l->account, c->kind->name, *c->origin.text ? c->origin.text : "local",
				    login_method(l));
	}
	if (!result && l->cached && !l->is_app)
		keel_count(&node_metric.logins_cached);
	if (result == -EACCES) {
		keel_count(&node_metric.logins_bad);
		login_trace(l, "login-failed", login_describe_failure(l));
	} else if (result == -EKEYEXPIRED) {
		login_trace(l, "login-failed", "the account has a second factor, and needs an application password");
	} else if (result && result != -ENOKEY) {
		login_trace(l, "login-deferred", l->limit ? l->limit : why);
	}
	/* The filter for fail2ban matches this line. */
	keel_log(KEEL_LOG_INFO, result ? "login failed" : "login", "protocol", c->kind->name, "client",
		 *c->origin.text ? c->origin.text : "local", "user", l->user, "tls", c->secure ? "yes" : "no",
		 result ? "why" : NULL, why, l->repeated ? "repeated" : NULL, "yes", NULL);
}
