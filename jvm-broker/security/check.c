// SPDX-License-Identifier: GPL-2.0-or-later
/* Finds the parts of a policy that can never take effect. Each warning is certain; not every such part is found. */
#include "jvm-broker/security/pattern.h"
#include "tools/lib/keel/cleanup.h"

#define STEPS_MAX 20000000 /* comparisons; they delay the start of an application by a fraction of a second */

struct check {
	const struct policy *policy;
	const char *prefix, *name;
	unsigned flags, warnings;
	size_t steps;
	bool *empty; /* by index: the group can hold no object */
	struct keel_buffer *out;
};

/* The part of a matcher in which one test has one of its values. Without a test, the whole matcher. */
struct part {
	const struct policy_group *group;
	const struct policy_matcher *matcher;
	const struct policy_test *test;
	const struct policy_value *value;
};

static void finding_start(struct check *check, struct policy_place place, const char *severity)
{
	keel_buffer_printf(check->out, "%s%s:%u:%u: %s: ", check->prefix, check->name, place.line, place.column,
			   severity);
	check->warnings += !strcmp(severity, "warning");
}

static const char *group_kind(const struct policy_group *group)
{
	return group->subject ? "domain" : "type";
}

static const char *part_fact(const struct part *part)
{
	return security_vocabulary.classes[part->matcher->class].facts[part->test->fact];
}

static void part_warn(struct check *check, const struct part *part, const char *cause)
{
	finding_start(check, part->group->place, "warning");
	keel_buffer_printf(check->out, "%s %s: %s", group_kind(part->group), part->group->name,
			   security_vocabulary.classes[part->matcher->class].name);
	if (part->test)
		keel_buffer_printf(check->out, " %s%s\"%s\"", part_fact(part), part->test->differs ? "!=" : "=",
				   part->value->text);
	keel_buffer_printf(check->out, " never %s: %s\n", part->test && part->test->differs ? "excludes" : "matches",
			   cause);
}

static bool value_covers(const struct policy_value *wide, const struct policy_value *narrow, bool is_host)
{
	if (narrow->range && wide->range)
		return wide->least <= narrow->least && narrow->most <= wide->most;
	if (narrow->range)
		return !strcmp(wide->text, "*");
	if (wide->range)
		return policy_value_matches(wide, narrow->text);
	if (is_host && pattern_is_address(wide->text) && !pattern_is_address(narrow->text))
		return false;
	return pattern_covers(wide->text, narrow->text);
}

static bool test_covers_value(const struct policy_test *test, const struct policy_value *value, bool is_host)
{
	for (const struct policy_value *wide = test->values; wide; wide = wide->next)
		if (value_covers(wide, value, is_host))
			return true;
	return false;
}

static bool test_covers_test(const struct policy_test *wide, const struct policy_test *narrow, bool is_host)
{
	for (const struct policy_value *value = narrow->values; value; value = value->next)
		if (!test_covers_value(wide, value, is_host))
			return false;
	return true;
}

/* Whether every object of the part passes the test. */
static bool part_passes(const struct part *part, const struct policy_test *test)
{
	const unsigned class = part->matcher->class;
	const bool is_host = class == SECURITY_CLASS_SOCKET && test->fact == SECURITY_SOCKET_HOST;
	const bool always_known = (class == SECURITY_CLASS_CODE || class == SECURITY_CLASS_LIBRARY) && !test->fact;

	if (always_known && !test->differs && test_covers_value(test, &(struct policy_value){ .text = "*" }, false))
		return true;
	for (const struct policy_test *own = part->matcher->tests; own; own = own->next) {
		if (own->fact != test->fact || own->differs != test->differs)
			continue;
		if (test->differs && test_covers_test(own, test, is_host))
			return true;
		if (test->differs)
			continue;
		if (own == part->test && test_covers_value(test, part->value, is_host))
			return true;
		if (own != part->test && test_covers_test(test, own, is_host))
			return true;
	}
	return false;
}

static const struct policy_group *part_find_shadow(struct check *check, const struct part *part)
{
	for (const struct policy_group *group = check->policy->groups; group != part->group; group = group->next) {
		for (const struct policy_matcher *matcher = group->matchers; matcher; matcher = matcher->next) {
			bool covers = matcher->class == part->matcher->class;

			if (++check->steps > STEPS_MAX)
				return NULL;
			for (const struct policy_test *test = matcher->tests; test && covers; test = test->next)
				covers = part_passes(part, test);
			if (covers)
				return group;
		}
	}
	return NULL;
}

static bool list_names(const struct policy_list *list, const struct policy_group *group)
{
	while (list && list->group != group)
		list = list->next;
	return list != NULL;
}

/* A bit for each effect of the rules that name the type. */
static unsigned type_effects(const struct policy *policy, const struct policy_group *type)
{
	unsigned effects = 0;

	for (const struct policy_rule *rule = policy->rules; rule; rule = rule->next)
		if (list_names(rule->targets, type))
			effects |= 1u << rule->effect;
	return effects;
}

/* Appends the value with the links before its first wildcard resolved. Returns whether there is one. */
static bool part_resolve(const struct check *check, const struct part *part, struct keel_buffer *out)
{
	const unsigned restricting = 1u << POLICY_DENY | 1u << POLICY_AUDIT;
	/* A link itself can be deleted, renamed and read as a link, so an allow rule may well mean it. */
	const bool follows = part->matcher->class != SECURITY_CLASS_FILE || part->test->differs ||
			     (type_effects(check->policy, part->group) & restricting);

	return pattern_links_resolve(part->value->text, follows, out);
}

/* Whether the group names both sides of a link, as a policy for several kinds of hosts does. */
static bool group_has_value(const struct part *part, const char *pattern)
{
	const struct policy_value value = { .text = pattern };

	for (const struct policy_matcher *matcher = part->group->matchers; matcher; matcher = matcher->next)
		for (const struct policy_test *test = matcher->tests; test; test = test->next)
			if (matcher->class == part->matcher->class && test->fact == part->test->fact &&
			    test->differs == part->test->differs && test_covers_value(test, &value, false))
				return true;
	return false;
}

/* Warns and returns true if an earlier group takes all objects of the part. */
static bool part_check_order(struct check *check, const struct part *part)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer cause = { 0 };
	const struct policy_group *shadow = part_find_shadow(check, part);

	if (!shadow)
		return false;
	keel_buffer_printf(&cause, "%s %s in line %u matches first; move %s above it", group_kind(shadow), shadow->name,
			   shadow->place.line, part->group->name);
	part_warn(check, part, keel_buffer_text(&cause));
	return true;
}

/* Deny rules follow a link, and the others do not. Returns true if none of them takes effect on the part. */
static bool part_check_denied_link(struct check *check, const struct part *part, const char *resolved)
{
	const struct policy_value value = { .text = resolved, .len = strlen(resolved) };

	if (!part->test->differs &&
	    part_check_order(check, &(struct part){ part->group, part->matcher, part->test, &value }))
		return true;
	if (type_effects(check->policy, part->group) == 1u << POLICY_DENY)
		return false;
	finding_start(check, part->group->place, "warning");
	keel_buffer_printf(check->out,
			   "type %s: only deny rules follow the symbolic link in \"%s\"; for the others write \"%s\"\n",
			   part->group->name, part->value->text, resolved);
	return false;
}

static bool part_is_denied_path(const struct check *check, const struct part *part)
{
	if (strcmp(part_fact(part), "path") != 0)
		return false;
	return type_effects(check->policy, part->group) & 1u << POLICY_DENY;
}

/* Warns and returns true if no object has the part's value. */
static bool part_check_value(struct check *check, const struct part *part)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer resolved = { 0 };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer cause = { 0 };
	const char *mistake = pattern_mistake(part_fact(part), part->value, part->matcher->class);
	const bool is_path = *part->value->text == '/' && strcmp(part_fact(part), "name") != 0;

	if (mistake) {
		part_warn(check, part, mistake);
		return true;
	}
	if (!is_path || !(check->flags & SECURITY_CHECK_LINKS) || !part_resolve(check, part, &resolved))
		return false;
	if (group_has_value(part, keel_buffer_text(&resolved) ?: ""))
		return false;
	if (part_is_denied_path(check, part))
		return part_check_denied_link(check, part, keel_buffer_text(&resolved) ?: "");
	keel_buffer_printf(&cause, "it leads through a symbolic link; write \"%s\"", keel_buffer_text(&resolved));
	part_warn(check, part, keel_buffer_text(&cause));
	return true;
}

static bool matcher_mixes_sockets(const struct policy_matcher *matcher)
{
	bool local = false, remote = false;

	for (const struct policy_test *test = matcher->tests; test; test = test->next) {
		local |= !test->differs && test->fact == SECURITY_SOCKET_PATH;
		remote |= !test->differs && test->fact != SECURITY_SOCKET_PATH;
	}
	return matcher->class == SECURITY_CLASS_SOCKET && local && remote;
}

/* Returns whether the matcher can hold no object. */
static bool matcher_check(struct check *check, const struct policy_group *group, const struct policy_matcher *matcher)
{
	struct part part = { group, matcher, NULL, NULL };
	bool required = false;

	if (matcher_mixes_sockets(matcher)) {
		part_warn(check, &part, "a socket has either a path, or a host and a port");
		return true;
	}
	for (part.test = matcher->tests; part.test; part.test = part.test->next) {
		bool empty = !part.test->differs;

		for (part.value = part.test->values; part.value; part.value = part.value->next) {
			bool unused = part_check_value(check, &part);

			if (!unused && !part.test->differs)
				unused = part_check_order(check, &part);
			empty &= unused;
		}
		if (empty)
			return true;
		required |= !part.test->differs;
	}
	return !required && part_check_order(check, &part);
}

static bool list_is_empty(const struct check *check, const struct policy_list *list)
{
	if (!list)
		return false;
	while (list && check->empty[list->group->index])
		list = list->next;
	return !list;
}

static bool list_includes(const struct policy_list *wide, const struct policy_list *narrow)
{
	if (!wide || !narrow)
		return !wide;
	while (narrow && list_names(wide, narrow->group))
		narrow = narrow->next;
	return !narrow;
}

static const struct policy_rule *rule_find_denial(struct check *check, const struct policy_rule *allow)
{
	for (const struct policy_rule *rule = check->policy->rules; rule; rule = rule->next) {
		bool covers = rule->effect == POLICY_DENY && !rule->self;

		if (++check->steps > STEPS_MAX)
			return NULL;
		for (unsigned class = 0; class < SECURITY_CLASS_COUNT && covers; class ++)
			covers = !(allow->operations[class] & ~rule->operations[class]);
		if (covers && list_includes(rule->sources, allow->sources) &&
		    list_includes(rule->targets, allow->targets))
			return rule;
	}
	return NULL;
}

static bool rule_has_operation(const struct policy_rule *rule)
{
	for (unsigned class = 0; class < SECURITY_CLASS_COUNT; class ++)
		if (rule->operations[class])
			return true;
	return false;
}

static bool list_has_method(const struct policy_list *list)
{
	for (const struct policy_list *at = list; at; at = at->next)
		for (const struct policy_matcher *matcher = at->group->matchers; matcher; matcher = matcher->next)
			if (matcher->class == SECURITY_CLASS_METHOD)
				return true;
	return !list;
}

static const char *rule_mistake(const struct check *check, const struct policy_rule *rule)
{
	if (rule->self)
		return "a domain is the target of no operation";
	if (list_is_empty(check, rule->sources))
		return "no code is in its domains";
	if (list_is_empty(check, rule->targets))
		return "no object has its types";
	if (rule->effect == POLICY_TRANSFER && !list_has_method(rule->targets))
		return "its types hold no method";
	if (rule->effect != POLICY_TRANSFER && !rule_has_operation(rule))
		return "its targets have no operations";
	return NULL;
}

/* Returns whether the rule can take effect. */
static bool rule_check(struct check *check, const struct policy_rule *rule)
{
	const char *mistake = rule_mistake(check, rule);
	const struct policy_rule *denial = NULL;

	if (!mistake && rule->effect == POLICY_ALLOW)
		denial = rule_find_denial(check, rule);
	if (!mistake && !denial)
		return true;
	finding_start(check, rule->place, "warning");
	keel_buffer_printf(check->out, "this %s rule never takes effect: ", policy_effect_word(rule->effect));
	if (denial)
		keel_buffer_printf(check->out, "the deny rule in line %u overrides it\n", denial->place.line);
	else
		keel_buffer_printf(check->out, "%s\n", mistake);
	return false;
}

static uint32_t matcher_trust(const struct policy_matcher *matcher)
{
	struct policy_object target = { .class = matcher->class };
	const struct policy_value *names = NULL;
	uint32_t operations = 0;

	for (const struct policy_test *test = matcher->tests; test; test = test->next) {
		if (!test->differs && test->fact)
			target.facts[test->fact] = test->values->text;
		else if (!test->differs)
			names = test->values;
	}
	if (!names)
		return security_trust_operations(&target);
	for (; names; names = names->next) {
		target.facts[0] = names->text;
		operations |= security_trust_operations(&target);
	}
	return operations;
}

/* Notes the rule's full trust on one type, or on all together if only is NULL. */
static void trust_note(struct check *check, const struct policy_rule *rule, const struct policy_group *only)
{
	uint32_t trusted[SECURITY_CLASS_COUNT] = { 0 };
	unsigned n = 0;

	for (const struct policy_group *type = only ?: check->policy->groups; type; type = only ? NULL : type->next) {
		if (check->empty[type->index])
			continue;
		for (const struct policy_matcher *matcher = type->matchers; matcher; matcher = matcher->next)
			trusted[matcher->class] |= matcher_trust(matcher) & rule->operations[matcher->class];
	}
	for (unsigned class = 0; class < SECURITY_CLASS_COUNT; class ++) {
		if (!trusted[class])
			continue;
		if (!n)
			finding_start(check, rule->place, "note");
		keel_buffer_printf(check->out, "%s%s ",
				   n++ ? "; " : "full trust: ", security_vocabulary.classes[class].name);
		security_operations_write(class, trusted[class], check->out);
	}
	if (n && only)
		keel_buffer_printf(check->out, " (type %s)\n", only->name);
	else if (n)
		keel_buffer_puts(check->out, " (any type)\n");
}

static void rule_note_trust(struct check *check, const struct policy_rule *rule)
{
	/* A note for each type would bury the other findings under every AllPermission. */
	if (!rule->targets) {
		trust_note(check, rule, NULL);
		return;
	}
	for (const struct policy_group *type = check->policy->groups; type; type = type->next)
		if (list_names(rule->targets, type))
			trust_note(check, rule, type);
}

unsigned security_check(const struct policy *policy, const char *prefix, const char *name, unsigned flags,
			struct keel_buffer *out)
{
	KEEL_CLEANUP(keel_arena_free) struct keel_arena arena = { 0 };
	bool *empty = keel_arena_zeroed(&arena, policy->n_groups + 1, sizeof(*empty));
	struct check check = { policy, prefix, name, flags, .empty = empty, .out = out };

	if (!empty) {
		keel_buffer_printf(out, "%s%s: warning: not checked: out of memory\n", prefix, name);
		return 1;
	}
	for (const struct policy_group *group = policy->groups; group; group = group->next) {
		empty[group->index] = true;
		for (const struct policy_matcher *matcher = group->matchers; matcher; matcher = matcher->next)
			empty[group->index] &= matcher_check(&check, group, matcher);
	}
	for (const struct policy_rule *rule = policy->rules; rule; rule = rule->next) {
		const bool grants = rule->effect == POLICY_ALLOW || rule->effect == POLICY_PERMISSIVE;

		if (rule_check(&check, rule) && grants && (flags & SECURITY_CHECK_TRUST))
			rule_note_trust(&check, rule);
	}
	if (check.steps > STEPS_MAX)
		keel_buffer_printf(out, "%s%s: note: the policy is too large to compare all of its statements\n",
				   prefix, name);
	return check.warnings;
}
