// SPDX-License-Identifier: GPL-2.0-or-later
/* The tokens of a script (RFC 5228 8.1). The source is UTF-8, ends in a NUL and contains no other. */
#include "porcupined/message/utf8.h"
#include "porcupined/filter/sieve/script.h"

static const uint8_t *line_end_find(const uint8_t *at)
{
	return at + strcspn((const char *)at, "\n");
}

static void comment_skip(struct sieve_compiler *c)
{
	const uint8_t *end = memmem(c->at + 2, (size_t)(c->end - c->at) - 2, "*/", 2);

	if (!end) {
		sieve_fail(&c->task, "the comment that begins here lacks its closing */");
		return;
	}
	for (; c->at < end + 2; c->at++)
		c->line += *c->at == '\n';
}

static void space_skip(struct sieve_compiler *c)
{
	while (!c->task.status) {
		c->task.line = c->line;
		if (*c->at == ' ' || *c->at == '\t' || *c->at == '\n')
			c->line += *c->at++ == '\n';
		else if (*c->at == '#')
			c->at = line_end_find(c->at);
		else if (c->at[0] == '/' && c->at[1] == '*')
			comment_skip(c);
		else
			return;
	}
}

size_t sieve_identifier_length(const uint8_t *at)
{
	size_t n = 0;

	if (sieve_is_digit(*at))
		return 0;
	while (sieve_is_alnum(at[n]) || at[n] == '_')
		n++;
	return n;
}

static int number_read(struct sieve_compiler *c)
{
	static const char quantifiers[] = "kmg";
	bool overflow = false;

	for (c->number = 0; sieve_is_digit(*c->at); c->at++) {
		overflow |= __builtin_mul_overflow(c->number, 10, &c->number);
		overflow |= __builtin_add_overflow(c->number, *c->at - '0', &c->number);
	}
	if (sieve_is_among(sieve_lower(*c->at), quantifiers)) {
		const long power = strchr(quantifiers, sieve_lower(*c->at++)) - quantifiers + 1;

		overflow |= __builtin_mul_overflow(c->number, UINT64_C(1) << 10 * power, &c->number);
	}
	if (overflow)
		sieve_fail(&c->task, "the number does not fit in 64 bits");
	if (sieve_is_alnum(*c->at) || *c->at == '.')
		sieve_fail(&c->task, "a number consists of digits and an optional K, M or G");
	return SIEVE_TOKEN_NUMBER;
}

static int string_finish(struct sieve_compiler *c)
{
	c->text = sieve_text_of(&c->buffer);
	sieve_status(&c->task, c->buffer.failed);
	return SIEVE_TOKEN_STRING;
}

static int quoted_read(struct sieve_compiler *c)
{
	keel_buffer_clear(&c->buffer);
	for (c->at++; *c->at != '"'; c->at++) {
		c->at += *c->at == '\\';
		if (!*c->at)
			return sieve_fail(&c->task, "the string that begins here lacks its closing quote");
		if (*c->at == '\n') {
			keel_buffer_putc(&c->buffer, '\r');
			c->line++;
		}
		keel_buffer_putc(&c->buffer, *c->at);
	}
	c->at++;
	return string_finish(c);
}

static int multiline_read(struct sieve_compiler *c)
{
	unsigned padded = 0; /* the first line with a dot and blanks */

	keel_buffer_clear(&c->buffer);
	c->at += strspn((const char *)c->at, " \t");
	if (*c->at == '#')
		c->at = line_end_find(c->at);
	if (*c->at && *c->at != '\n')
		return sieve_fail(&c->task, "the text must begin on the line after text:");
	while (*c->at) {
		const uint8_t *line = c->at + 1;

		c->line++;
		c->at = line_end_find(line);
		if (*line == '.' && c->at == line + 1)
			return string_finish(c);
		if (!padded && *line == '.' && line + 1 + strspn((const char *)line + 1, " \t") == c->at)
			padded = c->line;
		line += line[0] == '.' && line[1] == '.';
		keel_buffer_append(&c->buffer, line, (size_t)(c->at - line));
		keel_buffer_puts(&c->buffer, "\r\n");
	}
	if (padded)
		return sieve_fail(&c->task,
				  "the text that begins here does not end: remove the blanks after the dot in line %u",
				  padded);
	return sieve_fail(&c->task, "the text that begins here lacks its closing line with a single dot");
}

static int character_refuse(struct sieve_compiler *c)
{
	struct message_utf8 decoder = { 0 };
	uint32_t codes[2];
	int n = 0;

	while (!message_utf8_take(&decoder, c->at[n++], codes))
		;
	if (codes[0] < ' ' || codes[0] == 0x7f)
		return sieve_fail(&c->task, "unexpected control character 0x%02x", *c->at);
	if (codes[0] == 0xa0)
		return sieve_fail(&c->task, "unexpected no-break space (U+00A0): use an ordinary space");
	return sieve_fail(&c->task, "unexpected character %.*s (U+%04X); strings stand between straight double quotes",
			  n, (const char *)c->at, codes[0]);
}

static int token_read(struct sieve_compiler *c)
{
	const bool tag = *c->at == ':';

	c->text = (struct message_text){ c->at, 1 };
	if (!*c->at)
		return SIEVE_TOKEN_END;
	if (*c->at == '"')
		return quoted_read(c);
	if (sieve_is_digit(*c->at))
		return number_read(c);
	if (sieve_is_among(*c->at, ";,[](){}"))
		return *c->at++;
	c->text = (struct message_text){ c->at + tag, sieve_identifier_length(c->at + tag) };
	if (!c->text.len)
		return tag ? sieve_fail(&c->task, "the name of a tag must follow the colon") : character_refuse(c);
	c->at += tag + c->text.len;
	if (!tag && *c->at == ':' && message_text_is(c->text, "text")) {
		c->at++;
		return multiline_read(c);
	}
	return tag ? SIEVE_TOKEN_TAG : SIEVE_TOKEN_IDENTIFIER;
}

void sieve_token_next(struct sieve_compiler *c)
{
	c->previous_line = c->line;
	space_skip(c);
	if (!c->task.status)
		c->token = token_read(c);
	if (c->task.status)
		c->token = SIEVE_TOKEN_END;
}
