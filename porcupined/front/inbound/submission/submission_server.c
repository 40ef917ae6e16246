// SPDX-License-Identifier: GPL-2.0-or-later
/* The sessions of the submission ports: their logins, and the senders that those may use. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "porcupined/front/inbound/smtp_state.h"
#include "porcupined/front/inbound/submission/correspondents.h"
#include "porcupined/front/inbound/submission/sending.h"
#include "porcupined/front/process/service.h"
#include "porcupined/mail/value/owner.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/container.h"

/* ---- senders ---- */

/* The search for a sender among the login's grants and shares, which may ask several shards. */
struct grant_job {
	struct keel_worker_job job;
	struct smtp_server *server;
	const struct smtp_path *sender; /* of the session, which waits */
	int result;
};

static void grant_run(struct keel_worker_job *job)
{
	struct grant_job *grant = KEEL_CONTAINER_OF(job, struct grant_job, job);
	const struct smtp_server *s = grant->server;

	grant->result = core_author_verify(&s->submission->login.account, grant->sender->local, grant->sender->domain);
}

static void grant_done(struct keel_worker_job *job)
{
	KEEL_AUTO_FREE struct grant_job *grant = KEEL_CONTAINER_OF(job, struct grant_job, job);
	struct smtp_server *s = grant->server;
	enum smtp_reason reason = grant->result ? SMTP_REASON_NONE : SMTP_REASON_NOT_YOUR_ADDRESS;

	if (grant->result < 0)
		reason = SMTP_REASON_STORAGE;
	smtp_session_mail(s->session, reason, connection_answer(&s->c));
	smtp_server_resume(s);
}

static bool grant_start(struct smtp_server *s)
{
	struct keel_worker_pool *workers = s->c.loop->node->workers;
	struct grant_job *grant = calloc(1, sizeof(*grant));

	if (!grant)
		return false;
	grant->job = (struct keel_worker_job){ .run = grant_run,
					       .done = grant_done,
					       .back = s->c.loop->box,
					       .owner = user_owner(&s->submission->login.account) };
	grant->server = s;
	grant->sender = smtp_session_sender(s->session);
	keel_worker_submit(workers, KEEL_WORKER_QUICK, &grant->job);
	return true;
}

/* Frees the look-up. True: the account's grants and shares decide, and the answer will come. */
static bool sender_check(struct smtp_server *s, struct lookup *lookup, enum smtp_reason *reason)
{
	bool pending = false;

	*reason = SMTP_REASON_STORAGE;
	if (lookup)
		*reason = submission_sender(s->submission, s->c.rules, smtp_session_sender(s->session),
					    &lookup->found.resolve);
	if (*reason == SMTP_REASON_NOT_YOUR_ADDRESS) {
		pending = grant_start(s);
		*reason = SMTP_REASON_STORAGE;
	}
	lookup_free(lookup);
	return pending;
}

static void sender_done(struct mail_call *call)
{
	struct lookup *lookup = (struct lookup *)(void *)call;
	struct smtp_server *s = KEEL_CONTAINER_OF(lookup->queue, struct smtp_server, lookups);
	enum smtp_reason reason;

	if (sender_check(s, lookup, &reason))
		return;
	smtp_session_mail(s->session, reason, connection_answer(&s->c));
	smtp_server_resume(s);
}

/* True: the answer will come. */
static bool sender_start(struct smtp_server *s, struct keel_buffer *out)
{
	struct lookup *lookup = lookup_new(&s->lookups, &s->c, smtp_session_sender(s->session), "", sender_done);
	bool pending = lookup && submission_sender_find(lookup->found.mail, &lookup->path, &lookup->found.resolve);
	enum smtp_reason reason = SMTP_REASON_NONE;

	if (!pending)
		pending = sender_check(s, lookup, &reason);
	if (pending)
		connection_hold(&s->c);
	else
		smtp_session_mail(s->session, reason, out);
	return pending;
}

/* ---- logins --------------------------------------------------------------------------------------------- */

static enum smtp_reason login_reason(int result)
{
	if (result == -EKEYREJECTED)
		return SMTP_REASON_BAD_TOKEN;
	if (result == -EKEYEXPIRED)
		return SMTP_REASON_NEEDS_APP_PASSWORD;
	if (result == -ENOKEY)
		return SMTP_REASON_OTHER_IDENTITY;
	if (result == -EUSERS)
		return SMTP_REASON_USER_SESSIONS;
	return !result ? SMTP_REASON_NONE : result == -EACCES ? SMTP_REASON_LOGIN_FAILED : SMTP_REASON_LOGIN_LATER;
}

static void login_done(struct connection *c, int result)
{
	struct smtp_server *s = KEEL_CONTAINER_OF(c, struct smtp_server, c);
	const enum smtp_reason reason = login_reason(result);

	user_login_note(c, result, smtp_reason_name(reason));
	smtp_session_login(s->session, reason, connection_answer(c));
	smtp_server_resume(s);
}

/* True: the answer will come. */
static bool login(struct smtp_server *s, struct keel_buffer *out)
{
	const int ret =
		user_login_begin(&s->submission->login, &s->c, smtp_session_credentials(s->session), login_done);

	if (ret)
		smtp_session_login(s->session, login_reason(ret), out);
	return !ret;
}

static bool open_submission(struct connection *c, bool refuse, struct keel_buffer *out)
{
	static const struct submission_ops ops = { login, sender_start, sending_admit, sending_refund,
						   correspondents_report };

	if (!smtp_server_open_submitting(c, refuse, &c->rules->submission, false, out))
		return false;
	KEEL_CONTAINER_OF(c, struct smtp_server, c)->submission->ops = &ops;
	return true;
}

const struct connection_kind submission_server_kind = SMTP_SERVER_KIND("submission", submission, open_submission, true);
