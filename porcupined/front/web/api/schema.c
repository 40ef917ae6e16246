// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/web/api/schema.h"

#include <stdio.h>
#include <string.h>

#include "tools/lib/keel/assert.h"

#define NAME_SIZE 48
#define WORD_ENDS " :?~|)]}>"

static json_t *type_parse(const char **at);

bool schema_names_contain(const char *names, const char *name)
{
	for (size_t len; *names; names += len + (names[len] == ' ')) {
		len = strcspn(names, " ");
		if (len == strlen(name) && !memcmp(names, name, len))
			return true;
	}
	return false;
}

const char *schema_row_find(const struct schema_row *rows, const char *name)
{
	while (rows->names && !schema_names_contain(rows->names, name))
		rows++;
	return rows->text;
}

static bool symbol_take(const char **at, char symbol)
{
	if (**at != symbol)
		return false;
	++*at;
	return true;
}

static void symbol_expect(const char **at, char symbol)
{
	const bool is_there = symbol_take(at, symbol);

	keel_assert(is_there);
}

static void word_take(const char **at, char word[NAME_SIZE])
{
	const size_t len = strcspn(*at, WORD_ENDS);

	keel_assert(len && len < NAME_SIZE);
	snprintf(word, NAME_SIZE, "%.*s", (int)len, *at);
	*at += len;
}

static const char *named_find(const char *name)
{
	const char *text = schema_row_find(schema_types, name);

	keel_assert(text);
	return text;
}

/* After the opening brace. */
static void members_parse(const char **at, json_t *properties, json_t *required)
{
	char name[NAME_SIZE];

	for (*at += strspn(*at, " "); !symbol_take(at, '}'); *at += strspn(*at, " ")) {
		const bool inserts = symbol_take(at, '+');

		word_take(at, name);
		if (inserts) {
			members_parse(&(const char *){ named_find(name) + 1 }, properties, required);
			continue;
		}
		if (!symbol_take(at, '?'))
			json_array_append_new(required, json_string(name));
		json_object_set_new(properties, name, symbol_take(at, ':') ? type_parse(at) : schema_build("text"));
	}
}

static json_t *object_parse(const char **at)
{
	json_auto_t *properties = json_object(), *required = json_array();

	members_parse(at, properties, required);
	/* OpenAPI 3.0 forbids an empty list of required members. */
	return json_pack("{s:s, s:O, s:O*}", "type", "object", "properties", properties, "required",
			 json_array_size(required) ? required : NULL);
}

static json_t *choice_parse(const char **at)
{
	json_t *choices = json_array();
	char word[NAME_SIZE];

	do {
		word_take(at, word);
		json_array_append_new(choices, json_string(word));
	} while (symbol_take(at, '|'));
	symbol_expect(at, ')');
	return json_pack("{s:s, s:o}", "type", "string", "enum", choices);
}

static json_t *container_parse(const char **at, const char *type, const char *key, char end)
{
	json_t *schema = json_pack("{s:s, s:o}", "type", type, key, type_parse(at));

	symbol_expect(at, end);
	return schema;
}

static json_t *word_parse(const char **at)
{
	static const struct schema_row scalars[] = {
		{ "text", "string" }, { "int", "integer" }, { "num", "number" }, { "bool", "boolean" }, { NULL }
	};
	char word[NAME_SIZE];

	word_take(at, word);
	if (!strcmp(word, "any"))
		return json_object();
	if (schema_row_find(scalars, word))
		return json_pack("{s:s}", "type", schema_row_find(scalars, word));
	/* OpenAPI 3.0 ignores "nullable" beside a reference. */
	if (**at == '~')
		return schema_build(named_find(word));
	named_find(word);
	return json_pack("{s:s+}", "$ref", "#/components/schemas/", word);
}

static json_t *type_parse(const char **at)
{
	json_t *schema;

	if (symbol_take(at, '{'))
		schema = object_parse(at);
	else if (symbol_take(at, '('))
		schema = choice_parse(at);
	else if (symbol_take(at, '['))
		schema = container_parse(at, "array", "items", ']');
	else if (symbol_take(at, '<'))
		schema = container_parse(at, "object", "additionalProperties", '>');
	else
		schema = word_parse(at);
	if (symbol_take(at, '~'))
		json_object_set_new(schema, "nullable", json_true());
	return schema;
}

json_t *schema_build(const char *type)
{
	json_t *schema = type_parse(&type);

	keel_assert(!*type);
	return schema;
}
