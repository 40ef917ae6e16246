// SPDX-License-Identifier: GPL-2.0-or-later
/* Whether an object fits, and the names of the vocabulary. */
#include <string.h>

#include "tools/lib/policy/policy.h"

/* Only the last '*' is ever tried again: the time is bounded by the product of the lengths. */
static bool fits_pattern(const char *pattern, size_t len, const char *text)
{
	const char *end = pattern + len, *star = NULL, *again = NULL;

	while (*text) {
		if (pattern < end && *pattern == '*') {
			star = ++pattern;
			again = text;
			continue;
		}
		if (pattern < end) {
			const bool escaped = *pattern == '\\' && end - pattern > 1;

			if ((!escaped && *pattern == '?') || pattern[escaped] == *text) {
				pattern += 1 + escaped;
				text++;
				continue;
			}
		}
		if (!star)
			return false;
		pattern = star;
		text = ++again;
	}
	while (pattern < end && *pattern == '*')
		pattern++;
	return pattern == end;
}

static bool in_range(const struct policy_value *value, const char *text)
{
	uint64_t v = 0;

	if (!*text || strlen(text) > 19)
		return false;
	for (; *text; text++) {
		if (*text < '0' || *text > '9')
			return false;
		v = v * 10 + (uint64_t)(*text - '0');
	}
	return v >= value->least && v <= value->most;
}

bool policy_value_matches(const struct policy_value *value, const char *fact)
{
	return value->range ? in_range(value, fact) : fits_pattern(value->text, value->len, fact);
}

bool policy_test_passes(const struct policy_test *test, const char *fact)
{
	for (const struct policy_value *v = test->values; fact && v; v = v->next)
		if (policy_value_matches(v, fact))
			return !test->differs;
	return test->differs;
}

bool policy_matcher_fits(const struct policy_matcher *matcher, const struct policy_object *object)
{
	if (matcher->class != object->class)
		return false;
	for (const struct policy_test *test = matcher->tests; test; test = test->next)
		if (!policy_test_passes(test, object->facts[test->fact]))
			return false;
	return true;
}

bool policy_group_fits(const struct policy *policy, const struct policy_group *group,
		       const struct policy_object *object)
{
	if (object->class == policy->vocabulary->domain && group->subject)
		return object->facts[0] && !strcmp(object->facts[0], group->name);
	for (const struct policy_matcher *m = group->matchers; m; m = m->next)
		if (policy_matcher_fits(m, object))
			return true;
	return false;
}

void policy_fact_fold(const struct policy_class *class, unsigned fact, char *value)
{
	for (; class->caseless >> fact & 1 && *value; value++)
		if (*value >= 'A' && *value <= 'Z')
			*value += 'a' - 'A';
}

static int find(const char *const *names, unsigned n, const char *name, size_t len)
{
	for (unsigned i = 0; i < n; i++)
		if (strlen(names[i]) == len && !memcmp(names[i], name, len))
			return (int)i;
	return -1;
}

int policy_class_find(const struct policy_vocabulary *vocabulary, const char *name, size_t len)
{
	for (unsigned i = 0; i < vocabulary->n; i++)
		if (find(&vocabulary->classes[i].name, 1, name, len) == 0)
			return (int)i;
	return -1;
}

int policy_fact_find(const struct policy_class *class, const char *name, size_t len)
{
	return find(class->facts, class->n_facts, name, len);
}

int policy_operation_find(const struct policy_class *class, const char *name, size_t len)
{
	return find(class->operations, class->n_operations, name, len);
}

const char *policy_effect_word(enum policy_effect effect)
{
	static const char *const words[] = {
#define X(name, word, text) [POLICY_##name] = word,
		POLICY_EFFECTS(X)
#undef X
	};

	return effect < POLICY_EFFECT_COUNT ? words[effect] : "";
}
