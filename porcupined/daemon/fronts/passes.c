// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The logins on the webmail's sockets. A pass cannot be guessed, so no limit on guesses applies. The webmail logs in for
 * each request, so a success is neither logged nor recorded: the portal has done that.
 */
#include <errno.h>
#include <stdlib.h>
#include <time.h>

#include "porcupined/account/login/login.h"
#include "porcupined/admin/session/pass.h"
#include "porcupined/daemon/fronts/calls.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

#define RECHECK_SECONDS 3 /* nothing announces a logout on another node, or a new password in the LDAP directory */
#define WORKER_OWNER 1    /* all checks take turns with one user's work */

struct front_pass {
	LIST_ENTRY(front_pass) link; /* while the login is the front's */
	struct front_login *login;
	struct pass pass;
	uint64_t checked; /* the loop's seconds; 0 while a worker has the members below */
	struct keel_worker_job job;
	struct rules *rules;
	struct visitor *visitor;
	enum pass_verdict verdict;
};

static void check_run(struct keel_worker_job *job)
{
	struct front_pass *pass = KEEL_CONTAINER_OF(job, struct front_pass, job);

	/* A spare thread takes this one's place, so that a directory that hangs delays no mail. */
	keel_worker_wait_begin();
	pass->verdict = pass_check(pass->visitor, &pass->pass);
	keel_worker_wait_end();
}

/* Holds the client until done() has run. Returns 0 or -EAGAIN. */
static int check_start(struct front_pass *pass, void (*done)(struct keel_worker_job *job))
{
	struct login_client *c = &pass->login->client;

	pass->visitor = calloc(1, sizeof(*pass->visitor));
	if (!pass->visitor)
		return -EAGAIN;
	pass->checked = 0;
	pass->rules = rules_get(c->loop->rules);
	pass->visitor->node = c->loop->node;
	pass->visitor->rules = pass->rules;
	pass->job = (struct keel_worker_job){ .run = check_run, .done = done, .back = c->loop->box };
	pass->job.owner = WORKER_OWNER;
	login_client_hold(c);
	keel_worker_submit(c->loop->node->workers, KEEL_WORKER_QUICK, &pass->job);
	return 0;
}

static void check_end(struct front_pass *pass)
{
	pass->checked = pass->login->client.loop->now;
	rules_put(&pass->rules);
	free(keel_take(pass->visitor));
}

/* ---- the login ---- */

static int login_refuse(const struct login_client *c, const char *why)
{
	static struct keel_log_limit limit = { .burst = 10, .interval = 60 };

	keel_log_limited(&limit, KEEL_LOG_INFO, "webmail login refused", "protocol", c->kind->name, "why", why, NULL);
	return -EACCES;
}

static void login_checked(struct keel_worker_job *job)
{
	struct front_pass *pass = KEEL_CONTAINER_OF(job, struct front_pass, job);
	struct login *attempt = pass->login->attempt;

	attempt->account = pass->visitor->account;
	check_end(pass);
	if (pass->verdict == PASS_UNKNOWN) {
		attempt->done(attempt->client, -EAGAIN);
	} else if (pass->verdict == PASS_REFUSED) {
		attempt->done(attempt->client, login_refuse(attempt->client, "the pass is wrong or has ended"));
	} else {
		memcpy(attempt->user, attempt->account.address, sizeof(attempt->user));
		login_admit(attempt);
	}
}

int front_pass_begin(struct front_login *login, const struct keel_sasl *credentials,
		     void (*done)(struct login_client *c, int result))
{
	const bool has_identity = *credentials->identity && strcmp(credentials->identity, credentials->user) != 0;
	struct front_pass *pass;

	*login->attempt = (struct login){ .client = &login->client, .done = done };
	if (has_identity)
		return login_refuse(&login->client, "a token or a master login");
	/* A token comes without a user. */
	if (!account_ref_is_valid(credentials->user) || strlen(credentials->secret) != PASS_LENGTH)
		return login_refuse(&login->client, "not a pass");
	pass = login->pass = calloc(1, sizeof(*pass));
	if (!pass)
		return -EAGAIN;
	pass->login = login;
	memcpy(pass->pass.reference, credentials->user, sizeof(pass->pass.reference));
	memcpy(pass->pass.text, credentials->secret, sizeof(pass->pass.text));
	LIST_INSERT_HEAD(&login->front->passes, pass, link);
	return check_start(pass, login_checked);
}

/* ---- open sessions ---- */

static void session_checked(struct keel_worker_job *job)
{
	struct front_pass *pass = KEEL_CONTAINER_OF(job, struct front_pass, job);
	struct front_login *login = pass->login;

	check_end(pass);
	/* A store that cannot answer ends no session before its time. */
	if (login->is_valid && (pass->verdict == PASS_REFUSED || pass->pass.expires <= time(NULL)))
		front_login_revoke(login);
	login_client_drop(&login->client);
}

void front_passes_review(struct front *front)
{
	for (struct front_pass *pass = LIST_FIRST(&front->passes); pass; pass = LIST_NEXT(pass, link)) {
		const struct loop *loop = pass->login->client.loop;

		if (!pass->login->is_valid)
			continue;
		if (!*loop->rules->webmail_host)
			front_login_revoke(pass->login);
		else if (pass->checked && pass->checked + RECHECK_SECONDS <= loop->now)
			check_start(pass, session_checked);
	}
}

void front_pass_end(struct front_pass *pass)
{
	if (pass)
		LIST_REMOVE(pass, link);
}

void front_pass_free(struct front_pass *pass)
{
	if (pass)
		explicit_bzero(pass, sizeof(*pass));
	free(pass);
}
