// SPDX-License-Identifier: GPL-2.0-or-later
#include <errno.h>

#include "porcupined/protocol/imap/session.h"
#include "tools/lib/keel/base64.h"
#include "tools/lib/keel/credential.h"

void imap_forget_login(struct imap_session *s)
{
	keel_buffer_wipe(&s->login);
	s->user = s->password = 0;
	s->asked = false;
}

const char *imap_session_user(const struct imap_session *s)
{
	return (const char *)s->login.data + s->user;
}

const char *imap_session_password(const struct imap_session *s)
{
	return (const char *)s->login.data + s->password;
}

static void fail(struct imap_session *s, enum imap_reason reason, struct keel_buffer *out)
{
	imap_forget_login(s);
	imap_error(s, reason, out);
}

static bool may_login(const struct imap_session *s)
{
	return s->secure || s->plaintext;
}

IMAP_HANDLER(imap_starttls)
{
	if (c->at != c->end) {
		imap_error(s, IMAP_REASON_SYNTAX, out);
	} else if (s->secure) {
		imap_error(s, IMAP_REASON_ALREADY_SECURE, out);
	} else if (!s->config->starttls) {
		imap_error(s, IMAP_REASON_UNKNOWN_COMMAND, out);
	} else {
		imap_done(s, NULL, "Begin TLS", out);
		s->mode = IMAP_MODE_TLS;
	}
}

IMAP_HANDLER(imap_login)
{
	struct imap_text user, password;

	if (!may_login(s)) {
		fail(s, IMAP_REASON_TLS_REQUIRED, out);
		return;
	}
	if (!imap_take_astring(c, &user) || !imap_take(c, ' ') || !imap_take_astring(c, &password) || c->at != c->end) {
		fail(s, IMAP_REASON_SYNTAX, out);
		return;
	}
	if (!keel_is_utf8(user.at, user.len) || !keel_is_utf8(password.at, password.len)) {
		fail(s, IMAP_REASON_NOT_UTF8, out);
		return;
	}
	if (keel_buffer_reserve(&s->login, user.len + password.len + 2)) {
		fail(s, IMAP_REASON_NO_MEMORY, out);
		return;
	}
	keel_buffer_append(&s->login, user.at, user.len);
	keel_buffer_putc(&s->login, '\0');
	s->password = s->login.len;
	keel_buffer_append(&s->login, password.at, password.len);
	keel_buffer_putc(&s->login, '\0');
	s->mode = IMAP_MODE_LOGIN;
}

/* RFC 3501 6.2.2, RFC 4616: one base64 text is the whole exchange. */
static void plain(struct imap_session *s, const uint8_t *text, size_t len, struct keel_buffer *out)
{
	struct keel_plain part;
	const char *identity;
	int ret;

	/* room for the NUL too, so that the memory never moves */
	if (keel_buffer_reserve(&s->login, len / 4 * 3 + 1)) {
		fail(s, IMAP_REASON_NO_MEMORY, out);
		return;
	}
	ret = keel_base64_read(text, len, &s->login);
	if (ret || !keel_plain_split(s->login.data, s->login.len, &part)) {
		fail(s, ret == -ENOMEM ? IMAP_REASON_NO_MEMORY : IMAP_REASON_BAD_RESPONSE, out);
		return;
	}
	if (!keel_is_utf8(s->login.data, s->login.len)) {
		fail(s, IMAP_REASON_NOT_UTF8, out);
		return;
	}
	keel_buffer_putc(&s->login, '\0');
	s->user = part.user;
	s->password = part.password;
	identity = (const char *)s->login.data + part.identity;
	if (*identity && strcmp(identity, imap_session_user(s)) != 0) {
		fail(s, IMAP_REASON_OTHER_IDENTITY, out);
		return;
	}
	s->mode = IMAP_MODE_LOGIN;
}

IMAP_HANDLER(imap_authenticate)
{
	struct imap_text mechanism;

	if (!imap_take_atom(c, &mechanism) || !(imap_take(c, ' ') || c->at == c->end)) {
		fail(s, IMAP_REASON_SYNTAX, out);
	} else if (!may_login(s)) {
		fail(s, IMAP_REASON_TLS_REQUIRED, out);
	} else if (!imap_text_is(&mechanism, "PLAIN")) {
		fail(s, IMAP_REASON_MECHANISM, out);
	} else if (c->at < c->end) {
		plain(s, c->at, (size_t)(c->end - c->at), out);
	} else {
		keel_buffer_puts(out, "+ \r\n");
		s->mode = IMAP_MODE_AUTH;
	}
}

void imap_auth_answer(struct imap_session *s, const uint8_t *line, size_t len, struct keel_buffer *out)
{
	s->mode = IMAP_MODE_COMMAND;
	if (len == 1 && *line == '*')
		fail(s, IMAP_REASON_CANCELLED, out);
	else
		plain(s, line, len, out);
}

void imap_session_login(struct imap_session *s, enum imap_reason refuse, const struct imap_backend *backend, void *arg,
			struct keel_buffer *out)
{
	struct keel_buffer code;

	if (s->mode != IMAP_MODE_LOGIN)
		return;
	imap_forget_login(s);
	if (refuse != IMAP_REASON_NONE) {
		if (refuse == IMAP_REASON_LOGIN_FAILED && s->config->logins && ++s->logins >= s->config->logins)
			refuse = IMAP_REASON_TOO_MANY_LOGINS;
		imap_refuse(s, refuse, out);
		return;
	}
	s->backend = backend;
	s->arg = arg;
	s->state = IMAP_STATE_AUTHENTICATED;
	keel_buffer_init(&code, 0);
	keel_buffer_puts(&code, "CAPABILITY ");
	imap_capabilities_append(s, &code);
	imap_done_with(s, &code, "Logged in", out);
}
