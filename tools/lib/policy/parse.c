// SPDX-License-Identifier: GPL-2.0-or-later
/* The grammar: Documentation/man/osnc-policy.5. */
#include <errno.h>
#include <string.h>

#include "tools/lib/policy/parser.h"

/* ---- tokens --------------------------------------------------------------------------------------------- */

int policy_fail(struct policy_parser *p, struct policy_place place, const char *format, ...)
{
	va_list ap;

	keel_buffer_printf(p->error, "%s:%u:%u: ", p->name, place.line, place.column);
	va_start(ap, format);
	keel_buffer_vprintf(p->error, format, ap);
	va_end(ap);
	return -EINVAL;
}

int policy_out_of_memory(struct policy_parser *p)
{
	keel_buffer_printf(p->error, "%s: the policy exceeds the memory limit", p->name);
	return -ENOMEM;
}

int policy_expected(struct policy_parser *p, const char *what)
{
	const struct policy_token *t = &p->token;

	if (t->kind == POLICY_END)
		return policy_fail(p, t->place, "expected %s, not the end of the text", what);
	return policy_fail(p, t->place, "expected %s, not \"%.*s\"", what, (int)(t->len < 60 ? t->len : 60), t->text);
}

int policy_next(struct policy_parser *p)
{
	policy_lexer_next(&p->lexer, &p->token);
	return p->token.kind == POLICY_BAD ? policy_fail(p, p->token.place, "%s", p->token.text) : 0;
}

bool policy_is(const struct policy_parser *p, char symbol)
{
	return p->token.kind == POLICY_SYMBOL && p->token.symbol == symbol;
}

static bool token_is(const struct policy_token *token, const char *word)
{
	return token->kind == POLICY_WORD && token->len == strlen(word) && !memcmp(token->text, word, token->len);
}

bool policy_is_word(const struct policy_parser *p, const char *word)
{
	return token_is(&p->token, word);
}

int policy_take_symbol(struct policy_parser *p, char symbol)
{
	const char quoted[] = { '"', symbol, '"', '\0' };

	return policy_is(p, symbol) ? policy_next(p) : policy_expected(p, symbol == '>' ? "\"->\"" : quoted);
}

int policy_take_name(struct policy_parser *p, const char *what, struct policy_token *name)
{
	if (p->token.kind != POLICY_WORD)
		return policy_expected(p, what);
	*name = p->token;
	return policy_next(p);
}

static const char *keep(struct policy_parser *p, const char *text, size_t len)
{
	char *copy = keel_arena_take(p->arena, len + 1);

	if (copy) {
		memcpy(copy, text, len);
		copy[len] = '\0';
	}
	return copy;
}

/* ---- groups --------------------------------------------------------------------------------------------- */

const struct policy_group *policy_group_find(const struct policy_parser *p, const struct policy_token *name)
{
	for (const struct policy_group *g = p->policy.groups; g; g = g->next)
		if (g->name && token_is(name, g->name))
			return g;
	return NULL;
}

int policy_group_add(struct policy_parser *p, const struct policy_token *name, struct policy_group **out)
{
	const struct policy_group *other = name ? policy_group_find(p, name) : NULL;
	struct policy_group *group;

	if (other)
		return policy_fail(p, name->place, "%s is already defined on line %u", other->name, other->place.line);
	if (name && (token_is(name, "self") || token_is(name, "any")))
		return policy_fail(p, name->place, "%.*s is a reserved word", (int)name->len, name->text);
	if (p->policy.n_groups == POLICY_GROUPS_MAX)
		return policy_fail(p, p->token.place, "more than %d groups", POLICY_GROUPS_MAX);
	group = keel_arena_zeroed(p->arena, 1, sizeof(*group));
	if (!group)
		return policy_out_of_memory(p);
	group->place = name ? name->place : p->token.place;
	group->index = p->policy.n_groups++;
	if (name) {
		group->name = keep(p, name->text, name->len);
		if (!group->name)
			return policy_out_of_memory(p);
	}
	*p->last_group = group;
	p->last_group = &group->next;
	*out = group;
	return 0;
}

int policy_list_add(struct policy_parser *p, const struct policy_group *group, const struct policy_list **list)
{
	struct policy_list *entry;

	for (const struct policy_list *l = *list; l; l = l->next)
		if (l->group == group)
			return 0;
	entry = keel_arena_take(p->arena, sizeof(*entry));
	if (!entry)
		return policy_out_of_memory(p);
	*entry = (struct policy_list){ group, *list };
	*list = entry;
	return 0;
}

/* ---- matchers ------------------------------------------------------------------------------------------- */

/* Digits of text into *out; the octet behind them. */
static const char *digits(const char *text, const char *end, uint64_t *out)
{
	const char *at = text;

	for (*out = 0; at < end && *at >= '0' && *at <= '9' && at - text < 19; at++)
		*out = *out * 10 + (uint64_t)(*at - '0');
	return at;
}

/* "1000..1999" */
static bool is_range(const struct policy_token *token, struct policy_value *value)
{
	const char *end = token->text + token->len, *at;

	if (token->kind != POLICY_WORD)
		return false;
	at = digits(token->text, end, &value->least);
	if (at == token->text || end - at < 3 || at[0] != '.' || at[1] != '.')
		return false;
	return digits(at + 2, end, &value->most) == end;
}

static int take_value(struct policy_parser *p, const struct policy_value **at)
{
	struct policy_value *value;

	if (p->token.kind != POLICY_WORD && p->token.kind != POLICY_STRING)
		return policy_expected(p, "a value");
	value = keel_arena_zeroed(p->arena, 1, sizeof(*value));
	if (!value)
		return policy_out_of_memory(p);
	value->len = p->token.len;
	value->text = keep(p, p->token.text, value->len);
	if (!value->text)
		return policy_out_of_memory(p);
	value->range = is_range(&p->token, value);
	if (value->range && value->least > value->most)
		return policy_fail(p, p->token.place, "the range %s is empty", value->text);
	value->next = *at;
	*at = value;
	return policy_next(p);
}

static int take_test(struct policy_parser *p, const struct policy_class *class, const struct policy_test **at)
{
	const int fact = policy_fact_find(class, p->token.text, p->token.len);
	struct policy_test *test;
	int ret;

	if (fact < 0) {
		policy_fail(p, p->token.place, "%s has no attribute %.*s", class->name, (int)p->token.len,
			    p->token.text);
		for (unsigned i = 0; i < class->n_facts; i++)
			keel_buffer_printf(p->error, "%s%s", i ? ", " : "; expected one of: ", class->facts[i]);
		return -EINVAL;
	}
	test = keel_arena_zeroed(p->arena, 1, sizeof(*test));
	if (!test)
		return policy_out_of_memory(p);
	test->fact = (unsigned)fact;
	ret = policy_next(p);
	if (ret)
		return ret;
	test->differs = policy_is(p, '!');
	if (!test->differs && !policy_is(p, '='))
		return policy_expected(p, "\"=\" or \"!=\"");
	do {
		ret = policy_next(p);
		if (!ret)
			ret = take_value(p, &test->values);
		if (!ret)
			policy_fact_fold(class, test->fact, (char *)test->values->text);
	} while (!ret && policy_is(p, '|'));
	test->next = *at;
	*at = test;
	return ret;
}

int policy_take_matcher(struct policy_parser *p, struct policy_group *group)
{
	const struct policy_vocabulary *v = p->policy.vocabulary;
	struct policy_matcher *matcher;
	int class, ret;

	if (p->token.kind != POLICY_WORD)
		return policy_expected(p, "an object class");
	class = policy_class_find(v, p->token.text, p->token.len);
	/* a domain or manifest holds only the named subject of its own name */
	if (class < 0 || ((unsigned)class == v->domain && group->subject)) {
		policy_fail(p, p->token.place, "unknown class '%.*s'", (int)p->token.len, p->token.text);
		for (unsigned i = 0, n = 0; i < v->n; i++)
			if (i != v->domain)
				keel_buffer_printf(p->error, "%s%s",
						   n++ ? ", " : "; expected one of: ", v->classes[i].name);
		return -EINVAL;
	}
	if (group->subject && !v->classes[class].subject)
		return policy_fail(p, p->token.place, "class %s cannot be a subject, so it cannot be in %s",
				   v->classes[class].name, group->name);
	matcher = keel_arena_zeroed(p->arena, 1, sizeof(*matcher));
	if (!matcher)
		return policy_out_of_memory(p);
	matcher->class = (unsigned)class;
	matcher->next = group->matchers;
	group->matchers = matcher;
	ret = policy_next(p);
	while (!ret && p->token.kind == POLICY_WORD)
		ret = take_test(p, &v->classes[class], &matcher->tests);
	return ret;
}

/* ---- operations ----------------------------------------------------------------------------------------- */

int policy_take_operations(struct policy_parser *p, struct policy_operations *out)
{
	int ret;

	*out = (struct policy_operations){ p->token, p->lexer };
	if (policy_is(p, '*'))
		return policy_next(p);
	for (;;) {
		if (p->token.kind != POLICY_WORD)
			return policy_expected(p, "an operation");
		ret = policy_next(p);
		if (ret || !policy_is(p, ','))
			return ret;
		ret = policy_next(p);
		if (ret)
			return ret;
	}
}

/* Whether a member of the groups can be of that class. */
static bool holds_class(const struct policy_parser *p, const struct policy_list *groups, unsigned class)
{
	if (!groups)
		return true;
	for (; groups; groups = groups->next) {
		if (groups->group->subject && class == p->policy.vocabulary->domain)
			return true;
		for (const struct policy_matcher *m = groups->group->matchers; m; m = m->next)
			if (m->class == class)
				return true;
	}
	return false;
}

static int no_operation(struct policy_parser *p, const struct policy_token *name, const struct policy_list *targets)
{
	const struct policy_vocabulary *v = p->policy.vocabulary;
	unsigned n = 0;

	policy_fail(p, name->place, "none of the objects has an operation %.*s", (int)name->len, name->text);
	for (unsigned i = 0; i < v->n; i++)
		for (unsigned j = 0; i != v->domain && holds_class(p, targets, i) && j < v->classes[i].n_operations;
		     j++)
			keel_buffer_printf(p->error, "%s%s",
					   n++ ? ", " : "; expected one of: ", v->classes[i].operations[j]);
	return -EINVAL;
}

int policy_operations_of(struct policy_parser *p, const struct policy_operations *operations,
			 const struct policy_list *targets, const uint32_t **out)
{
	const struct policy_vocabulary *v = p->policy.vocabulary;
	struct policy_lexer lexer = operations->rest;
	struct policy_token token = operations->first;
	uint32_t *masks = keel_arena_zeroed(p->arena, v->n, sizeof(*masks));

	if (!masks)
		return policy_out_of_memory(p);
	*out = masks;
	for (;;) {
		bool found = token.kind == POLICY_SYMBOL;

		for (unsigned i = 0; i < v->n; i++) {
			const struct policy_class *class = &v->classes[i];
			const int bit = token.kind == POLICY_WORD ? policy_operation_find(class, token.text, token.len)
								  : -1;

			if (!holds_class(p, targets, i))
				continue;
			if (token.kind == POLICY_SYMBOL && class->n_operations)
				masks[i] = UINT32_MAX >> (POLICY_OPERATIONS - class->n_operations);
			else if (bit >= 0)
				masks[i] |= 1u << bit;
			found |= bit >= 0;
		}
		if (!found)
			return no_operation(p, &token, targets);
		policy_lexer_next(&lexer, &token);
		if (token.kind != POLICY_SYMBOL || token.symbol != ',')
			return 0;
		policy_lexer_next(&lexer, &token);
	}
}

/* ---- rules ---------------------------------------------------------------------------------------------- */

static int add_rule(struct policy_parser *p, const struct policy_rule *rule, struct policy_rule **out)
{
	struct policy_rule *copy;

	if (p->policy.n_rules == POLICY_RULES_MAX)
		return policy_fail(p, rule->place, "more than %d rules", POLICY_RULES_MAX);
	copy = keel_arena_take(p->arena, sizeof(*copy));
	if (!copy)
		return policy_out_of_memory(p);
	*copy = *rule;
	*p->last_rule = copy;
	p->last_rule = &copy->next;
	p->policy.n_rules++;
	*out = copy;
	return 0;
}

int policy_rule_add(struct policy_parser *p, const struct policy_rule *rule)
{
	struct policy_rule *copy;

	return add_rule(p, rule, &copy);
}

int policy_take_transfer(struct policy_parser *p, const struct policy_rule *rule)
{
	struct policy_awaited *awaited = keel_arena_zeroed(p->arena, 1, sizeof(*awaited));
	struct policy_rule given = *rule;
	int ret;

	if (!awaited)
		return policy_out_of_memory(p);
	given.effect = POLICY_TRANSFER;
	ret = policy_take_name(p, "the name of a domain", &awaited->name);
	if (!ret)
		ret = add_rule(p, &given, &awaited->rule);
	awaited->next = p->awaited;
	p->awaited = awaited;
	return ret;
}

static int resolve(struct policy_parser *p)
{
	for (const struct policy_awaited *a = p->awaited; a; a = a->next) {
		a->rule->domain = policy_group_find(p, &a->name);
		if (!a->rule->domain || !a->rule->domain->subject)
			return policy_fail(p, a->name.place, "undefined domain or manifest '%.*s'", (int)a->name.len,
					   a->name.text);
	}
	return 0;
}

static int take_header(struct policy_parser *p)
{
	int ret = policy_next(p);

	if (ret)
		return ret;
	if (!policy_is_word(p, "policy"))
		return policy_expected(p, "\"policy dte;\" or \"policy manifest;\"");
	ret = policy_next(p);
	if (ret)
		return ret;
	if (policy_is_word(p, "manifest"))
		p->policy.kind = POLICY_MANIFEST;
	else if (!policy_is_word(p, "dte"))
		return policy_expected(p, "\"dte\" or \"manifest\"");
	ret = policy_next(p);
	return ret ? ret : policy_take_symbol(p, ';');
}

static int take_option(struct policy_parser *p)
{
	const struct policy_vocabulary *v = p->policy.vocabulary;
	unsigned option = 0;
	int ret = policy_next(p);

	if (ret)
		return ret;
	while (option < v->n_options && !policy_is_word(p, v->options[option]))
		option++;
	if (option == v->n_options) {
		policy_expected(p, "an option");
		for (unsigned i = 0; i < v->n_options; i++)
			keel_buffer_printf(p->error, "%s%s", i ? ", " : "; the options are: ", v->options[i]);
		return -EINVAL;
	}
	ret = policy_next(p);
	return ret ? ret : policy_take_symbol(p, ';');
}

static int take_statement(struct policy_parser *p)
{
	if (p->policy.vocabulary->n_options && policy_is_word(p, "option"))
		return take_option(p);
	if (p->policy.kind == POLICY_DTE)
		return policy_dte_statement(p);
	return policy_manifest_statement(p);
}

int policy_parse(const struct policy_vocabulary *vocabulary, const char *name, const char *text, size_t len,
		 struct keel_arena *arena, const struct policy **out, struct keel_buffer *error)
{
	struct policy_parser p = {
		.name = name, .arena = arena, .error = error, .policy = { .vocabulary = vocabulary }
	};
	struct policy *policy;
	int ret;

	p.last_group = &p.policy.groups;
	p.last_rule = &p.policy.rules;
	policy_lexer_init(&p.lexer, text, len);
	ret = take_header(&p);
	while (!ret && p.token.kind != POLICY_END)
		ret = take_statement(&p);
	if (!ret)
		ret = resolve(&p);
	if (ret)
		return ret;
	policy = keel_arena_take(arena, sizeof(*policy));
	if (!policy)
		return policy_out_of_memory(&p);
	*policy = p.policy;
	*out = policy;
	return 0;
}
