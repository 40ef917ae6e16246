// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/policyctl/learn_rules.h"

#include <string.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/policyctl/learn_text.h"

#define LINE_WIDTH 110 /* columns before a list is wrapped */

/* Adds the operations' words to a set. A word may be an operation of several classes. */
static void words_add(json_t *words, unsigned class, uint32_t operations)
{
	const struct policy_class *named = &access_vocabulary.classes[class];

	for (unsigned bit = 0; bit < named->n_operations; bit++)
		if (operations >> bit & 1)
			json_object_set_new(words, named->operations[bit], json_true());
}

static bool words_intersect(json_t *one, const json_t *other)
{
	const char *word;
	json_t *unused;

	json_object_foreach(one, word, unused)
		if (json_object_get(other, word))
			return true;
	return false;
}

/* ---- types that exist ------------------------------------------------------------------------------------ */

static bool value_is_literal(const struct policy_value *value)
{
	return !value->range && !strpbrk(value->text, "*?\\");
}

static bool values_contain(const json_t *values, const struct policy_value *wanted)
{
	const json_t *value;
	size_t i;

	json_array_foreach(values, i, value)
		if (value_is_literal(wanted) && !strcmp(json_string_value(value), wanted->text))
			return true;
	return false;
}

/* Writes the matcher as learn would, up to the values of the listed test. Returns false if learn writes none like it. */
static bool matcher_put_start(struct keel_buffer *out, const struct policy_matcher *matcher,
			      const struct policy_test *listed)
{
	const struct policy_class *class = &access_vocabulary.classes[matcher->class];

	keel_buffer_puts(out, class->name);
	for (unsigned fact = 0; fact < class->n_facts; fact++)
		for (const struct policy_test *test = matcher->tests; test; test = test->next) {
			if (test->fact != fact || test == listed)
				continue;
			if (test->differs || test->values->next || !value_is_literal(test->values))
				return false;
			keel_buffer_printf(out, " %s=", class->facts[fact]);
			text_put_value(out, test->values->text);
		}
	keel_buffer_printf(out, " %s=", class->facts[listed->fact]);
	return !listed->differs;
}

static bool matcher_is_covered(const struct policy_matcher *matcher, const json_t *matchers)
{
	if (!access_vocabulary.classes[matcher->class].n_facts)
		return true;
	for (const struct policy_test *listed = matcher->tests; listed; listed = listed->next) {
		KEEL_CLEANUP(keel_buffer_free) struct keel_buffer start = { 0 };
		const struct policy_value *value = listed->values;

		if (!matcher_put_start(&start, matcher, listed))
			continue;
		while (value && values_contain(json_object_get(matchers, keel_buffer_text(&start)), value))
			value = value->next;
		if (!value)
			return true;
	}
	return false;
}

bool group_is_covered(const struct policy_group *group, unsigned class, uint32_t operations, const json_t *matchers)
{
	json_auto_t *wanted = json_object();

	words_add(wanted, class, operations);
	for (const struct policy_matcher *matcher = group->matchers; matcher; matcher = matcher->next) {
		json_auto_t *possible = json_object();

		words_add(possible, matcher->class, UINT32_MAX);
		if (!words_intersect(wanted, possible))
			continue;
		if (matcher->class != class || !matcher_is_covered(matcher, matchers))
			return false;
	}
	return true;
}

/* ---- rules ----------------------------------------------------------------------------------------------- */

/* A rule has three sets: its "targets", its "operations", and the "withheld" ones that a target has and must not get. */
static json_t *rule_new(const struct learned_target *target)
{
	json_t *operations = json_object(), *withheld = json_object(), *unused;
	const char *word;

	words_add(operations, target->class, target->operations);
	words_add(withheld, target->class, UINT32_MAX);
	for (const struct policy_matcher *m = target->group ? target->group->matchers : NULL; m; m = m->next)
		words_add(withheld, m->class, UINT32_MAX);
	if (target->group && target->group->subject)
		words_add(withheld, ACCESS_DOMAIN, UINT32_MAX);
	json_object_foreach(operations, word, unused)
		json_object_del(withheld, word);
	return json_pack("{s:{s:b}, s:o, s:o}", "targets", target->name, true, "operations", operations, "withheld",
			 withheld);
}

static bool rule_widens(const json_t *rule, const json_t *other)
{
	return words_intersect(json_object_get(rule, "operations"), json_object_get(other, "withheld"));
}

void rules_add(json_t *rules, const char *domain, const struct learned_target *target)
{
	json_auto_t *added = rule_new(target);
	json_t *rule;
	size_t i;

	if (!json_object_get(rules, domain))
		json_object_set_new(rules, domain, json_array());
	json_array_foreach(json_object_get(rules, domain), i, rule)
		if (!rule_widens(rule, added) && !rule_widens(added, rule)) {
			json_object_update_recursive(rule, added);
			return;
		}
	json_array_append(json_object_get(rules, domain), added);
}

/* line: the offset at which the current line starts. */
static void list_put(struct keel_buffer *out, json_t *words, size_t *line)
{
	const char *word, *separator = "";
	json_t *unused;

	json_object_foreach(words, word, unused) {
		const bool wraps = out->len - *line + strlen(word) > LINE_WIDTH;

		keel_buffer_printf(out, "%s%s", separator, wraps ? "\n\t" : " ");
		if (wraps)
			*line = out->len;
		keel_buffer_puts(out, word);
		separator = ",";
	}
}

void rules_put(struct keel_buffer *out, json_t *rules)
{
	json_t *list, *rule;
	const char *domain;
	size_t i;

	json_object_foreach(rules, domain, list)
		json_array_foreach(list, i, rule) {
			size_t line = out->len;

			keel_buffer_printf(out, "allow %s", domain);
			list_put(out, json_object_get(rule, "targets"), &line);
			keel_buffer_puts(out, " :");
			list_put(out, json_object_get(rule, "operations"), &line);
			keel_buffer_puts(out, ";\n");
		}
}
