// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/lib/keel/credential.h"
#include "tools/lib/keel/utf8.h"
#include "porcupined/protocol/pop3/session.h"

#include <errno.h>

void pop3_forget_login(struct pop3_session *s)
{
	keel_buffer_wipe(&s->login);
	s->sasl = (struct keel_sasl){ 0 };
}

static enum pop3_event fail(struct pop3_session *s, enum pop3_reason reason, struct keel_buffer *out)
{
	pop3_forget_login(s);
	pop3_error(s, reason, out);
	return POP3_EVENT_INPUT;
}

static enum pop3_event no_memory(struct pop3_session *s, struct keel_buffer *out)
{
	pop3_refuse(s, POP3_REASON_NO_MEMORY, out);
	return POP3_EVENT_INPUT;
}

static bool may_login(const struct pop3_session *s)
{
	return s->secure || s->plaintext;
}

POP3_HANDLER(pop3_user)
{
	if (!may_login(s))
		return fail(s, POP3_REASON_TLS_REQUIRED, out);
	if (!keel_is_utf8(at, len))
		return fail(s, POP3_REASON_NOT_UTF8, out);
	if (keel_buffer_append(&s->login, at, len) || keel_buffer_putc(&s->login, '\0'))
		return no_memory(s, out);
	/* whoever it is: who has a maildrop here is not told */
	pop3_reply(out, "+OK Password please");
	return POP3_EVENT_INPUT;
}

POP3_HANDLER(pop3_pass)
{
	if (!may_login(s))
		return fail(s, POP3_REASON_TLS_REQUIRED, out);
	if (!s->login.len)
		return fail(s, POP3_REASON_USER_FIRST, out);
	if (!keel_is_utf8(at, len))
		return fail(s, POP3_REASON_NOT_UTF8, out);
	if (keel_buffer_reserve(&s->login, len + 1))
		return no_memory(s, out);
	keel_sasl_set_password(&s->sasl, s->login.data, s->login.data + s->login.len);
	keel_buffer_append(&s->login, at, len);
	keel_buffer_putc(&s->login, '\0');
	s->mode = POP3_MODE_LOGIN;
	return POP3_EVENT_LOGIN;
}

/* RFC 5034 */
static enum pop3_event response_read(struct pop3_session *s, const uint8_t *text, size_t len, struct keel_buffer *out)
{
	const int ret = keel_sasl_read(&s->sasl, text, len, &s->login);

	if (ret == -ENOMEM)
		return no_memory(s, out);
	if (ret)
		return fail(s, ret == -EILSEQ ? POP3_REASON_NOT_UTF8 : POP3_REASON_BAD_RESPONSE, out);
	s->mode = POP3_MODE_LOGIN;
	return POP3_EVENT_LOGIN;
}

POP3_HANDLER(pop3_auth)
{
	const uint8_t *end = at + len, *response;
	const uint8_t *space = len ? memchr(at, ' ', len) : NULL;
	const size_t name = space ? (size_t)(space - at) : len;

	/* no standard: clients older than CAPA ask so */
	if (len == 0) {
		pop3_reply(out, may_login(s) ? "+OK Mechanisms follow\r\nPLAIN" : "+OK No mechanism without TLS");
		if (may_login(s) && s->config->token_challenge)
			pop3_reply(out, "OAUTHBEARER\r\nXOAUTH2");
		pop3_reply(out, ".");
		return POP3_EVENT_INPUT;
	}
	if (!may_login(s))
		return fail(s, POP3_REASON_TLS_REQUIRED, out);
	s->sasl.mechanism = keel_sasl_find(at, name, s->config->token_challenge);
	if (s->sasl.mechanism == KEEL_SASL_UNKNOWN)
		return fail(s, POP3_REASON_MECHANISM, out);
	if (!space) {
		pop3_reply(out, "+ ");
		s->mode = POP3_MODE_AUTH;
		return POP3_EVENT_INPUT;
	}
	for (response = space; response < end && *response == ' ';)
		response++;
	return response_read(s, response, (size_t)(end - response), out);
}

void pop3_login_refuse(struct pop3_session *s, enum pop3_reason reason, struct keel_buffer *out)
{
	pop3_forget_login(s);
	if (s->config->logins && s->logins >= s->config->logins)
		reason = POP3_REASON_TOO_MANY_LOGINS;
	pop3_refuse(s, reason, out);
}

POP3_HANDLER(pop3_auth_answer)
{
	s->mode = POP3_MODE_COMMAND;
	if (s->sasl.refused) {
		pop3_login_refuse(s, POP3_REASON_BAD_TOKEN, out);
		return POP3_EVENT_INPUT;
	}
	if (len == 1 && *at == '*')
		return fail(s, POP3_REASON_CANCELLED, out);
	return response_read(s, at, len, out);
}

POP3_HANDLER(pop3_stls)
{
	if (s->secure)
		return fail(s, POP3_REASON_ALREADY_SECURE, out);
	if (s->utf8)
		return fail(s, POP3_REASON_STLS_AFTER_UTF8, out);
	pop3_reply(out, "+OK Begin TLS");
	s->mode = POP3_MODE_TLS;
	s->discard = true;
	return POP3_EVENT_INPUT;
}

POP3_HANDLER(pop3_utf8)
{
	s->utf8 = true;
	pop3_reply(out, "+OK UTF8 mode");
	return POP3_EVENT_INPUT;
}
