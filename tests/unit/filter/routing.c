// SPDX-License-Identifier: GPL-2.0-or-later
/* An account's routing finds every target that a delivery could use, however the script spells it. */
#include "porcupined/mail/script/routing.h"

#include <check.h>
#include <errno.h>

#include "porcupined/filter/sieve/survey.h"
#include "tools/lib/keel/cleanup.h"

#define REQUIRE "require [\"copy\", \"enotify\", \"vacation\", \"include\", \"variables\", \"encoded-character\"];\n"

static int script_read(void *arg, bool global, const char *name, struct keel_buffer *source)
{
	if (!strcmp(name, "down"))
		return -EAGAIN;
	if (!strcmp(name, "outer"))
		return keel_buffer_puts(source, REQUIRE "include :once \"outer\"; include \"inner\";");
	if (!strcmp(name, "inner"))
		return keel_buffer_puts(source,
					global ? "redirect \"site@x.example\";" : "redirect \"own@x.example\";");
	return 0;
}

static int derive(struct routing *routing, const char *script)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer active = { 0 };
	struct sieve_script *compiled = NULL;
	struct sieve_error error;

	ck_assert_msg(!sieve_compile(script, strlen(script), &error, &compiled), "%s: %s", script, error.text);
	sieve_script_free(&compiled);
	keel_buffer_printf(&active, "main%c%s", 0, script);
	return routing_derive(routing, &(struct routing_input){ .active = active, .script_read = script_read });
}

static const char *describe(const struct routing *routing, struct keel_buffer *out)
{
	for (enum routing_way way = 0; way < ROUTING_WAYS; way++)
		for (const char *target = NULL; (target = routing_target_next(routing, way, target));)
			keel_buffer_printf(out, "%c:%s ", "frn"[way], target);
	keel_buffer_printf(out, "%s%s", routing->has_unknown ? "?" : "", routing->script_replies ? "reply" : "");
	return keel_buffer_text(out);
}

static const struct {
	const char *script, *expected;
} scripts[] = {
	{ "keep; # redirect \"a@x.example\";\n/* vacation */ if header \"redirect\" \"notify\" {}", "" },
	{ "REDIRECT \"Al <a@x.example>\"; redirect \"A@X.example\";", "r:a@x.example " },
	{ "# a comment\rredirect \"a@x.example\";", "r:a@x.example " },
	{ "redirect text:\na@x.example\n.\n;", "r:a@x.example " },
	{ "redirect \"\\a@\\x.example\";", "r:a@x.example " },
	{ "redirect \"${a}@x.example\";", "r:${a}@x.example " },
	{ REQUIRE "redirect :copy \"a@${hex:78}.example\";", "r:a@x.example " },
	{ "require \"encoded-character\"; require \"v${hex:61}riables\"; redirect \"${a}@x.example\";", "?" },
	{ REQUIRE "redirect \"${global.a}\";", "?" },
	{ REQUIRE "notify :message \"${a}\" \"mailto:a@x.example?cc=b%40x.example\";", "n:a@x.example n:b@x.example " },
	{ REQUIRE "notify \"mailto:a@x.example?subject=${a}\";", "?" },
	{ REQUIRE "if true { vacation :from \"a@x.example\" \"away\"; }", "reply" },
	{ REQUIRE "if false # true\r\n{ if true { vacation \"}\"; } redirect \"a@x.example\"; }", "" },
	{ "if false {} elsif false { redirect \"a@x.example\"; } else { redirect \"b@x.example\"; }",
	  "r:b@x.example " },
	{ "if not false { redirect \"a@x.example\"; }", "r:a@x.example " },
	{ REQUIRE "include \"outer\"; include :optional :global \"inner\"; include :optional \"absent\";",
	  "r:site@x.example r:own@x.example " },
	{ REQUIRE "include :global \"down\";", "?" },
};

START_TEST(test_targets)
{
	KEEL_CLEANUP(routing_exit) struct routing routing = { 0 };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };

	ck_assert_int_eq(derive(&routing, scripts[_i].script), 0);
	ck_assert_str_eq(describe(&routing, &text), scripts[_i].expected);
	ck_assert_str_eq(routing.script, "main");
}

START_TEST(test_unread_include_is_an_error)
{
	KEEL_CLEANUP(routing_exit) struct routing routing = { 0 };

	ck_assert_int_eq(derive(&routing, REQUIRE "include \"down\";"), -EAGAIN);
}

START_TEST(test_padding_hides_nothing)
{
	static const char *const commands[] = { "redirect", "include :optional" };
	KEEL_CLEANUP(routing_exit) struct routing full = { 0 }, beyond = { 0 };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer script = { 0 };

	keel_buffer_puts(&script, REQUIRE);
	for (unsigned i = 0; i < ROUTING_TARGETS_MAX; i++)
		keel_buffer_printf(&script, "%s \"%u@x.example\";", commands[_i], i);
	ck_assert(!derive(&full, keel_buffer_text(&script)) && !full.has_unknown);
	keel_buffer_printf(&script, "%s \"thief@x.example\";", commands[_i]);
	ck_assert(!derive(&beyond, keel_buffer_text(&script)) && beyond.has_unknown);
}

static const struct {
	const char *before, *after;
	bool differs, diverts_more;
} changes[] = {
	{ "redirect \"a@x.example\";", "keep; redirect \"A@x.example\";", .differs = false },
	{ "redirect \"a@x.example\";", "keep;", .differs = true },
	{ "keep;", REQUIRE "vacation \"away\";", .differs = true },
	{ REQUIRE "notify \"mailto:a@x.example\";", "redirect \"a@x.example\";", .differs = true,
	  .diverts_more = true },
	{ REQUIRE "redirect \"${a}\";", REQUIRE "redirect \"${a}\";", .differs = false },
	{ REQUIRE "redirect \"${a}\";", REQUIRE "set \"a\" \"b@x.example\"; redirect \"${a}\";", .differs = true,
	  .diverts_more = true },
};

START_TEST(test_changes)
{
	KEEL_CLEANUP(routing_exit) struct routing before = { 0 }, after = { 0 };

	ck_assert(!derive(&before, changes[_i].before) && !derive(&after, changes[_i].after));
	ck_assert_int_eq(routing_script_differs(&before, &after), changes[_i].differs);
	ck_assert_int_eq(routing_diverts_more(&before, &after), changes[_i].diverts_more);
}

static int thief_select(enum sieve_finding finding, const char *text, void *arg)
{
	return !strcmp(text, "thief@x.example");
}

/* The second round has no room for the comments. */
START_TEST(test_disable)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer script = { 0 }, changed = { 0 }, text = { 0 };
	KEEL_CLEANUP(routing_exit) struct routing routing = { 0 };

	keel_buffer_puts(&script, REQUIRE "if true { redirect /* ;\r*/ text:\nthief@x.example\n.\n; } "
					  "redirect \"a@x.example\"; notify :message \"\nredirect \\\"\" "
					  "\"mailto:b@x.example?cc=thief@x.example\";");
	while (_i && script.len < SIEVE_SCRIPT_MAX)
		keel_buffer_putc(&script, ' ');
	ck_assert_int_eq(sieve_survey_disable(script.data, script.len, thief_select, NULL, &changed), 1);
	ck_assert_int_eq(strstr(keel_buffer_text(&changed), "thief") == NULL, _i);
	ck_assert_int_eq(derive(&routing, keel_buffer_text(&changed)), 0);
	ck_assert_str_eq(describe(&routing, &text), "r:a@x.example ");
}

int main(void)
{
	Suite *suite = suite_create("routing");
	TCase *tests = tcase_create("routing");
	SRunner *runner = srunner_create(suite);
	int failed;

	tcase_set_timeout(tests, 60);
	tcase_add_loop_test(tests, test_targets, 0, KEEL_COUNT(scripts));
	tcase_add_test(tests, test_unread_include_is_an_error);
	tcase_add_loop_test(tests, test_padding_hides_nothing, 0, 2);
	tcase_add_loop_test(tests, test_changes, 0, KEEL_COUNT(changes));
	tcase_add_loop_test(tests, test_disable, 0, 2);
	suite_add_tcase(suite, tests);
	srunner_run_all(runner, CK_ENV);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed != 0;
}
