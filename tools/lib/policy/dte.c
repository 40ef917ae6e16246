// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Domain and type enforcement: an object is in the first domain or type of the text that fits it, and rules stand between them.
 *
 *	domain NAME = MATCHER, ... ;
 *	type NAME = MATCHER, ... ;
 *	allow|deny|audit|permissive NAMES NAMES : OPERATIONS ;
 *	transfer NAMES NAMES -> NAME ;
 */
#include "tools/lib/policy/parser.h"

static int take_group(struct policy_parser *p, bool subject)
{
	struct policy_token name;
	struct policy_group *group;
	int ret = policy_next(p);

	if (!ret)
		ret = policy_take_name(p, "a name", &name);
	if (!ret)
		ret = policy_group_add(p, &name, &group);
	if (ret)
		return ret;
	group->subject = subject;
	if (!policy_is(p, '='))
		return policy_expected(p, "\"=\"");
	do {
		ret = policy_next(p);
		if (!ret)
			ret = policy_take_matcher(p, group);
	} while (!ret && policy_is(p, ','));
	return ret ? ret : policy_take_symbol(p, ';');
}

/* "any", or names of groups that are there already. */
static int take_names(struct policy_parser *p, bool sources, const struct policy_list **list)
{
	int ret;

	if (policy_is_word(p, "any"))
		return policy_next(p);
	for (;;) {
		const struct policy_group *group = p->token.kind == POLICY_WORD ? policy_group_find(p, &p->token)
										: NULL;

		if (p->token.kind != POLICY_WORD)
			return policy_expected(p, sources ? "a domain" : "a domain, a type or \"self\"");
		if (!group)
			return policy_fail(p, p->token.place, "undefined domain or type '%.*s'", (int)p->token.len,
					   p->token.text);
		if (sources && !group->subject)
			return policy_fail(p, p->token.place, "%s is a type and cannot be a subject; use a domain",
					   group->name);
		ret = policy_list_add(p, group, list);
		if (!ret)
			ret = policy_next(p);
		if (ret || !policy_is(p, ','))
			return ret;
		ret = policy_next(p);
		if (ret)
			return ret;
	}
}

static int take_rule(struct policy_parser *p, enum policy_effect effect)
{
	struct policy_rule rule = { .effect = effect, .place = p->token.place };
	struct policy_operations operations;
	int ret = policy_next(p);

	if (!ret)
		ret = take_names(p, true, &rule.sources);
	if (ret)
		return ret;
	rule.self = policy_is_word(p, "self");
	ret = rule.self ? policy_next(p) : take_names(p, false, &rule.targets);
	if (!ret)
		ret = policy_take_symbol(p, effect == POLICY_TRANSFER ? '>' : ':');
	if (ret)
		return ret;
	if (effect == POLICY_TRANSFER) {
		ret = policy_take_transfer(p, &rule);
		return ret ? ret : policy_take_symbol(p, ';');
	}
	rule.wildcard = policy_is(p, '*');
	ret = policy_take_operations(p, &operations);
	if (!ret)
		ret = policy_operations_of(p, &operations, rule.self ? rule.sources : rule.targets, &rule.operations);
	if (!ret)
		ret = policy_rule_add(p, &rule);
	return ret ? ret : policy_take_symbol(p, ';');
}

int policy_dte_statement(struct policy_parser *p)
{
	if (policy_is_word(p, "domain") || policy_is_word(p, "type"))
		return take_group(p, policy_is_word(p, "domain"));
	for (enum policy_effect effect = 0; effect < POLICY_EFFECT_COUNT; effect++)
		if (policy_is_word(p, policy_effect_word(effect)))
			return take_rule(p, effect);
	return policy_expected(p, "domain, type, allow, deny, audit, permissive or transfer");
}
