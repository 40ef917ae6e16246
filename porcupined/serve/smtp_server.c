// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/serve/smtp_server.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "porcupined/mail/mail.h"
#include "porcupined/message/message.h"
#include "porcupined/serve/envelope.h"
#include "porcupined/serve/flag.h"
#include "porcupined/net/loop.h"
#include "porcupined/node/metrics.h"
#include "porcupined/serve/plaintext.h"
#include "porcupined/serve/submission.h"
#include "porcupined/node/tls.h"
#include "porcupined/queue/queue.h"
#include "porcupined/smtp/smtp.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

struct smtp_server {
	struct connection c;
	struct smtp_session *session;
	struct submission *submission; /* NULL on ports where nobody logs in */
	/* the transaction */
	struct envelope envelope;
	struct mail_body body;
	struct message_header header;
	bool utf8;        /* the transaction is SMTPUTF8 */
	bool header_utf8; /* octets above 127 in the header */
	uint64_t size;    /* as it came, without our trace */
	uint64_t began;   /* monotonic ns: the message was whole */
	char id[24];
};

/* The look-up for one MAIL or RCPT. It and struct storing are allocated on demand, to keep idle sessions small. */
struct lookup {
	struct recipient found; /* MAIL uses only its resolve */
	struct smtp_server *server;
};

struct storing {
	struct mail_submit submit;
	struct smtp_server *server;
	struct keel_buffer sender;
	struct store_delivery deliveries[];
};

static uint64_t monotonic_ns(void)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	return (uint64_t)now.tv_sec * 1000000000u + (uint64_t)now.tv_nsec;
}

/* ---- the transaction ------------------------------------------------------------------------------ */

static void forget(struct smtp_server *s)
{
	mail_body_close(&s->body);
	envelope_clear(&s->envelope);
}

static enum smtp_reason reason_of(int error)
{
	switch (error) {
	case 0:
		return SMTP_REASON_NONE;
	case -ENOSPC:
	case -EROFS:
		return SMTP_REASON_NO_SPACE;
	case -EFBIG:
		return SMTP_REASON_TOO_BIG;
	default:
		return SMTP_REASON_STORAGE;
	}
}

/* 13 digits of base 32 that this node gives out once: seconds, loop, count. */
static void new_id(struct loop *loop, uint64_t seconds, char out[24])
{
	static const char digits[] = "0123456789abcdefghjkmnpqrstvwxyz";
	uint64_t v = seconds << 30 | (uint64_t)(loop->index & 0xff) << 22 | (loop->serial++ & 0x3fffff);

	out[13] = '\0';
	for (int i = 12; i >= 0; i--, v >>= 5)
		out[i] = digits[v & 31];
}

static enum smtp_reason begin(struct smtp_server *s)
{
	struct loop *loop = s->c.loop;
	struct keel_buffer *trace = &loop->scratch;
	char tls[96];
	int ret;

	if (!s->c.exempt && !limits_take(loop->node->limits, s->c.key, LIMITS_MESSAGES, loop_monotonic_ms(),
					 s->c.rules->messages_per_minute))
		return SMTP_REASON_RATE;
	ret = mail_writable(loop->node->mail);
	if (!ret)
		ret = mail_body_open(loop->node->mail, &s->body);
	if (ret)
		return reason_of(ret);
	const uint64_t now = (uint64_t)time(NULL);

	new_id(loop, now, s->id);
	if (s->c.ssl)
		tls_describe(s->c.ssl, tls, sizeof(tls));
	keel_buffer_clear(trace);
	message_trace_append(trace, &(struct message_trace){ .helo = smtp_session_peer_name(s->session),
							     .address = s->c.peer,
							     .host = s->c.rules->hostname,
							     .with = smtp_session_with(s->session),
							     .tls = s->c.ssl ? tls : NULL,
							     .id = s->id,
							     .time = now });
	ret = trace->failed ? trace->failed : mail_body_append(&s->body, trace->data, trace->len);
	if (ret) {
		mail_body_close(&s->body);
		return reason_of(ret);
	}
	message_header_init(&s->header);
	if (s->submission)
		submission_begin(s->submission);
	s->utf8 = !strncmp(smtp_session_with(s->session), "UTF8", 4);
	s->header_utf8 = false;
	s->size = 0;
	return SMTP_REASON_NONE;
}

static void take_header(struct smtp_server *s, const uint8_t *data, size_t n)
{
	const uint64_t before = s->header.length;
	uint64_t in_header;

	message_header_feed(&s->header, data, n);
	in_header = s->header.length - before;
	for (uint64_t i = 0; s->utf8 && i < in_header && i < n; i++)
		s->header_utf8 |= data[i] > 127;
}

static int put_body(struct smtp_server *s, const uint8_t *data, size_t n, bool ended)
{
	return s->submission ? submission_write(s->submission, &s->body, data, n, ended, s->id, s->c.rules->hostname)
			     : mail_body_append(&s->body, data, n);
}

static void take_body(struct smtp_server *s)
{
	size_t n;
	const uint8_t *data = smtp_session_body(s->session, &n);
	int ret;

	if (!s->body.spool)
		return; /* it has failed before: the rest is swallowed */
	if (!s->header.ended)
		take_header(s, data, n);
	s->size += n;
	ret = put_body(s, data, n, s->header.ended);
	if (ret) {
		smtp_session_fail_body(s->session, reason_of(ret));
		mail_body_close(&s->body);
	}
}

/* ---- storing it -------------------------------------------------------------------------------------- */

#define SERVER_OF(at, member) ((struct smtp_server *)(void *)((char *)(at)-offsetof(struct smtp_server, member)))

static void log_message(const struct smtp_server *s, enum smtp_reason reason)
{
	const struct smtp_path *from = smtp_session_sender(s->session);
	const enum keel_log_level level = reason == SMTP_REASON_NONE ? KEEL_LOG_INFO : KEEL_LOG_WARNING;
	const bool null = !*from->local && !*from->domain;
	char sender[340];

	if (!keel_log_on(level))
		return;
	snprintf(sender, sizeof(sender), null ? "<>" : *from->domain ? "%s@%s" : "%s", from->local, from->domain);
	keel_log(level, reason == SMTP_REASON_NONE ? "message stored" : "message not stored", "id", s->id, "protocol",
		 s->c.kind->name, "client", *s->c.peer ? s->c.peer : "local", "from", sender, "to",
		 s->envelope.texts.len ? (const char *)s->envelope.texts.data : "", "recipients",
		 KEEL_N(s->envelope.recipients), "size", KEEL_N(s->size), reason == SMTP_REASON_NONE ? NULL : "reason",
		 smtp_reason_name(reason), NULL);
}

/* Answers COMMIT and lets go of the transaction. */
static void answer(struct smtp_server *s, enum smtp_reason reason, struct keel_buffer *out)
{
	KEEL_AUTO_FREE enum smtp_reason *many = NULL;
	enum smtp_reason one[32], *reasons = one;
	size_t targets;
	const size_t n = s->envelope.recipients ? s->envelope.recipients : 1;

	envelope_targets(&s->envelope, &targets);
	if (reason == SMTP_REASON_NONE) {
		keel_count(&node_metric.received);
		keel_count_by(&node_metric.received_octets, s->size);
		keel_count_by(&node_metric.deliveries, targets);
		keel_histogram_observe(&node_metric.accept, monotonic_ns() - s->began);
	}
	log_message(s, reason);
	if (n > KEEL_COUNT(one))
		reasons = many = malloc(n * sizeof(*many));
	for (size_t i = 0; reasons && i < n; i++)
		reasons[i] = reason;
	/* without memory for the list the engine says 451 to all: the client sends it again */
	smtp_session_commit(s->session, reasons, reasons ? n : 0, s->id, out);
	forget(s);
}

/* Every refusal of a session passes here. */
static void server_refused(void *arg, const struct smtp_refusal *refusal)
{
	struct smtp_server *s = arg;

	keel_count(&node_metric.smtp_refused[refusal->reason]);
	if (refusal->reason == SMTP_REASON_LOGIN_NEEDS_TLS ||
	    (refusal->reason == SMTP_REASON_LOGIN_FIRST && !s->c.ssl &&
	     !(s->c.local && s->c.rules->submission_plaintext)))
		plaintext_refusal_log(&s->c, "submission.plaintext_on_loopback");
}

/* Ends a wait that has been answered. */
static void server_resume(struct smtp_server *s)
{
	if (connection_drop(&s->c))
		connection_resume(&s->c);
}

/* Answers with the result of the submit; an unknown outcome is a temporary failure, like other errors. */
static void storing_end(struct storing *storing, int error, struct keel_buffer *out)
{
	answer(storing->server, reason_of(error), out);
	keel_buffer_free(&storing->sender);
	free(storing);
}

static void storing_done(struct mail_call *call)
{
	struct storing *storing = (struct storing *)(void *)call;
	struct smtp_server *s = storing->server;

	storing_end(storing, call->error, connection_answer(&s->c));
	server_resume(s);
}

static uint32_t queue_flags(const struct smtp_server *s)
{
	return (s->submission->eight_bit ? QUEUE_EIGHT_BIT : 0) | (s->header_utf8 ? QUEUE_UTF8 : 0);
}

/* Fills in the deliveries, one for each target. */
static int prepare(struct smtp_server *s, struct storing *storing)
{
	const struct smtp_path *from = smtp_session_sender(s->session);
	struct store_delivery common = { .date = (uint64_t)time(NULL),
					 .size = s->body.size,
					 .flags = s->header_utf8 ? NODE_FLAG_UTF8 : 0 };

	message_address_append(&storing->sender, from->local, from->domain);
	common.return_path = keel_buffer_text(&storing->sender);
	if (!common.return_path)
		return -ENOMEM;
	return envelope_deliveries(&s->envelope, &common, s->submission ? queue_flags(s) : 0, storing->deliveries);
}

/* True: the answer will come. False: answered. */
static bool storing_start(struct smtp_server *s, struct keel_buffer *out)
{
	struct storing *storing;
	size_t n;
	int ret;

	envelope_targets(&s->envelope, &n);
	storing = malloc(sizeof(*storing) + n * sizeof(*storing->deliveries));
	if (!storing) {
		answer(s, SMTP_REASON_STORAGE, out);
		return false;
	}
	*storing = (struct storing){ .submit = { .call = { .box = s->c.loop->box, .done = storing_done },
						 .command = MAIL_DELIVER,
						 .body = &s->body,
						 .deliveries = storing->deliveries,
						 .n_deliveries = n },
				     .server = s };
	keel_buffer_init(&storing->sender, 0);
	ret = prepare(s, storing);
	if (!ret && mail_submit(s->c.loop->node->mail, &storing->submit) == MAIL_PENDING) {
		connection_hold(&s->c);
		return true;
	}
	storing_end(storing, ret ? ret : storing->submit.call.error, out);
	return false;
}

/* True: the answer will come. False: answered. */
static bool commit(struct smtp_server *s, struct keel_buffer *out)
{
	int ret;

	s->began = monotonic_ns();
	if (s->header.received > MESSAGE_HOPS_MAX) {
		answer(s, SMTP_REASON_LOOP, out);
		return false;
	}
	if (!s->body.spool || !s->envelope.targets.len) {
		answer(s, SMTP_REASON_STORAGE, out);
		return false;
	}
	/* a message that is all header */
	ret = s->submission && !s->header.ended ? put_body(s, NULL, 0, true) : 0;
	if (ret) {
		answer(s, reason_of(ret), out);
		return false;
	}
	return storing_start(s, out);
}

/* ---- senders and recipients ---------------------------------------------------------------------------- */

static struct lookup *lookup_new(struct smtp_server *s, void (*done)(struct mail_call *call))
{
	struct lookup *lookup = malloc(sizeof(*lookup));

	if (!lookup)
		return NULL;
	lookup->server = s;
	lookup->found.mail = s->c.loop->node->mail;
	lookup->found.rules = s->c.rules;
	lookup->found.resolve.call = (struct mail_call){ .box = s->c.loop->box, .done = done };
	lookup->found.resolve.check_quota = false;
	return lookup;
}

static void sender_answer(struct smtp_server *s, struct lookup *lookup, struct keel_buffer *out)
{
	const struct smtp_path *from = smtp_session_sender(s->session);

	smtp_session_mail(s->session,
			  lookup ? submission_sender(s->submission, from, &lookup->found.resolve) : SMTP_REASON_STORAGE,
			  out);
	free(lookup);
}

static void sender_done(struct mail_call *call)
{
	struct lookup *lookup = (struct lookup *)(void *)call;
	struct smtp_server *s = lookup->server;

	sender_answer(s, lookup, connection_answer(&s->c));
	server_resume(s);
}

/* True: the answer will come. */
static bool sender_start(struct smtp_server *s, struct keel_buffer *out)
{
	struct lookup *lookup = lookup_new(s, sender_done);

	if (lookup &&
	    submission_sender_find(lookup->found.mail, smtp_session_sender(s->session), &lookup->found.resolve)) {
		connection_hold(&s->c);
		return true;
	}
	sender_answer(s, lookup, out);
	return false;
}

static enum smtp_reason take_recipient(struct smtp_server *s, const struct recipient *found)
{
	const struct smtp_path *path = smtp_session_recipient(s->session);

	/* nobody else reaches other domains through us */
	if (found->reason == SMTP_REASON_NOT_LOCAL && s->submission && smtp_session_logged_in(s->session))
		return envelope_add_elsewhere(&s->envelope, path, &s->c.loop->node->queue);
	if (found->reason != SMTP_REASON_NONE)
		return found->reason;
	return envelope_add(&s->envelope, path, found, s->c.rules->postmaster);
}

static void recipient_answer(struct smtp_server *s, struct lookup *lookup, struct keel_buffer *out)
{
	smtp_session_rcpt(s->session, lookup ? take_recipient(s, &lookup->found) : SMTP_REASON_STORAGE, out);
	free(lookup);
}

static void recipient_done(struct mail_call *call)
{
	struct lookup *lookup = (struct lookup *)(void *)call;
	struct smtp_server *s = lookup->server;

	if (recipient_resume(&lookup->found))
		return;
	recipient_answer(s, lookup, connection_answer(&s->c));
	server_resume(s);
}

/* True: the answer will come. */
static bool recipient_start(struct smtp_server *s, struct keel_buffer *out)
{
	struct lookup *lookup = lookup_new(s, recipient_done);

	if (lookup && recipient_find(&lookup->found, smtp_session_recipient(s->session),
				     smtp_session_declared_size(s->session))) {
		connection_hold(&s->c);
		return true;
	}
	recipient_answer(s, lookup, out);
	return false;
}

/* ---- logins --------------------------------------------------------------------------------------------- */

static enum smtp_reason login_reason(int result)
{
	if (result == -EUSERS)
		return SMTP_REASON_USER_SESSIONS;
	return !result ? SMTP_REASON_NONE : result == -EACCES ? SMTP_REASON_LOGIN_FAILED : SMTP_REASON_LOGIN_LATER;
}

static void login_done(struct connection *c, int result)
{
	struct smtp_server *s = SERVER_OF(c, c);
	const enum smtp_reason reason = login_reason(result);

	login_note(&s->submission->login, c, result, smtp_reason_name(reason));
	smtp_session_login(s->session, reason, connection_answer(c));
	server_resume(s);
}

/* True: the answer will come. */
static bool login(struct smtp_server *s, struct keel_buffer *out)
{
	const int ret = login_begin(&s->submission->login, &s->c, smtp_session_user(s->session),
				    smtp_session_password(s->session), login_done);

	if (ret)
		smtp_session_login(s->session, login_reason(ret), out);
	return !ret;
}

/* ---- a connection's protocol ------------------------------------------------------------------------- */

static struct smtp_server *server_of(struct connection *c)
{
	return (struct smtp_server *)(void *)c;
}

static bool open_session(struct connection *c, bool refuse, const struct smtp_config *config, struct keel_buffer *out)
{
	struct smtp_server *s = server_of(c);

	s->session = smtp_session_new(config);
	if (!s->session)
		return false;
	envelope_init(&s->envelope);
	smtp_session_observe(s->session, server_refused, s);
	smtp_session_wire(s->session, c->ssl != NULL, c->local && c->rules->submission_plaintext);
	smtp_session_greet(s->session, refuse ? SMTP_REASON_CONNECTIONS : SMTP_REASON_NONE, out);
	return true;
}

static bool open_smtp(struct connection *c, bool refuse, struct keel_buffer *out)
{
	return open_session(c, refuse, &c->rules->smtp, out);
}

static bool open_submission(struct connection *c, bool refuse, struct keel_buffer *out)
{
	struct smtp_server *s = server_of(c);

	s->submission = submission_new();
	if (s->submission && open_session(c, refuse, &c->rules->submission, out))
		return true;
	submission_free(&s->submission);
	return false;
}

static bool open_lmtp(struct connection *c, bool refuse, struct keel_buffer *out)
{
	return open_session(c, refuse, &c->rules->lmtp, out);
}

static enum connection_verdict run_session(struct smtp_server *s, const uint8_t **at, const uint8_t *end,
					   struct keel_buffer *out)
{
	for (;;) {
		switch (smtp_session_step(s->session, at, end, out)) {
		case SMTP_EVENT_INPUT:
			return CONNECTION_READ;
		case SMTP_EVENT_WAIT:
			return CONNECTION_WAIT;
		case SMTP_EVENT_LOGIN:
			if (login(s, out))
				return CONNECTION_WAIT;
			break;
		case SMTP_EVENT_MAIL:
			if (sender_start(s, out))
				return CONNECTION_WAIT;
			break;
		case SMTP_EVENT_RCPT:
			if (recipient_start(s, out))
				return CONNECTION_WAIT;
			break;
		case SMTP_EVENT_BEGIN:
			smtp_session_begin(s->session, begin(s), out);
			break;
		case SMTP_EVENT_BODY:
			take_body(s);
			break;
		case SMTP_EVENT_COMMIT:
			if (commit(s, out))
				return CONNECTION_WAIT;
			break;
		case SMTP_EVENT_ABORT:
			forget(s);
			break;
		case SMTP_EVENT_TLS:
			return CONNECTION_TLS;
		case SMTP_EVENT_CLOSE:
			return CONNECTION_CLOSE;
		}
	}
}

static enum connection_verdict step(struct connection *c, const uint8_t **at, const uint8_t *end,
				    struct keel_buffer *out)
{
	return run_session(server_of(c), at, end, out);
}

static void secured(struct connection *c, struct keel_buffer *out)
{
	smtp_session_secured(server_of(c)->session);
}

static void expire(struct connection *c, enum connection_end why, struct keel_buffer *out)
{
	static const enum smtp_reason reasons[] = CONNECTION_END_REASONS(SMTP_REASON_);

	smtp_session_expire(server_of(c)->session, reasons[why], out);
}

static void close_session(struct connection *c)
{
	struct smtp_server *s = server_of(c);

	mail_body_close(&s->body);
	envelope_free(&s->envelope);
	smtp_session_free(&s->session);
	submission_free(&s->submission);
}

const struct connection_kind smtp_server_kind = {
	.name = "smtp",
	.size = sizeof(struct smtp_server),
	.list = LOOP_SMTP,
	.taken = &node_metric.smtp_connections,
	.sessions = &node_metric.smtp_sessions,
	.open = open_smtp,
	.step = step,
	.secured = secured,
	.expire = expire,
	.close = close_session,
};

const struct connection_kind lmtp_server_kind = {
	.name = "lmtp",
	.size = sizeof(struct smtp_server),
	.list = LOOP_SMTP,
	.taken = &node_metric.lmtp_connections,
	.sessions = &node_metric.lmtp_sessions,
	.open = open_lmtp,
	.step = step,
	.secured = secured,
	.expire = expire,
	.close = close_session,
};

const struct connection_kind submission_server_kind = {
	.name = "submission",
	.size = sizeof(struct smtp_server),
	.list = LOOP_SMTP,
	.secret = true,
	.taken = &node_metric.submission_connections,
	.sessions = &node_metric.submission_sessions,
	.open = open_submission,
	.step = step,
	.secured = secured,
	.expire = expire,
	.close = close_session,
};
