/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps the learned part of a policy of domains and types short, without allowing more. */
#ifndef POLICYCTL_LEARN_RULES_H
#define POLICYCTL_LEARN_RULES_H

#include "tools/policyctl/book.h"

/* Operations on one type, which may hold objects of other classes, too. */
struct learned_target {
	const char *name;
	const struct policy_group *group; /* NULL: a new type, with objects of this class only */
	unsigned class;
	uint32_t operations;
};

/*
 * Whether the operations, allowed on the whole group, would reach only the listed objects. matchers maps the text of a
 * matcher to the values that complete it.
 */
bool group_is_covered(const struct policy_group *group, unsigned class, uint32_t operations, const json_t *matchers);
/* Adds the target to one of the domain's rules in the object rules, or to a new one. */
void rules_add(json_t *rules, const char *domain, const struct learned_target *target);
/* Appends the rules, domain by domain. */
void rules_put(struct keel_buffer *out, json_t *rules);

#endif
