// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/access/login.h"
#include "porcupined/front/access/managesieve_server.h"
#include "porcupined/front/access/request.h"

#include <errno.h>
#include <stdio.h>

#include "porcupined/front/net/clients.h"
#include "porcupined/front/net/plaintext.h"
#include "porcupined/front/net/served.h"
#include "porcupined/mail/script/script.h"
#include "porcupined/mail/value/owner.h"
#include "porcupined/node/metrics.h"
#include "porcupined/protocol/managesieve/managesieve.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/container.h"

_Static_assert(SCRIPT_NAME_MAX == 434 && SCRIPT_COUNT_MAX == 32 && SIEVE_SCRIPT_MAX == 256 << 10,
	       "protocol/managesieve/reason.h states these limits");

struct managesieve_server {
	struct connection c;
	struct managesieve_config config;
	struct managesieve_session *session;
	struct user_login login;
	bool answered; /* since the last flush */
	/* The request that a worker performs. */
	struct keel_worker_job job;
	struct keel_buffer data; /* comes before the response */
	struct sieve_error syntax;
	int result;
};

static struct managesieve_server *server_of(struct connection *c)
{
	return KEEL_CONTAINER_OF(c, struct managesieve_server, c);
}

static struct managesieve_server *server_of_job(struct keel_worker_job *job)
{
	return KEEL_CONTAINER_OF(job, struct managesieve_server, job);
}

static void refusals_count(struct managesieve_server *m)
{
	enum managesieve_reason reason;

	while ((reason = managesieve_session_refused(m->session)) != MANAGESIEVE_REASON_NONE) {
		keel_count(&node_metric.managesieve_refused[reason]);
		if (reason == MANAGESIEVE_REASON_TLS_REQUIRED)
			plaintext_refusal_log(&m->c, "managesieve.plaintext_on_loopback");
	}
}

static void server_resume(struct managesieve_server *m)
{
	m->answered = true;
	if (connection_drop(&m->c))
		connection_resume(&m->c);
}

static enum managesieve_reason login_reason(int result)
{
	switch (result) {
	case 0:
		return MANAGESIEVE_REASON_NONE;
	case -EACCES:
		return MANAGESIEVE_REASON_LOGIN_FAILED;
	case -EPERM:
		return MANAGESIEVE_REASON_TOO_MANY_FAILURES;
	case -EKEYREJECTED:
		return MANAGESIEVE_REASON_BAD_TOKEN;
	case -EKEYEXPIRED:
		return MANAGESIEVE_REASON_NEEDS_APP_PASSWORD;
	case -ENOKEY:
		return MANAGESIEVE_REASON_OTHER_IDENTITY;
	case -EUSERS:
		return MANAGESIEVE_REASON_USER_SESSIONS;
	default:
		return MANAGESIEVE_REASON_TRY_AGAIN;
	}
}

static void login_checked(struct connection *c, int result)
{
	struct managesieve_server *m = server_of(c);

	user_login_note(c, result, managesieve_reason_name(login_reason(result)));
	managesieve_session_answer(m->session, login_reason(result), m->login.user, connection_answer(c));
	server_resume(m);
}

static int names_append(struct mail *mail, const struct store_account *account, struct keel_buffer *out)
{
	struct script_list list;
	const int ret = script_list(mail, account, &list);

	for (size_t i = 0; !ret && i < list.n; i++)
		managesieve_name_append(out, list.rows[i].name, list.rows[i].active);
	return ret ? ret : out->failed;
}

static int source_append(struct mail *mail, const struct store_account *account, const char *name,
			 struct keel_buffer *out)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer source = { 0 };
	const int ret = script_get(mail, account, name, &source);

	if (!ret)
		managesieve_script_append(out, source.data, source.len);
	return ret ? ret : out->failed;
}

static int source_put(struct managesieve_server *m, const struct managesieve_request *request)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	int ret = script_validate(request->name, request->script, request->size, &m->syntax);

	if (!ret)
		ret = keel_buffer_append(&text, request->script, request->size);
	if (ret)
		return ret;
	ret = access_script_change(&m->login.account, m->c.peer, LINK_SCRIPT_STORE, request->name, NULL, &text);
	/* The warning must not pass for the cause of the store's error. */
	if (ret)
		m->syntax = (struct sieve_error){ 0 };
	return ret;
}

static int request_perform(struct managesieve_server *m, const struct managesieve_request *request)
{
	const struct store_account *account = &m->login.account;
	struct mail *mail = m->c.loop->node->mail;

	switch (request->verb) {
	case MANAGESIEVE_HAVESPACE:
		return script_fits(mail, account, request->name, request->size);
	case MANAGESIEVE_PUTSCRIPT:
		return source_put(m, request);
	case MANAGESIEVE_CHECKSCRIPT:
		return script_check(request->script, request->size, &m->syntax);
	case MANAGESIEVE_LISTSCRIPTS:
		return names_append(mail, account, &m->data);
	case MANAGESIEVE_GETSCRIPT:
		return source_append(mail, account, request->name, &m->data);
	case MANAGESIEVE_SETACTIVE:
		return access_script_change(account, m->c.peer, LINK_SCRIPT_ACTIVATE, request->name, NULL, NULL);
	case MANAGESIEVE_DELETESCRIPT:
		return access_script_change(account, m->c.peer, LINK_SCRIPT_REMOVE, request->name, NULL, NULL);
	case MANAGESIEVE_RENAMESCRIPT:
		return access_script_change(account, m->c.peer, LINK_SCRIPT_RENAME, request->name, request->new_name,
					    NULL);
	default:
		return -EINVAL;
	}
}

/* On a worker. */
static void job_run(struct keel_worker_job *job)
{
	struct managesieve_server *m = server_of_job(job);

	served_set(m->c.peer);
	m->syntax = (struct sieve_error){ 0 };
	m->result = request_perform(m, managesieve_session_request(m->session));
}

static enum managesieve_reason job_reason(const struct managesieve_server *m)
{
	static const struct {
		int result;
		enum managesieve_reason reason;
	} rows[] = {
		{ 0, MANAGESIEVE_REASON_NONE },
		{ -EILSEQ, MANAGESIEVE_REASON_BAD_NAME },
		{ -EFBIG, MANAGESIEVE_REASON_SCRIPT_SIZE },
		{ -EMLINK, MANAGESIEVE_REASON_SCRIPT_COUNT },
		{ -ENOENT, MANAGESIEVE_REASON_NONEXISTENT },
		{ -ETXTBSY, MANAGESIEVE_REASON_ACTIVE },
		{ -EEXIST, MANAGESIEVE_REASON_EXISTS },
		{ -ESRCH, MANAGESIEVE_REASON_REVOKED },
		{ -ETIMEDOUT, MANAGESIEVE_REASON_UNCONFIRMED },
	};
	static struct keel_log_limit limit = { .burst = 20, .interval = 60 };

	if (m->result == -EBADMSG && *m->syntax.text)
		return MANAGESIEVE_REASON_BAD_SCRIPT;
	for (size_t i = 0; i < KEEL_COUNT(rows); i++)
		if (rows[i].result == m->result)
			return rows[i].reason;
	keel_log_limited(&limit, KEEL_LOG_WARNING, "cannot access scripts", "user", m->login.user, "why",
			 strerror(-m->result), NULL);
	return MANAGESIEVE_REASON_TRY_AGAIN;
}

/* A stolen password is often used to add a forwarding rule, so changes leave a record. */
static void change_log(const struct managesieve_server *m, const struct managesieve_request *request)
{
	static const char *const commands[] = { [MANAGESIEVE_PUTSCRIPT] = "PUTSCRIPT",
						[MANAGESIEVE_SETACTIVE] = "SETACTIVE",
						[MANAGESIEVE_DELETESCRIPT] = "DELETESCRIPT",
						[MANAGESIEVE_RENAMESCRIPT] = "RENAMESCRIPT" };

	if (commands[request->verb])
		keel_log(KEEL_LOG_INFO, "script changed", "client", *m->c.peer ? m->c.peer : "local", "user",
			 m->login.user, "command", commands[request->verb], "name", request->name,
			 request->new_name ? "new_name" : NULL, request->new_name, NULL);
}

static void job_done(struct keel_worker_job *job)
{
	struct managesieve_server *m = server_of_job(job);
	struct keel_buffer *out = connection_answer(&m->c);
	const enum managesieve_reason reason = job_reason(m);
	const bool explained = reason == MANAGESIEVE_REASON_BAD_SCRIPT || (!m->result && *m->syntax.text);
	char text[sizeof(m->syntax.text) + 32];

	if (!m->result) {
		keel_buffer_append(out, m->data.data, m->data.len);
		change_log(m, managesieve_session_request(m->session));
	}
	keel_buffer_free(&m->data);
	snprintf(text, sizeof(text), "line %u: %s", m->syntax.line, m->syntax.text);
	managesieve_session_answer(m->session, reason, explained ? text : NULL, out);
	server_resume(m);
}

static void request_start(struct managesieve_server *m, struct keel_buffer *out)
{
	const struct managesieve_request *request = managesieve_session_request(m->session);

	if (request->verb == MANAGESIEVE_LOGIN) {
		const int ret = user_login_begin(&m->login, &m->c, request->credentials, login_checked);

		if (ret)
			managesieve_session_answer(m->session, login_reason(ret), NULL, out);
		return;
	}
	connection_hold(&m->c);
	m->job = (struct keel_worker_job){ .run = job_run, .done = job_done, .back = m->c.loop->box };
	m->job.owner = user_owner(&m->login.account);
	keel_worker_submit(m->c.loop->node->workers, request->script ? KEEL_WORKER_SLOW : KEEL_WORKER_QUICK, &m->job);
}

static bool server_open(struct connection *c, bool refuse, struct keel_buffer *out)
{
	struct managesieve_server *m = server_of(c);

	m->config = c->rules->managesieve;
	m->config.extensions = sieve_extensions;
	m->config.script_max = SIEVE_SCRIPT_MAX;
	m->config.redirects = SIEVE_REDIRECTS_MAX;
	m->session = managesieve_session_new(&m->config);
	if (m->session)
		managesieve_session_greet(m->session, plaintext_is_allowed(c, c->rules->settings.managesieve_plaintext),
					  refuse ? MANAGESIEVE_REASON_CONNECTIONS : MANAGESIEVE_REASON_NONE, out);
	return m->session;
}

static enum connection_verdict server_step(struct connection *c, const uint8_t **at, const uint8_t *end,
					   struct keel_buffer *out)
{
	static const enum connection_verdict verdicts[] = {
		[MANAGESIEVE_EVENT_INPUT] = CONNECTION_READ,  [MANAGESIEVE_EVENT_WAIT] = CONNECTION_WAIT,
		[MANAGESIEVE_EVENT_TLS] = CONNECTION_TLS,     [MANAGESIEVE_EVENT_OUTPUT] = CONNECTION_FLUSH,
		[MANAGESIEVE_EVENT_CLOSE] = CONNECTION_CLOSE,
	};
	struct managesieve_server *m = server_of(c);
	enum managesieve_event event;

	/* A client that pipelines GETSCRIPT and reads nothing must not pile up the answers here. */
	if (m->answered) {
		m->answered = false;
		return CONNECTION_FLUSH;
	}
	while ((event = managesieve_session_step(m->session, at, end, out)) == MANAGESIEVE_EVENT_REQUEST)
		request_start(m, out);
	refusals_count(m);
	return verdicts[event];
}

static void server_secured(struct connection *c, struct keel_buffer *out)
{
	managesieve_session_secured(server_of(c)->session, out);
}

static void server_expire(struct connection *c, enum connection_end why, struct keel_buffer *out)
{
	static const enum managesieve_reason reasons[] = CONNECTION_END_REASONS(MANAGESIEVE_REASON_);

	managesieve_session_expire(server_of(c)->session, reasons[why], out);
}

static void server_close(struct connection *c)
{
	struct managesieve_server *m = server_of(c);

	managesieve_session_free(&m->session);
}

const struct connection_kind managesieve_server_kind = {
	.name = "managesieve",
	.size = sizeof(struct managesieve_server),
	.list = LOOP_MANAGESIEVE,
	.secret = true,
	.taken = &node_metric.managesieve_connections,
	.sessions = &node_metric.managesieve_sessions,
	.open = server_open,
	.step = server_step,
	.secured = server_secured,
	.expire = server_expire,
	.close = server_close,
};
