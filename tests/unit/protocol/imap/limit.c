// SPDX-License-Identifier: GPL-2.0-or-later
/* Large commands: they yield, their responses come in slices, and beyond a limit they get a NO that names it. */
#include <errno.h>

#include "tests/unit/keel/suite.h"
#include "tests/unit/protocol/imap/backend.h"
#include "tools/lib/keel/cleanup.h"

#define LARGE 900000 /* bytes of a message */
#define MANY 4000    /* messages */

static const struct imap_config config = { .hostname = "mx.example", .message_size = LARGE, .compress = true };
static struct account account;
static struct imap_session *session;
static struct keel_buffer line, answer;
static unsigned slices;
static size_t memory_peak;

/* Returns the event at which the session stops. */
static enum imap_event input_feed(const char *text, size_t piece)
{
	const uint8_t *at = (const uint8_t *)text, *end = at + strlen(text);

	keel_buffer_clear(&answer);
	slices = account.yields = 0;
	for (;;) {
		const size_t before = answer.len;
		const enum imap_event event =
			imap_session_step(session, &at, (size_t)(end - at) > piece ? at + piece : end, &answer);

		ck_assert(answer.len - before < (size_t)2 * IMAP_SLICE);
		if (imap_session_memory(session) > memory_peak)
			memory_peak = imap_session_memory(session);
		if (event == IMAP_EVENT_LOGIN) {
			imap_session_login(session, IMAP_REASON_NONE, &backend_functions, &account, &answer);
		} else if (event == IMAP_EVENT_WORK) {
			const size_t start = answer.len;

			if (imap_session_attempt(session, &answer) == IMAP_ATTEMPT_WORK)
				imap_session_work(session, &answer);
			ck_assert_uint_lt(answer.len - start, (size_t)8 * IMAP_SLICE);
			slices++;
		} else if (event != IMAP_EVENT_INPUT || at == end) {
			return event;
		}
	}
}

static const char *say(const char *text)
{
	ck_assert_int_eq(input_feed(text, 65536), IMAP_EVENT_INPUT);
	return keel_buffer_text(&answer);
}

static void line_repeat(const char *text, unsigned n)
{
	while (n--)
		keel_buffer_puts(&line, text);
}

static const char *last_response(void)
{
	const char *text = keel_buffer_text(&answer), *end = memrchr(text, '\n', answer.len - 1);

	return end ? end + 1 : text;
}

static size_t answer_count(const char *text)
{
	const uint8_t *at = answer.data, *end = at + answer.len;
	size_t n = 0;

	for (; (at = memmem(at, (size_t)(end - at), text, strlen(text))); at++)
		n++;
	return n;
}

static void inbox_open(unsigned messages)
{
	for (unsigned i = 0; i < messages; i++)
		account_add_message(&account, 0, 0);
	imap_session_greet(session, false, true, IMAP_REASON_NONE, &answer);
	say("l LOGIN u p\r\ns SELECT INBOX\r\n");
}

static void text_add(const char *text, unsigned n)
{
	for (; n--; account.used += strlen(text))
		memcpy(account.octets + account.used, text, strlen(text));
}

static void setup(void)
{
	account_init(&account);
	session = imap_session_new(&config);
}

static void teardown(void)
{
	imap_session_free(&session);
	keel_buffer_free(&line);
	keel_buffer_free(&answer);
	ck_assert_ptr_null(account.broken);
	ck_assert_ptr_null(account.reading);
}

/* A command is start, n times open, middle, and n times close. */
static const struct {
	const char *start, *open, *middle, *close;
	unsigned n; /* at the limit */
	const char *refusal;
} limits[] = {
	{ "SEARCH ", "OR ", "SEEN", " SEEN", 16382, "A search has at most 16384 keys" },
	{ "SEARCH ", "OR FROM a ", "SEEN", "", 16382, "A search has at most 16384 keys" },
	{ "SEARCH ", "(", "SEEN", ")", 2048, "Search keys nest at most 2048 deep" },
	{ "SEARCH ", "OR (TO a) (", "SEEN", ")", 1024, "Search keys nest at most 2048 deep" },
	{ "SORT (DATE) UTF-8 ", "NOT BODY a ", "ALL", "", 256, "A search has at most 256 BODY and TEXT keys" },
	{ "THREAD REFERENCES UTF-8 ", "1:* ", "ALL", "", 1024, "A search has at most 1024 sequence sets" },
	{ "SEARCH BODY ", "a", "", "", 65535, "A search string has at most 65535 bytes" },
	{ "FETCH 1 (", "UID ", "FLAGS)", "", 2047, "A FETCH has at most 2048 items" },
	{ "FETCH 1 BODY.PEEK[HEADER.FIELDS (", "a ", "b)]", "", 1023, "A FETCH has at most 1024 field names" },
	{ "FETCH 1 BODY.PEEK[", "1.", "1]", "", 49, "A part number has at most 50 levels" },
	{ "LIST \"\" (", "a ", "b)", "", 4095, "A LIST has at most 4096 patterns" },
	{ "UID FETCH ", "1,", "1 UID", "", 131062, "A command has at most 256 KiB" },
};

START_TEST(limits_name_themselves)
{
	text_add("A: b\r\n\r\ntext\r\n", 1);
	inbox_open(1);
	for (unsigned beyond = 0; beyond < 2; beyond++) {
		keel_buffer_clear(&line);
		keel_buffer_printf(&line, "a %s", limits[_i].start);
		line_repeat(limits[_i].open, limits[_i].n + beyond);
		keel_buffer_puts(&line, limits[_i].middle);
		line_repeat(limits[_i].close, limits[_i].n + beyond);
		keel_buffer_puts(&line, "\r\n");
		say(keel_buffer_text(&line));
		if (!beyond)
			ck_assert_msg(!strncmp(last_response(), "a OK", 4), "%s", last_response());
	}
	keel_buffer_clear(&line);
	keel_buffer_printf(&line, "a NO [LIMIT] %s\r\n", limits[_i].refusal);
	ck_assert_str_eq(keel_buffer_text(&answer), keel_buffer_text(&line));
	ck_assert_str_eq(say("b NOOP\r\n"), "b OK Done\r\n");
}
END_TEST

/* A command is start, n times middle, and end. The bytes of a literal must not be taken for a command. */
static const struct {
	const char *start, *middle, *end;
	unsigned n;
} overlong[] = {
	{ "SEARCH ", "1,", "1", 1500000 },
	{ "SEARCH FROM {3+}\r\nabc ", "1,", "1 FROM {8}", 150000 },
	{ "SEARCH ", "1,", "1 FROM {8+}\r\nc NOOP\r\n TO {0+}\r\n CC {4+}\r\n{9+}", 150000 },
	{ "SEARCH BODY {300000}", "", "", 0 },
	{ "SEARCH BODY {3000000+}\r\n", "c NOOP\r\n", " TO {8+}\r\nc NOOP\r\n", 375000 },
	{ "SEARCH BODY {300000+}\r\n", "c NOOP\r\n", " TO {8}", 37500 },
	{ "SEARCH", " TO {8+}\r\nc NOOP\r\n", "", 30000 },
	{ "APPEND INBOX {1+}\r\nx (", "k ", "k) {8+}\r\nc NOOP\r\n", 150000 },
	{ "IDLE\r\n", "x", " {8+}\r\nc NOOP\r\n", 300000 },
};

START_TEST(an_overlong_command_is_skipped_up_to_its_end)
{
	static const size_t pieces[] = { 13, 65536 };

	inbox_open(1);
	keel_buffer_printf(&line, "tag %s", overlong[_i].start);
	line_repeat(overlong[_i].middle, overlong[_i].n);
	keel_buffer_printf(&line, "%s\r\nb NOOP\r\n", overlong[_i].end);
	for (size_t i = overlong[_i].n > 300000; i < KEEL_COUNT(pieces); i++) {
		const char *text;

		memory_peak = 0;
		ck_assert_int_eq(input_feed(keel_buffer_text(&line), pieces[i]), IMAP_EVENT_INPUT);
		text = keel_buffer_text(&answer);
		if (!strncmp(overlong[_i].start, "IDLE", 4))
			text += strlen("+ Idling\r\n");
		ck_assert_str_eq(text, "tag NO [LIMIT] A command has at most 256 KiB\r\nb OK Done\r\n");
		ck_assert_uint_lt(memory_peak, 1 << 20);
		ck_assert(!account.has_body);
	}
}
END_TEST

START_TEST(an_overlong_command_with_a_literal_of_unknown_size_ends_the_session)
{
	inbox_open(1);
	keel_buffer_puts(&line, "a SEARCH ");
	line_repeat("1,", 150000);
	keel_buffer_puts(&line, "1 FROM {99999999999999999999+}\r\nb NOOP\r\n");
	ck_assert_int_eq(input_feed(keel_buffer_text(&line), SIZE_MAX), IMAP_EVENT_CLOSE);
	ck_assert_str_eq(keel_buffer_text(&answer), "* BYE [TOOBIG] Command too long\r\n");
}
END_TEST

START_TEST(work_inside_one_message_yields)
{
	static const char *const commands[] = {
		"a SEARCH BODY absent\r\n", "a FETCH 1 BODYSTRUCTURE\r\n",     "a FETCH 1 BINARY.SIZE[1]\r\n",
		"a FETCH 1 PREVIEW\r\n",    "a FETCH 1 BODY.PEEK[1]<1.1>\r\n",
	};

	text_add("A: b\r\n\r\n", 1);
	text_add("123456789\n", LARGE / 10);
	inbox_open(1);
	strcpy(account.fails, "yield");
	account.error = -EAGAIN;
	account.calls = 3;
	ck_assert_str_eq(say(commands[_i]), "a NO [UNAVAILABLE] Try again later\r\n");
	say(commands[_i]);
	ck_assert_int_eq(strncmp(last_response(), "a OK", 4), 0);
	ck_assert_uint_ge(account.yields, LARGE / IMAP_SLICE);
}
END_TEST

START_TEST(many_names_in_a_long_header_yield)
{
	text_add("A: 1\r\nB: 2\r\n 3\r\n", 3000);
	text_add("\r\nB: body\r\n", 1);
	inbox_open(1);
	keel_buffer_puts(&line, "a FETCH 1 BODY.PEEK[HEADER.FIELDS (");
	line_repeat("x ", 100);
	keel_buffer_puts(&line, "b)]\r\n");
	say(keel_buffer_text(&line));
	ck_assert_uint_ge(account.yields, 15);
	ck_assert_uint_eq(answer_count("{30002}\r\nB: 2"), 1);
	ck_assert_uint_eq(answer_count("B: 2\r\n 3\r\n"), 3000);
	ck_assert_uint_eq(answer_count("\r\n\r\n"), 1);
}
END_TEST

START_TEST(list_yields_and_comes_in_slices)
{
	char name[IMAP_NAME_MAX] = "";

	for (size_t i = 0; i < 1001; i++)
		name[i] = i % 2 ? '/' : 'a';
	account_add_mailbox(&account, name);
	inbox_open(0);
	say("a LIST \"\" *\r\n");
	ck_assert_uint_eq(answer_count("* LIST"), 502);
	ck_assert_uint_ge(slices, 4);
	keel_buffer_puts(&line, "a LIST \"\" ");
	line_repeat("*a", 100);
	keel_buffer_puts(&line, "x\r\n");
	ck_assert_str_eq(say(keel_buffer_text(&line)), "a OK Listed\r\n");
	ck_assert_uint_ge(account.yields, 250);
}
END_TEST

static void flags_change_all(uint32_t flags)
{
	for (uint32_t uid = 1; uid <= MANY; uid++)
		account_set_flags(&account, uid, flags);
}

START_TEST(many_changes_are_reported_in_slices)
{
	static const struct {
		const char *command, *completion;
		enum imap_event event;
	} rows[] = {
		{ "a NOOP\r\n", "a OK Done\r\n", IMAP_EVENT_INPUT },
		{ "a FETCH 1 UID\r\n", "a OK Fetched\r\n", IMAP_EVENT_INPUT },
		{ "a COPY 1 Other\r\n", "a OK [COPYUID 2 1 1] Copied\r\n", IMAP_EVENT_INPUT },
		{ "a FOO\r\n", "a BAD Unknown command\r\n", IMAP_EVENT_INPUT },
		{ "a APPEND INBOX {999999}\r\n", "a NO [TOOBIG] Message too large\r\n", IMAP_EVENT_INPUT },
		{ "a IDLE\r\nDONE\r\n", "a OK Idled\r\n", IMAP_EVENT_INPUT },
		{ "a COMPRESS DEFLATE\r\n", "a OK Begin compression\r\n", IMAP_EVENT_COMPRESS },
	};

	account_add_mailbox(&account, "Other");
	inbox_open(MANY);
	account.batch = 1500;
	flags_change_all(IMAP_SEEN | IMAP_FLAGGED | IMAP_ANSWERED);
	ck_assert_int_eq(input_feed(rows[_i].command, SIZE_MAX), rows[_i].event);
	ck_assert_uint_eq(answer_count(" FETCH (FLAGS (\\Answered \\Flagged \\Seen))\r\n"), MANY);
	ck_assert_str_eq(last_response(), rows[_i].completion);
	ck_assert_uint_ge(slices, 3);
	ck_assert_str_eq(say("b NOOP\r\n"), "b OK Done\r\n");
}
END_TEST

START_TEST(changes_in_slices_keep_a_partial_done)
{
	inbox_open(MANY);
	say("a IDLE\r\nDO");
	flags_change_all(IMAP_SEEN);
	account.batch = 1500;
	keel_buffer_clear(&answer);
	imap_session_changed(session, &answer);
	ck_assert_uint_eq(answer.len, 0);
	say("");
	ck_assert_uint_eq(answer_count("(\\Seen)"), MANY);
	ck_assert(imap_session_idling(session));
	ck_assert_str_eq(say("NE\r\n"), "a OK Idled\r\n");
}
END_TEST

START_TEST(store_of_many_keywords_comes_in_slices)
{
	inbox_open(1000);
	keel_buffer_puts(&line, "a STORE 1:* FLAGS (");
	for (unsigned i = 0; i < 20; i++)
		keel_buffer_printf(&line, "k%059u ", i);
	keel_buffer_puts(&line, "\\Seen)\r\n");
	say(keel_buffer_text(&line));
	ck_assert_uint_eq(answer_count(" FETCH (FLAGS (\\Seen k"), 1000);
	ck_assert_str_eq(last_response(), "a OK Stored\r\n");
}
END_TEST

START_TEST(a_search_that_needs_memory_is_refused_at_the_limit)
{
	inbox_open(MANY);
	strcpy(account.fails, "reserve");
	account.error = -EUSERS;
	ck_assert_str_eq(say("a SEARCH 1\r\n"), "* SEARCH 1\r\na OK Searched\r\n");
	keel_buffer_puts(&line, "a SEARCH ");
	line_repeat("1 ", 1000);
	keel_buffer_puts(&line, "1\r\n");
	ck_assert_str_eq(say(keel_buffer_text(&line)),
			 "a NO [LIMIT] This user's sessions have reached limits.memory_per_user\r\n");
}
END_TEST

START_TEST(the_state_of_a_fetch_counts_as_memory)
{
	text_add("A: 123456789\r\n", 15000);
	text_add("\r\ntext\r\n", 1);
	inbox_open(1);
	memory_peak = 0;
	say("a FETCH 1 (ENVELOPE BODY.PEEK[HEADER.FIELDS (B)] BODY.PEEK[])\r\n");
	ck_assert_uint_gt(memory_peak, 200000);
	ck_assert_uint_lt(imap_session_memory(session), 20000);
}
END_TEST

int main(void)
{
	TCase *tc = tcase_create("all");

	tcase_add_checked_fixture(tc, setup, teardown);
	tcase_add_loop_test(tc, limits_name_themselves, 0, KEEL_COUNT(limits));
	tcase_add_loop_test(tc, an_overlong_command_is_skipped_up_to_its_end, 0, KEEL_COUNT(overlong));
	tcase_add_test(tc, an_overlong_command_with_a_literal_of_unknown_size_ends_the_session);
	tcase_add_loop_test(tc, work_inside_one_message_yields, 0, 5);
	tcase_add_test(tc, many_names_in_a_long_header_yield);
	tcase_add_test(tc, list_yields_and_comes_in_slices);
	tcase_add_loop_test(tc, many_changes_are_reported_in_slices, 0, 7);
	tcase_add_test(tc, changes_in_slices_keep_a_partial_done);
	tcase_add_test(tc, store_of_many_keywords_comes_in_slices);
	tcase_add_test(tc, a_search_that_needs_memory_is_refused_at_the_limit);
	tcase_add_test(tc, the_state_of_a_fetch_counts_as_memory);
	return suite_run("imap_limit", tc);
}
