// SPDX-License-Identifier: GPL-2.0-or-later
/* The "${...}" sequences of strings: encoded characters (RFC 5228 2.4.2.4) and variable references (RFC 5229 3). */
#include "porcupined/message/utf8.h"
#include "porcupined/filter/sieve/script.h"
#include "tools/lib/keel/number.h"

#define CODE_MAX 0x10ffff
#define FIRST_NAMED (SIEVE_FLAGS_VARIABLE + 1)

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

static unsigned variable_add(struct sieve_compiler *c, struct sieve_name name)
{
	const unsigned n = c->script.variables - FIRST_NAMED;
	struct sieve_global *global;

	if (n == SIEVE_VARIABLES_MAX)
		return sieve_fail(&c->task, "the script has more than %d variables", SIEVE_VARIABLES_MAX);
	c->names[n] = name;
	global = name.global ? sieve_alloc(&c->task, sizeof(*global)) : NULL;
	if (global) {
		*global = (struct sieve_global){ c->script.globals, name.text, c->script.variables };
		c->script.globals = global;
	}
	return c->script.variables++;
}

/* Removes the namespace of global variables from a name, and returns whether it was there. */
static bool namespace_remove(const struct sieve_compiler *c, struct message_text *name)
{
	if (!sieve_compiler_has(c, SIEVE_EXTENSION_INCLUDE) || !sieve_text_begins(*name, "global."))
		return false;
	*name = sieve_text_slice(*name, strlen("global."), name->len);
	return true;
}

static unsigned variable_find(struct sieve_compiler *c, struct message_text name, bool global)
{
	for (unsigned i = 0; i < c->script.variables - FIRST_NAMED; i++)
		if ((global ? c->names[i].global : c->names[i].plain) && sieve_text_equal(c->names[i].text, name))
			return FIRST_NAMED + i;
	return variable_add(c, (struct sieve_name){ name, global, !global });
}

static unsigned capture_find(struct sieve_compiler *c, struct message_text number)
{
	unsigned index = 0;

	for (size_t i = 0; i < number.len && index < SIEVE_CAPTURES; i++)
		index = index * 10 + (number.at[i] - '0');
	/* Empty, as in Dovecot: no command can set a variable of such a name. */
	if (index >= SIEVE_CAPTURES)
		return variable_find(c, number, false);
	if (index >= c->script.captures)
		c->script.captures = index + 1;
	return index;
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
		bool global;

		if (text.at[i] != '$' || text.at[i + 1] != '{')
			continue;
		name = (struct message_text){ text.at + i + 2, reference_length(text.at + i + 2) };
		if (!name.len)
			continue;
		*tail = sieve_alloc(&c->task, sizeof(**tail));
		if (!*tail)
			return;
		(*tail)->start = i;
		(*tail)->end = i + (uint32_t)name.len + 3;
		global = namespace_remove(c, &name);
		if (memchr(name.at, '.', name.len))
			sieve_fail(&c->task, "${%.*s}: unknown namespace", SIEVE_SHOWN(name));
		else if (sieve_is_digit(*name.at) && !global)
			(*tail)->variable = capture_find(c, name);
		else
			(*tail)->variable = variable_find(c, name, global);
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

static bool name_check(struct sieve_compiler *c, struct message_text name)
{
	if (!sieve_compiler_has(c, SIEVE_EXTENSION_VARIABLES))
		return sieve_fail(&c->task, "a variable name needs require \"variables\"; several flags need [ ]");
	if (!name.len || sieve_identifier_length(name.at) != name.len)
		return sieve_fail(&c->task, "\"%.*s\" is not a variable name: use a letter, then letters, digits and _",
				  SIEVE_SHOWN(name));
	return true;
}

void sieve_variable_compile(struct sieve_compiler *c, struct sieve_string *name)
{
	struct message_text text = name->text;
	const bool global = namespace_remove(c, &text);

	if (name_check(c, text))
		name->variable = variable_find(c, text, global);
}

void sieve_global_compile(struct sieve_compiler *c, const struct sieve_string *name)
{
	unsigned variable;

	if (!name_check(c, name->text))
		return;
	for (unsigned i = 0; i < c->script.variables - FIRST_NAMED; i++)
		if (!c->names[i].global && sieve_text_equal(c->names[i].text, name->text))
			sieve_fail(&c->task, "global \"%.*s\" must precede the variable's first use",
				   SIEVE_SHOWN(name->text));
	variable = variable_find(c, name->text, true);
	if (!c->task.status)
		c->names[variable - FIRST_NAMED].plain = true;
}
