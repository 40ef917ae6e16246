// SPDX-License-Identifier: GPL-2.0-or-later
#include <errno.h>

#include "porcupined/protocol/imap/session.h"
#include "tools/lib/keel/credential.h"
#include "tools/lib/keel/utf8.h"

void imap_forget_login(struct imap_session *s)
{
	keel_buffer_wipe(&s->login);
	s->sasl = (struct keel_sasl){ 0 };
	s->asked = false;
}

const struct keel_sasl *imap_session_credentials(const struct imap_session *s)
{
	return keel_sasl_credentials(&s->sasl);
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
	/* Some clients do not quote the asterisk in the name of a master login. */
	if (!imap_take_pattern(c, &user) || !imap_take(c, ' ') || !imap_take_astring(c, &password) || c->at != c->end) {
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
	keel_sasl_set_password(&s->sasl, s->login.data, s->login.data + s->login.len);
	keel_buffer_append(&s->login, password.at, password.len);
	keel_buffer_putc(&s->login, '\0');
	s->mode = IMAP_MODE_LOGIN;
}

/* RFC 3501 6.2.2 */
static void response_read(struct imap_session *s, const uint8_t *text, size_t len, struct keel_buffer *out)
{
	const int ret = keel_sasl_read(&s->sasl, text, len, &s->login);

	if (ret == -ENOMEM)
		fail(s, IMAP_REASON_NO_MEMORY, out);
	else if (ret == -EILSEQ)
		fail(s, IMAP_REASON_NOT_UTF8, out);
	else if (ret)
		fail(s, IMAP_REASON_BAD_RESPONSE, out);
	else
		s->mode = IMAP_MODE_LOGIN;
}

IMAP_HANDLER(imap_authenticate)
{
	struct imap_text mechanism;

	if (!imap_take_atom(c, &mechanism) || !(imap_take(c, ' ') || c->at == c->end)) {
		fail(s, IMAP_REASON_SYNTAX, out);
		return;
	}
	imap_forget_login(s);
	s->sasl.mechanism = keel_sasl_find(mechanism.at, mechanism.len, s->config->token_challenge);
	if (!may_login(s)) {
		fail(s, IMAP_REASON_TLS_REQUIRED, out);
	} else if (s->sasl.mechanism == KEEL_SASL_UNKNOWN) {
		fail(s, IMAP_REASON_MECHANISM, out);
	} else if (c->at < c->end) {
		response_read(s, c->at, (size_t)(c->end - c->at), out);
	} else {
		keel_buffer_puts(out, "+ \r\n");
		s->mode = IMAP_MODE_AUTH;
	}
}

static void login_refuse(struct imap_session *s, enum imap_reason reason, struct keel_buffer *out)
{
	imap_forget_login(s);
	if (s->config->logins && s->logins >= s->config->logins)
		reason = IMAP_REASON_TOO_MANY_LOGINS;
	imap_refuse(s, reason, out);
}

void imap_auth_answer(struct imap_session *s, const uint8_t *line, size_t len, struct keel_buffer *out)
{
	s->mode = IMAP_MODE_COMMAND;
	if (s->sasl.refused)
		login_refuse(s, IMAP_REASON_BAD_TOKEN, out);
	else if (len == 1 && *line == '*')
		fail(s, IMAP_REASON_CANCELLED, out);
	else
		response_read(s, line, len, out);
}

void imap_session_login(struct imap_session *s, enum imap_reason refuse, const struct imap_backend *backend, void *arg,
			struct keel_buffer *out)
{
	struct keel_buffer code;

	if (s->mode != IMAP_MODE_LOGIN)
		return;
	imap_forget_login(s);
	s->logins += refuse == IMAP_REASON_LOGIN_FAILED || refuse == IMAP_REASON_BAD_TOKEN;
	if (refuse == IMAP_REASON_BAD_TOKEN) {
		keel_buffer_printf(out, "+ %s\r\n", s->config->token_challenge);
		s->sasl.refused = true;
		s->mode = IMAP_MODE_AUTH;
		return;
	}
	if (refuse != IMAP_REASON_NONE) {
		login_refuse(s, refuse, out);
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
