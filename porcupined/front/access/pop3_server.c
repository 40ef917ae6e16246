// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/access/pop3_server.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "porcupined/front/access/imap/removal.h"
#include "porcupined/front/access/imap/turn.h"
#include "porcupined/front/access/login.h"
#include "porcupined/front/net/clients.h"
#include "porcupined/front/net/flag.h"
#include "porcupined/front/net/plaintext.h"
#include "porcupined/mail/mail.h"
#include "porcupined/message/message.h"
#include "porcupined/node/metrics.h"
#include "porcupined/node/pop3_junk.h"
#include "porcupined/protocol/pop3/pop3.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/container.h"
#include "tools/lib/keel/log.h"

#define SLICE (64u << 10) /* octets of a message that become output at a time */

struct pop3_server {
	struct connection c;
	struct pop3_session *session;
	/* the maildrop */
	struct user_login login;
	struct store_message *messages;
	struct pop3_message *shown;
	struct keel_buffer uidls; /* shown points into it */
	size_t n;
	struct mail_lock lock;
	bool good;                  /* logged in */
	struct store_mailbox *junk; /* allocated during a login that asks for it */
	struct turn turn;
	/* RETR or TOP */
	struct mail_read read;
	const uint8_t *chunk; /* of the reader, what is not yet output */
	size_t chunk_left;
	uint64_t sent;
	bool begun; /* the fields in front have been output */
	bool whole; /* RETR: counts as retrieved */
	/* the login lists, QUIT deletes */
	union {
		struct mail_list list;
		struct mail_submit expunge;
	};
	size_t deletes; /* QUIT has moved so many to the front of messages */
	size_t updated; /* of these, submitted */
};

static struct pop3_server *server_of(struct connection *c)
{
	return (struct pop3_server *)(void *)c;
}

static void count_refusals(struct pop3_server *p)
{
	enum pop3_reason reason;

	while ((reason = pop3_session_refused(p->session)) != POP3_REASON_NONE) {
		keel_count(&node_metric.pop3_refused[reason]);
		if (reason == POP3_REASON_TLS_REQUIRED)
			plaintext_refusal_log(&p->c, "pop3.plaintext_on_loopback");
	}
}

/* Ends a wait that has been answered. */
static void server_resume(struct pop3_server *p)
{
	if (connection_drop(&p->c)) {
		count_refusals(p);
		connection_resume(&p->c);
	}
}

static void let_go(struct pop3_server *p)
{
	mail_unlock(&p->lock);
}

/* ---- login ------------------------------------------------------------------------------------------- */

static int maildrop_show(struct pop3_server *p)
{
	const char *uidl = (const char *)p->uidls.data;

	p->messages = p->list.messages;
	p->n = p->list.n;
	p->shown = calloc(p->n + 1, sizeof(*p->shown));
	if (!p->shown)
		return -ENOMEM;
	for (size_t i = 0; i < p->n; i++, uidl += strlen(uidl) + 1) {
		p->shown[i].uidl = *uidl ? uidl : NULL;
		p->shown[i].size = p->messages[i].size;
		p->shown[i].utf8 = p->messages[i].flags & NODE_FLAG_UTF8;
		memcpy(p->shown[i].id, p->messages[i].id.octet, sizeof(p->shown[i].id));
	}
	return turn_init(&p->turn, &p->c, &p->login.account.id);
}

static enum pop3_reason login_reason(ssize_t result)
{
	switch (result) {
	case 0:
		return POP3_REASON_NONE;
	case -EACCES:
		return POP3_REASON_LOGIN_FAILED;
	case -EBUSY:
		return POP3_REASON_IN_USE;
	case -EPERM:
		return POP3_REASON_TOO_MANY_FAILURES;
	case -EKEYREJECTED:
		return POP3_REASON_BAD_TOKEN;
	case -EKEYEXPIRED:
		return POP3_REASON_NEEDS_APP_PASSWORD;
	case -ENOKEY:
		return POP3_REASON_OTHER_IDENTITY;
	case -EUSERS:
		return POP3_REASON_USER_SESSIONS;
	default:
		return POP3_REASON_TRY_AGAIN;
	}
}

static void login_done(struct pop3_server *p, int result)
{
	struct keel_buffer *out = connection_answer(&p->c);
	const enum pop3_reason reason = login_reason(result);

	if (result)
		let_go(p);
	user_login_note(&p->c, result, pop3_reason_name(reason));
	if (reason == POP3_REASON_NONE) {
		p->good = true;
		user_junk_review(&p->c, p->junk);
	} else {
		free(keel_take(p->messages));
		free(keel_take(p->shown));
		keel_buffer_free(&p->uidls);
		p->n = 0;
	}
	free(keel_take(p->junk));
	pop3_session_login(p->session, reason, p->shown, p->n, out);
	server_resume(p);
}

static void maildrop_listed(struct mail_call *call)
{
	struct pop3_server *p = KEEL_CONTAINER_OF(call, struct pop3_server, list.call);

	login_done(p, call->error ? call->error : maildrop_show(p));
}

static void maildrop_list(struct pop3_server *p, struct store_id mailbox)
{
	p->list = (struct mail_list){ .call = { .box = p->c.loop->box, .done = maildrop_listed },
				      .kind = MAIL_LIST_MESSAGES,
				      .account = &p->login.account,
				      .mailbox = mailbox,
				      .uidls = &p->uidls };
	if (mail_list(p->c.loop->node->mail, &p->list) != MAIL_PENDING)
		maildrop_listed(&p->list.call);
}

static void maildrop_locked(struct mail_call *call)
{
	struct pop3_server *p = KEEL_CONTAINER_OF(call, struct pop3_server, lock.call);

	if (call->error)
		login_done(p, call->error);
	else
		maildrop_list(p, p->login.account.id);
}

/* Without the mailbox, the maildrop is empty. */
static void junk_found(struct mail_call *call)
{
	struct pop3_server *p = KEEL_CONTAINER_OF(call, struct pop3_server, list.call);

	p->list.n = 0;
	if (!call->error && *p->junk->name)
		maildrop_list(p, p->junk->id);
	else
		maildrop_listed(call);
}

/* It takes no lock, since a client polls both of the account's maildrops at once. */
static void junk_open(struct pop3_server *p)
{
	p->list = (struct mail_list){ .call = { .box = p->c.loop->box, .done = junk_found },
				      .kind = MAIL_LIST_MAILBOXES,
				      .account = &p->login.account,
				      .each_mailbox = pop3_junk_find,
				      .arg = p->junk };
	if (mail_list(p->c.loop->node->mail, &p->list) != MAIL_PENDING)
		junk_found(&p->list.call);
}

static void login_checked(struct connection *c, int result)
{
	struct pop3_server *p = server_of(c);

	if (result) {
		login_done(p, result);
		return;
	}
	if (p->junk) {
		junk_open(p);
		return;
	}
	p->lock = (struct mail_lock){ .call = { .box = c->loop->box, .done = maildrop_locked },
				      .account = &p->login.account };
	if (mail_lock(c->loop->node->mail, &p->lock) != MAIL_PENDING)
		maildrop_locked(&p->lock.call);
}

/* Whether the login name asks for the Junk mailbox. */
static bool pop3_junk_is_requested(const struct connection *c, const struct keel_sasl *credentials)
{
	char name[STORE_ADDRESS_MAX];
	const char *detail;

	rules_login_name(c->rules, *credentials->identity ? credentials->identity : credentials->user, true, name);
	detail = strchr(name, '+');
	return detail && !strncmp(detail, POP3_JUNK_DETAIL "@", strlen(POP3_JUNK_DETAIL "@"));
}

/* True: the answer will come. */
static bool login(struct pop3_server *p, struct keel_buffer *out)
{
	const struct keel_sasl *credentials = pop3_session_credentials(p->session);
	const bool wants_junk = pop3_junk_is_requested(&p->c, credentials);
	int ret;

	p->junk = wants_junk ? calloc(1, sizeof(*p->junk)) : NULL;
	ret = wants_junk && !p->junk ? -ENOMEM : user_login_begin(&p->login, &p->c, credentials, login_checked);
	if (!ret)
		return true;
	free(keel_take(p->junk));
	pop3_session_login(p->session, login_reason(ret), NULL, 0, out);
	return false;
}

/* ---- sending a message ---------------------------------------------------------------------------------- */

static void end_message(struct pop3_server *p, enum pop3_reason reason, struct keel_buffer *out)
{
	if (reason == POP3_REASON_NONE && p->whole) {
		keel_count(&node_metric.retrieved);
		keel_count_by(&node_metric.retrieved_octets, p->sent);
	}
	mail_read_close(&p->read);
	p->chunk_left = 0;
	pop3_session_content_end(p->session, reason, out);
}

static enum pop3_reason read_reason(ssize_t error)
{
	return error == -EBADMSG || error == -ENOENT ? POP3_REASON_STORAGE : POP3_REASON_TRY_AGAIN;
}

/* What the reader gave: the next chunk, the end, or an error. False: the message is over. */
static bool take_chunk(struct pop3_server *p, struct keel_buffer *out)
{
	const size_t n = p->read.len;

	if (p->read.call.error) {
		end_message(p, read_reason(p->read.call.error), out);
		return false;
	}
	p->chunk = p->read.data;
	p->chunk_left = n;
	if (!p->begun) {
		struct keel_buffer *lines = &p->c.loop->clients->scratch;

		/* only now: until the first octets are known to be good, the answer can still be -ERR */
		p->begun = true;
		keel_buffer_clear(lines);
		message_front_append(lines, p->read.return_path, p->read.delivered_to);
		if (lines->failed) {
			end_message(p, POP3_REASON_TRY_AGAIN, out);
			return false;
		}
		p->sent += lines->len;
		if (!pop3_session_content(p->session, lines->data, lines->len, out)) {
			end_message(p, POP3_REASON_NONE, out);
			return false;
		}
	}
	if (!n)
		end_message(p, POP3_REASON_NONE, out);
	return n;
}

static void read_done(struct mail_call *call)
{
	struct pop3_server *p = KEEL_CONTAINER_OF(call, struct pop3_server, read.call);
	struct keel_buffer *out = connection_answer(&p->c);

	if (call->op == MAIL_OP_READ_NEXT)
		take_chunk(p, out);
	else if (call->error)
		pop3_session_content_end(p->session, read_reason(call->error), out);
	server_resume(p);
}

/* Outputs some of the message. READ: it is over, go on; FLUSH: there is more; WAIT: a read is pending. */
static enum connection_verdict pump(struct pop3_server *p, struct keel_buffer *out)
{
	size_t n;

	if (!p->chunk_left) {
		if (mail_read_next(&p->read) == MAIL_PENDING) {
			connection_hold(&p->c);
			return CONNECTION_WAIT;
		}
		if (!take_chunk(p, out))
			return CONNECTION_READ;
	}
	n = p->chunk_left < SLICE ? p->chunk_left : SLICE;
	p->sent += n;
	p->chunk_left -= n;
	if (!pop3_session_content(p->session, p->chunk, n, out)) {
		end_message(p, POP3_REASON_NONE, out);
		return CONNECTION_READ;
	}
	p->chunk += n;
	return out->len < SLICE ? pump(p, out) : CONNECTION_FLUSH;
}

/* True: the message is still being opened. */
static bool begin_message(struct pop3_server *p, struct keel_buffer *out)
{
	int64_t top;
	const size_t index = pop3_session_index(p->session, &top);

	p->whole = top < 0;
	p->begun = false;
	p->sent = 0;
	p->chunk_left = 0;
	p->read = (struct mail_read){ .call = { .box = p->c.loop->box, .done = read_done },
				      .account = &p->login.account,
				      .mailbox = p->messages[index].mailbox,
				      .lsn = p->messages[index].lsn,
				      .extent.kind = top ? MESSAGE_EXTENT_WHOLE : MESSAGE_EXTENT_HEADER };
	if (mail_read_open(p->c.loop->node->mail, &p->read) == MAIL_PENDING) {
		connection_hold(&p->c);
		return true;
	}
	if (p->read.call.error)
		pop3_session_content_end(p->session, read_reason(p->read.call.error), out);
	return false;
}

/* ---- deleting --------------------------------------------------------------------------------------------- */

static void update_answer(struct pop3_server *p, struct keel_buffer *out)
{
	const int error = p->expunge.call.error;
	enum pop3_reason reason = POP3_REASON_NONE;

	if (!error) {
		keel_count_by(&node_metric.deleted, p->deletes);
	} else if (error == -EACCES) {
		/* The core has revoked the login, and its notice is still on the way. */
		reason = POP3_REASON_REVOKED;
	} else {
		reason = POP3_REASON_NOT_DELETED;
		keel_log(KEEL_LOG_WARNING, "messages not deleted", "user", p->login.user, "why", strerror(-error),
			 NULL);
	}
	/* first the lock: who reads +OK may log in at once */
	let_go(p);
	pop3_session_updated(p->session, reason, out);
}

/* Submits the deletes that are left, one command at a time, until one fails. True: a command is pending. */
static bool delete_some(struct pop3_server *p)
{
	while (!p->expunge.call.error && p->updated < p->deletes) {
		const size_t left = p->deletes - p->updated;

		p->expunge.messages = p->messages + p->updated;
		p->expunge.n_messages = left < MAIL_MESSAGES_MAX ? left : MAIL_MESSAGES_MAX;
		p->updated += p->expunge.n_messages;
		if (removal_start(&p->c, &p->expunge) == MAIL_PENDING)
			return true;
	}
	return false;
}

static void delete_done(struct mail_call *call)
{
	struct pop3_server *p = KEEL_CONTAINER_OF(call, struct pop3_server, expunge.call);

	if (delete_some(p))
		return;
	update_answer(p, connection_answer(&p->c));
	server_resume(p);
}

/* True: the answer will come. */
static bool update(struct pop3_server *p, struct keel_buffer *out)
{
	for (size_t i = 0; i < p->n; i++)
		if (pop3_session_deleted(p->session, i))
			p->messages[p->deletes++] = p->messages[i];
	p->expunge = (struct mail_submit){ .call = { .box = p->c.loop->box, .done = delete_done },
					   .command = MAIL_EXPUNGE,
					   .account = &p->login.account };
	if (delete_some(p)) {
		connection_hold(&p->c);
		return true;
	}
	update_answer(p, out);
	return false;
}

/* ---- a connection's protocol -------------------------------------------------------------------------- */

static bool open_session(struct connection *c, bool refuse, struct keel_buffer *out)
{
	struct pop3_server *p = server_of(c);

	p->session = pop3_session_new(&c->rules->pop3);
	if (!p->session)
		return false;
	pop3_session_greet(p->session, c->ssl != NULL, c->local && c->rules->settings.pop3_plaintext,
			   refuse ? POP3_REASON_CONNECTIONS : POP3_REASON_NONE, out);
	return true;
}

static enum connection_verdict run_session(struct pop3_server *p, const uint8_t **at, const uint8_t *end,
					   struct keel_buffer *out)
{
	for (;;) {
		if (p->read.reader) {
			const enum connection_verdict verdict = pump(p, out);

			if (verdict != CONNECTION_READ)
				return verdict;
			if (out->len >= SLICE)
				return CONNECTION_FLUSH;
		}
		switch (pop3_session_step(p->session, at, end, out)) {
		case POP3_EVENT_INPUT:
			return CONNECTION_READ;
		case POP3_EVENT_WAIT:
			return CONNECTION_WAIT;
		case POP3_EVENT_LOGIN:
			if (login(p, out))
				return CONNECTION_WAIT;
			break;
		case POP3_EVENT_RETR:
			if (begin_message(p, out))
				return CONNECTION_WAIT;
			break;
		case POP3_EVENT_UPDATE:
			if (update(p, out))
				return CONNECTION_WAIT;
			break;
		case POP3_EVENT_OUTPUT:
			return CONNECTION_FLUSH;
		case POP3_EVENT_TLS:
			return CONNECTION_TLS;
		case POP3_EVENT_CLOSE:
			return CONNECTION_CLOSE;
		}
	}
}

static enum connection_verdict step(struct connection *c, const uint8_t **at, const uint8_t *end,
				    struct keel_buffer *out)
{
	struct pop3_server *p = server_of(c);
	enum connection_verdict verdict;

	/* A client that reads as fast as the loop sends would otherwise keep it. */
	if (!turn_begin(&p->turn))
		return CONNECTION_WAIT;
	verdict = run_session(p, at, end, out);
	turn_end(&p->turn, out->len);
	count_refusals(p);
	return verdict;
}

static void secured(struct connection *c, struct keel_buffer *out)
{
	pop3_session_secured(server_of(c)->session);
}

static void expire(struct connection *c, enum connection_end why, struct keel_buffer *out)
{
	static const enum pop3_reason reasons[] = CONNECTION_END_REASONS(POP3_REASON_);

	mail_read_close(&server_of(c)->read);
	pop3_session_expire(server_of(c)->session, reasons[why], out);
}

static void close_session(struct connection *c)
{
	struct pop3_server *p = server_of(c);

	let_go(p);
	turn_exit(&p->turn);
	mail_read_close(&p->read);
	free(p->messages);
	pop3_session_free(&p->session);
	free(p->shown);
	keel_buffer_free(&p->uidls);
}

const struct connection_kind pop3_server_kind = {
	.name = "pop3",
	.size = sizeof(struct pop3_server),
	.list = LOOP_POP3,
	.secret = true,
	.taken = &node_metric.pop3_connections,
	.sessions = &node_metric.pop3_sessions,
	.open = open_session,
	.step = step,
	.secured = secured,
	.expire = expire,
	.close = close_session,
};
