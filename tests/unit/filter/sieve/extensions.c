// SPDX-License-Identifier: GPL-2.0-or-later
/* include, editheader, environment, spamtest, the site's scripts, and the two matchers against their references. */
#include <regex.h>
#include <stdio.h>
#include <stdlib.h>

#include "tests/unit/filter/sieve/trial.h"

#define REQUIRE "require [\"include\", \"variables\", \"fileinto\", \"imap4flags\", \"copy\", \"editheader\"];"

static int script_read(void *arg, bool global, const char *name, struct keel_buffer *source)
{
	static const char *const scripts[][2] = {
		{ "file", "fileinto \"a\"; return; fileinto \"b\";" },
		{ "stop", "addflag \"x\"; stop;" },
		{ "count", "global \"n\"; set \"n\" \"${n}i\"; set \"own\" \"inner\"; set \"global.m\" \"m\";" },
		{ "self", "include \"self\";" },
		{ "broken", "\nbroken;" },
		{ "late", "\n\nfileinto \"a\"; fileinto \"\";" },
	};

	keel_buffer_puts(source, REQUIRE);
	if (global)
		return keel_buffer_puts(source, "fileinto \"site\";") ?: 1;
	if (*name == 'd')
		return keel_buffer_printf(source, "include \"%sd\";", name) ?: 1;
	for (size_t i = 0; i < KEEL_COUNT(scripts); i++)
		if (!strcmp(name, scripts[i][0]))
			return keel_buffer_puts(source, scripts[i][1]) ?: 1;
	return 0;
}

START_TEST(scripts_are_included)
{
	static const char *const cases[][2] = {
		{ "include \"file\"; fileinto \"c\";", "store a; store c" },
		{ "include \"stop\"; discard;", "store (x)" },
		{ "include :global \"file\";", "store site" },
		{ "return; discard;", "store" },
		{ "global \"n\"; set \"own\" \"outer\"; include \"count\"; include \"count\"; include :once \"count\";"
		  "fileinto \"${n} ${own} ${global.m} ${m}.\";",
		  "store ii outer m ." },
		{ "include :optional \"missing\";", "store" },
		{ "include \"missing\";", "run 1: include: personal script \"missing\" not found" },
		{ "include \"self\";", "run 1: include \"self\": line 1: include: \"self\" includes itself" },
		{ "include \"broken\";", "run 1: include \"broken\": line 2: unknown command \"broken\"" },
		{ "include \"d\"; fileinto \"a\";",
		  "store a; skipped 1: include \"dddddddddd\": line 1: includes are nested more than 10 deep" },
		{ "include \"${a}\";", "compile 1: include needs a constant name of a script" },
		{ "set \"a\" \"\"; global \"a\";", "compile 1: global \"a\" must precede the variable's first use" },
	};

	trial.input.script_read = script_read;
	for (size_t i = 0; i < KEEL_COUNT(cases); i++)
		ck_assert_str_eq(trial_run(cases[i][0]), cases[i][1]);
	assert_contains(trial_run("\ninclude \"late\";"), "store a; skipped 2: include \"late\": line 3: ");
	ck_assert_uint_eq(trial.plan.actions[0].line, 2);
}

START_TEST(headers_are_edited)
{
	static const char *const cases[][2] = {
		{ "addheader \"N\" \"a\nb\";", "F: 0\r\nN: a  b\r\nA: 1\r\nReceived: r\r\nA: 2\r\n 3\r\n" },
		{ "addheader :last \"N\" \"ü\"; deleteheader \"a\";",
		  "F: 0\r\nReceived: r\r\nN: =?utf-8?B?w7w=?=\r\n" },
		{ "deleteheader :index 1 :last \"a\"; deleteheader \"received\"; deleteheader \"f\";",
		  "F: 0\r\nA: 1\r\nReceived: r\r\n" },
		{ "deleteheader :matches \"a\" [\"1*\"]; if header \"a\" \"2 3\" { keep; } deleteheader \"a\";",
		  "F: 0\r\nReceived: r\r\nA: 2\r\n 3\r\n" },
	};

	trial.message = "F: 0\r\nA: 1\r\nReceived: r\r\nA: 2\r\n 3\r\n\r\ntext\r\n";
	trial.input.front = strlen("F: 0\r\n");
	for (size_t i = 0; i < KEEL_COUNT(cases); i++) {
		ck_assert_str_eq(trial_run(cases[i][0]), "store");
		ck_assert_uint_eq(trial.plan.actions[0].header_len, strlen(cases[i][1]));
		ck_assert_int_eq(
			strncasecmp((const char *)trial.plan.actions[0].header, cases[i][1], strlen(cases[i][1])), 0);
	}
	assert_contains(trial_run("addheader \"a:b\" \"\";"), "is not a field name");
}

START_TEST(circumstances_are_tested)
{
	trial.input.host = "mail.example.org";
	ck_assert(trial_holds("allof (environment \"domain\" \"example.org\", environment \"phase\" \"during\")"));
	ck_assert(!trial_holds("environment :contains \"unknown\" \"\""));
	ck_assert(trial_holds("allof (spamtest \"0\", spamtest :count \"eq\" \"0\")"));
	trial.input.scanned = true;
	ck_assert(trial_holds("allof (spamtest \"1\", spamtest :percent \"0\", spamtest :count \"eq\" \"1\")"));
	trial.input.spam_percent = 50;
	ck_assert(trial_holds("allof (spamtest \"5\", spamtest :percent \"50\")"));
	trial.input.spam_percent = 99;
	ck_assert(trial_holds("spamtest \"9\""));
	trial.input.spam = true;
	ck_assert(trial_holds("allof (spamtest \"10\", spamtest :percent \"100\")"));
}

START_TEST(site_scripts_surround_the_users)
{
	static const char *const cases[][4] = {
		{ REQUIRE "fileinto \"a\";", "fileinto \"b\";", REQUIRE "fileinto \"c\";", "store a" },
		{ REQUIRE "fileinto :copy \"a\"; stop;", "fileinto \"b\";", REQUIRE "fileinto \"c\";",
		  "store a; store b" },
		{ REQUIRE "keep :flags \"x\";", "keep;", REQUIRE "fileinto \"c\";", "store c (x)" },
		{ "", "discard;", "keep;", "" },
		{ REQUIRE "include \"missing\";", "fileinto \"b\";", "", "store b" },
		{ REQUIRE "fileinto :copy \"a\";", "fileinto \"b\"; include \"x\";", "discard;",
		  "store a; skipped 1: include: personal script \"x\" not found" },
		{ "redirect \"Me@example.org\";", "", REQUIRE "redirect :copy \"a@example.org\";",
		  "redirect a@example.org; store" },
	};

	for (size_t i = 0; i < KEEL_COUNT(cases); i++) {
		KEEL_CLEANUP(sieve_script_free) struct sieve_script *before = NULL, *after = NULL;
		struct sieve_error error;

		ck_assert_int_eq(sieve_compile(cases[i][0], strlen(cases[i][0]), &error, &before), 0);
		ck_assert_int_eq(sieve_compile(cases[i][2], strlen(cases[i][2]), &error, &after), 0);
		trial.input.before = before;
		trial.input.after = after;
		ck_assert_str_eq(trial_run(cases[i][1]), cases[i][3]);
		ck_assert_str_eq(trial.plan.site_error.text,
				 i == 4 ? "script before: include: personal script \"missing\" not found" : "");
	}
}

static void text_draw(char *out, size_t n, const char *alphabet, unsigned *seed)
{
	for (size_t i = 0; i < n; i++)
		out[i] = alphabet[(size_t)rand_r(seed) % strlen(alphabet)];
	out[n] = '\0';
}

/* Every second text is long enough for the cache of states. */
START_TEST(patterns_match_as_in_libc)
{
	static const char *const items[] = { "a",     "b", "c", ".",  "[^a]",   "(a|bc)", "(b*|c)",
					     "(ab?)", "a", "B", "()", "(a|b|)", " ",      "[a-b]" };
	static const char *const counts[] = { "", "", "", "*", "+", "?", "{2}", "{1,3}", "{2,}", "|" };
	unsigned seed = 1, matches = 0;

	for (unsigned i = 0; i < 3000; i++) {
		char pattern[128] = "", text[700], test[900], *at = pattern;
		regex_t reference;
		bool expected;

		at = stpcpy(at, rand_r(&seed) % 2 ? "^" : "");
		for (int n = 1 + rand_r(&seed) % 6; n; n--) {
			at = stpcpy(at, items[(size_t)rand_r(&seed) % KEEL_COUNT(items)]);
			at = stpcpy(at, counts[(size_t)rand_r(&seed) % KEEL_COUNT(counts)]);
		}
		stpcpy(at, rand_r(&seed) % 2 ? "$" : "");
		text_draw(text, i % 2 ? 600 : (size_t)rand_r(&seed) % 9, "aabbAc ", &seed);
		ck_assert_int_eq(regcomp(&reference, pattern, REG_EXTENDED | REG_ICASE | REG_NOSUB), 0);
		expected = !regexec(&reference, text, 0, NULL, 0);
		regfree(&reference);
		snprintf(test, sizeof(test), "string :regex \"%s\" \"%s\"", text, pattern);
		ck_assert_msg(trial_holds(test) == expected, "%s", test);
		/* An empty back-reference changes nothing but the matcher. */
		snprintf(test, sizeof(test), "string :regex \"%s\" \"()\\\\1(%s)\"", text, pattern);
		ck_assert_msg(i % 2 || trial_holds(test) == expected, "%s", test);
		matches += expected;
	}
	ck_assert(matches > 500 && matches < 2500);
}

START_TEST(key_lists_match_as_single_keys)
{
	unsigned seed = 1, matches = 0;

	for (unsigned i = 0; i < 1000; i++) {
		char text[32], key[8], test[256], *at = test;
		bool expected = false;

		text_draw(text, 20, "abcA", &seed);
		at += sprintf(at, "string :contains \"%s\" [\"${unset}x\"", text);
		for (int n = 0; n < 10; n++) {
			text_draw(key, 4 + (size_t)rand_r(&seed) % 3, "abcB", &seed);
			expected |= strcasestr(text, key) != NULL;
			at += sprintf(at, ",\"%s\"", key);
		}
		stpcpy(at, "]");
		ck_assert_msg(trial_holds(test) == expected, "%s", test);
		matches += expected;
	}
	ck_assert(matches > 100 && matches < 900);
}

START_TEST(captures_reach_32)
{
	ck_assert_str_eq(
		trial_run(
			"if string :matches \"abcdefghijkl\" \"???????????*\" { fileinto \"${10}${12}${32}${33}\"; }"),
		"store jl");
	ck_assert_str_eq(trial_run("if string :regex \"abcdefghijk\" \"(.)(.)(.)(.)(.)(.)(.)(.)(.)(.)(.)\" "
				   "{ fileinto \"${011}\"; }"),
			 "store k");
}

void extensions_add(TCase *tests)
{
	tcase_add_test(tests, scripts_are_included);
	tcase_add_test(tests, headers_are_edited);
	tcase_add_test(tests, circumstances_are_tested);
	tcase_add_test(tests, site_scripts_surround_the_users);
	tcase_add_test(tests, patterns_match_as_in_libc);
	tcase_add_test(tests, key_lists_match_as_single_keys);
	tcase_add_test(tests, captures_reach_32);
}
