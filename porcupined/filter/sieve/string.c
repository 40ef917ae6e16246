// SPDX-License-Identifier: GPL-2.0-or-later
/* The "${...}" sequences of strings: encoded characters (RFC 5228 2.4.2.4) and variable references (RFC 5229 3). */
#include "porcupined/message/utf8.h"
#include "porcupined/filter/sieve/script.h"
#include "tools/lib/keel/number.h"

#define CODE_MAX 0x10ffff

/* Appends what the numbers at "at" encode. Returns the position after the brace, or NULL if the syntax is wrong. */
static const uint8_t *encoding_read(struct sieve_compiler *c, const uint8_t *at, bool unicode)
{
	bool any = false, invalid = false;

	for (;; any = true) {
		uint8_t bytes[4];
		uint32_t code = 0;
		size_t digits = 0;

		at += strspn((const char *)at, " \t\r\n");
		if (*at == '}' && any)
			break;
		for (; keel_hex_digit(*at) >= 0; at++, digits++)
			code = code > CODE_MAX ? code : code * 16 + (uint32_t)keel_hex_digit(*at);
		if (!digits || (!unicode && digits > 2))
			return NULL;
		if (!unicode)
			keel_buffer_putc(&c->buffer, (uint8_t)code);
		else if (code > CODE_MAX || (code >= 0xd800 && code <= 0xdfff))
			invalid = true;
		else
			keel_buffer_append(&c->buffer, bytes, message_utf8_write(bytes, code));
	}
	if (invalid)
		sieve_fail(&c->task, "${unicode:...} must be in the range 0 to D7FF or E000 to 10FFFF");
	return at + 1;
}

static struct message_text characters_decode(struct sieve_compiler *c, struct message_text text)
{
	for (const uint8_t *at = text.at; *at;) {
		const struct message_text rest = sieve_text_slice(text, (size_t)(at - text.at), text.len);
		const size_t before = c->buffer.len;
		const uint8_t *next = NULL;

		if (sieve_text_begins(rest, "${hex:"))
			next = encoding_read(c, at + strlen("${hex:"), false);
		else if (sieve_text_begins(rest, "${unicode:"))
			next = encoding_read(c, at + strlen("${unicode:"), true);
		if (!next) {
			c->buffer.len = before;
			keel_buffer_putc(&c->buffer, *at);
		}
		at = next ? next : at + 1;
	}
	return sieve_text_take(&c->task, &c->buffer);
}

static unsigned variable_find(struct sieve_compiler *c, struct message_text name)
{
	const unsigned first = SIEVE_FLAGS_VARIABLE + 1, n = c->script.variables - first;

	for (unsigned i = 0; i < n; i++)
		if (sieve_text_equal(c->names[i], name))
			return first + i;
	if (n == SIEVE_VARIABLES_MAX)
		return sieve_fail(&c->task, "the script has more than %d variables", SIEVE_VARIABLES_MAX);
	c->names[n] = name;
	return c->script.variables++;
}

static unsigned capture_find(struct sieve_compiler *c, struct message_text number)
{
	if (strspn((const char *)number.at, "0") + 1 < number.len)
		return sieve_fail(&c->task, "${%.*s}: the match variables are ${0} to ${9}", SIEVE_SHOWN(number));
	c->script.captures = true;
	return number.at[number.len - 1] - '0';
}

/* Returns the length of the name that stands between "${" and "}", or 0. */
static size_t reference_length(const uint8_t *name)
{
	size_t n = 0;

	for (;;) {
		const size_t digits = strspn((const char *)name + n, "0123456789");
		const size_t part = digits ? digits : sieve_identifier_length(name + n);

		n += part;
		if (part && name[n] == '}')
			return n;
		if (!part || name[n++] != '.' || sieve_is_digit(*name))
			return 0;
	}
}

static void references_find(struct sieve_compiler *c, struct sieve_string *string)
{
	const struct message_text text = string->text;
	struct sieve_reference **tail = &string->references;

	for (uint32_t i = 0; i < text.len && !c->task.status; i++) {
		struct message_text name;

		if (text.at[i] != '$' || text.at[i + 1] != '{')
			continue;
		name = (struct message_text){ text.at + i + 2, reference_length(text.at + i + 2) };
		if (!name.len)
			continue;
		if (memchr(name.at, '.', name.len))
			sieve_fail(&c->task, "${%.*s}: unknown namespace", SIEVE_SHOWN(name));
		*tail = sieve_alloc(&c->task, sizeof(**tail));
		if (!*tail)
			return;
		(*tail)->start = i;
		(*tail)->end = i + (uint32_t)name.len + 3;
		(*tail)->variable = sieve_is_digit(*name.at) ? capture_find(c, name) : variable_find(c, name);
		tail = &(*tail)->next;
	}
}

struct sieve_string *sieve_string_compile(struct sieve_compiler *c)
{
	struct sieve_string *string = sieve_alloc(&c->task, sizeof(*string));

	if (!string)
		return NULL;
	string->line = c->task.line;
	string->text = sieve_text_take(&c->task, &c->buffer);
	if (!memchr(string->text.at, '$', string->text.len))
		return string;
	if (sieve_compiler_has(c, SIEVE_EXTENSION_ENCODED))
		string->text = characters_decode(c, string->text);
	if (sieve_compiler_has(c, SIEVE_EXTENSION_VARIABLES))
		references_find(c, string);
	return string;
}

void sieve_variable_compile(struct sieve_compiler *c, struct sieve_string *name)
{
	if (!sieve_compiler_has(c, SIEVE_EXTENSION_VARIABLES))
		sieve_fail(&c->task, "a variable name needs require \"variables\"; several flags need [ ]");
	else if (!name->text.len || sieve_identifier_length(name->text.at) != name->text.len)
		sieve_fail(&c->task, "\"%.*s\" is not a variable name: use a letter, then letters, digits and _",
			   SIEVE_SHOWN(name->text));
	else
		name->variable = variable_find(c, name->text);
}
