// SPDX-License-Identifier: GPL-2.0-or-later
/* Each limit admits its stated value and refuses the next. Costs are asserted in steps, never in time. */
#include "tests/unit/filter/sieve/trial.h"

#define TEXT(name) KEEL_CLEANUP(keel_buffer_free) struct keel_buffer name = { 0 }

/* Returns the head, n times the piece, in which # is a counter, and the tail. */
static const char *text_repeat(struct keel_buffer *out, const char *head, const char *piece, unsigned n,
			       const char *tail)
{
	keel_buffer_clear(out);
	keel_buffer_puts(out, head);
	for (unsigned i = 0; i < n; i++)
		for (const char *at = piece; *at; at++)
			*at == '#' ? keel_buffer_decimal(out, i) : keel_buffer_putc(out, (uint8_t)*at);
	keel_buffer_puts(out, tail);
	return keel_buffer_text(out);
}

START_TEST(counts_are_limited)
{
	static const struct {
		const char *head, *piece, *tail;
		unsigned max;
		const char *error;
	} limits[] = {
		{ "", "fileinto \"#\";", "", SIEVE_ACTIONS_MAX, "32 actions" },
		{ "", "fileinto :copy \"#\";", "", SIEVE_ACTIONS_MAX, "32 actions" },
		{ "", "redirect \"#@b.example\";", "", SIEVE_REDIRECTS_MAX, "10 redirects" },
		{ "", "set \"v#\" \"\";", "", 255, "255 variables" },
		{ "if ", "not ", "true {}", 31, "tests are nested" },
		{ "fileinto \"", "a", "\";", 1023, "not a mailbox name" },
		{ "", "if mailboxexists \"#\" {}", "", 199, "steps" },
	};
	TEXT(script);

	for (size_t i = 0; i < KEEL_COUNT(limits); i++) {
		trial_run(text_repeat(&script, limits[i].head, limits[i].piece, limits[i].max, limits[i].tail));
		ck_assert_msg(!trial.result && !*trial.plan.skipped.text, "%s", keel_buffer_text(&trial.text));
		assert_contains(trial_run(text_repeat(&script, limits[i].head, limits[i].piece, limits[i].max + 1,
						      limits[i].tail)),
				limits[i].error);
	}
}

START_TEST(scripts_are_limited)
{
	TEXT(script);
	TEXT(tail);

	ck_assert_str_eq(
		trial_run(text_repeat(&script, "", "if true {", 32, text_repeat(&tail, "discard;", "}", 32, ""))), "");
	assert_contains(trial_run(text_repeat(&script, "", "if true {", 20000, "")), "blocks are nested");
	ck_assert_str_eq(trial_run(text_repeat(&script, "if false {}", "elsif false {}", 15000, "else { discard; }")),
			 "");
	assert_contains(trial_run(text_repeat(&script, "", "if header :regex \"a\" \"(ab){999}\" {}", 1000, "")),
			"16 MiB");
	trial.bare = true;
	ck_assert_str_eq(trial_run(text_repeat(&script, "    ", "keep;", SIEVE_SCRIPT_MAX / 5, "")), "store");
	assert_contains(trial_run(text_repeat(&script, "", " ", SIEVE_SCRIPT_MAX + 1, "")), "the limit is 262144");
}

START_TEST(memory_is_limited)
{
	TEXT(script);
	TEXT(tail);

	text_repeat(&script, "set \"a\" \"€\";", "set \"a\" \"${a}${a}\";", 40,
		    "set :length \"a\" \"${a}\"; fileinto \"${a}\";");
	ck_assert_str_eq(trial_run(keel_buffer_text(&script)), "store 5461");
	text_repeat(&tail, "if string \"", "${a}", 300, "\" \"\" {}");
	assert_contains(trial_run(text_repeat(&script, "set \"a\" \"a\";", "set \"a\" \"${a}${a}\";", 14,
					      keel_buffer_text(&tail))),
			"4 MiB");
	text_repeat(&tail, "reject \"", "${a}", 17, "\";");
	assert_contains(trial_run(text_repeat(&script, "set \"a\" \"a\";", "set \"a\" \"${a}${a}\";", 14,
					      keel_buffer_text(&tail))),
			"256 KiB");
}

START_TEST(matching_is_charged)
{
	TEXT(message);
	TEXT(script);

	trial.message = text_repeat(&message, "Subject: a\r\n\r\nearly ", "a", 1 << 20, " late c");
	ck_assert(trial_holds("allof (body :contains \"early\", body :raw :contains \"late\")"));
	ck_assert(!trial_holds("body :matches \"*a*a*a*a*a*a*a*a*a*b\""));
	ck_assert(!trial_holds("body :regex \"(viagra|casino) +[0-9]+\""));
	ck_assert(!trial_holds("body :regex [\"a[ab]*[cd]\", \"(a|aa)+[xy]\", \"a.*a.*lottery\"]"));
	ck_assert(!trial_holds(text_repeat(&script, "body :contains [", "\"a word#\",", 5000, "\"end\"]")));
	ck_assert_uint_lt(trial.plan.steps, 1 << 20);
	ck_assert(trial_holds(text_repeat(&script, "body :regex \"", "word#|", 1500, "late\"")));
	ck_assert_uint_lt(trial.plan.steps, 1 << 20);
	ck_assert(!trial_holds(text_repeat(&script, "body :regex [", "\"word#\\\\s+[xy]\",", 300, "\"^late\"]")));
	ck_assert_uint_lt(trial.plan.steps, 1 << 20);
	ck_assert(trial_holds("body :regex [\"x.*y\", \"LATE [bc]$\", \"${unset}z\", \"[xy]\"]"));
	ck_assert(trial_holds("body :regex [\"[xy]\", \"x.*y\", \"^e[ab]rly\", \"z\"]"));
	trial.input.steps = 1000;
	trial_run("if body :contains \"a\" {}");
	ck_assert_int_eq(trial.result, -ETIME);
	ck_assert_uint_eq(trial.plan.steps, 1000);
}

START_TEST(a_limit_skips_one_command)
{
	TEXT(message);
	TEXT(script);
	TEXT(slow);

	trial.message = text_repeat(&message, "Subject: a\r\n\r\n", "a", 1 << 16, "");
	text_repeat(&slow, "if not body :matches \"*", "a?", 500,
		    "b*\" { fileinto \"no\"; } else { fileinto \"no\"; }");
	assert_contains(trial_run(text_repeat(&script, "fileinto \"a\";\n", keel_buffer_text(&slow), 1,
					      "if body :contains \"aa\" { fileinto \"b\"; }")),
			"store a; store b; skipped 2: the script exceeds the limit of");
	/* The skipped rule might have kept the message. */
	assert_contains(trial_run(text_repeat(&script, "", keel_buffer_text(&slow), 1, "discard;")), "store; skipped");
	trial_run(text_repeat(&script, "", keel_buffer_text(&slow), 1, "reject \"\";"));
	ck_assert(trial.plan.n == 1 && trial.plan.actions[0].kind == SIEVE_STORE);
	assert_contains(trial_run(text_repeat(&script, "", keel_buffer_text(&slow), 100, "fileinto \"b\";")),
			"store; skipped");
	ck_assert_uint_lt(trial.plan.steps, 3 * SIEVE_STEPS_MAX);
	assert_contains(trial_run(text_repeat(&script, "", "redirect \"#@b.example\";", 11, "")),
			"redirect 9@b.example; store; skipped");
}

/* A sender must not be able to make an ordinary script fail, and so bypass it. */
START_TEST(largest_headers_fit)
{
	static const char *const pieces[] = { "To:a\r\n", ",a@b", "Subject:\xff\r\n", "X#:\r\n" };
	TEXT(message);
	TEXT(script);

	text_repeat(&script, "", "if anyof (header :contains \"subject\" \"x#\", address \"to\" \"x#\") {}", 10,
		    "discard;");
	for (size_t i = 0; i < KEEL_COUNT(pieces); i++) {
		trial.message = text_repeat(&message, "To:", pieces[i],
					    (256u << 10) / strlen(pieces[i]) / (i == 3 ? 2 : 1), "\r\n");
		ck_assert_str_eq(trial_run(keel_buffer_text(&script)), "");
	}
}

START_TEST(unused_features_cost_nothing)
{
	ck_assert_str_eq(trial_run("if anyof (true, body \"a\", exists \"a\") { discard; }"), "");
	ck_assert_uint_eq(trial.reads, 0);
	ck_assert_uint_lt(trial.plan.steps, 10);
	trial_holds("body \"a\"");
	const unsigned reads = trial.reads;
	trial_holds("anyof (body \"a\", body :text \"b\")");
	ck_assert_uint_eq(trial.reads, 2 * reads);
}

START_TEST(callback_errors_end_the_run)
{
	static const char *const scripts[] = { "keep; if body \"a\" {}", "if duplicate {}",
					       "if mailboxexists \"a\" {}" };

	trial.state = -EHOSTUNREACH;
	for (size_t i = 0; i < KEEL_COUNT(scripts); i++) {
		trial_run(scripts[i]);
		ck_assert_int_eq(trial.result, -EHOSTUNREACH);
	}
}

START_TEST(lines_are_limited)
{
	static const char *const heads[] = { "reject \"", "vacation \"", "vacation :mime \"Content-Type: a/b\n\n",
					     "vacation :mime \"Content-Type: " };
	TEXT(message);
	TEXT(script);

	trial.message = text_repeat(&message, "To: me@example.org\r\nSubject: ", "x", 5000, "\r\n");
	for (size_t i = 0; i < KEEL_COUNT(heads); i++) {
		trial_run(text_repeat(&script, heads[i], "y", 5000, "\";"));
		for (const char *line = trial_compose(0); *line; line = strchr(line, '\n') + 1)
			ck_assert_uint_le(strcspn(line, "\r"), 998);
	}
}

void limits_add(TCase *tests)
{
	tcase_add_test(tests, counts_are_limited);
	tcase_add_test(tests, scripts_are_limited);
	tcase_add_test(tests, memory_is_limited);
	tcase_add_test(tests, matching_is_charged);
	tcase_add_test(tests, a_limit_skips_one_command);
	tcase_add_test(tests, largest_headers_fit);
	tcase_add_test(tests, unused_features_cost_nothing);
	tcase_add_test(tests, callback_errors_end_the_run);
	tcase_add_test(tests, lines_are_limited);
}
