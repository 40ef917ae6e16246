// SPDX-License-Identifier: GPL-2.0-or-later
/* Syntax, tests and variables, by the clauses of their RFCs. */
#include "tests/unit/filter/sieve/trial.h"

struct example {
	const char *script, *outcome;
};

static const struct {
	bool holds;
	const char *test;
} tests[] = {
	/* RFC 5228 2.7.1, 2.7.3: match types and comparators */
	{ true, "header :is \"subject\" \"[DEV] Grüße from *here*\"" },
	{ false, "header :is :comparator \"i;octet\" \"subject\" \"[DEV] Grüße from *here*\"" },
	{ false, "header :contains \"subject\" \"GRÜßE\"" },
	{ true, "HEADER :Contains [\"x-no\", \"SUBJECT\"] [\"zz\", \"E FROM\"]" },
	{ true, "header :contains \"x-empty\" \"\"" },
	{ false, "header :contains \"x-no\" \"\"" },
	{ true, "header :is \"x-empty\" \"\"" },
	{ false, "header :is \"subject:\" \"\"" },
	{ true, "header :matches \"subject\" \"[*] gr?\??\?e*\\\\*here\\\\*\"" },
	{ false, "header :matches \"subject\" \"*\\\\*her\\\\*\"" },
	{ false, "string :matches \"abc\" [\"?x*\", \"abc?\", \"ab\", \"*b\", \"b*\"]" },
	{ true, "string :matches \"abcabd\" \"*ab?\"" },
	{ true, "string :matches \"\" \"**\"" },
	{ true, "string :contains \"@[`{AZaz0123\" \"@[`{azAZ\"" },
	{ false, "string :contains \"@[@[@[@[\" [\"`\", \"{\"]" },
	/* 2.4.2: escapes, multi-line strings and encoded characters */
	{ true, "string \"a\\\"\\\\\\z\" \"a${hex:22 5c}${UNICODE: 00007A }\"" },
	{ true, "string text: # c\n..a\n.b\n\n.\n \".a\n.b\n\n\"" },
	{ true, "string :matches \"${hex:400}${hex:}${hex:4\" \"?{hex:400}?{hex:}?{hex:4\"" },
	{ true, "string :matches \"a${hex:0}b\" \"a?b\"" },
	/* 2.7.4, 5.1; RFC 5233: addresses */
	{ true, "address \"from\" \"anna.berg@client.example\"" },
	{ false, "address :contains [\"from\", \"to\", \"cc\"] [\"Berg, \", \"Team\", \"none\", "
		 "\"undisclosed\"]" },
	{ true, "address :localpart \"to\" \"x y\"" },
	{ true, "address :domain :comparator \"i;octet\" \"from\" \"Client.example\"" },
	{ true, "address \"sender\" \"root\"" },
	{ false, "address :localpart \"sender\" \"root\"" },
	{ true, "allof (address :user \"to\" \"ben\", address :detail \"to\" \"a+b\")" },
	{ false, "address :detail \"from\" \"\"" },
	/* 5.4 to 5.10 */
	{ true, "allof (envelope \"FROM\" \"anna@client.example\", envelope :detail [\"from\", \"to\"] "
		"\"lists\")" },
	{ true, "exists [\"date\", \"x-empty\"]" },
	{ false, "exists [\"date\", \"x-no\"]" },
	{ true, "allof (size :over 100, size :under 1k, not size :over 1G)" },
	{ true, "anyof (false, not not true)" },
	{ false, "allof (true, false)" },
	/* RFC 5231; RFC 4790 9.1 */
	{ true, "header :value \"gt\" :comparator \"i;ascii-numeric\" \"x-score\" \"9\"" },
	{ false, "header :value \"gt\" \"x-score\" \"9\"" },
	{ true, "header :comparator \"i;ascii-numeric\" \"x-score\" \"12\"" },
	{ true, "string :value \"lt\" :comparator \"i;ascii-numeric\" \"99999999999999999999999\" \"-1\"" },
	{ true, "string :comparator \"i;ascii-numeric\" \"\" \"x\"" },
	{ true, "string :value \"lt\" \"a\" \"_\"" },
	{ true, "allof (string :value \"le\" \"a\" \"A\", string :value \"ge\" \"a\" \"A\", string :value "
		"\"ne\" \"a\" \"ab\")" },
	{ true, "header :count \"eq\" [\"received\", \"date\"] \"3\"" },
	{ true, "address :count \"eq\" [\"to\", \"cc\"] \"3\"" },
	{ true, "string :count \"eq\" [\"a\", \"\", \"b\"] \"2\"" },
	/* RFC 5260 */
	{ true, "date :originalzone \"received\" \"iso8601\" \"2024-12-31T23:30:07-08:00\"" },
	{ true, "date \"received\" \"std11\" \"Wed, 01 Jan 2025 08:30:07 +0100\"" },
	{ true, "date :index 1 :last :zone \"-0130\" \"received\" \"date\" \"2024-02-28\"" },
	{ true, "date :zone \"+0000\" \"date\" \"iso8601\" \"1969-07-20T20:17:40Z\"" },
	{ true, "allof (date \"date\" \"julian\" \"40422\", date \"date\" \"weekday\" \"0\", date \"date\" "
		"\"zone\" \"+0100\")" },
	{ false, "date :matches \"subject\" \"year\" \"*\"" },
	{ true, "allof (currentdate \"year\" \"2026\", currentdate :zone \"+0000\" \"time\" \"23:59:59\")" },
	{ true, "header :index 2 :contains \"received\" \"by a\"" },
	{ false, "header :index 2 :last :contains \"received\" \"by a\"" },
	{ false, "header :index 3 :last :contains \"received\" \"\"" },
	{ true, "address :index 2 :user [\"from\", \"to\"] \"ben\"" },
	/* RFC 5173 */
	{ true, "body :contains \"Schöne password\"" },
	{ true, "body :text :contains \"unsubscribe & go\"" },
	{ false, "body :text :contains [\"red\", \"pixels\", \"prologue\", \"inner\", \"<p>\"]" },
	{ true, "body :contains \"nested\"" },
	{ true, "allof (body :raw :contains \"Sch=F6ne\", not body :contains \"=F6\", body :raw :matches "
		"\"prologue*\")" },
	{ true, "body :content \"text/html\" :contains \"<b>\"" },
	{ true, "body :content [\"audio\", \"IMAGE\"] :is \"${hex:0}pixels\"" },
	{ true, "allof (body :content \"multipart\" \"prologue\", body :content \"multipart\" \"epilogue\n\")" },
	{ true, "body :content \"message/rfc822\" :matches \"Subject: inner*\"" },
	{ false, "body :content [\"/\", \"text/\", \"/plain\", \"text/plain/x\"] :contains \"\"" },
	{ true, "body :content \"\" :contains \"pixels\"" },
	/* POSIX extended regular expressions */
	{ true, "header :regex \"subject\" \"^\\\\[(dev|ops)] [[:alpha:]]{2}.+\\\\*$\"" },
	{ false, "header :regex :comparator \"i;octet\" \"subject\" \"DEV\"" },
	{ true, "string :regex \"a]\\\\-\" \"^a[]x][\\\\][a-]$\"" },
	{ true, "string :regex \"a\nb\" \"a..b\"" },
	{ false, "string :regex \"a${hex:0a}\" \"a$\"" },
	{ true, "string :regex \"aaa)\" \"^a*+a{,2}?a)$\"" },
	{ true, "string :regex \"d Q\" \"\\\\<\\\\d\\\\>\\\\s\\\\Q\"" },
	{ true, "string :regex \"-\" \"[[.-.][=a=]]\"" },
	/* RFC 5490 3.1; RFC 5435 4, 5 */
	{ true, "mailboxexists [\"inbox\", \"Lists/dev\"]" },
	{ false, "mailboxexists [\"Lists/dev\", \"a//b\"]" },
	{ true, "valid_notify_method \"MAILTO:a@b.example,c@d.example?subject=x\"" },
	{ false, "valid_notify_method [\"mailto:a@b.example\", \"xmpp:a@b.example\"]" },
	{ true, "notify_method_capability \"mailto:a@b.example\" \"online\" \"maybe\"" },
	{ false, "notify_method_capability :matches \"mailto:a@b.example\" \"other\" \"*\"" },
};

static const struct example variables[] = {
	/* RFC 5229 3 */
	{ "set \"A\" \"x\"; fileinto \"${a}${}${ a}${b}${a${a}}$${A}\";", "store x${}${ a}${ax}$x" },
	{ "set \"a\" \"${hex:24}\"; set \"b\" \"${a}{a}\"; fileinto \"${b}\";", "store ${a}" },
	/* 3.2: wildcards take as little as possible, and a failed match changes nothing */
	{ "if header :matches \"subject\" \"[*] ?*e *\" { fileinto \"${1}|${02}|${3}|${4}|${5}\"; }",
	  "store dev|G|rüß|from *here*|" },
	{ "if anyof (not string :matches \"Ab\" \"a*\", string :matches \"c\" \"d*\") {} fileinto "
	  "\"${0}${1}\";",
	  "store Abb" },
	{ "if allof (string :matches \"a\" \"*\", body :matches \"*\") { fileinto \"${1}\"; }", "store a" },
	{ "if string :regex \"xaby\" \"(c)?(a)(B)\" { fileinto \"${0}|${1}|${2}|${3}\"; }", "store ab||a|b" },
	{ "set \"p\" \"^(.)b\"; if string :regex \"ab\" [\"x\", \"${p}\"] { fileinto \"${1}\"; }", "store a" },
	/* 4.1; RFC 5435 6 */
	{ "set :upperfirst :lower \"a\" \"aB*ä\"; set :length \"b\" \"${a}\"; fileinto \"${a}${b}\";", "store Ab*ä4" },
	{ "set :quotewildcard \"a\" \"*?\\\\.\"; set :quoteregex \"b\" \"a.(\"; fileinto \"${a}${b}\";",
	  "store \\*\\?\\\\.a\\.\\(" },
	{ "set :encodeurl :upper :lowerfirst \"a\" \"ab ä~\"; fileinto \"${a}\";", "store aB%20%C3%A4~" },
};

/* These run without a require in front. */
static const struct example syntax_errors[] = {
	{ "keep;\nkeep\n\nstop;", "2: keep: expected \";\", found \"stop\"" },
	{ "/* a\nb */ # c\nfileinto \"a\";", "3: fileinto needs require \"fileinto\"" },
	{ "\nif header :regex \"a\" \"b\" {}", "2: :regex needs require \"regex\"" },
	{ "require [\"fileinto\",\n\"mime\"];", "2: require: the extension \"mime\" is not supported" },
	{ "keep;\nrequire \"copy\";", "2: require must precede" },
	{ "if true { require \"copy\"; }", "1: require must precede" },
	{ "if true {} keep;\nelse {}", "2: else must follow if" },
	{ "\nif true {\nkeep;\n", "2: the block of this if lacks" },
	{ "keep; }", "1: script: expected a command, found \"}\"" },
	{ "\nredirect \"a\n\n", "2: the string that begins here" },
	{ "require \"reject\";\nreject text:\na\n. \n",
	  "2: the text that begins here does not end: remove the blanks after the dot in line 4" },
	{ "\n/* a\n", "2: the comment that begins here" },
	{ "redirect “a@b”;", "1: unexpected character “" },
	{ "redirect \"a b@c.example\";", "1: \"a b@c.example\" is not one mail address" },
	{ "redirect \"a@b.example, c@d.example\";", "is not one mail address" },
	{ "redirect \"a@b.example\nBcc: c@d.example\";", "\"a@b.example?\?Bcc: c@d.example\" is not" },
	{ "redirect [\"a@b.example\"];", "redirect: expected a string, found \"[\"" },
	{ "redirect \"a@b.example\" :copy;", ":copy must precede" },
	{ "kep;", "unknown command \"kep\"" },
	{ "if keep {}", "keep is not a test" },
	{ "if size 1 {}", "size needs :over or :under" },
	{ "if size :over 1.5M {}", "a number consists of" },
	{ "if size :over 17179869184G {}", "does not fit" },
	{ "if header :is :contains \"a\" \"b\" {}", ":is and :contains exclude each other" },
	{ "if header :is :is \"a\" \"b\" {}", ":is is given twice" },
	{ "if header :over \"a\" \"b\" {}", "header has no tag :over" },
	{ "if header \"a\" [\"b\",] {}", "expected a string, found \"]\"" },
	{ "if anyof () {}", "anyof: expected a test" },
	{ "if header :comparator \"i;ascii-numeric\" \"a\" \"b\" {}", "needs require \"comparator-i;ascii-numeric\"" },
	{ "require \"imap4flags\"; addflag \"a\" \"b\";", "a variable name needs require" },
	{ "keep\xc2\xa0;", "1: unexpected no-break space" },
	{ "keep;\xc3\xa4", "1: unexpected character ä" },
	{ "keep;\r\n# \xc3\xa4\r# \xe4", "3: the text is not UTF-8" },
	{ "require \"reject\"; reject text:\na", "1: the text that begins here lacks its closing line" },
	{ "\xff\xfek", "1: the text is not UTF-8" },
};

static const struct example argument_errors[] = {
	{ "if envelope \"cc\" \"a\" {}", "unknown part \"cc\"" },
	{ "if header :comparator \"i;ascii-numeric\" :contains \"a\" \"1\" {}", "compares whole values" },
	{ "if header :comparator \"x\" \"a\" \"1\" {}", "unknown comparator" },
	{ "if header :value \"gte\" \"a\" \"1\" {}", "unknown relation" },
	{ "if header :last \"a\" \"1\" {}", ":last needs :index" },
	{ "if header :index 0 \"a\" \"1\" {}", "counts from 1" },
	{ "set \"1\" \"a\";", "is not a variable name" },
	{ "set \"a\" \"${other.a}\";", "unknown namespace" },
	{ "set \"a\" \"${unicode:d800}\";", "must be in the range" },
	{ "vacation :days 1 :seconds 1 \"a\";", "exclude each other" },
	{ "vacation :from \"Me\" \"a\";", "is not one mail address" },
	{ "notify \"xmpp:a@b.example\";", "only mailto:" },
	{ "notify \"mailto:a@b.example?subject=a b\";", "%20" },
	{ "notify \"mailto:a@b.example%0d%0aBcc:c@d.example\";", "a recipient is not" },
	{ "notify :importance \"0\" \"mailto:a@b.example\";", "the importance is \"0\"" },
	{ "if header :regex \"a\" [\"a\",\n\"*a\"] {}", "compile 2: invalid regular expression \"*a\"" },
	{ "if header :regex \"a\" \"(?i)a\" {}", "follows nothing" },
	{ "if header :regex \"a\" \"(*LIMIT_MATCH=1)a\" {}", "follows nothing" },
	{ "if header :regex \"a\" \"(a\\\\1)\" {}", "needs an earlier group" },
	{ "if header :regex \"a\" \"a{32768}\" {}", "exceeds 32767" },
	{ "if header :regex \"a\" \"[b-a]\" {}", "invalid range" },
	{ "if header :regex \"a\" \"[[:word:]]\" {}", "unknown character class" },
	{ "if header :regex \"a\" \"a{2,1}\" {}", "invalid count" },
	{ "if header :regex \"a\" \"(a\" {}", "( lacks its )" },
};

START_TEST(tests_hold_as_specified)
{
	for (size_t i = 0; i < KEEL_COUNT(tests); i++)
		ck_assert_msg(trial_holds(tests[i].test) == tests[i].holds, "%s", tests[i].test);
}

START_TEST(variables_expand_as_specified)
{
	for (size_t i = 0; i < KEEL_COUNT(variables); i++)
		ck_assert_str_eq(trial_run(variables[i].script), variables[i].outcome);
	trial.bare = true;
	ck_assert_str_eq(trial_run("require \"fileinto\"; fileinto \"${a}${hex:41}\";"), "store ${a}${hex:41}");
}

START_TEST(errors_name_line_and_cause)
{
	for (size_t i = 0; i < KEEL_COUNT(argument_errors); i++) {
		assert_contains(trial_run(argument_errors[i].script), argument_errors[i].outcome);
		assert_contains(keel_buffer_text(&trial.text), "compile ");
	}
	trial.bare = true;
	for (size_t i = 0; i < KEEL_COUNT(syntax_errors); i++)
		assert_contains(trial_run(syntax_errors[i].script), syntax_errors[i].outcome);
}

START_TEST(nul_is_refused)
{
	struct sieve_script *script = NULL;
	struct sieve_error error;

	ck_assert_int_eq(sieve_compile("keep;\n\0discard;", 15, &error, &script), -EINVAL);
	ck_assert_uint_eq(error.line, 2);
	ck_assert_ptr_null(script);
}

START_TEST(needs_name_the_callbacks)
{
	static const struct {
		const char *source;
		unsigned needs;
	} cases[] = {
		{ "require [\"body\", \"duplicate\"]; keep;", 0 },
		{ "require \"body\"; if not body \"a\" {}", SIEVE_NEEDS_BODY },
		{ "require \"duplicate\"; if duplicate {}", SIEVE_NEEDS_STATE },
		{ "require \"mailbox\"; if mailboxexists \"a\" {}", SIEVE_NEEDS_STATE },
	};

	for (size_t i = 0; i < KEEL_COUNT(cases); i++) {
		KEEL_CLEANUP(sieve_script_free) struct sieve_script *script = NULL;
		struct sieve_error error;

		ck_assert_int_eq(sieve_compile(cases[i].source, strlen(cases[i].source), &error, &script), 0);
		ck_assert_uint_eq(sieve_script_needs(script), cases[i].needs);
		ck_assert_uint_le(sieve_script_memory(script), 4096);
	}
}

START_TEST(saved_forms_compile_alike)
{
	static const char *const forms[] = {
		"require \"reject\";\nreject text:\na\n.\n;\n",
		"\xef\xbb\xbfrequire \"reject\";\r\nreject text:\r\na\r\n.\r\n;",
		"REQUIRE \"reject\";\rReject TEXT: \t\ra\r.\r; # \xc3\xa4",
	};

	trial.bare = true;
	for (size_t i = 0; i < KEEL_COUNT(forms); i++) {
		ck_assert_str_eq(trial_run(forms[i]), "reject anna@client.example");
		ck_assert_str_eq(trial.plan.actions[0].text, "a\r\n");
		ck_assert_uint_eq(trial.plan.actions[0].line, 2);
	}
	ck_assert_str_eq(trial_run(""), "store");
}

/* RFC 5228 5.4, RFC 5231 4.2 */
START_TEST(null_sender_is_empty)
{
	trial.input.sender = "";
	ck_assert(trial_holds("allof (envelope :domain \"from\" \"\", envelope :count \"eq\" \"from\" \"0\")"));
}

/* RFC 5173 4 */
START_TEST(body_needs_empty_line)
{
	trial.message = "Subject: a\r\n";
	ck_assert(!trial_holds("anyof (body :raw :contains \"\", body :contains \"\")"));
	trial.message = "Subject: a\r\n\r\n";
	ck_assert(trial_holds("allof (body :raw \"\", body \"\")"));
}

void language_add(TCase *cases)
{
	tcase_add_test(cases, tests_hold_as_specified);
	tcase_add_test(cases, variables_expand_as_specified);
	tcase_add_test(cases, errors_name_line_and_cause);
	tcase_add_test(cases, nul_is_refused);
	tcase_add_test(cases, needs_name_the_callbacks);
	tcase_add_test(cases, saved_forms_compile_alike);
	tcase_add_test(cases, null_sender_is_empty);
	tcase_add_test(cases, body_needs_empty_line);
}
