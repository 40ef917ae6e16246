// SPDX-License-Identifier: GPL-2.0-or-later
/* AUTH (RFC 4954) with the mechanisms of keel/sasl.h and with LOGIN, which has no standard but many clients. */
#include <errno.h>
#include <strings.h>

#include "porcupined/protocol/smtp/session.h"
#include "tools/lib/keel/base64.h"
#include "tools/lib/keel/credential.h"
#include "tools/lib/keel/utf8.h"

void smtp_forget_login(struct smtp_session *s)
{
	keel_buffer_wipe(&s->login);
	s->sasl = (struct keel_sasl){ 0 };
}

bool smtp_may_login(const struct smtp_session *s)
{
	return s->secure || s->plaintext;
}

static enum smtp_event fail(struct smtp_session *s, enum smtp_reason reason, struct keel_buffer *out)
{
	smtp_forget_login(s);
	s->mode = SMTP_MODE_COMMAND;
	if (reason == SMTP_REASON_NO_MEMORY)
		smtp_refuse(s, reason, out);
	else
		smtp_error(s, reason, out);
	return SMTP_EVENT_INPUT;
}

static enum smtp_event ask_glue(struct smtp_session *s)
{
	s->mode = SMTP_MODE_LOGIN;
	return SMTP_EVENT_LOGIN;
}

static enum smtp_event response_read(struct smtp_session *s, const uint8_t *text, size_t len, struct keel_buffer *out)
{
	const int ret = keel_sasl_read(&s->sasl, text, len, &s->login);

	if (ret)
		return fail(s, ret == -ENOMEM ? SMTP_REASON_NO_MEMORY : SMTP_REASON_BAD_RESPONSE, out);
	return ask_glue(s);
}

/* The user in one line, then the password. */
static enum smtp_event login(struct smtp_session *s, const uint8_t *text, size_t len, struct keel_buffer *out)
{
	const size_t start = s->login.len;
	int ret;

	/* all that both can take: the memory never moves */
	if (keel_buffer_reserve(&s->login, start ? len / 4 * 3 + 1 : 2 * SMTP_COMMAND_LINE))
		return fail(s, SMTP_REASON_NO_MEMORY, out);
	ret = keel_base64_read(text, len, &s->login);
	if (ret || s->login.len == start || memchr(s->login.data + start, '\0', s->login.len - start) ||
	    !keel_is_utf8(s->login.data + start, s->login.len - start))
		return fail(s, ret == -ENOMEM ? SMTP_REASON_NO_MEMORY : SMTP_REASON_BAD_RESPONSE, out);
	keel_buffer_putc(&s->login, '\0');
	if (start) {
		keel_sasl_set_password(&s->sasl, s->login.data, s->login.data + start);
		return ask_glue(s);
	}
	smtp_reply(out, "334 UGFzc3dvcmQ6"); /* "Password:" */
	s->mode = SMTP_MODE_AUTH;
	return SMTP_EVENT_INPUT;
}

static enum smtp_event answer(struct smtp_session *s, const uint8_t *text, size_t len, struct keel_buffer *out)
{
	return s->by_login ? login(s, text, len, out) : response_read(s, text, len, out);
}

static enum smtp_reason no_auth(const struct smtp_session *s)
{
	if (!s->config->submission)
		return SMTP_REASON_NOT_SUPPORTED;
	if (s->hello != SMTP_HELLO_EXTENDED)
		return SMTP_REASON_HELLO_FIRST;
	if (s->logged_in)
		return SMTP_REASON_SECOND_LOGIN;
	return smtp_may_login(s) ? SMTP_REASON_NONE : SMTP_REASON_LOGIN_NEEDS_TLS;
}

enum smtp_event smtp_auth(struct smtp_session *s, struct keel_cursor *c, struct keel_buffer *out)
{
	const enum smtp_reason reason = no_auth(s);
	const uint8_t *name = c->at;
	size_t len;

	if (reason != SMTP_REASON_NONE)
		return fail(s, reason, out);
	while (c->at < c->end && *c->at != ' ')
		c->at++;
	len = (size_t)(c->at - name);
	while (c->at < c->end && *c->at == ' ')
		c->at++;
	s->by_login = len == 5 && !strncasecmp((const char *)name, "LOGIN", 5);
	s->sasl.mechanism = keel_sasl_find(name, len, s->config->token_challenge);
	if (!s->by_login && s->sasl.mechanism == KEEL_SASL_UNKNOWN)
		return fail(s, len ? SMTP_REASON_MECHANISM : SMTP_REASON_SYNTAX, out);
	if (c->at < c->end)
		return answer(s, c->at, (size_t)(c->end - c->at), out);
	smtp_reply(out, s->by_login ? "334 VXNlcm5hbWU6" : "334 "); /* "Username:" */
	s->mode = SMTP_MODE_AUTH;
	return SMTP_EVENT_INPUT;
}

static void login_refuse(struct smtp_session *s, enum smtp_reason reason, struct keel_buffer *out)
{
	smtp_forget_login(s);
	if (s->config->logins && s->logins >= s->config->logins)
		reason = SMTP_REASON_TOO_MANY_LOGINS;
	smtp_refuse(s, reason, out);
}

enum smtp_event smtp_auth_answer(struct smtp_session *s, const uint8_t *line, size_t len, struct keel_buffer *out)
{
	s->mode = SMTP_MODE_COMMAND;
	if (s->sasl.refused) {
		login_refuse(s, SMTP_REASON_BAD_TOKEN, out);
		return SMTP_EVENT_INPUT;
	}
	if (len == 1 && *line == '*')
		return fail(s, SMTP_REASON_CANCELLED, out);
	return answer(s, line, len, out);
}

void smtp_session_login(struct smtp_session *s, enum smtp_reason refuse, struct keel_buffer *out)
{
	if (s->mode != SMTP_MODE_LOGIN)
		return;
	smtp_forget_login(s);
	s->mode = SMTP_MODE_COMMAND;
	s->logins += refuse == SMTP_REASON_LOGIN_FAILED || refuse == SMTP_REASON_BAD_TOKEN;
	if (refuse == SMTP_REASON_BAD_TOKEN) {
		keel_buffer_puts(out, "334 ");
		smtp_reply(out, s->config->token_challenge);
		s->sasl.refused = true;
		s->mode = SMTP_MODE_AUTH;
		return;
	}
	if (refuse != SMTP_REASON_NONE) {
		login_refuse(s, refuse, out);
		return;
	}
	s->logged_in = true;
	smtp_reply(out, "235 2.7.0 Authentication successful");
}

const struct keel_sasl *smtp_session_credentials(const struct smtp_session *s)
{
	return keel_sasl_credentials(&s->sasl);
}

bool smtp_session_logged_in(const struct smtp_session *s)
{
	return s->logged_in;
}
