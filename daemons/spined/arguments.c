// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemons/spined/arguments.h"

#include <stdlib.h>

#include "daemons/spined/match.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/number.h"

#define SPACE " \t\r\n"

/* The options of spinectl. */
static const struct argument {
	const char *name, *member;
	enum arguments_kind kind;
	char letter;
	bool number;
} options[] = {
	{ "limit", "limit", ARGUMENTS_DEVICE, 'l', true },
	{ "port", "port", ARGUMENTS_DEVICE, 'u', true },
	{ "cpu", "cpu", ARGUMENTS_DEVICE, 'c', true },
	{ "name", "name", ARGUMENTS_EXTENSION, 'n', false },
	{ "priority", "priority", ARGUMENTS_EXTENSION, 'p', true },
	{ "rate", "rate", ARGUMENTS_EXTENSION, 'r', true },
	{ "burst", "burst", ARGUMENTS_EXTENSION, 'b', true },
	{ "tick", "tick", ARGUMENTS_EXTENSION, 't', true },
	{ "on-failure", "on_failure", ARGUMENTS_EXTENSION, 'f', false },
	{ "owner", "owner", ARGUMENTS_EXTENSION, 'o', true },
	{ "match", "match", ARGUMENTS_EXTENSION, 'm', false },
	{ "program", "program", ARGUMENTS_EXTENSION, 'e', false },
	{ "set", "set", ARGUMENTS_EXTENSION, 'S', false },
};

struct parser {
	enum arguments_kind kind;
	char *rest; /* of a copy of the line, in which words are unquoted in place */
	json_t *request;
	struct keel_buffer *error;
	bool failed;
};

static void parser_fail(struct parser *parser, const char *word, const char *reason)
{
	if (!parser->failed)
		keel_buffer_printf(parser->error, "%s%s%s", word, *word ? ": " : "", reason);
	parser->failed = true;
}

static char *parser_next(struct parser *parser)
{
	char *word = parser->rest + strspn(parser->rest, SPACE), *from = word, *to = word, quote = '\0';

	if (!*word || parser->failed)
		return NULL;
	for (; *from && (quote || !strchr(SPACE, *from)); from++) {
		if (*from == quote)
			quote = '\0';
		else if (!quote && (*from == '\'' || *from == '"'))
			quote = *from;
		else
			*to++ = *from;
	}
	parser->rest = from + (*from != '\0');
	*to = '\0';
	if (quote)
		parser_fail(parser, word, "the closing quote is missing");
	return word;
}

static void parser_set(struct parser *parser, json_t *object, const char *member, const char *text)
{
	if (json_object_set_new(object, member, json_string(text)))
		parser_fail(parser, member, "not UTF-8");
}

static const struct argument *option_find(enum arguments_kind kind, const char *word)
{
	for (const struct argument *option = options; option < options + KEEL_COUNT(options); option++)
		if (option->kind == kind &&
		    (word[1] == '-' ? !strcmp(word + 2, option->name) : word[1] == option->letter && !word[2]))
			return option;
	return NULL;
}

static void parser_take_assignment(struct parser *parser, char *text)
{
	char *equals = strchr(text, '=');
	json_t *set;

	if (!equals || equals == text) {
		parser_fail(parser, text, "expected --set NAME=VALUE");
		return;
	}
	if (!json_object_get(parser->request, "set"))
		json_object_set_new(parser->request, "set", json_object());
	set = json_object_get(parser->request, "set");
	*equals = '\0';
	if (json_object_get(set, text))
		parser_fail(parser, text, "set twice");
	else
		parser_set(parser, set, text, equals + 1);
}

static void parser_take_option(struct parser *parser, char *word)
{
	char *equals = strchr(word, '=');
	const struct argument *option;
	char *value;
	uint64_t number;

	if (equals)
		*equals = '\0';
	option = option_find(parser->kind, word);
	value = equals ? equals + 1 : parser_next(parser);
	if (!option)
		parser_fail(parser, word, "unknown option");
	else if (!value || !*value)
		parser_fail(parser, word, "the value is missing");
	else if (!strcmp(option->name, "set"))
		parser_take_assignment(parser, value);
	else if (!option->number)
		parser_set(parser, parser->request, option->member, value);
	else if (keel_number_parse(value, KEEL_DECIMAL, UINT32_MAX, &number))
		parser_fail(parser, word, "expected a decimal number up to 4294967295");
	else
		json_object_set_new(parser->request, option->member, json_integer((json_int_t)number));
}

static void parser_take_operand(struct parser *parser, char *word, unsigned position)
{
	char *equals = strchr(word, '=');

	if (position == 0) {
		parser_set(parser, parser->request, "device", word);
	} else if (position == 1) {
		if (parser->kind == ARGUMENTS_EXTENSION && *word != '/')
			parser_fail(parser, word, "the path must be absolute");
		parser_set(parser, parser->request, parser->kind == ARGUMENTS_DEVICE ? "lower" : "file", word);
	} else if (parser->kind == ARGUMENTS_EXTENSION && equals && equals != word) {
		*equals = '\0';
		parser_set(parser, json_object_get(parser->request, "bindings"), word, equals + 1);
	} else {
		parser_fail(parser, word, "unexpected argument");
	}
}

json_t *arguments_parse(enum arguments_kind kind, const char *line, struct keel_buffer *error)
{
	char *copy = strdup(line);
	json_auto_t *request = kind == ARGUMENTS_DEVICE ? json_object()
							: json_pack("{s:s, s:{}}", "verb", "install", "bindings");
	struct parser parser = { .kind = kind, .rest = copy, .request = request, .error = error };
	struct match_list match = { .count = 0 };
	unsigned operands = 0;
	const char *classes;

	if (!copy || !request) {
		free(copy);
		keel_buffer_puts(error, "out of memory");
		return NULL;
	}
	for (char *word = parser_next(&parser); word; word = parser_next(&parser)) {
		if (word[0] == '-' && word[1])
			parser_take_option(&parser, word);
		else
			parser_take_operand(&parser, word, operands++);
	}
	free(copy);
	if (operands < 2)
		parser_fail(&parser, "", kind == ARGUMENTS_DEVICE ? "expected NAME LOWER" : "expected DEVICE FILE");
	classes = json_string_value(json_object_get(request, "match"));
	if (parser.failed || (classes && match_list_parse(&match, classes, error)))
		return NULL;
	return json_incref(request);
}
