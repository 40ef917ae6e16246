// SPDX-License-Identifier: GPL-2.0-or-later
/* Functions of the kernel that a policy names. There are too many to have an identifier each, so that only these have one. */
#include <errno.h>
#include <linux/bpf.h>
#include <string.h>

#include "daemons/policyd/access/access.h"

#define X(symbol, helper) #symbol,
static const char *const helper_symbols[] = { OSNC_HELPER_SYMBOLS(X) };
#undef X
static const char *const helper_names[OSNC_HELPER_COUNT] = { OSNC_HELPER_NAMES() };

bool access_function_is_helper(const char *name)
{
	for (unsigned i = 1; i < OSNC_HELPER_COUNT; i++)
		if (helper_names[i] && !strcmp(helper_names[i], name))
			return true;
	for (unsigned i = 0; i < sizeof(helper_symbols) / sizeof(*helper_symbols); i++)
		if (!strcmp(helper_symbols[i], name))
			return true;
	return false;
}

/* The text that a pattern stands for; false: for several, or it is too long for a symbol. */
static bool read_name(const struct policy_value *value, char out[OSNC_ACCESS_FUNCTION])
{
	size_t n = 0;

	for (size_t i = 0; i < value->len; i++) {
		if (value->text[i] == '*' || value->text[i] == '?')
			return false;
		if (value->text[i] == '\\' && i + 1 < value->len)
			i++;
		if (n == OSNC_ACCESS_FUNCTION - 1)
			return false;
		out[n++] = value->text[i];
	}
	out[n] = '\0';
	return n && !value->range;
}

static const struct policy_value *values_of(const struct policy_matcher *matcher, unsigned fact)
{
	for (const struct policy_test *t = matcher->tests; t; t = t->next)
		if (t->fact == fact)
			return t->values;
	return NULL;
}

bool access_function_fits(const struct policy_object *function)
{
	const char *name = function->facts[ACCESS_FUNCTION_NAME], *module = function->facts[ACCESS_FUNCTION_MODULE];

	return strlen(name) + (module ? strlen(" []") + strlen(module) : 0) < OSNC_ACCESS_FUNCTION;
}

/* Each name in each module. */
static int take(struct access_labels *labels, const struct policy_matcher *matcher)
{
	const struct policy_value *modules = values_of(matcher, ACCESS_FUNCTION_MODULE);
	char name[OSNC_ACCESS_FUNCTION], module[OSNC_ACCESS_FUNCTION];
	int ret = 0;

	for (const struct policy_value *v = values_of(matcher, ACCESS_FUNCTION_NAME); !ret && v; v = v->next) {
		const struct policy_value *m = modules;

		do {
			const struct policy_object object = { ACCESS_FUNCTION, { name, m ? module : NULL } };
			unsigned sid;

			if (!read_name(v, name) || (m && !read_name(m, module)))
				return -EINVAL;
			if (!access_function_fits(&object))
				return -EINVAL;
			ret = access_label(labels, &object, &sid);
			m = m ? m->next : NULL;
		} while (!ret && m);
	}
	return ret;
}

int access_label_functions(struct access_labels *labels, const struct policy *policy, const char *name,
			   struct keel_buffer *error)
{
	int ret = 0;

	for (const struct policy_group *g = policy->groups; g; g = g->next)
		for (const struct policy_matcher *m = g->matchers; m; m = m->next) {
			if (m->class == ACCESS_FUNCTION)
				ret = take(labels, m);
			if (ret == -EINVAL)
				keel_buffer_printf(error, "%s:%u:%u: a function needs its full name, without wildcards",
						   name, g->place.line, g->place.column);
			if (ret)
				return ret;
		}
	return 0;
}
