// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Capability manifests: a subject may do what the manifests that fit it list, and nothing else.
 *
 *	capability NAME { ENTRY ... }
 *	manifest NAME = MATCHER, ... { ENTRY ... }
 *
 *	ENTRY:	[audit] OPERATIONS MATCHER|self [-> NAME] ;
 *		deny|permissive OPERATIONS MATCHER|self ;
 *		use NAME ;
 */
#include "tools/lib/policy/parser.h"

static int take_use(struct policy_parser *p, struct policy_group *holder)
{
	const struct policy_group *group;
	int ret = policy_next(p);

	if (ret)
		return ret;
	group = p->token.kind == POLICY_WORD ? policy_group_find(p, &p->token) : NULL;
	if (p->token.kind != POLICY_WORD)
		return policy_expected(p, "the name of a capability");
	if (!group || !group->capability || group == holder)
		return policy_fail(p, p->token.place, "undefined capability '%.*s'", (int)p->token.len, p->token.text);
	ret = policy_list_add(p, group, &holder->uses);
	if (!ret)
		ret = policy_next(p);
	return ret ? ret : policy_take_symbol(p, ';');
}

static int take_entry(struct policy_parser *p, struct policy_group *holder)
{
	struct policy_rule rule = { .place = p->token.place };
	struct policy_operations operations;
	struct policy_group *objects;
	int ret = 0;

	if (policy_is_word(p, "use"))
		return take_use(p, holder);
	for (enum policy_effect effect = POLICY_DENY; effect < POLICY_TRANSFER; effect++)
		if (policy_is_word(p, policy_effect_word(effect))) {
			rule.effect = effect;
			ret = policy_next(p);
			break;
		}
	rule.wildcard = policy_is(p, '*');
	if (!ret)
		ret = policy_take_operations(p, &operations);
	if (!ret)
		ret = policy_list_add(p, holder, &rule.sources);
	if (ret)
		return ret;
	rule.self = policy_is_word(p, "self");
	if (rule.self) {
		ret = policy_next(p);
	} else {
		ret = policy_group_add(p, NULL, &objects);
		if (!ret)
			ret = policy_take_matcher(p, objects);
		if (!ret)
			ret = policy_list_add(p, objects, &rule.targets);
	}
	/* self: what a subject has in common with the object may be another manifest, of other classes */
	if (!ret)
		ret = policy_operations_of(p, &operations, rule.targets, &rule.operations);
	if (!ret)
		ret = policy_rule_add(p, &rule);
	if (!ret && rule.effect == POLICY_AUDIT) {
		rule.effect = POLICY_ALLOW;
		ret = policy_rule_add(p, &rule);
	}
	if (!ret && rule.effect == POLICY_ALLOW && policy_is(p, '>')) {
		ret = policy_next(p);
		if (!ret)
			ret = policy_take_transfer(p, &rule);
	}
	return ret ? ret : policy_take_symbol(p, ';');
}

int policy_manifest_statement(struct policy_parser *p)
{
	const bool capability = policy_is_word(p, "capability");
	struct policy_group *group;
	struct policy_token name;
	int ret;

	if (!capability && !policy_is_word(p, "manifest"))
		return policy_expected(p, "capability or manifest");
	ret = policy_next(p);
	if (!ret)
		ret = policy_take_name(p, "a name", &name);
	if (!ret)
		ret = policy_group_add(p, &name, &group);
	if (ret)
		return ret;
	group->capability = capability;
	group->subject = !capability;
	if (!capability && !policy_is(p, '='))
		return policy_expected(p, "\"=\"");
	while (!ret && (policy_is(p, '=') || policy_is(p, ','))) {
		if (capability)
			return policy_expected(p, "\"{\"");
		ret = policy_next(p);
		if (!ret)
			ret = policy_take_matcher(p, group);
	}
	if (!ret)
		ret = policy_take_symbol(p, '{');
	while (!ret && !policy_is(p, '}'))
		ret = take_entry(p, group);
	return ret ? ret : policy_next(p);
}
