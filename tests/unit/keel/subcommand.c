// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/lib/keel/subcommand.h"

#include <check.h>
#include <errno.h>
#include <stdbool.h>
#include <stdint.h>

#include "tools/lib/keel/cleanup.h"

struct global {
	const char *socket;
	const char **sets;
};

struct given {
	bool json;
	uint64_t count;
	const char **sets;
};

struct command {
	struct keel_subcommand sub;
	int number;
};

static const struct keel_option global_rows[] = {
	{ "socket", 's', KEEL_OPTION_STRING, offsetof(struct global, socket), "PATH", "Where." },
	{ "set", 0, KEEL_OPTION_STRINGS, offsetof(struct global, sets), "NAME", "Sets one." },
};
static const struct keel_options global_table = { "tool", "COMMAND [ARGUMENT]...", "Does things.", global_rows, 2,
						  true,   .manual_section = 1 };
static const struct keel_option json_row = {
	"json", 'j', KEEL_OPTION_FLAG, offsetof(struct given, json), NULL, "JSON."
};
static const struct keel_option add_rows[] = {
	{ "count", 'c', KEEL_OPTION_NUMBER, offsetof(struct given, count), "N", "How many." },
	{ "set", 0, KEEL_OPTION_STRINGS, offsetof(struct given, sets), "NAME", "Sets one." },
};
static const struct command rows[] = {
	{ { "user add", "ADDRESS", "Add one.", add_rows, KEEL_COUNT(add_rows), 1, 1, .heading = "Users",
	    .details = "It can lose data.", .example = "tool user add a@b" },
	  1 },
	{ { "user", "[ADDRESS]...", "Show them.", NULL, 0, 0, -1 }, 2 },
	{ { "very long words", "WITH A SYNOPSIS THAT FILLS THE LINE", "Stands below.", NULL, 0, 2, -1,
	    .heading = "Others" },
	  3 },
	{ { "queue hold", "ENTRY...", "Hold them.", NULL, 0, 1, -1 }, 4 },
	{ { "queue fold", "NAME [A=1] [B=2]", "Has a summary that is too long for the rest of its line.", NULL, 0, 2,
	    3 },
	  5 },
};
static const struct keel_subcommands table = { .global = &global_table,
					       .rows = rows,
					       .stride = sizeof(*rows),
					       .n = KEEL_COUNT(rows),
					       .all = &json_row,
					       .all_n = 1,
					       .statuses = "0 done." };

static struct global global;
static struct given given;
static struct keel_buffer said;
static const struct command *row;

static void setup(void)
{
	global = (struct global){ 0 };
	given = (struct given){ 0 };
	row = NULL;
	keel_buffer_init(&said, 0);
}

static void teardown(void)
{
	keel_buffer_free(&said);
}

static int parse(char **argv)
{
	const void *found = NULL;
	int argc = 0, ret;

	while (argv[argc])
		argc++;
	ret = keel_subcommands_parse(&table, argc, argv, &global, &given, &found, &said);
	row = found;
	return ret;
}
#define PARSE(...) parse((char *[]){ "tool", __VA_ARGS__ __VA_OPT__(, ) NULL })

START_TEST(options_before_and_after)
{
	char *argv[] = { "tool", "-s", "path", "user", "add", "a@b", "-jc", "7", NULL };

	ck_assert_int_eq(parse(argv), 7);
	ck_assert_str_eq(argv[7], "a@b");
	ck_assert_int_eq(row->number, 1);
	ck_assert_str_eq(global.socket, "path");
	ck_assert(given.json);
	ck_assert_uint_eq(given.count, 7);
	ck_assert_uint_eq(said.len, 0);
}
END_TEST

START_TEST(shorter_words_and_any_number_of_operands)
{
	ck_assert_int_eq(PARSE("user", "added", "b", "c"), 2);
	ck_assert_int_eq(row->number, 2);
	ck_assert_int_eq(PARSE("user"), 2);
	ck_assert_int_eq(row->number, 2);
	ck_assert_int_eq(PARSE("very", "long", "words", "a", "b"), 4);
	ck_assert_int_eq(row->number, 3);
}
END_TEST

#define ADD_USAGE "usage: tool user add [OPTION]... ADDRESS\n"
#define MANUAL "See tool(1) for the full manual.\n"
#define QUEUE_HELP \
	"Usage: tool [OPTION]... queue COMMAND [ARGUMENT]...\n" \
	"\n" \
	"Commands:\n" \
	"  queue hold ENTRY...          Hold them.\n" \
	"  queue fold NAME [A=1] [B=2]  Has a summary that is too long for the rest of\n" \
	"                               its line.\n" \
	"\n" \
	"Run 'tool help queue COMMAND' for the options of a command.\n" MANUAL
#define NEAREST(typed, name) "tool: no such command: " typed "\nDid you mean:\n  tool " name "\n"
#define NOTHING_NEAR(typed) "tool: no such command: " typed "\nRun 'tool help' for the list of commands.\n"
#define LONG_WORD "queue-queue-queue-queue-queue-queue-queue"

struct exchange {
	const char *words[6];
	const char *message;
};

static const struct exchange mistakes[] = {
	{ { "user", "add" }, "tool user add: missing ADDRESS\n" ADD_USAGE },
	{ { "user", "add", "a", "b" }, "tool user add: unexpected argument 'b'\n" ADD_USAGE },
	{ { "user", "add", "--set=x", "a", "b" }, "tool user add: unexpected argument 'b'\n" ADD_USAGE },
	{ { "--set=x", "user", "add" }, "tool user add: missing ADDRESS\n" ADD_USAGE },
	{ { "queue", "hold" }, "tool queue hold: missing ENTRY\nusage: tool queue hold [OPTION]... ENTRY...\n" },
	{ { "queue", "fold", "x" },
	  "tool queue fold: missing argument\nusage: tool queue fold [OPTION]... NAME [A=1] [B=2]\n" },
	{ { "very", "long", "words", "x" },
	  "tool very long words: missing A\n"
	  "usage: tool very long words [OPTION]... WITH A SYNOPSIS THAT FILLS THE LINE\n" },
	{ { "user", "add", "--set=x", "--no", "b" }, "tool user add: unknown option --no\n" },
	{ { "user", "--count=3" }, "tool user: unknown option --count\n" },
	{ { "--count=3", "user" }, "tool: unknown option --count\n" },
	{ { "queue" }, "tool queue: missing COMMAND\n" QUEUE_HELP },
	{ { "queue", "--json" }, "tool queue: missing COMMAND\n" QUEUE_HELP },
	{ { "queue", "delete" }, "tool: no such command: queue delete\n" QUEUE_HELP },
	{ { "--set=x", "use" }, NEAREST("use", "user") },
	{ { "users", "add", "x" }, NEAREST("users", "user add") },
	{ { "uesr", "ad" }, NEAREST("uesr", "user add") },
	{ { "USER", "ADD" }, NEAREST("USER", "user add") },
	{ { "qu", "delete" }, NEAREST("qu", "queue") },
	{ { "queue", "hol", "1" }, NEAREST("queue hol", "queue hold") },
	{ { "queue", "bold" }, NEAREST("queue bold", "queue hold\n  tool queue fold") },
	{ { "very", "long", "word" }, NEAREST("very long word", "very long words") },
	{ { "hold", "1" }, NEAREST("hold", "queue hold") },
	{ { "help", "queeu" }, NEAREST("queeu", "queue") },
	{ { "q" }, NOTHING_NEAR("q") },
	{ { "" }, NOTHING_NEAR("") },
	{ { "usxx" }, NOTHING_NEAR("usxx") },
	{ { LONG_WORD }, NOTHING_NEAR(LONG_WORD) },
};

static void exchange_check(const struct exchange *exchange, int result)
{
	char *argv[8] = { "tool" };

	for (int i = 0; exchange->words[i]; i++)
		argv[i + 1] = (char *)exchange->words[i];
	ck_assert_int_eq(parse(argv), result);
	ck_assert_str_eq(keel_buffer_text(&said), exchange->message);
	ck_assert_ptr_null(global.sets);
	ck_assert_ptr_null(given.sets);
}

START_TEST(mistake_is_named)
{
	exchange_check(&mistakes[_i], -EINVAL);
}
END_TEST

#define HELP \
	"Usage: tool [OPTION]... COMMAND [ARGUMENT]...\n" \
	"Does things.\n" \
	"\n" \
	"Options:\n" \
	"  -s, --socket=PATH  Where.\n" \
	"      --set=NAME     Sets one.\n" \
	"  -j, --json         Print the result as JSON.\n" \
	"  -h, --help         Show this help.\n" \
	"      --version      Show the version.\n" \
	"\n" \
	"Users:\n" \
	"  user add ADDRESS                Add one.\n" \
	"  user [ADDRESS]...               Show them.\n" \
	"\n" \
	"Others:\n" \
	"  very long words WITH A SYNOPSIS THAT FILLS THE LINE\n" \
	"                                  Stands below.\n" \
	"  queue hold ENTRY...             Hold them.\n" \
	"  queue fold NAME [A=1] [B=2]     Has a summary that is too long for the rest of\n" \
	"                                  its line.\n" \
	"\n" \
	"Exit status: 0 done.\n" \
	"\n" \
	"Run 'tool help COMMAND' for the options of a command.\n" MANUAL
#define ADD_HELP \
	"Usage: tool user add [OPTION]... ADDRESS\n" \
	"Add one.\n" \
	"\n" \
	"It can lose data.\n" \
	"\n" \
	"Options:\n" \
	"  -c, --count=N   How many.\n" \
	"      --set=NAME  Sets one.\n" \
	"  -j, --json      JSON.\n" \
	"  -h, --help      Show this help.\n" \
	"      --version   Show the version.\n" \
	"\n" \
	"Example:\n" \
	"  tool user add a@b\n" \
	"\n" MANUAL

static const struct exchange helps[] = {
	{ { "--help" }, HELP },
	{ { "--set=x", "help" }, HELP },
	{ { "help", "help" }, HELP },
	{ { "--version" }, "tool " OSNC_VERSION " (OSNC)\n" },
	{ { "user", "add", "-h" }, ADD_HELP },
	{ { "help", "user", "add" }, ADD_HELP },
	{ { "help", "user", "add", "a@b" }, ADD_HELP },
	{ { "help", "queue" }, QUEUE_HELP },
	{ { "queue", "help" }, QUEUE_HELP },
	{ { "queue", "-h" }, QUEUE_HELP },
	{ { "--set=x", "queue", "--help" }, QUEUE_HELP },
};

START_TEST(help_is_printed)
{
	exchange_check(&helps[_i], -ECANCELED);
}
END_TEST

START_TEST(no_command_lists_them)
{
	ck_assert_int_eq(PARSE(), -EINVAL);
	ck_assert_str_eq(keel_buffer_text(&said), HELP);
}
END_TEST

START_TEST(json_precedes_the_command)
{
	ck_assert_int_eq(PARSE("-s", "--json", "user"), 4);
	ck_assert(!given.json);
	ck_assert_int_eq(PARSE("-js", "path", "user"), 4);
	ck_assert(given.json);
}
END_TEST

START_TEST(json_needs_a_command_that_has_it)
{
	const struct command some[] = {
		{ { "with", "", "Has it.", &json_row, 1, 0, 0 } },
		{ { "without", "", "Lacks it.", add_rows, KEEL_COUNT(add_rows), 0, 0 } },
	};
	struct keel_subcommands other = { .global = &global_table, .rows = some, .stride = sizeof(*some), .n = 2 };
	char *with[] = { "tool", "--json", "with" }, *without[] = { "tool", "--json", "without", "--set=x" };
	const void *found;

	ck_assert_int_eq(keel_subcommands_parse(&other, 4, without, &global, &given, &found, &said), -EINVAL);
	ck_assert_str_eq(keel_buffer_text(&said), "tool without: --json is not supported by this command\n");
	ck_assert_ptr_null(given.sets);
	ck_assert_int_eq(keel_subcommands_parse(&other, 3, with, &global, &given, &found, &said), 3);
	ck_assert(given.json);

	keel_buffer_clear(&said);
	other.rows = &some[1];
	other.n = 1;
	ck_assert_int_eq(keel_subcommands_parse(&other, 4, without, &global, &given, &found, &said), -EINVAL);
	ck_assert_str_eq(keel_buffer_text(&said), "tool: unknown option --json\n");
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("keel_subcommand");
	TCase *tc = tcase_create("subcommand");
	SRunner *runner = srunner_create(suite);
	int failed;

	suite_add_tcase(suite, tc);
	tcase_add_checked_fixture(tc, setup, teardown);
	tcase_add_test(tc, options_before_and_after);
	tcase_add_test(tc, shorter_words_and_any_number_of_operands);
	tcase_add_loop_test(tc, mistake_is_named, 0, KEEL_COUNT(mistakes));
	tcase_add_loop_test(tc, help_is_printed, 0, KEEL_COUNT(helps));
	tcase_add_test(tc, no_command_lists_them);
	tcase_add_test(tc, json_precedes_the_command);
	tcase_add_test(tc, json_needs_a_command_that_has_it);
	srunner_run_all(runner, CK_NORMAL);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed != 0;
}
