// SPDX-License-Identifier: GPL-2.0-or-later
/* Scripts that Dovecot accepts are accepted. A mistake in one costs at most its command, and is reported. */
#include <stdio.h>

#include "tests/unit/filter/sieve/trial.h"

static void assert_outcome(const char *script, const char *start)
{
	const char *outcome = trial_run(script);

	ck_assert_msg(!strncmp(outcome, start, strlen(start)), "%s: %s", script, outcome);
}

START_TEST(mistakes_are_warnings)
{
	/* A script, the compiler's warning, and the start of the outcome. */
	static const char *const cases[][3] = {
		{ "fileinto \"a//b\"; fileinto \"c\";", "not a mailbox name", "store c; skipped 1: \"a//b\" is not" },
		{ "keep; fileinto :create :flags \"x\" \"\";", "not a mailbox name", "store; skipped 1" },
		{ "redirect \"a@b_c.example\";", "does not allow _", "store; skipped 1: cannot use the address" },
		{ "notify \"mailto:a@b_c.example\"; fileinto \"c\";", "does not allow _", "store c; skipped 1" },
		{ "notify \"mailto:\"; discard;", "no recipient", "; warning 1: notify" },
		{ "if currentdate :zone \"CET\" \"zone\" \"+0100\" { discard; }", "+hhmm", "; warning 1: the zone" },
		{ "if not currentdate :contains \"week\" \"\" { discard; }", "never matches",
		  "; warning 1: unknown date" },
		{ "if string :regex \"a\" \"((ab){999}){999}\" {} fileinto \"c\";", "too large", "store c; skipped 1" },
		{ "if body :regex [\"x\", \"(a{999}){999}\", \"y\"] {} keep;", "too large", "store" },
		{ "if string :regex \"a\" \"(a{30000}){0,32767}\" {}", "too large", "store; skipped 1" },
		{ "keep;\nredirect \"a@b_c.example\";", "does not allow _", "store; skipped 2" },
	};

	for (size_t i = 0; i < KEEL_COUNT(cases); i++) {
		assert_outcome(cases[i][0], cases[i][2]);
		assert_contains(trial.warning.text, cases[i][1]);
	}
	ck_assert_uint_eq(trial.warning.line, 2);
	ck_assert_str_eq(trial_run("keep;"), "store");
	ck_assert_str_eq(trial.warning.text, "");
}

/* A sender can choose the value of a variable. */
START_TEST(a_bad_variable_skips_one_command)
{
	static const char *const commands[] = { "if string :regex \"a\" \"${bad}\" {}",
						"if string :regex \"a\" \"${large}\" {}",
						"if envelope \"${bad}\" \"\" {}", "vacation :from \"${bad}\" \"a\";" };
	char script[256];

	for (size_t i = 0; i < KEEL_COUNT(commands); i++) {
		snprintf(script, sizeof(script),
			 "set \"bad\" \"(\"; set \"large\" \"(a{999}){999}\";\n%s fileinto \"c\";", commands[i]);
		assert_outcome(script, "store c; skipped 2: ");
	}
}

START_TEST(only_unreachable_errors_are_excused)
{
	static const char *const excused[] = {
		"if false { fileinto :copy \"a\"; }",
		"if not true { if size :over 1 { redirect \"\"; } }",
		"if true {} elsif false {} else { redirect \"\"; }",
		"if allof (false, header :regex \"a\" \"(\") { redirect \"\"; }",
		"if anyof (true, body \"a\") {}",
	};
	static const char *const refused[] = {
		"if false {} redirect \"\";",
		"if false {} else { redirect \"\"; }",
		"if true {} if size :over 1 { redirect \"\"; }",
		"if anyof (false, size :over 1) { redirect \"\"; }",
		"if allof (body \"a\", false) {}",
		"if anyof (allof (false, true), body \"a\") {}",
		"if false { keep }",
	};

	trial.bare = true;
	for (size_t i = 0; i < KEEL_COUNT(excused); i++) {
		ck_assert_str_eq(trial_run(excused[i]), "store");
		assert_contains(trial.warning.text, "in a rule that never runs: ");
	}
	for (size_t i = 0; i < KEEL_COUNT(refused); i++)
		assert_outcome(refused[i], "compile 1: ");
}

START_TEST(unusual_arguments_work)
{
	ck_assert(trial_holds("envelope \"auth\" \"me@example.org\""));
	ck_assert(trial_holds("valid_notify_method \"mailto:\""));
	ck_assert(trial_holds("string :regex \"q\" \"^[a-Z]{1,2000}$\""));
	ck_assert(!trial_holds("string :regex \"q\" \".{32767}\""));
}

START_TEST(back_references_match)
{
	ck_assert(trial_holds("string :regex \"a Hello hello\" \"\\\\<(\\\\w+) \\\\1$\""));
	ck_assert(!trial_holds("string :comparator \"i;octet\" :regex \"Ab ab\" \"^(..) \\\\1\""));
	ck_assert(!trial_holds("string :regex \"b\" \"(a)?b\\\\1\""));
	ck_assert(trial_holds("body :regex [\"xyz\", \"(s)\\\\1w\", \"zyx\"]"));
	ck_assert_str_eq(trial_run("if string :regex \"xababc\" \"(a*b*)*\\\\1(c)\" { fileinto \"${2}\"; }"),
			 "store c");
	ck_assert_str_eq(trial_run("if string :regex \"xabab\" \"(..)\\\\1\" { fileinto \"${0} ${1}\"; }"),
			 "store abab ab");
}

START_TEST(costly_patterns_are_limited)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };

	assert_outcome(
		"if string :regex \"aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa\" \"(a+)+\\\\1b\" {} fileinto \"c\";",
		"store c; skipped 1: the script exceeds the limit of");
	for (int i = 0; i < 1000; i++)
		keel_buffer_puts(&text, "if string :regex \"\" \"(a{250}){250}{0}\" {}");
	assert_outcome(keel_buffer_text(&text), "compile 1: the script's regular expressions are too large");
	keel_buffer_clear(&text);
	keel_buffer_printf(&text, "Subject: a\r\n\r\n%*s", 1 << 20, "");
	trial.message = keel_buffer_text(&text);
	assert_outcome("if body :raw :regex \"(.*)x\\\\1\" {}", "store; skipped 1: the text is too long");
}

void leniency_add(TCase *tests)
{
	tcase_add_test(tests, mistakes_are_warnings);
	tcase_add_test(tests, a_bad_variable_skips_one_command);
	tcase_add_test(tests, only_unreachable_errors_are_excused);
	tcase_add_test(tests, unusual_arguments_work);
	tcase_add_test(tests, back_references_match);
	tcase_add_test(tests, costly_patterns_are_limited);
}
