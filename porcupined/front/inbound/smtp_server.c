// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/inbound/reception.h"
#include "porcupined/front/inbound/smtp_state.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "porcupined/front/delivery/recipient.h"
#include "porcupined/front/inbound/incoming.h"
#include "porcupined/front/inbound/lookup.h"
#include "porcupined/front/inbound/smtp_trace.h"
#include "porcupined/front/inbound/submission/submission.h"
#include "porcupined/front/net/clients.h"
#include "porcupined/front/net/plaintext.h"
#include "porcupined/mail/mail.h"
#include "porcupined/node/metrics.h"
#include "porcupined/protocol/smtp/smtp.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/container.h"
#include "tools/lib/keel/log.h"

#define SCRIPTED_MAX 256 /* accounts with a script, after which a message takes no further one */

static const char *server_user(const struct smtp_server *s)
{
	return *s->user ? s->user : NULL;
}

static const char *server_account(const struct smtp_server *s)
{
	return smtp_session_logged_in(s->session) ? s->submission->login.account.address : NULL;
}

/* Every refusal of a session passes here. */
static void server_refused(void *arg, const struct smtp_refusal *refusal)
{
	struct smtp_server *s = arg;

	keel_count(&node_metric.smtp_refused[refusal->reason]);
	reception_note_refusal(s, refusal);
	if (refusal->reason == SMTP_REASON_LOGIN_NEEDS_TLS ||
	    (refusal->reason == SMTP_REASON_LOGIN_FIRST && !s->c.ssl &&
	     !plaintext_is_allowed(&s->c, s->c.rules->settings.submission_plaintext)))
		plaintext_refusal_log(&s->c, "submission.plaintext_on_loopback");
	/* The connection traces its own limits, and the end of an idle session refuses no mail. */
	if (refusal->reason != SMTP_REASON_CONNECTIONS &&
	    (refusal->sender || (refusal->reason != SMTP_REASON_TIMEOUT && refusal->reason != SMTP_REASON_SHUTDOWN)))
		smtp_trace_refusal(&s->c, server_user(s), server_account(s), s->incoming, refusal);
}

void smtp_server_resume(struct smtp_server *s)
{
	if (connection_drop(&s->c))
		connection_resume(&s->c);
}

/* ---- messages ---- */

static void message_answer(struct smtp_server *s, struct keel_buffer *out)
{
	incoming_finish(s->incoming, out);
	incoming_free(&s->incoming);
}

static void message_stored(struct incoming *in)
{
	struct smtp_server *s = KEEL_CONTAINER_OF(in->c, struct smtp_server, c);

	message_answer(s, connection_answer(&s->c));
	smtp_server_resume(s);
}

/* True: the answer will come. */
static bool message_commit(struct smtp_server *s, struct keel_buffer *out)
{
	const bool pending = incoming_commit(s->incoming, message_stored);

	if (pending)
		connection_hold(&s->c);
	else
		message_answer(s, out);
	return pending;
}

/* ---- recipients ---------------------------------------------------------------------------- */

static bool targets_have_script(const struct mail_targets *targets)
{
	size_t n;
	const struct mail_target *rows = mail_targets_get(targets, &n);

	while (n && !(rows[n - 1].flags & STORE_ACCOUNT_SCRIPTED))
		n--;
	return n;
}

static enum smtp_reason take_recipient(struct smtp_server *s, const struct recipient *found)
{
	struct envelope *envelope = &s->incoming->envelope;
	enum smtp_reason reason;

	if (envelope->scripted >= SCRIPTED_MAX && found->reason == SMTP_REASON_NONE &&
	    targets_have_script(&found->targets))
		return SMTP_REASON_TOO_MANY_RECIPIENTS;
	/* Other clients reach other domains only through aliases. */
	reason = recipient_take(found, smtp_session_recipient(s->session),
				s->trusted || smtp_session_logged_in(s->session), smtp_session_dsn(s->session),
				envelope);
	/* The address may exist in the store or the cluster that this node lacks (RFC 5321 4.2.1). */
	if (s->incoming->c->loop->node->empty &&
	    (reason == SMTP_REASON_NOT_LOCAL || reason == SMTP_REASON_NO_SUCH_USER))
		return SMTP_REASON_EMPTY_NODE;
	return reason;
}

static void recipient_answer(struct smtp_server *s, struct keel_buffer *out)
{
	struct lookup *lookup = lookup_queue_take(&s->lookups, smtp_session_command(s->session));

	s->answered = lookup ? &lookup->found : NULL;
	smtp_session_rcpt(s->session, lookup && s->incoming ? take_recipient(s, &lookup->found) : SMTP_REASON_STORAGE,
			  out);
	s->answered = NULL;
	lookup_free(lookup);
	/* A transaction without a recipient ends without SMTP_EVENT_ABORT. */
	if (s->incoming && !s->incoming->envelope.recipients)
		incoming_free(&s->incoming);
}

/* True: the next hop decides. The site's own senders get a bounce instead, and can send while that server is down. */
static bool recipient_verify(struct smtp_server *s)
{
	if (!s->c.rules->settings.verify_routed || s->submission || !s->incoming)
		return false;
	return lookup_queue_verify(&s->lookups, &s->c, smtp_session_command(s->session));
}

static void recipient_done(struct lookup_queue *lookups)
{
	struct smtp_server *s = KEEL_CONTAINER_OF(lookups, struct smtp_server, lookups);

	if (recipient_verify(s))
		return;
	recipient_answer(s, connection_answer(&s->c));
	smtp_server_resume(s);
}

/* True: the answer will come. */
static bool recipient_start(struct smtp_server *s, const uint8_t *at, const uint8_t *end, struct keel_buffer *out)
{
	struct lookup_origin origin = { &s->c, s->session, NULL, *s->user, { .at = at, .end = end } };

	if (!s->incoming)
		s->incoming = incoming_new(&s->c, s->session, s->submission, server_user(s));
	if (s->incoming)
		origin.sender = (const char *)s->incoming->sender.data;
	if (smtp_session_logged_in(s->session))
		origin.account = s->submission->login.account.address;
	origin.is_trusted = s->trusted || origin.from_program;
	s->lookups.done = recipient_done;
	if (s->incoming && lookup_queue_start(&s->lookups, &origin)) {
		connection_hold(&s->c);
		return true;
	}
	if (recipient_verify(s)) {
		connection_hold(&s->c);
		return true;
	}
	recipient_answer(s, out);
	return false;
}

/* ---- a connection's protocol ------------------------------------------------------------------------- */

static struct smtp_server *server_of(struct connection *c)
{
	return (struct smtp_server *)(void *)c;
}

bool smtp_server_open(struct connection *c, bool refuse, const struct smtp_config *config, struct keel_buffer *out)
{
	struct smtp_server *s = server_of(c);

	s->session = smtp_session_new(config);
	if (!s->session)
		return false;
	smtp_session_observe(s->session, server_refused, s);
	smtp_session_wire(s->session, c->ssl != NULL, plaintext_is_allowed(c, c->rules->settings.submission_plaintext));
	smtp_session_greet(s->session, refuse ? SMTP_REASON_CONNECTIONS : SMTP_REASON_NONE, out);
	return true;
}

bool smtp_server_open_submitting(struct connection *c, bool refuse, const struct smtp_config *config,
				 bool trusted_author, struct keel_buffer *out)
{
	struct smtp_server *s = server_of(c);

	s->submission = submission_new();
	s->trusted = !config->submission;
	if (s->submission)
		s->submission->trusted_author = trusted_author;
	if (s->submission && smtp_server_open(c, refuse, config, out))
		return true;
	submission_free(&s->submission);
	return false;
}

static enum connection_verdict run_session(struct smtp_server *s, const uint8_t **at, const uint8_t *end,
					   struct keel_buffer *out)
{
	for (;;) {
		switch (smtp_session_step(s->session, at, end, out)) {
		case SMTP_EVENT_INPUT:
			if (s->lookups.first)
				lookup_queue_clear(&s->lookups);
			return CONNECTION_READ;
		case SMTP_EVENT_WAIT:
			return CONNECTION_WAIT;
		case SMTP_EVENT_LOGIN:
			if (s->submission->ops->login(s, out))
				return CONNECTION_WAIT;
			break;
		case SMTP_EVENT_MAIL:
			if (s->submission->ops->sender(s, out))
				return CONNECTION_WAIT;
			break;
		case SMTP_EVENT_RCPT:
			if (recipient_start(s, *at, end, out))
				return CONNECTION_WAIT;
			break;
		case SMTP_EVENT_BEGIN:
			smtp_session_begin(s->session, incoming_begin(s->incoming), out);
			break;
		case SMTP_EVENT_BODY:
			incoming_write(s->incoming);
			break;
		case SMTP_EVENT_COMMIT:
			if (message_commit(s, out))
				return CONNECTION_WAIT;
			break;
		case SMTP_EVENT_ABORT:
			incoming_free(&s->incoming);
			break;
		case SMTP_EVENT_TLS:
			return CONNECTION_TLS;
		case SMTP_EVENT_CLOSE:
			return CONNECTION_CLOSE;
		}
	}
}

enum connection_verdict smtp_server_step(struct connection *c, const uint8_t **at, const uint8_t *end,
					 struct keel_buffer *out)
{
	return run_session(server_of(c), at, end, out);
}

void smtp_server_secured(struct connection *c, struct keel_buffer *out)
{
	smtp_session_secured(server_of(c)->session);
}

void smtp_server_expire(struct connection *c, enum connection_end why, struct keel_buffer *out)
{
	static const enum smtp_reason reasons[] = CONNECTION_END_REASONS(SMTP_REASON_);

	smtp_session_expire(server_of(c)->session, reasons[why], out);
}

void smtp_server_close(struct connection *c)
{
	struct smtp_server *s = server_of(c);

	lookup_queue_clear(&s->lookups);
	incoming_free(&s->incoming);
	smtp_session_free(&s->session);
	submission_free(&s->submission);
}
