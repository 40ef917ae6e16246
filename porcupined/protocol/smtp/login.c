// SPDX-License-Identifier: GPL-2.0-or-later
/* AUTH (RFC 4954) with PLAIN (RFC 4616) and LOGIN, which has no standard but many clients. */
#include <errno.h>
#include <strings.h>

#include "porcupined/protocol/smtp/session.h"
#include "tools/lib/keel/base64.h"
#include "tools/lib/keel/credential.h"

void smtp_forget_login(struct smtp_session *s)
{
	keel_buffer_wipe(&s->login);
	s->user = s->password = 0;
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

static enum smtp_event plain(struct smtp_session *s, const uint8_t *text, size_t len, struct keel_buffer *out)
{
	struct keel_plain part;
	int ret;

	/* room for the NUL too, so that the memory never moves */
	if (keel_buffer_reserve(&s->login, len / 4 * 3 + 1))
		return fail(s, SMTP_REASON_NO_MEMORY, out);
	ret = keel_base64_read(text, len, &s->login);
	if (ret || !keel_plain_split(s->login.data, s->login.len, &part) || !keel_is_utf8(s->login.data, s->login.len))
		return fail(s, ret == -ENOMEM ? SMTP_REASON_NO_MEMORY : SMTP_REASON_BAD_RESPONSE, out);
	keel_buffer_putc(&s->login, '\0');
	s->user = part.user;
	s->password = part.password;
	/* who he acts for comes first */
	if (*s->login.data && strcmp((const char *)s->login.data, (const char *)s->login.data + part.user) != 0)
		return fail(s, SMTP_REASON_BAD_RESPONSE, out);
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
		s->password = start;
		return ask_glue(s);
	}
	smtp_reply(out, "334 UGFzc3dvcmQ6"); /* "Password:" */
	s->mode = SMTP_MODE_AUTH;
	return SMTP_EVENT_INPUT;
}

static enum smtp_event answer(struct smtp_session *s, const uint8_t *text, size_t len, struct keel_buffer *out)
{
	return s->by_login ? login(s, text, len, out) : plain(s, text, len, out);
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
	if (!s->by_login && (len != 5 || strncasecmp((const char *)name, "PLAIN", 5) != 0))
		return fail(s, len ? SMTP_REASON_MECHANISM : SMTP_REASON_SYNTAX, out);
	if (c->at < c->end)
		return answer(s, c->at, (size_t)(c->end - c->at), out);
	smtp_reply(out, s->by_login ? "334 VXNlcm5hbWU6" : "334 "); /* "Username:" */
	s->mode = SMTP_MODE_AUTH;
	return SMTP_EVENT_INPUT;
}

enum smtp_event smtp_auth_answer(struct smtp_session *s, const uint8_t *line, size_t len, struct keel_buffer *out)
{
	s->mode = SMTP_MODE_COMMAND;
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
	if (refuse == SMTP_REASON_LOGIN_FAILED && s->config->logins && ++s->logins >= s->config->logins)
		refuse = SMTP_REASON_TOO_MANY_LOGINS;
	if (refuse != SMTP_REASON_NONE) {
		smtp_refuse(s, refuse, out);
		return;
	}
	s->logged_in = true;
	smtp_reply(out, "235 2.7.0 Authentication successful");
}

const char *smtp_session_user(const struct smtp_session *s)
{
	return s->mode == SMTP_MODE_LOGIN ? (const char *)s->login.data + s->user : "";
}

const char *smtp_session_password(const struct smtp_session *s)
{
	return s->mode == SMTP_MODE_LOGIN ? (const char *)s->login.data + s->password : "";
}

bool smtp_session_logged_in(const struct smtp_session *s)
{
	return s->logged_in;
}
