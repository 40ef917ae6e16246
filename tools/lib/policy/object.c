// SPDX-License-Identifier: GPL-2.0-or-later
/* Objects as text: CLASS FACT=VALUE ..., as in a policy, but that '*' and '?' are themselves. */
#include <errno.h>
#include <string.h>

#include "tools/lib/policy/token.h"

static int fail(struct keel_buffer *error, const struct policy_token *token, const char *why)
{
	keel_buffer_printf(error, "column %u: %s", token->place.column, token->kind == POLICY_BAD ? token->text : why);
	return -EINVAL;
}

static int take_fact(struct policy_lexer *lexer, struct policy_token *token, const struct policy_class *class,
		     struct keel_arena *arena, struct policy_object *object, struct keel_buffer *error)
{
	const int fact = token->kind == POLICY_WORD ? policy_fact_find(class, token->text, token->len) : -1;
	char *value;
	size_t n = 0;

	if (fact < 0)
		return fail(error, token, "unknown attribute for this class");
	policy_lexer_next(lexer, token);
	if (token->kind != POLICY_SYMBOL || token->symbol != '=')
		return fail(error, token, "expected \"=\"");
	policy_lexer_next(lexer, token);
	if (token->kind != POLICY_WORD && token->kind != POLICY_STRING)
		return fail(error, token, "expected a value");
	value = keel_arena_take(arena, token->len + 1);
	if (!value)
		return -ENOMEM;
	for (size_t i = 0; i < token->len; i++) {
		if (token->text[i] == '\\' && token->kind == POLICY_STRING)
			i++;
		value[n++] = token->text[i];
	}
	value[n] = '\0';
	policy_fact_fold(class, (unsigned)fact, value);
	object->facts[fact] = value;
	policy_lexer_next(lexer, token);
	return 0;
}

int policy_object_parse(const struct policy_vocabulary *vocabulary, const char *text, struct keel_arena *arena,
			struct policy_object *out, struct keel_buffer *error)
{
	struct policy_object object = { 0 };
	struct policy_lexer lexer;
	struct policy_token token;
	int class, ret;

	policy_lexer_init(&lexer, text, strlen(text));
	policy_lexer_next(&lexer, &token);
	class = token.kind == POLICY_WORD ? policy_class_find(vocabulary, token.text, token.len) : -1;
	if (class < 0)
		return fail(error, &token, "expected an object class");
	object.class = (unsigned)class;
	policy_lexer_next(&lexer, &token);
	while (token.kind != POLICY_END) {
		ret = take_fact(&lexer, &token, &vocabulary->classes[class], arena, &object, error);
		if (ret)
			return ret;
	}
	*out = object;
	return 0;
}

int policy_object_write(const struct policy_vocabulary *vocabulary, const struct policy_object *object,
			struct keel_buffer *out)
{
	const struct policy_class *class = &vocabulary->classes[object->class];

	keel_buffer_puts(out, class->name);
	for (unsigned i = 0; i < class->n_facts; i++) {
		if (!object->facts[i])
			continue;
		keel_buffer_printf(out, " %s=\"", class->facts[i]);
		for (const char *c = object->facts[i]; *c; c++) {
			if (*c == '"' || *c == '\\')
				keel_buffer_putc(out, '\\');
			keel_buffer_putc(out, (uint8_t)*c);
		}
		keel_buffer_putc(out, '"');
	}
	return out->failed;
}
