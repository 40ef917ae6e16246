// SPDX-License-Identifier: GPL-2.0-or-later
/* The commands (RFC 5804 2). */
#include <errno.h>
#include <strings.h>

#include "porcupined/protocol/managesieve/session.h"

enum state { BEFORE_LOGIN = 1 << 0, AFTER_LOGIN = 1 << 1, ALWAYS = BEFORE_LOGIN | AFTER_LOGIN };

struct command {
	const char *name;
	/* A letter for each argument: n name, s script, z size, t text, o optional text. */
	const char *arguments;
	enum state states;
	enum managesieve_verb verb; /* of the request, for a command without run() */
	enum managesieve_reason (*run)(struct managesieve_session *s, struct keel_buffer *out);
};

static bool word_is(const struct managesieve_word *word, const char *text)
{
	return word->text.len == strlen(text) && !strncasecmp((const char *)word->text.data, text, word->text.len);
}

static enum managesieve_reason response_read(struct managesieve_session *s, const struct managesieve_word *word)
{
	int ret;

	if (word_is(word, "*"))
		return MANAGESIEVE_REASON_CANCELLED;
	ret = keel_sasl_read(&s->sasl, word->text.data, word->text.len, &s->plain);
	if (ret)
		return ret == -ENOMEM ? MANAGESIEVE_REASON_NO_MEMORY : MANAGESIEVE_REASON_BAD_RESPONSE;
	s->request = (struct managesieve_request){ MANAGESIEVE_LOGIN, &s->sasl };
	s->mode = MANAGESIEVE_MODE_REQUEST;
	return MANAGESIEVE_REASON_NONE;
}

static enum keel_sasl_mechanism line_mechanism(const struct managesieve_session *s)
{
	const struct keel_buffer *name = &s->line.words[1].text;

	return keel_sasl_find(name->data, name->len, s->config->token_challenge);
}

bool managesieve_line_has_token(const struct managesieve_session *s)
{
	if (s->mode == MANAGESIEVE_MODE_RESPONSE)
		return keel_sasl_has_token(&s->sasl);
	if (s->owner.len || !word_is(&s->line.words[0], "AUTHENTICATE"))
		return false;
	return keel_sasl_has_token(&(struct keel_sasl){ .mechanism = line_mechanism(s) });
}

static enum managesieve_reason command_authenticate(struct managesieve_session *s, struct keel_buffer *out)
{
	if (!s->secure && !s->plaintext)
		return MANAGESIEVE_REASON_TLS_REQUIRED;
	s->sasl = (struct keel_sasl){ .mechanism = line_mechanism(s) };
	if (s->sasl.mechanism == KEEL_SASL_UNKNOWN)
		return MANAGESIEVE_REASON_MECHANISM;
	if (s->line.n > 2)
		return response_read(s, &s->line.words[2]);
	keel_buffer_puts(out, "\"\"\r\n");
	s->mode = MANAGESIEVE_MODE_RESPONSE;
	return MANAGESIEVE_REASON_NONE;
}

static enum managesieve_reason command_starttls(struct managesieve_session *s, struct keel_buffer *out)
{
	if (s->secure || !s->config->starttls)
		return s->secure ? MANAGESIEVE_REASON_ALREADY_SECURE : MANAGESIEVE_REASON_UNKNOWN_COMMAND;
	managesieve_reply(s, MANAGESIEVE_REASON_NONE, "Begin TLS", out);
	s->mode = MANAGESIEVE_MODE_TLS;
	return MANAGESIEVE_REASON_NONE;
}

static enum managesieve_reason command_logout(struct managesieve_session *s, struct keel_buffer *out)
{
	managesieve_reply(s, MANAGESIEVE_REASON_NONE, "Bye", out);
	s->mode = MANAGESIEVE_MODE_CLOSE;
	return MANAGESIEVE_REASON_NONE;
}

static enum managesieve_reason command_capability(struct managesieve_session *s, struct keel_buffer *out)
{
	managesieve_capabilities_append(s, out);
	return MANAGESIEVE_REASON_NONE;
}

static enum managesieve_reason command_noop(struct managesieve_session *s, struct keel_buffer *out)
{
	const struct keel_buffer *tag = &s->line.words[1].text;

	keel_buffer_puts(out, "OK ");
	if (s->line.n > 1) {
		keel_buffer_puts(out, "(TAG ");
		managesieve_string_append(out, tag->data, tag->len);
		keel_buffer_puts(out, ") ");
	}
	keel_buffer_puts(out, "\"Done\"\r\n");
	return MANAGESIEVE_REASON_NONE;
}

static const struct command commands[] = {
	{ "AUTHENTICATE", "to", BEFORE_LOGIN, .run = command_authenticate },
	{ "STARTTLS", "", BEFORE_LOGIN, .run = command_starttls },
	{ "LOGOUT", "", ALWAYS, .run = command_logout },
	{ "CAPABILITY", "", ALWAYS, .run = command_capability },
	{ "NOOP", "o", ALWAYS, .run = command_noop },
	{ "HAVESPACE", "nz", AFTER_LOGIN, MANAGESIEVE_HAVESPACE },
	{ "PUTSCRIPT", "ns", AFTER_LOGIN, MANAGESIEVE_PUTSCRIPT },
	{ "CHECKSCRIPT", "s", AFTER_LOGIN, MANAGESIEVE_CHECKSCRIPT },
	{ "LISTSCRIPTS", "", AFTER_LOGIN, MANAGESIEVE_LISTSCRIPTS },
	{ "GETSCRIPT", "n", AFTER_LOGIN, MANAGESIEVE_GETSCRIPT },
	{ "SETACTIVE", "n", AFTER_LOGIN, MANAGESIEVE_SETACTIVE },
	{ "DELETESCRIPT", "n", AFTER_LOGIN, MANAGESIEVE_DELETESCRIPT },
	{ "RENAMESCRIPT", "nn", AFTER_LOGIN, MANAGESIEVE_RENAMESCRIPT },
};

static bool number_parse(const struct keel_buffer *text, uint64_t *out)
{
	*out = 0;
	for (size_t i = 0; i < text->len; i++) {
		if (text->data[i] < '0' || text->data[i] > '9')
			return false;
		if (*out <= UINT32_MAX)
			*out = *out * 10 + (text->data[i] - '0');
	}
	return true;
}

static enum managesieve_reason argument_read(struct managesieve_request *request, char kind,
					     struct managesieve_word *word)
{
	const char *text = keel_buffer_text(&word->text);

	if (!text)
		return MANAGESIEVE_REASON_NO_MEMORY;
	if (word->string == (kind == 'z'))
		return MANAGESIEVE_REASON_SYNTAX;
	switch (kind) {
	case 'z':
		return number_parse(&word->text, &request->size) ? MANAGESIEVE_REASON_NONE : MANAGESIEVE_REASON_SYNTAX;
	case 'n':
		*(request->name ? &request->new_name : &request->name) = text;
		return word->dropped || strlen(text) != word->text.len ? MANAGESIEVE_REASON_BAD_NAME
								       : MANAGESIEVE_REASON_NONE;
	case 's':
		request->script = (const uint8_t *)text;
		request->size = word->text.len;
		if (word->dropped)
			return MANAGESIEVE_REASON_SCRIPT_SIZE;
		/* RFC 5804 2.6 */
		return request->size || request->verb != MANAGESIEVE_PUTSCRIPT ? MANAGESIEVE_REASON_NONE
									       : MANAGESIEVE_REASON_EMPTY_SCRIPT;
	default:
		return word->dropped ? MANAGESIEVE_REASON_SYNTAX : MANAGESIEVE_REASON_NONE;
	}
}

static enum managesieve_reason command_run(struct managesieve_session *s, const struct command *command,
					   struct keel_buffer *out)
{
	const size_t n = s->line.n - 1;

	if (!(command->states & (s->owner.len ? AFTER_LOGIN : BEFORE_LOGIN)))
		return MANAGESIEVE_REASON_BAD_STATE;
	if (s->line.bad || n > strlen(command->arguments) || n < strcspn(command->arguments, "o"))
		return MANAGESIEVE_REASON_SYNTAX;
	s->request = (struct managesieve_request){ .verb = command->verb };
	for (size_t i = 0; i < n; i++) {
		const enum managesieve_reason reason =
			argument_read(&s->request, command->arguments[i], &s->line.words[i + 1]);

		if (reason != MANAGESIEVE_REASON_NONE)
			return reason;
	}
	if (command->run)
		return command->run(s, out);
	s->mode = MANAGESIEVE_MODE_REQUEST;
	return MANAGESIEVE_REASON_NONE;
}

static enum managesieve_reason line_dispatch(struct managesieve_session *s, struct keel_buffer *out)
{
	const struct managesieve_line *line = &s->line;

	for (unsigned i = 0; i < MANAGESIEVE_WORDS_MAX; i++)
		if (line->words[i].text.failed)
			return MANAGESIEVE_REASON_NO_MEMORY;
	if (s->mode == MANAGESIEVE_MODE_RESPONSE) {
		s->mode = MANAGESIEVE_MODE_COMMAND;
		return line->bad || line->n != 1 ? MANAGESIEVE_REASON_BAD_RESPONSE : response_read(s, &line->words[0]);
	}
	/* A reply to a stray empty line would be taken for that of the next command. */
	if (!line->n)
		return MANAGESIEVE_REASON_NONE;
	for (size_t i = 0; i < sizeof(commands) / sizeof(*commands); i++)
		if (!line->words[0].string && word_is(&line->words[0], commands[i].name))
			return command_run(s, &commands[i], out);
	return MANAGESIEVE_REASON_UNKNOWN_COMMAND;
}

void managesieve_line_run(struct managesieve_session *s, struct keel_buffer *out)
{
	enum managesieve_reason reason;

	if (s->sasl.refused) {
		s->sasl.refused = false;
		s->mode = MANAGESIEVE_MODE_COMMAND;
		managesieve_login_refuse(s, MANAGESIEVE_REASON_BAD_TOKEN, out);
		return;
	}
	reason = line_dispatch(s, out);
	if (reason != MANAGESIEVE_REASON_NONE)
		managesieve_error(s, reason, out);
}
