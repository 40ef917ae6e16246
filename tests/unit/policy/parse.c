// SPDX-License-Identifier: GPL-2.0-or-later
/* The language on a vocabulary of its own: nothing of this program's classes is built in. */
#include <check.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "tools/lib/policy/policy.h"

static const char *const call[] = { "call", "trace" }, *const put[] = { "get", "put" };
static const char *const link_[] = { "link" }, *const names[] = { "name", "signer" }, *const name[] = { "name" };

/* As a bytecode broker might have it. */
static const struct policy_class classes[] = {
	{ "principal", NULL, name, 0, 1, true },
	{ "class", link_, names, 1, 2, true },
	{ "method", call, names, 2, 2, false },
	{ "field", put, name, 2, 1, false },
};
static const struct policy_vocabulary vocabulary = { classes, 4, 0 };

static struct keel_arena arena;
static struct keel_buffer error;

static void setup(void)
{
	keel_arena_init(&arena, 1 << 20);
	keel_buffer_init(&error, 0);
}

static void teardown(void)
{
	keel_arena_free(&arena);
	keel_buffer_free(&error);
}

static const struct policy *good(const char *text)
{
	const struct policy *policy = NULL;

	if (policy_parse(&vocabulary, "p", text, strlen(text), &arena, &policy, &error))
		ck_abort_msg("%s", keel_buffer_text(&error));
	return policy;
}

static const struct policy_group *group(const struct policy *policy, const char *wanted)
{
	const struct policy_group *g = policy->groups;

	while (g && (!g->name || strcmp(g->name, wanted) != 0))
		g = g->next;
	ck_assert_ptr_nonnull(g);
	return g;
}

static bool fits(const struct policy *policy, const char *wanted, unsigned class, const char *first, const char *second)
{
	const struct policy_object object = { class, { first, second } };

	return policy_group_fits(policy, group(policy, wanted), &object);
}

START_TEST(groups_hold_what_fits)
{
	const struct policy *p =
		good("policy dte; # a comment\n"
		     "domain applet = class name=\"com/evil/*\" | \"org/?\" signer!=us, class name=a.b;\n"
		     "type io = method name=\"java/io/*\", field name=\"a\\*b\";\n"
		     "type low = field name=10..20;\n");

	ck_assert_uint_eq(p->n_groups, 3);
	ck_assert(fits(p, "applet", 1, "com/evil/", "them"));
	ck_assert(fits(p, "applet", 1, "com/evil/x/y", NULL));
	ck_assert(!fits(p, "applet", 1, "com/evil/x", "us"));
	ck_assert(fits(p, "applet", 1, "org/x", "them"));
	ck_assert(!fits(p, "applet", 1, "org/xy", "them"));
	ck_assert(!fits(p, "applet", 1, "org/", "them"));
	ck_assert(fits(p, "applet", 1, "a.b", "us"));
	ck_assert(!fits(p, "applet", 1, NULL, "them"));
	ck_assert(!fits(p, "applet", 2, "a.b", NULL));
	ck_assert(fits(p, "io", 3, "a*b", NULL));
	ck_assert(!fits(p, "io", 3, "aab", NULL));
	ck_assert(fits(p, "low", 3, "10", NULL) && fits(p, "low", 3, "20", NULL) && fits(p, "low", 3, "012", NULL));
	ck_assert(!fits(p, "low", 3, "9", NULL) && !fits(p, "low", 3, "21", NULL) && !fits(p, "low", 3, "1x", NULL) &&
		  !fits(p, "low", 3, "", NULL));
	/* a domain holds the object of its name, a type does not */
	ck_assert(fits(p, "applet", 0, "applet", NULL));
	ck_assert(!fits(p, "io", 0, "io", NULL));
}
END_TEST

START_TEST(rules_have_masks_by_class)
{
	const struct policy *p = good("policy dte;\n"
				      "domain a = class;\ndomain b = class name=b;\ntype t = method, field;\n"
				      "allow a, b t : call, put;\n"
				      "deny any any : *;\n"
				      "transfer a t -> b;\n"
				      "audit a self : link;\n"
				      "permissive b t : get;\n");
	const struct policy_rule *r = p->rules;

	ck_assert_uint_eq(p->n_rules, 5);
	ck_assert_int_eq(r->effect, POLICY_ALLOW);
	ck_assert(r->operations[2] == 1 && r->operations[3] == 2 && !r->operations[1]);
	ck_assert(r->place.line == 5 && r->place.column == 1);
	ck_assert(r->sources && r->sources->next && !r->sources->next->next && r->targets->group == group(p, "t"));
	r = r->next;
	ck_assert(r->effect == POLICY_DENY && !r->sources && !r->targets && !r->self);
	ck_assert(r->operations[1] == 1 && r->operations[2] == 3 && r->operations[3] == 3);
	r = r->next;
	ck_assert(r->effect == POLICY_TRANSFER && r->domain == group(p, "b"));
	r = r->next;
	ck_assert(r->effect == POLICY_AUDIT && r->self && r->operations[1] == 1 && !r->operations[2]);
	r = r->next;
	ck_assert(r->effect == POLICY_PERMISSIVE && r->operations[3] == 1 && !r->next);
}
END_TEST

START_TEST(manifests_use_capabilities)
{
	const struct policy *p = good("policy manifest;\n"
				      "capability clock { call method name=now; }\n"
				      "capability all { use clock; audit get, put field; }\n"
				      "manifest m = class name=\"m*\", class signer=us {\n"
				      "  use all; use clock; link self;\n"
				      "  call method name=enter -> n;\n"
				      "  deny put field name=secret;\n"
				      "}\n"
				      "manifest n = class name=n { }\n");
	const struct policy_group *all = group(p, "all"), *m = group(p, "m");
	const struct policy_rule *r = p->rules;

	ck_assert(all->capability && !all->subject && all->uses->group == group(p, "clock"));
	ck_assert(m->subject && m->uses && m->uses->next && !m->uses->next->next);
	ck_assert(fits(p, "m", 1, "x", "us") && fits(p, "m", 1, "mx", NULL) && !fits(p, "m", 1, "x", NULL));
	ck_assert(r->effect == POLICY_ALLOW && r->sources->group == group(p, "clock") && !r->targets->group->name);
	/* an audited entry is two rules: it is allowed, and recorded */
	r = r->next;
	ck_assert(r->effect == POLICY_AUDIT && r->operations[3] == 3 && r->sources->group == all);
	r = r->next;
	ck_assert(r->effect == POLICY_ALLOW && r->operations[3] == 3 && r->sources->group == all);
	r = r->next;
	ck_assert(r->effect == POLICY_ALLOW && r->self && r->operations[1] == 1);
	r = r->next;
	ck_assert(r->effect == POLICY_ALLOW && r->operations[2] == 1);
	r = r->next;
	ck_assert(r->effect == POLICY_TRANSFER && r->domain == group(p, "n"));
	r = r->next;
	ck_assert(r->effect == POLICY_DENY && r->operations[3] == 2 && !r->next);
}
END_TEST

static const struct {
	const char *text, *words;
} refused[] = {
	{ "", "p:1:1: expected \"policy dte;\" or \"policy manifest;\", not the end of the text" },
	{ "policy\n  x;", "p:2:3: expected \"dte\" or \"manifest\", not \"x\"" },
	{ "policy dte; # one\r# two\r\n\r@", "p:4:1: an unexpected character" },
	{ "\xff\xfep", "p:1:1: the text is UTF-16; save it as UTF-8" },
	{ "policy\xc2\xa0", "p:1:7: a no-break space; replace it with a plain one" },
	{ "policy dte; \xe2\x80\x9c",
	  "p:1:13: a character outside ASCII, which must stand between plain double quotes" },
	{ "policy dte; \033", "p:1:13: a control character" },
	{ "policy dte; @", "p:1:13: an unexpected character" },
	{ "policy dte; domain a = class name=\"x", "p:1:35: unterminated string, or a control character in a string" },
	{ "policy dte; domain a = class name=\"x\\\";\n;",
	  "p:1:35: unterminated string, or a control character in a string" },
	{ "policy dte; domain a = clas;", "p:1:24: unknown class 'clas'; expected one of: class, method, field" },
	{ "policy dte; domain a = principal;",
	  "p:1:24: unknown class 'principal'; expected one of: class, method, field" },
	{ "policy dte; domain a = method;", "p:1:24: class method cannot be a subject, so it cannot be in a" },
	{ "policy dte; domain a = class title=x;",
	  "p:1:30: class has no attribute title; expected one of: name, signer" },
	{ "policy dte; domain a = class name x;", "p:1:35: expected \"=\" or \"!=\", not \"x\"" },
	{ "policy dte; domain a = class name=;", "p:1:35: expected a value, not \";\"" },
	{ "policy dte; domain a = class name=9..1;", "p:1:35: the range 9..1 is empty" },
	{ "policy dte; domain a = class\n domain b",
	  "p:2:2: class has no attribute domain; expected one of: name, signer" },
	{ "policy dte; domain a = class; type a = field;", "p:1:36: a is already defined on line 1" },
	{ "policy dte; domain self = class;", "p:1:20: self is a reserved word" },
	{ "policy dte; domain a = class; allow a b : call;", "p:1:39: undefined domain or type 'b'" },
	{ "policy dte; type t = field; allow t t : get;", "p:1:35: t is a type and cannot be a subject; use a domain" },
	{ "policy dte; type t = field; allow any t : get, call;",
	  "p:1:48: none of the objects has an operation call; expected one of: get, put" },
	{ "policy dte; type t = field; allow any t get;", "p:1:41: expected \":\", not \"get\"" },
	{ "policy dte; type t = field; transfer any t -> t;", "p:1:47: undefined domain or manifest 't'" },
	{ "policy dte; type t = field; transfer any t : get;", "p:1:44: expected \"->\", not \":\"" },
	{ "policy dte; manifest m = class { }",
	  "p:1:13: expected domain, type, allow, deny, audit, permissive or transfer, not \"manifest\"" },
	{ "policy manifest; domain a = class;", "p:1:18: expected capability or manifest, not \"domain\"" },
	{ "policy manifest; capability c { use c; }", "p:1:37: undefined capability 'c'" },
	{ "policy manifest; capability c = class { }", "p:1:31: expected \"{\", not \"=\"" },
	{ "policy manifest; manifest m { }", "p:1:29: expected \"=\", not \"{\"" },
	{ "policy manifest; manifest m = class { call method }", "p:1:51: expected \";\", not \"}\"" },
	{ "policy manifest; manifest m = class { call method;",
	  "p:1:51: expected an operation, not the end of the text" },
	{ "policy manifest; manifest m = class { deny call method -> m; }", "p:1:56: expected \";\", not \"->\"" },
};

START_TEST(refusals_have_a_place)
{
	const struct policy *policy = NULL;

	keel_buffer_clear(&error);
	ck_assert_int_eq(policy_parse(&vocabulary, "p", refused[_i].text, strlen(refused[_i].text), &arena, &policy,
				      &error),
			 -EINVAL);
	ck_assert_ptr_null(policy);
	ck_assert_str_eq(keel_buffer_text(&error), refused[_i].words);
}
END_TEST

START_TEST(memory_is_bounded)
{
	const struct policy *policy = NULL;
	struct keel_buffer text;

	keel_buffer_init(&text, 0);
	keel_buffer_puts(&text, "policy dte;");
	for (int i = 0; i < 4000; i++)
		keel_buffer_printf(&text, "type t%d = field name=a | b | c | d;", i);
	ck_assert_int_eq(policy_parse(&vocabulary, "p", (char *)text.data, text.len, &arena, &policy, &error), -ENOMEM);
	ck_assert_str_eq(keel_buffer_text(&error), "p: the policy exceeds the memory limit");
	keel_buffer_free(&text);
}
END_TEST

START_TEST(objects_are_text_and_back)
{
	const char *text = "class name=\"a\\\"b\\\\ *\" signer=\"us\"";
	struct policy_object object;
	struct keel_buffer again;

	keel_buffer_init(&again, 0);
	ck_assert_int_eq(policy_object_parse(&vocabulary, text, &arena, &object, &error), 0);
	ck_assert_str_eq(object.facts[0], "a\"b\\ *");
	ck_assert_int_eq(policy_object_write(&vocabulary, &object, &again), 0);
	ck_assert_str_eq(keel_buffer_text(&again), text);
	keel_buffer_free(&again);
	ck_assert_int_eq(policy_object_parse(&vocabulary, "field title=x", &arena, &object, &error), -EINVAL);
	ck_assert_str_eq(keel_buffer_text(&error), "column 7: unknown attribute for this class");
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("policy");
	TCase *all = tcase_create("parse");
	SRunner *runner = srunner_create(suite);
	int failed;

	tcase_add_checked_fixture(all, setup, teardown);
	tcase_add_test(all, groups_hold_what_fits);
	tcase_add_test(all, rules_have_masks_by_class);
	tcase_add_test(all, manifests_use_capabilities);
	tcase_add_loop_test(all, refusals_have_a_place, 0, sizeof(refused) / sizeof(refused[0]));
	tcase_add_test(all, memory_is_bounded);
	tcase_add_test(all, objects_are_text_and_back);
	suite_add_tcase(suite, all);
	srunner_run_all(runner, CK_NORMAL);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed != 0;
}
