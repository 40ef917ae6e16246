// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/protocol/smtp/path.h"
#include "porcupined/protocol/smtp/session.h"

#include <strings.h>

struct parameter {
	const uint8_t *name, *value;
	size_t name_len, value_len; /* value is NULL without "=" */
};

/* RFC 5321 4.1.2: one esmtp-param behind spaces. 1, 0 at the end of the line, -1 if it follows no grammar. */
static int next_parameter(struct keel_cursor *c, struct parameter *p)
{
	const uint8_t *at = c->at;

	if (at == c->end)
		return 0;
	if (!smtp_is_blank(*at))
		return -1;
	while (at < c->end && smtp_is_blank(*at))
		at++;
	if (at == c->end)
		return 0;
	*p = (struct parameter){ .name = at };
	while (at < c->end && ((*at >= '0' && *at <= '9') || ((*at | 0x20) >= 'a' && (*at | 0x20) <= 'z') ||
			       (*at == '-' && at > p->name)))
		at++;
	p->name_len = (size_t)(at - p->name);
	if (!p->name_len)
		return -1;
	if (at < c->end && *at == '=') {
		for (p->value = ++at; at < c->end; at++)
			if (*at <= ' ' || *at == 0x7f)
				break;
		p->value_len = (size_t)(at - p->value);
	}
	c->at = at;
	return 1;
}

static bool equal(const uint8_t *at, size_t len, const char *word)
{
	return len == strlen(word) && !strncasecmp((const char *)at, word, len);
}

/* RFC 1870 4: 1*20DIGIT. A number beyond 64 bits is beyond any limit too. */
static bool read_size(const struct parameter *p, uint64_t *size)
{
	uint64_t n = 0;

	if (!p->value_len || p->value_len > 20)
		return false;
	for (size_t i = 0; i < p->value_len; i++) {
		const unsigned digit = (unsigned)p->value[i] - '0';

		if (digit > 9)
			return false;
		if (__builtin_mul_overflow(n, 10u, &n) || __builtin_add_overflow(n, digit, &n))
			n = UINT64_MAX;
	}
	*size = n;
	return true;
}

/* Keeps a value that is xtext for printable text (RFC 3461 4). '=' and UTF-8 pass unencoded, as clients send them. */
static enum smtp_reason xtext_keep(const struct parameter *p, struct keel_buffer *store, const char **out)
{
	if (*out || !p->value_len)
		return SMTP_REASON_PARAMETER_VALUE;
	for (size_t i = 0; i < p->value_len; i++)
		if (p->value[i] == '+' && smtp_xtext_octet((const char *)p->value + i, p->value_len - i) < 0)
			return SMTP_REASON_PARAMETER_VALUE;
	keel_buffer_clear(store);
	*out = keel_buffer_append(store, p->value, p->value_len) ? NULL : keel_buffer_text(store);
	return *out ? SMTP_REASON_NONE : SMTP_REASON_NO_MEMORY;
}

static enum smtp_reason ret_parse(const struct parameter *p, uint8_t *ret)
{
	if (*ret)
		return SMTP_REASON_PARAMETER_VALUE;
	if (equal(p->value, p->value_len, "FULL"))
		*ret = SMTP_RET_FULL;
	else if (equal(p->value, p->value_len, "HDRS"))
		*ret = SMTP_RET_HDRS;
	return *ret ? SMTP_REASON_NONE : SMTP_REASON_PARAMETER_VALUE;
}

static enum smtp_reason mail_parameter(struct smtp_session *s, const struct parameter *p)
{
	bool valid;

	if (equal(p->name, p->name_len, "SIZE")) {
		valid = read_size(p, &s->declared_size);
	} else if (equal(p->name, p->name_len, "BODY")) {
		if (equal(p->value, p->value_len, "BINARYMIME"))
			return SMTP_REASON_BINARYMIME;
		valid = equal(p->value, p->value_len, "7BIT") || equal(p->value, p->value_len, "8BITMIME");
	} else if (equal(p->name, p->name_len, "SMTPUTF8")) {
		valid = s->smtputf8 = !p->value;
	} else if (equal(p->name, p->name_len, "AUTH")) {
		/* RFC 4954 5: who sent it first. Only one who is trusted may say so, and nobody is. */
		valid = p->value_len;
	} else if (s->config->dsn && equal(p->name, p->name_len, "RET")) {
		return ret_parse(p, &s->dsn.ret);
	} else if (s->config->dsn && equal(p->name, p->name_len, "ENVID")) {
		return xtext_keep(p, &s->envid, &s->dsn.envid);
	} else {
		return SMTP_REASON_PARAMETER_UNKNOWN;
	}
	return valid ? SMTP_REASON_NONE : SMTP_REASON_PARAMETER_VALUE;
}

static enum smtp_reason rcpt_parameter(struct smtp_session *s, const struct parameter *p)
{
	if (s->config->dsn && equal(p->name, p->name_len, "NOTIFY")) {
		if (s->dsn.notify || !p->value)
			return SMTP_REASON_PARAMETER_VALUE;
		s->dsn.notify = smtp_notify_parse((const char *)p->value, p->value_len);
		return s->dsn.notify ? SMTP_REASON_NONE : SMTP_REASON_PARAMETER_VALUE;
	}
	if (!s->config->dsn || !equal(p->name, p->name_len, "ORCPT"))
		return SMTP_REASON_PARAMETER_UNKNOWN;
	if (!p->value || !memchr(p->value, ';', p->value_len))
		return SMTP_REASON_PARAMETER_VALUE;
	return xtext_keep(p, &s->orcpt, &s->dsn.orcpt);
}

static enum smtp_reason parameters_parse(struct smtp_session *s, struct keel_cursor *c, const struct smtp_path *path,
					 enum smtp_reason (*parse)(struct smtp_session *s, const struct parameter *p))
{
	struct parameter p;
	int ret;

	while ((ret = next_parameter(c, &p)) > 0) {
		const enum smtp_reason reason = parse(s, &p);

		if (reason != SMTP_REASON_NONE)
			return reason;
	}
	if (ret < 0)
		return SMTP_REASON_SYNTAX;
	/* Clients that know no SMTPUTF8 do send UTF-8 in local-parts; a domain has an ASCII form. */
	for (const char *at = path->domain; path->utf8 && !s->smtputf8 && *at; at++)
		if (*at & 0x80)
			return SMTP_REASON_NEED_SMTPUTF8;
	return SMTP_REASON_NONE;
}

/* error: the refusal counts toward the limit of errors. */
static enum smtp_event argument_refuse(struct smtp_session *s, enum smtp_reason reason, bool error,
				       const struct keel_cursor *argument, struct keel_buffer *out)
{
	s->argument = *argument;
	(error ? smtp_error : smtp_refuse)(s, reason, out);
	s->argument = (struct keel_cursor){ 0 };
	return SMTP_EVENT_INPUT;
}

/* "FROM:" or "TO:", and the spaces that many clients put behind it although the grammar has none. */
static bool keyword(struct keel_cursor *c, const char *word)
{
	const size_t n = strlen(word);

	if ((size_t)(c->end - c->at) < n || strncasecmp((const char *)c->at, word, n))
		return false;
	c->at += n;
	smtp_skip_blanks(c);
	return true;
}

enum smtp_event smtp_mail(struct smtp_session *s, struct keel_cursor *c, struct keel_buffer *out)
{
	const struct keel_cursor argument = *c;
	enum smtp_reason reason = SMTP_REASON_SYNTAX;

	if (s->hello == SMTP_HELLO_NONE && s->config->protocol == SMTP_PROTOCOL_LMTP)
		reason = SMTP_REASON_HELLO_FIRST;
	else if (s->config->submission && !s->logged_in)
		reason = SMTP_REASON_LOGIN_FIRST;
	else if (s->in_mail)
		reason = SMTP_REASON_NESTED_MAIL;
	else if (s->config->messages && s->messages >= s->config->messages)
		reason = SMTP_REASON_TOO_MANY_MESSAGES;
	else if (keyword(c, "FROM:"))
		reason = smtp_path_parse(c, SMTP_PATH_REVERSE, &s->sender_text, &s->sender);
	if (reason == SMTP_REASON_NONE) {
		s->declared_size = 0;
		s->smtputf8 = false;
		reason = parameters_parse(s, c, &s->sender, mail_parameter);
		if (reason == SMTP_REASON_NONE && s->config->message_size && s->declared_size > s->config->message_size)
			reason = SMTP_REASON_TOO_BIG;
		if (reason != SMTP_REASON_NONE)
			smtp_session_reset(s);
	}
	if (reason != SMTP_REASON_NONE)
		return argument_refuse(s, reason, true, &argument, out);
	if (s->config->submission) {
		s->mode = SMTP_MODE_MAIL;
		return SMTP_EVENT_MAIL;
	}
	s->in_mail = true;
	smtp_reply(out, "250 2.1.0 Sender OK");
	return SMTP_EVENT_INPUT;
}

enum smtp_event smtp_rcpt(struct smtp_session *s, struct keel_cursor *c, struct keel_buffer *out)
{
	const struct keel_cursor argument = *c;
	enum smtp_reason reason = SMTP_REASON_SYNTAX;

	if (!s->in_mail) {
		reason = SMTP_REASON_NEED_MAIL;
	} else if (s->chunked) {
		reason = SMTP_REASON_MIXED_BDAT;
	} else {
		s->tried_rcpt = true;
		if (keyword(c, "TO:"))
			reason = smtp_path_parse(c, SMTP_PATH_FORWARD, &s->recipient_text, &s->recipient);
	}
	if (reason == SMTP_REASON_NONE) {
		s->dsn.notify = 0;
		s->dsn.orcpt = NULL;
		reason = parameters_parse(s, c, &s->recipient, rcpt_parameter);
	}
	if (reason != SMTP_REASON_NONE)
		return argument_refuse(s, reason, true, &argument, out);
	/* not an error: RFC 5321 4.5.3.1.10 lets the client send to the rest later */
	if (s->config->recipients && s->accepted >= s->config->recipients)
		return argument_refuse(s, SMTP_REASON_TOO_MANY_RECIPIENTS, false, &argument, out);
	s->mode = SMTP_MODE_RCPT;
	return SMTP_EVENT_RCPT;
}

/* Takes a line that the engine is certain to read as one command, without its CRLF. */
static bool line_peek(struct keel_cursor *input, struct keel_cursor *line)
{
	const uint8_t *lf = input->at < input->end ? memchr(input->at, '\n', (size_t)(input->end - input->at)) : NULL;

	if (!lf || lf + 1 - input->at > SMTP_COMMAND_LINE)
		return false;
	*line = (struct keel_cursor){ .at = input->at, .end = memchr(input->at, '\r', (size_t)(lf - input->at)) };
	input->at = lf + 1;
	return line->end && line->end + 1 == lf;
}

bool smtp_session_peek_recipient(const struct smtp_session *s, unsigned ahead, struct keel_cursor *input,
				 struct keel_buffer *store, struct smtp_path *path)
{
	struct keel_cursor line;

	if (s->config->recipients && s->accepted + ahead >= s->config->recipients)
		return false;
	if (!line_peek(input, &line))
		return false;
	while (line.end > line.at && smtp_is_blank(line.end[-1]))
		line.end--;
	if (!keyword(&line, "RCPT ") || !keyword(&line, "TO:"))
		return false;
	return smtp_path_parse(&line, SMTP_PATH_FORWARD, store, path) == SMTP_REASON_NONE;
}
