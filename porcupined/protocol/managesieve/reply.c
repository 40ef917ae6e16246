// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/protocol/managesieve/session.h"
#include "tools/lib/keel/utf8.h"

#define QUOTED_MAX 1024 /* octets between the quotes (RFC 5804 4) */

static const struct {
	const char *response, *code, *text, *name;
} reasons[] = {
#define X(name, response, code, text, counter, description) { response, code, text, counter },
	MANAGESIEVE_REASONS(X)
#undef X
};

const char *managesieve_reason_name(enum managesieve_reason reason)
{
	return reasons[reason].name;
}

static void literal_append(struct keel_buffer *out, const void *data, size_t n)
{
	keel_buffer_printf(out, "{%zu}\r\n", n);
	keel_buffer_append(out, data, n);
}

void managesieve_string_append(struct keel_buffer *out, const void *text, size_t n)
{
	const uint8_t *at = text;
	bool quotable = keel_is_utf8(at, n);
	size_t quoted = n;

	for (size_t i = 0; i < n; i++) {
		quotable &= at[i] && at[i] != '\r' && at[i] != '\n';
		quoted += at[i] == '"' || at[i] == '\\';
	}
	if (!quotable || quoted > QUOTED_MAX) {
		literal_append(out, text, n);
		return;
	}
	keel_buffer_putc(out, '"');
	for (size_t i = 0; i < n; i++) {
		if (at[i] == '"' || at[i] == '\\')
			keel_buffer_putc(out, '\\');
		keel_buffer_putc(out, at[i]);
	}
	keel_buffer_putc(out, '"');
}

void managesieve_name_append(struct keel_buffer *out, const char *name, bool active)
{
	managesieve_string_append(out, name, strlen(name));
	keel_buffer_puts(out, active ? " ACTIVE\r\n" : "\r\n");
}

void managesieve_script_append(struct keel_buffer *out, const void *script, size_t n)
{
	literal_append(out, script, n);
	keel_buffer_puts(out, "\r\n");
}

void managesieve_reply(struct managesieve_session *s, enum managesieve_reason reason, const char *text,
		       struct keel_buffer *out)
{
	s->refused[reason] += reason != MANAGESIEVE_REASON_NONE;
	if (!strcmp(reasons[reason].response, "BYE"))
		s->mode = MANAGESIEVE_MODE_CLOSE;
	if (!out)
		return;
	if (!text)
		text = reasons[reason].text;
	keel_buffer_printf(out, *reasons[reason].code ? "%s (%s) " : "%s %s", reasons[reason].response,
			   reasons[reason].code);
	managesieve_string_append(out, text, strlen(text));
	keel_buffer_puts(out, "\r\n");
}

void managesieve_warning_append(struct keel_buffer *out, const char *text)
{
	if (!out)
		return;
	keel_buffer_puts(out, "OK (WARNINGS) ");
	managesieve_string_append(out, text, strlen(text));
	keel_buffer_puts(out, "\r\n");
}

void managesieve_error(struct managesieve_session *s, enum managesieve_reason reason, struct keel_buffer *out)
{
	if (s->config->errors && s->errors++ >= s->config->errors) {
		managesieve_reply(s, reason, NULL, NULL);
		reason = MANAGESIEVE_REASON_TOO_MANY_ERRORS;
	}
	managesieve_reply(s, reason, NULL, out);
}

enum managesieve_reason managesieve_session_refused(struct managesieve_session *s)
{
	for (unsigned reason = 0; reason < MANAGESIEVE_REASON_COUNT; reason++) {
		if (s->refused[reason]) {
			s->refused[reason]--;
			return reason;
		}
	}
	return MANAGESIEVE_REASON_NONE;
}

/* RFC 5804 1.7 */
void managesieve_capabilities_append(const struct managesieve_session *s, struct keel_buffer *out)
{
	const char *mechanisms = s->config->token_challenge ? "PLAIN OAUTHBEARER XOAUTH2" : "PLAIN";

	keel_buffer_printf(out,
			   "\"IMPLEMENTATION\" \"porcupined\"\r\n\"SASL\" \"%s\"\r\n\"SIEVE\" \"%s\"\r\n"
			   "\"NOTIFY\" \"mailto\"\r\n\"MAXREDIRECTS\" \"%u\"\r\n",
			   s->secure || s->plaintext ? mechanisms : "", s->config->extensions, s->config->redirects);
	if (s->owner.len) {
		keel_buffer_puts(out, "\"OWNER\" ");
		managesieve_string_append(out, s->owner.data, s->owner.len);
		keel_buffer_puts(out, "\r\n");
	} else if (s->config->starttls && !s->secure) {
		keel_buffer_puts(out, "\"STARTTLS\"\r\n");
	}
	keel_buffer_puts(out, "\"VERSION\" \"1.0\"\r\nOK \"Ready\"\r\n");
}
