// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/policyctl/learn_text.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/policyctl/learn_rules.h"

#define VALUES_PER_LINE 6
#define PREFIX_MAX 64 /* bytes of a name that lists its domains */
#define LONG_VALUE 32 /* bytes; such a value gets a line of its own */

static size_t text_offset(const char *text, struct policy_place place)
{
	const char *at = text + (strncmp(text, "\xef\xbb\xbf", 3) ? 0 : 3);

	for (unsigned line = 1; line < place.line; line++)
		at = strchr(at, '\n') + 1;
	return (size_t)(at - text) + place.column - 1;
}

static bool is_word_byte(char c)
{
	return isalnum((unsigned char)c) || c == '_' || c == '.' || c == '-';
}

/* The offset after the word, string, comment or single byte at offset. The text is a valid policy. */
static size_t text_skip(const char *text, size_t offset)
{
	if (text[offset] == '#')
		return offset + strcspn(text + offset, "\n");
	if (text[offset] == '"') {
		for (offset++; text[offset] != '"'; offset++)
			offset += text[offset] == '\\';
		return offset + 1;
	}
	if (!is_word_byte(text[offset]))
		return offset + 1;
	do
		offset++;
	while (is_word_byte(text[offset]) && strncmp(text + offset, "->", 2) != 0);
	return offset;
}

static size_t text_find(const char *text, size_t offset, const char *stops)
{
	while (text[offset] && !strchr(stops, text[offset]))
		offset = text_skip(text, offset);
	return offset;
}

void text_remove_permissive(struct book *book)
{
	const char *text = keel_buffer_text(&book->text);
	struct keel_buffer out = { .limit = ACCESS_TEXT_MOST };
	size_t copied = 0;

	/* a lone CR ends a line, too, but the functions of this file look only for LF */
	for (size_t i = 0; i < book->text.len; i++)
		if (text[i] == '\r' && text[i + 1] != '\n')
			book->text.data[i] = '\n';
	for (const struct policy_rule *rule = book->policy->rules; rule; rule = rule->next) {
		size_t start, end, indent;

		if (rule->effect != POLICY_PERMISSIVE)
			continue;
		indent = start = text_offset(text, rule->place);
		end = text_find(text, start, ";") + 1;
		while (indent > copied && isblank((unsigned char)text[indent - 1]))
			indent--;
		if (indent && text[indent - 1] == '\n' && text[end + strspn(text + end, " \t\r")] == '\n') {
			start = indent;
			end += strcspn(text + end, "\n") + 1;
		}
		keel_buffer_append(&out, text + copied, start - copied);
		copied = end;
	}
	keel_buffer_puts(&out, text + copied);
	keel_buffer_free(&book->text);
	book->text = out;
}

static bool text_has_word(const char *text, const char *word)
{
	for (const char *at = text; (at = strstr(at, word)); at++)
		if (!is_word_byte(at[strlen(word)]))
			return true;
	return false;
}

const char *text_name_new(struct book *book, json_t *taken, const char *prefix)
{
	char name[128];

	snprintf(name, sizeof(name), "learned_%s", prefix);
	for (unsigned n = 2; text_has_word(keel_buffer_text(&book->text), name) || json_object_get(taken, name); n++)
		snprintf(name, sizeof(name), "learned_%s%u", prefix, n);
	json_object_set_new(taken, name, json_string(name));
	return json_string_value(json_object_get(taken, name));
}

void text_put_value(struct keel_buffer *out, const char *value)
{
	bool plain = *value;

	for (const char *c = value; *c; c++)
		plain &= isalnum((unsigned char)*c) || *c == '_';
	keel_buffer_puts(out, plain ? "" : "\"");
	for (; *value; value++)
		keel_buffer_printf(out, "%s%c", strchr("*?\"\\", *value) ? "\\" : "", *value);
	keel_buffer_puts(out, plain ? "" : "\"");
}

/* ---- new rules ------------------------------------------------------------------------------------------- */

struct editor {
	struct book *book;
	const char *text;
	json_t *insertions; /* pairs of offset and text, by offset */
	json_t *names;
	json_t *sets;
	json_t *rules; /* see rules_add() */
	struct keel_buffer tail;
};

static void editor_insert(struct editor *editor, size_t offset, json_t *text)
{
	size_t i = json_array_size(editor->insertions);

	while (i && (size_t)json_integer_value(json_array_get(json_array_get(editor->insertions, i - 1), 0)) > offset)
		i--;
	json_array_insert_new(editor->insertions, i, json_pack("[I, o]", (json_int_t)offset, text));
}

static const struct policy_group *editor_find_group(const struct editor *editor, const char *name)
{
	for (const struct policy_group *group = editor->book->policy->groups; name && group; group = group->next)
		if (group->name && !strcmp(group->name, name))
			return group;
	return NULL;
}

/* The offset of the keyword of the group's statement. */
static size_t editor_find_statement(const struct editor *editor, const struct policy_group *group)
{
	const size_t name = text_offset(editor->text, group->place);
	size_t keyword = 0;

	for (size_t at = 0; at < name; at = text_skip(editor->text, at))
		if (is_word_byte(editor->text[at]))
			keyword = at;
	return keyword;
}

/* The first matching type wins, so a type that takes objects from another joins it in every rule. */
static void editor_inherit_rules(struct editor *editor, const char *old, const char *name)
{
	const char *text = editor->text;

	for (const struct policy_rule *rule = editor->book->policy->rules; rule; rule = rule->next) {
		size_t at = text_skip(text, text_offset(text, rule->place));

		for (const size_t end = text_find(text, at, ":>;"); at < end; at = text_skip(text, at))
			if (text_skip(text, at) - at == strlen(old) && !strncmp(text + at, old, strlen(old)))
				editor_insert(editor, at + strlen(old), json_sprintf(", %s", name));
	}
}

static void operations_put(struct keel_buffer *out, const json_t *set, const json_t *mask)
{
	const struct policy_class *class =
		&access_vocabulary.classes[json_integer_value(json_object_get(set, "class"))];

	for (unsigned bit = 0, n = 0; bit < class->n_operations; bit++)
		if (json_integer_value(mask) >> bit & 1)
			keel_buffer_printf(out, "%s%s", n++ ? ", " : "", class->operations[bit]);
}

static void matcher_put(struct keel_buffer *out, const char *matcher, const json_t *values)
{
	const json_t *value;
	size_t i;

	keel_buffer_puts(out, matcher);
	json_array_foreach(values, i, value) {
		if (i)
			keel_buffer_puts(out,
					 i % VALUES_PER_LINE && json_string_length(value) < LONG_VALUE ? "|" : "|\n\t");
		text_put_value(out, json_string_value(value));
	}
}

/* After the class and, if the class has several sets, the domains that use this one. */
static const char *editor_name_type(struct editor *editor, const json_t *set)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer prefix = { 0 };
	const json_t *class = json_object_get(set, "class");
	const char *key, *class_name = access_vocabulary.classes[json_integer_value(class)].name;
	size_t siblings = 0;
	json_t *item;

	json_object_foreach(editor->sets, key, item)
		siblings += json_equal(json_object_get(item, "class"), class) &&
			    !json_equal(json_object_get(item, "domains"), json_object_get(set, "domains"));
	if (!siblings)
		return text_name_new(editor->book, editor->names, class_name);
	keel_buffer_puts(&prefix, class_name);
	json_object_foreach(json_object_get(set, "domains"), key, item)
		keel_buffer_printf(&prefix, "_%s", key);
	if (prefix.len > PREFIX_MAX || json_object_size(json_object_get(set, "domains")) > 3) {
		keel_buffer_clear(&prefix);
		keel_buffer_printf(&prefix, "%s_shared", class_name);
	}
	return text_name_new(editor->book, editor->names, keel_buffer_text(&prefix));
}

static const char *editor_add_type(struct editor *editor, const json_t *set, const struct policy_group *old)
{
	const char *name = editor_name_type(editor, set);
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer type = { 0 };
	const char *matcher;
	json_t *values;

	json_object_foreach(json_object_get(set, "matchers"), matcher, values) {
		keel_buffer_puts(&type, type.len ? ",\n\t" : "");
		matcher_put(&type, matcher, values);
	}
	if (!old) {
		keel_buffer_printf(&editor->tail, "type %s = %s;\n", name, keel_buffer_text(&type));
		return name;
	}
	editor_insert(editor, editor_find_statement(editor, old),
		      json_sprintf("type %s = %s;\n", name, keel_buffer_text(&type)));
	editor_inherit_rules(editor, old->name, name);
	return name;
}

static void editor_add_rules(struct editor *editor, const json_t *set)
{
	const struct policy_group *old = editor_find_group(editor, json_string_value(json_object_get(set, "group")));
	struct learned_target target = { .class = (unsigned)json_integer_value(json_object_get(set, "class")) };
	const json_t *matchers = json_object_get(set, "matchers");
	uint32_t operations = 0;
	const char *domain;
	json_t *mask;

	json_object_foreach(json_object_get(set, "domains"), domain, mask)
		operations |= (uint32_t)json_integer_value(mask);
	if (old && (!json_object_size(matchers) || group_is_covered(old, target.class, operations, matchers))) {
		target.name = old->name;
		target.group = old;
	} else {
		target.name = editor_add_type(editor, set, old);
	}
	json_object_foreach(json_object_get(set, "domains"), domain, mask) {
		target.operations = (uint32_t)json_integer_value(mask);
		rules_add(editor->rules, domain, &target);
	}
}

static void editor_add_entries(struct editor *editor, const json_t *set)
{
	const char *domain, *matcher;
	json_t *mask, *values;

	json_object_foreach(json_object_get(set, "domains"), domain, mask) {
		const size_t start = text_offset(editor->text, editor_find_group(editor, domain)->place);

		json_object_foreach(json_object_get(set, "matchers"), matcher, values) {
			KEEL_CLEANUP(keel_buffer_free) struct keel_buffer entry = { 0 };

			operations_put(&entry, set, mask);
			keel_buffer_putc(&entry, ' ');
			matcher_put(&entry, matcher, values);
			editor_insert(editor, text_find(editor->text, start, "}"),
				      json_sprintf("\t%s; # learned\n", keel_buffer_text(&entry)));
		}
	}
}

/* Objects of one class and group, with the same operations for the same domains, form one set. */
static void sets_add(json_t *sets, const json_t *grant)
{
	const char *matcher = json_string_value(json_object_get(grant, "matcher"));
	json_auto_t *set = json_pack("{s:O?, s:O, s:O, s:b, s:{}}", "group", json_object_get(grant, "group"), "class",
				     json_object_get(grant, "class"), "domains", json_object_get(grant, "domains"),
				     "whole", !matcher, "matchers");
	KEEL_AUTO_FREE char *key = json_dumps(set, JSON_SORT_KEYS);
	json_t *matchers;

	if (!json_object_get(sets, key))
		json_object_set(sets, key, set);
	matchers = json_object_get(json_object_get(sets, key), "matchers");
	if (matcher && !json_object_get(matchers, matcher))
		json_object_set_new(matchers, matcher, json_array());
	if (matcher)
		json_array_append(json_object_get(matchers, matcher), json_object_get(grant, "value"));
}

void text_add_grants(struct book *book, json_t *grants)
{
	json_auto_t *sets = json_object(), *insertions = json_array(), *names = json_object(), *rules = json_object();
	struct editor editor = { book, keel_buffer_text(&book->text), insertions, names, sets, rules };
	struct keel_buffer out = { .limit = ACCESS_TEXT_MOST };
	size_t i, copied = 0;
	const char *key;
	json_t *item;

	json_object_foreach(grants, key, item)
		sets_add(sets, item);
	json_object_foreach(sets, key, item)
		(book->policy->kind == POLICY_DTE ? editor_add_rules : editor_add_entries)(&editor, item);
	rules_put(&editor.tail, rules);
	json_array_foreach(insertions, i, item) {
		const size_t offset = (size_t)json_integer_value(json_array_get(item, 0));

		keel_buffer_append(&out, editor.text + copied, offset - copied);
		keel_buffer_printf(&out, "%s", json_string_value(json_array_get(item, 1)));
		copied = offset;
	}
	keel_buffer_puts(&out, editor.text + copied);
	if (editor.tail.len)
		keel_buffer_printf(&out, "\n# Learned from a permissive run.\n%s", keel_buffer_text(&editor.tail));
	keel_buffer_free(&editor.tail);
	keel_buffer_free(&book->text);
	book->text = out;
}
