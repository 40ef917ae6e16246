// SPDX-License-Identifier: GPL-2.0-or-later
/* Policy text to the gate's table: lines of tab-separated fields. The lexer admits no control character in a value. */
#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "jvm-broker/security/java_policy.h"
#include "jvm-broker/security/pattern.h"
#include "tools/lib/keel/cleanup.h"

#define ARENA_MAX (256u << 20)

static bool digest_is_valid(const char *text)
{
	return strlen(text) == SECURITY_DIGEST_LEN && strspn(text, "0123456789abcdefABCDEF") == SECURITY_DIGEST_LEN;
}

/* Returns why the value can never match, or NULL. A type that is silently empty would defeat a deny rule. */
static const char *value_check(const char *fact, const struct policy_value *value)
{
	const char *text = value->text;
	const bool absolute = *text == '/' || *text == '*';

	if (!strcmp(fact, "path")) {
		if (!absolute)
			return "must be an absolute path, or start with *";
		if (strstr(text, "//") || strstr(text, "/./") || strstr(text, "/../"))
			return "must not contain //, /./ or /../";
		if (value->len > 1 && text[value->len - 1] == '/')
			return "must not end with /; the files below a directory are DIRECTORY/*";
	}
	if (!strcmp(fact, "jar") && !absolute && !strchr(text, ':') && strcmp(text, "jdk") != 0)
		return "must be an absolute path, a URL or jdk, or start with *";
	if (!strcmp(fact, "sha256") && !strchr(text, '*') && !digest_is_valid(text))
		return "must have 64 hexadecimal digits";
	if (!strcmp(fact, "port") && !value->range && (!*text || text[strspn(text, "0123456789*?")]))
		return "must be a number, or a range such as 8000..8099";
	if (!strcmp(fact, "host") && strpbrk(text, "/[ "))
		return "must be a name, an address or a pattern such as \"10.1.*\"";
	return NULL;
}

static int matcher_check(const char *name, const struct policy_group *group, const struct policy_matcher *matcher,
			 struct keel_buffer *error)
{
	for (const struct policy_test *test = matcher->tests; test; test = test->next) {
		const char *fact = security_vocabulary.classes[matcher->class].facts[test->fact];

		for (const struct policy_value *value = test->values; value; value = value->next) {
			const char *why = value_check(fact, value);

			if (why) {
				keel_buffer_printf(error, "%s:%u:%u: %s: %s=\"%s\" %s", name, group->place.line,
						   group->place.column, group->name, fact, value->text, why);
				return -EINVAL;
			}
		}
	}
	return 0;
}

int security_parse(const struct security_policy *policy, struct keel_arena *arena, const struct policy **out,
		   struct keel_buffer *error)
{
	int ret;

	if (policy->len > SECURITY_POLICY_MAX) {
		keel_buffer_printf(error, "%s: the policy is larger than %u bytes", policy->name, SECURITY_POLICY_MAX);
		return -EINVAL;
	}
	if (security_is_java_policy(policy->text, policy->len)) {
		keel_buffer_printf(error, "%s is a java.policy file; translate it with dvmctl policy import",
				   policy->name);
		return -EINVAL;
	}
	ret = policy_parse(&security_vocabulary, policy->name, policy->text, policy->len, arena, out, error);
	if (ret)
		return ret;
	if ((*out)->kind != POLICY_DTE) {
		keel_buffer_printf(error, "%s: a JVM policy must start with \"policy dte;\"", policy->name);
		return -EINVAL;
	}
	for (const struct policy_group *group = (*out)->groups; group; group = group->next)
		for (const struct policy_matcher *matcher = group->matchers; matcher && !ret; matcher = matcher->next)
			ret = matcher_check(policy->name, group, matcher, error);
	return ret;
}

static void lower_case_write(const char *text, struct keel_buffer *table)
{
	for (; *text; text++)
		keel_buffer_putc(table, (uint8_t)tolower((unsigned char)*text));
}

static void value_write(const char *fact, const struct policy_value *value, struct keel_buffer *table)
{
	if (value->range) {
		keel_buffer_printf(table, "\tr%" PRIu64 ",%" PRIu64,
				   value->least < INT64_MAX ? value->least : INT64_MAX,
				   value->most < INT64_MAX ? value->most : INT64_MAX);
		return;
	}
	keel_buffer_puts(table, "\tp");
	if (!strcmp(fact, "host"))
		pattern_host_normalize(value->text, table);
	else if (!strcmp(fact, "sha256"))
		lower_case_write(value->text, table);
	else
		keel_buffer_puts(table, value->text);
}

static void group_write(const struct policy_group *group, struct keel_buffer *table)
{
	keel_buffer_printf(table, "%s\t%s\n", group->subject ? "domain" : "type", group->name);
	for (const struct policy_matcher *matcher = group->matchers; matcher; matcher = matcher->next) {
		const struct policy_class *class = &security_vocabulary.classes[matcher->class];

		keel_buffer_printf(table, "match\t%s\n", class->name);
		for (const struct policy_test *test = matcher->tests; test; test = test->next) {
			keel_buffer_printf(table, "test\t%s\t%s", class->facts[test->fact], test->differs ? "!=" : "=");
			for (const struct policy_value *value = test->values; value; value = value->next)
				value_write(class->facts[test->fact], value, table);
			keel_buffer_putc(table, '\n');
		}
	}
}

static void list_write(const struct policy_list *list, struct keel_buffer *table)
{
	keel_buffer_puts(table, list ? "\t" : "\t*");
	for (; list; list = list->next)
		keel_buffer_printf(table, "%u%s", list->group->index, list->next ? "," : "");
}

/* The gates of releases before the class permission reject its operation. */
static void rule_write(const struct policy_rule *rule, unsigned n_classes, struct keel_buffer *table)
{
	keel_buffer_printf(table, "rule\t%s\t%u", policy_effect_word(rule->effect), rule->place.line);
	list_write(rule->sources, table);
	list_write(rule->targets, table);
	if (rule->effect == POLICY_TRANSFER)
		keel_buffer_printf(table, "\t%u", rule->domain->index);
	for (unsigned i = 0; i < n_classes && rule->effect != POLICY_TRANSFER; i++)
		for (unsigned bit = 0; bit < security_vocabulary.classes[i].n_operations; bit++)
			if (rule->operations[i] >> bit & 1)
				keel_buffer_printf(table, "\t%s", security_vocabulary.classes[i].operations[bit]);
	keel_buffer_putc(table, '\n');
}

static int rules_write(const struct security_policy *policy, struct keel_arena *arena, struct keel_buffer *table,
		       struct keel_buffer *error)
{
	unsigned n_classes = SECURITY_CLASS_PERMISSION;
	const struct policy *parsed;
	const int ret = security_parse(policy, arena, &parsed, error);

	if (ret)
		return ret;
	if (security_class_has_type(parsed, SECURITY_CLASS_PERMISSION))
		n_classes = SECURITY_CLASS_COUNT;
	keel_buffer_printf(table, "mode\t%s\n", security_mode_name(policy->mode));
	for (const struct policy_group *group = parsed->groups; group; group = group->next)
		group_write(group, table);
	/* A domain is the target of no operation, so a rule about "self" has no effect. */
	for (const struct policy_rule *rule = parsed->rules; rule; rule = rule->next)
		if (!rule->self)
			rule_write(rule, n_classes, table);
	if (security_class_is_checked(parsed, SECURITY_CLASS_PROPERTY))
		for (const char *const *name = security_standard_properties; *name; name++)
			keel_buffer_printf(table, "standard\t%s\n", *name);
	return 0;
}

/* The JVM evaluates the text. Java would ignore a whole file for one mistake, or for a byte order mark. */
static int grants_write(const struct security_policy *policy, struct keel_arena *arena, struct keel_buffer *table,
			struct keel_buffer *error)
{
	const char *const end = policy->text + policy->len;
	struct java_grant *grants;
	const int ret = java_policy_parse(policy, arena, &grants, error);

	if (ret)
		return ret;
	if (policy->file && strpbrk(policy->file, "\t\n")) {
		keel_buffer_printf(error, "cannot use %s: its path has a tab or a line break", policy->name);
		return -EINVAL;
	}
	keel_buffer_printf(table, "mode\t%s\njava\t%s\t%s\ntext\t", security_mode_name(policy->mode),
			   policy->file ? "local" : "central", policy->file ?: "");
	for (const char *at = policy->text; at < end; at++) {
		if ((size_t)(end - at) >= strlen(JAVA_BOM) && !memcmp(at, JAVA_BOM, strlen(JAVA_BOM)))
			at += strlen(JAVA_BOM) - 1;
		else if (*at == '\n')
			keel_buffer_puts(table, "\ntext\t");
		else
			keel_buffer_putc(table, (uint8_t)*at);
	}
	keel_buffer_putc(table, '\n');
	return 0;
}

int security_compile(const struct security_policy *policy, struct keel_buffer *table, struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_arena_free) struct keel_arena arena;
	int ret;

	keel_arena_init(&arena, ARENA_MAX);
	for (size_t i = 0; i < policy->n_revoked; i++) {
		if (!digest_is_valid(policy->revoked[i])) {
			keel_buffer_printf(error, "cannot revoke \"%.80s\": a SHA-256 digest has 64 hexadecimal digits",
					   policy->revoked[i]);
			return -EINVAL;
		}
	}
	if (policy->len <= SECURITY_POLICY_MAX && security_is_java_policy(policy->text, policy->len))
		ret = grants_write(policy, &arena, table, error);
	else
		ret = rules_write(policy, &arena, table, error);
	if (ret)
		return ret;
	for (size_t i = 0; i < policy->n_revoked; i++) {
		keel_buffer_puts(table, "revoked\t");
		lower_case_write(policy->revoked[i], table);
		keel_buffer_putc(table, '\n');
	}
	if (keel_buffer_puts(table, "end\n")) {
		keel_buffer_printf(error, "%s: out of memory", policy->name);
		return -ENOMEM;
	}
	return 0;
}
