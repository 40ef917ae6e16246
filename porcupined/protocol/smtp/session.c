// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/protocol/smtp/session.h"

#include "tools/lib/keel/credential.h"

struct smtp_session *smtp_session_new(const struct smtp_config *config)
{
	struct keel_buffer memory;
	struct smtp_session *s;

	keel_buffer_init(&memory, sizeof(*s));
	if (keel_buffer_reserve(&memory, sizeof(*s)))
		return NULL;
	s = (struct smtp_session *)(void *)memory.data;
	*s = (struct smtp_session){ .self = memory, .config = config };
	keel_buffer_init(&s->line, config->token_challenge ? KEEL_SASL_LINE_MAX : SMTP_COMMAND_LINE);
	smtp_session_reset(s);
	return s;
}

void smtp_session_free(struct smtp_session **s)
{
	struct keel_buffer memory;

	if (!*s)
		return;
	keel_buffer_wipe(&(*s)->line);
	smtp_forget_login(*s);
	keel_buffer_free(&(*s)->peer);
	keel_buffer_free(&(*s)->sender_text);
	keel_buffer_free(&(*s)->recipient_text);
	keel_buffer_free(&(*s)->envid);
	keel_buffer_free(&(*s)->orcpt);
	memory = (*s)->self;
	keel_buffer_free(&memory);
	*s = NULL;
}

size_t smtp_session_memory(const struct smtp_session *s)
{
	return s->self.cap + s->line.cap + s->login.cap + s->peer.cap + s->sender_text.cap + s->recipient_text.cap +
	       s->envid.cap + s->orcpt.cap;
}

/* The transaction is over and the glue knows. */
static void end_transaction(struct smtp_session *s)
{
	s->in_mail = s->tried_rcpt = s->begun = s->chunked = s->smtputf8 = false;
	s->accepted = 0;
	s->declared_size = 0;
	s->sender = s->recipient = (struct smtp_path){ .local = "", .domain = "" };
	keel_buffer_free(&s->sender_text);
	keel_buffer_free(&s->recipient_text);
	s->dsn = (struct smtp_dsn){ 0 };
	keel_buffer_free(&s->envid);
	keel_buffer_free(&s->orcpt);
}

void smtp_session_reset(struct smtp_session *s)
{
	if (s->accepted)
		s->abort = true;
	end_transaction(s);
}

static enum smtp_event skip_line(struct smtp_session *s, const uint8_t **at, const uint8_t *end)
{
	while (*at < end) {
		const uint8_t octet = *(*at)++;

		if (octet == '\n' && (s->skip_cr || !s->config->require_crlf)) {
			s->line_state = SMTP_LINE_GOOD;
			break;
		}
		s->skip_cr = octet == '\r';
	}
	return SMTP_EVENT_INPUT;
}

/* Refuses the line at once; what remains of it is skipped. */
static enum smtp_event bad_line(struct smtp_session *s, enum smtp_reason reason, uint8_t octet, struct keel_buffer *out)
{
	keel_buffer_wipe(&s->line);
	smtp_forget_login(s);
	s->mode = SMTP_MODE_COMMAND;
	s->line_state = SMTP_LINE_SKIP;
	s->skip_cr = octet == '\r';
	smtp_error(s, reason, out);
	return SMTP_EVENT_INPUT;
}

static enum smtp_event take(struct smtp_session *s, const uint8_t *line, size_t len, struct keel_buffer *out)
{
	return s->mode == SMTP_MODE_AUTH ? smtp_auth_answer(s, line, len, out) : smtp_command(s, line, len, out);
}

static bool line_has_token(const struct smtp_session *s)
{
	if (s->mode == SMTP_MODE_AUTH)
		return keel_sasl_has_token(&s->sasl);
	if (!s->config->token_challenge || s->logged_in)
		return false;
	return keel_sasl_command_has_token("AUTH", s->line.data, s->line.len);
}

/* A line that came in pieces, or that is wrong. */
static enum smtp_event collect_line(struct smtp_session *s, const uint8_t **at, const uint8_t *end,
				    struct keel_buffer *out)
{
	const bool extended = s->line.len >= SMTP_COMMAND_LINE - 2 && line_has_token(s);
	const size_t limit = extended ? KEEL_SASL_LINE_MAX : SMTP_COMMAND_LINE;

	/* all of it at once where passwords come: memory that grows would leave pieces of them behind */
	if (s->config->submission && keel_buffer_reserve_secret(&s->line, limit - s->line.len)) {
		smtp_refuse(s, SMTP_REASON_NO_MEMORY, out);
		return SMTP_EVENT_INPUT;
	}
	while (*at < end) {
		const uint8_t octet = *(*at)++;
		const bool after_cr = s->line.len && s->line.data[s->line.len - 1] == '\r';

		if (s->config->require_crlf && after_cr != (octet == '\n'))
			return bad_line(s, SMTP_REASON_BARE_COMMAND, octet, out);
		if (octet == '\n') {
			const uint8_t *line = s->line.len ? s->line.data : (const uint8_t *)"";
			size_t len = s->line.len;
			enum smtp_event event;

			while (len && line[len - 1] == '\r')
				len--;
			event = take(s, line, len, out);
			keel_buffer_wipe(&s->line);
			return event;
		}
		/* two octets less than the limit, for CRLF */
		if (s->line.len > limit - 2 || (s->line.len == limit - 2 && octet != '\r'))
			return bad_line(s, SMTP_REASON_LINE_TOO_LONG, octet, out);
		if (keel_buffer_putc(&s->line, octet)) {
			smtp_refuse(s, SMTP_REASON_NO_MEMORY, out);
			return SMTP_EVENT_INPUT;
		}
		/* The next call raises the limit. */
		if (s->line.len == limit - 2 && line_has_token(s))
			break;
	}
	return SMTP_EVENT_INPUT;
}

static enum smtp_event take_line(struct smtp_session *s, const uint8_t **at, const uint8_t *end,
				 struct keel_buffer *out)
{
	const uint8_t *line = *at, *lf;

	if (s->line_state == SMTP_LINE_SKIP)
		return skip_line(s, at, end);
	/* nearly always a whole line lies in the input: no copy */
	lf = s->line.len ? NULL : memchr(line, '\n', (size_t)(end - line));
	if (!lf || lf == line || lf[-1] != '\r' || lf + 1 - line > SMTP_COMMAND_LINE ||
	    memchr(line, '\r', (size_t)(lf - 1 - line)))
		return collect_line(s, at, end, out);
	*at = lf + 1;
	return take(s, line, (size_t)(lf - 1 - line), out);
}

enum smtp_event smtp_session_step(struct smtp_session *s, const uint8_t **at, const uint8_t *end,
				  struct keel_buffer *out)
{
	for (;;) {
		enum smtp_event event = SMTP_EVENT_INPUT;

		/* a reply that does not fit is a reply the client would never get */
		if (out->failed) {
			if (s->mode == SMTP_MODE_COMMIT)
				end_transaction(s);
			s->mode = SMTP_MODE_CLOSE;
		}
		if (s->mode == SMTP_MODE_CLOSE) {
			smtp_session_reset(s);
			smtp_forget_login(s);
		}
		if (s->discard || s->mode == SMTP_MODE_CLOSE)
			*at = end;
		if (s->abort) {
			s->abort = false;
			return SMTP_EVENT_ABORT;
		}
		switch ((enum smtp_mode)s->mode) {
		case SMTP_MODE_CLOSE:
			return SMTP_EVENT_CLOSE;
		case SMTP_MODE_TLS:
			return SMTP_EVENT_TLS;
		case SMTP_MODE_LOGIN:
		case SMTP_MODE_MAIL:
		case SMTP_MODE_RCPT:
		case SMTP_MODE_BEGIN:
		case SMTP_MODE_COMMIT:
			return SMTP_EVENT_WAIT;
		case SMTP_MODE_COMMAND:
		case SMTP_MODE_AUTH:
			if (*at == end)
				return SMTP_EVENT_INPUT;
			event = take_line(s, at, end, out);
			break;
		case SMTP_MODE_DATA:
		case SMTP_MODE_BDAT:
			if (*at == end && !(s->mode == SMTP_MODE_BDAT && s->chunk_left == 0))
				return SMTP_EVENT_INPUT;
			event = smtp_receive(s, at, end, out);
			break;
		}
		if (event != SMTP_EVENT_INPUT)
			return event;
	}
}

void smtp_session_wire(struct smtp_session *s, bool secure, bool plaintext)
{
	s->secure = secure;
	s->plaintext = plaintext;
}

/* Ends the wait for an answer. The refusal comes first, because the mode tells which address it is about. */
static bool answer_accepts(struct smtp_session *s, enum smtp_reason refuse, struct keel_buffer *out)
{
	if (refuse != SMTP_REASON_NONE)
		smtp_refuse(s, refuse, out);
	if (s->mode != SMTP_MODE_CLOSE)
		s->mode = SMTP_MODE_COMMAND;
	return refuse == SMTP_REASON_NONE;
}

void smtp_session_mail(struct smtp_session *s, enum smtp_reason refuse, struct keel_buffer *out)
{
	if (s->mode != SMTP_MODE_MAIL)
		return;
	if (!answer_accepts(s, refuse, out)) {
		smtp_session_reset(s);
		return;
	}
	s->in_mail = true;
	smtp_reply(out, "250 2.1.0 Sender OK");
}

void smtp_session_rcpt(struct smtp_session *s, enum smtp_reason refuse, struct keel_buffer *out)
{
	if (s->mode != SMTP_MODE_RCPT)
		return;
	if (!answer_accepts(s, refuse, out))
		return;
	s->accepted++;
	s->commands--; /* it counted itself; a message may have more recipients than a session idle commands */
	smtp_reply(out, "250 2.1.5 Recipient OK");
}

void smtp_session_begin(struct smtp_session *s, enum smtp_reason refuse, struct keel_buffer *out)
{
	if (s->mode != SMTP_MODE_BEGIN)
		return;
	if (s->chunked) {
		s->begun = refuse == SMTP_REASON_NONE;
		s->failed = (uint8_t)refuse;
		s->mode = SMTP_MODE_BDAT;
	} else if (!answer_accepts(s, refuse, out)) {
		smtp_session_reset(s);
	} else {
		s->begun = true;
		s->mode = SMTP_MODE_DATA;
		smtp_reply(out, "354 End data with <CRLF>.<CRLF>");
	}
}

void smtp_session_commit(struct smtp_session *s, const enum smtp_reason *reasons, size_t n, const char *id,
			 struct keel_buffer *out)
{
	smtp_session_commit_replies(s, reasons, NULL, n, id, out);
}

void smtp_session_commit_replies(struct smtp_session *s, const enum smtp_reason *reasons, const char *const *replies,
				 size_t n, const char *id, struct keel_buffer *out)
{
	const unsigned count = s->config->protocol == SMTP_PROTOCOL_LMTP ? s->accepted : 1;
	bool stored = false;

	if (s->mode != SMTP_MODE_COMMIT)
		return;
	s->mode = SMTP_MODE_COMMAND;
	for (unsigned i = 0; i < count; i++) {
		/* no word about a recipient is no promise to it */
		const enum smtp_reason reason = i < n ? reasons[i] : SMTP_REASON_STORAGE;

		if (reason == SMTP_REASON_NONE)
			smtp_reply_committed(id, out);
		else if (replies && i < n && replies[i])
			smtp_refuse_verbatim(s, reason, replies[i], out);
		else
			smtp_refuse(s, reason, out);
		stored |= reason == SMTP_REASON_NONE;
	}
	if (stored) {
		s->messages++;
		s->commands = 0;
	}
	end_transaction(s);
}

void smtp_session_fail_body(struct smtp_session *s, enum smtp_reason refuse)
{
	if (s->begun && s->mode != SMTP_MODE_COMMIT && s->failed == SMTP_REASON_NONE)
		s->failed = (uint8_t)refuse;
}

void smtp_session_secured(struct smtp_session *s)
{
	if (s->mode != SMTP_MODE_TLS)
		return;
	/* STARTTLS itself ended the transaction, and no line was begun behind it */
	keel_buffer_free(&s->peer);
	s->hello = SMTP_HELLO_NONE;
	s->logged_in = false;
	s->secure = true;
	s->discard = false;
	s->mode = SMTP_MODE_COMMAND;
}

void smtp_session_expire(struct smtp_session *s, enum smtp_reason reason, struct keel_buffer *out)
{
	if (s->mode == SMTP_MODE_CLOSE)
		return;
	/* what is being committed is not aborted: the client may send it again, but it is not lost */
	if (s->mode == SMTP_MODE_COMMIT)
		end_transaction(s);
	if (s->mode != SMTP_MODE_TLS)
		smtp_refuse(s, reason, out);
	s->mode = SMTP_MODE_CLOSE;
	s->discard = false;
}

const struct smtp_path *smtp_session_sender(const struct smtp_session *s)
{
	return &s->sender;
}

const struct smtp_path *smtp_session_recipient(const struct smtp_session *s)
{
	return &s->recipient;
}

unsigned smtp_session_command(const struct smtp_session *s)
{
	return s->command;
}

const struct smtp_dsn *smtp_session_dsn(const struct smtp_session *s)
{
	return &s->dsn;
}

uint64_t smtp_session_declared_size(const struct smtp_session *s)
{
	return s->declared_size;
}

const uint8_t *smtp_session_body(const struct smtp_session *s, size_t *len)
{
	*len = s->body_len;
	return s->body;
}

const char *smtp_session_peer_name(const struct smtp_session *s)
{
	return s->peer.len ? (const char *)s->peer.data : "";
}

const char *smtp_session_with(const struct smtp_session *s)
{
	/* RFC 3848, RFC 6531 4.3: utf8, logged in, secure */
	static const char *const names[2][2][2][2] = {
		[SMTP_PROTOCOL_SMTP] = { { { "ESMTP", "ESMTPS" }, { "ESMTPA", "ESMTPSA" } },
					 { { "UTF8SMTP", "UTF8SMTPS" }, { "UTF8SMTPA", "UTF8SMTPSA" } } },
		[SMTP_PROTOCOL_LMTP] = { { { "LMTP", "LMTPS" }, { "LMTPA", "LMTPSA" } },
					 { { "UTF8LMTP", "UTF8LMTPS" }, { "UTF8LMTPA", "UTF8LMTPSA" } } },
	};

	if (s->hello != SMTP_HELLO_EXTENDED)
		return "SMTP";
	return names[s->config->protocol][s->smtputf8][s->logged_in][s->secure];
}
