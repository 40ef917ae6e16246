// SPDX-License-Identifier: GPL-2.0-or-later
/* Each command in each state (RFC 3501 3, 6): where it is valid, and what it answers without arguments. */
#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/unit/protocol/imap/backend.h"

enum { EARLY = 1, IN = 2, OPEN = 4, UID = 8, LATE = IN | OPEN, ANY = EARLY | LATE };

/* clang-format off */
static const struct { const char *verb; unsigned where; const char *answer; } rows[] = {
	{ "CAPABILITY", ANY, "OK" }, { "NOOP", ANY, "OK" }, { "LOGOUT", ANY, "OK" }, { "ID", ANY, "BAD" },
	{ "STARTTLS", EARLY, "OK" }, { "AUTHENTICATE", EARLY, "BAD" }, { "LOGIN", EARLY, "BAD" },
	{ "SELECT", LATE, "BAD" }, { "EXAMINE", LATE, "BAD" }, { "CREATE", LATE, "BAD" }, { "DELETE", LATE, "BAD" }, { "RENAME", LATE, "BAD" },
	{ "SUBSCRIBE", LATE, "BAD" }, { "UNSUBSCRIBE", LATE, "BAD" }, { "LIST", LATE, "BAD" }, { "LSUB", LATE, "BAD" }, { "STATUS", LATE, "BAD" },
	{ "APPEND", LATE, "BAD" }, { "ENABLE", LATE, "BAD" }, { "IDLE", LATE, "+" }, { "NAMESPACE", LATE, "OK" },
	{ "GETQUOTA", LATE, "BAD" }, { "GETQUOTAROOT", LATE, "BAD" },
	{ "CHECK", OPEN, "OK" }, { "CLOSE", OPEN, "OK" }, { "UNSELECT", OPEN, "OK" }, { "EXPUNGE", OPEN | UID, "OK" },
	{ "SEARCH", OPEN | UID, "BAD" }, { "FETCH", OPEN | UID, "BAD" }, { "STORE", OPEN | UID, "BAD" }, { "COPY", OPEN | UID, "BAD" }, { "MOVE", OPEN | UID, "BAD" },
	{ "SORT", OPEN | UID, "BAD" }, { "THREAD", OPEN | UID, "BAD" },
	{ "SETQUOTA", 0, "" }, { "UID", 0, "" }, { "DONE", 0, "" }, { "GETACL", 0, "" }, { "X", 0, "" },
};
/* clang-format on */

static struct account account;
static const struct imap_config config = { .hostname = "mx.example", .starttls = true, .message_size = 1000 };

static const char *say(struct imap_session *s, const char *line, struct keel_buffer *out)
{
	const uint8_t *at = (const uint8_t *)line;

	keel_buffer_clear(out);
	for (;;) {
		switch (imap_session_step(s, &at, (const uint8_t *)line + strlen(line), out)) {
		case IMAP_EVENT_LOGIN:
			imap_session_login(s, IMAP_REASON_NONE, &backend_functions, &account, out);
			break;
		case IMAP_EVENT_WORK:
			imap_session_work(s, out);
			break;
		default:
			return keel_buffer_text(out);
		}
	}
}

static struct imap_session *in_state(unsigned state, struct keel_buffer *out)
{
	struct imap_session *s = imap_session_new(&config);

	account_init(&account);
	keel_buffer_init(out, 0);
	imap_session_greet(s, false, true, IMAP_REASON_NONE, out);
	if (state != EARLY)
		say(s, "l LOGIN u p\r\n", out);
	if (state == OPEN)
		say(s, "s SELECT INBOX\r\n", out);
	return s;
}

static void check_row(size_t row, unsigned state, bool uid)
{
	char line[64], due[64];
	struct keel_buffer out;
	struct imap_session *s = in_state(state, &out);
	const char *came;

	snprintf(line, sizeof(line), "a %s%s\r\n", uid ? "UID " : "", rows[row].verb);
	if (!rows[row].where || (uid && !(rows[row].where & UID)))
		strcpy(due, "a BAD Unknown command");
	else if (!(rows[row].where & state))
		strcpy(due, "a BAD Not valid in this state");
	else
		snprintf(due, sizeof(due), *rows[row].answer == '+' ? "%s " : "a %s ",
			 uid && !strcmp(rows[row].verb, "EXPUNGE") ? "BAD" : rows[row].answer);
	came = say(s, line, &out);
	ck_assert_msg(strstr(came, due), "state %u: %s: %s is missing in %s", state, line, due, came);
	imap_session_free(&s);
	keel_buffer_free(&out);
}

START_TEST(commands_are_valid_where_they_should_be)
{
	for (size_t row = 0; row < sizeof(rows) / sizeof(rows[0]); row++)
		for (unsigned state = EARLY; state <= OPEN; state *= 2) {
			check_row(row, state, false);
			check_row(row, state, true);
		}
}
END_TEST

START_TEST(refusals_are_counted)
{
	struct keel_buffer out;
	struct imap_session *s = in_state(IN, &out);

	ck_assert_int_eq(imap_session_refused(s), IMAP_REASON_NONE);
	say(s, "a X\r\nb X\r\nc SELECT x\r\nd CHECK\r\n", &out);
	ck_assert_int_eq(imap_session_refused(s), IMAP_REASON_UNKNOWN_COMMAND);
	ck_assert_int_eq(imap_session_refused(s), IMAP_REASON_UNKNOWN_COMMAND);
	ck_assert_int_eq(imap_session_refused(s), IMAP_REASON_BAD_STATE);
	ck_assert_int_eq(imap_session_refused(s), IMAP_REASON_NO_MAILBOX);
	ck_assert_int_eq(imap_session_refused(s), IMAP_REASON_NONE);
	imap_session_free(&s);
	keel_buffer_free(&out);
}
END_TEST

START_TEST(answers_to_no_question_are_ignored)
{
	struct keel_buffer out;
	struct imap_session *s = in_state(IN, &out);

	keel_buffer_clear(&out);
	imap_session_login(s, IMAP_REASON_NONE, &backend_functions, &account, &out);
	imap_session_work(s, &out);
	imap_session_changed(s, &out);
	ck_assert_uint_eq(out.len, 0);
	ck_assert_str_eq(say(s, "a NOOP\r\n", &out), "a OK Done\r\n");
	imap_session_expire(s, IMAP_REASON_TIMEOUT, &out);
	keel_buffer_clear(&out);
	imap_session_expire(s, IMAP_REASON_SHUTDOWN, &out);
	ck_assert_uint_eq(out.len, 0);
	imap_session_free(&s);
	imap_session_free(&s);
	keel_buffer_free(&out);
}
END_TEST

START_TEST(an_idle_session_is_small)
{
	struct keel_buffer out;
	struct imap_session *s = in_state(IN, &out);
	const size_t before = imap_session_memory(s);

	ck_assert_uint_lt(before, 8192);
	say(s, "a SELECT INBOX\r\nb FETCH 1 FLAGS\r\nc UNSELECT\r\nd IDLE\r\n", &out);
	ck_assert_uint_le(imap_session_memory(s), before + 1024);
	imap_session_free(&s);
	keel_buffer_free(&out);
}
END_TEST

START_TEST(reasons_are_sound)
{
	static const struct {
		const char *name, *answer, *code, *text;
	} table[] = {
#define X(reason, answer, code, text, counter, description) { counter, answer, code, text },
		IMAP_REASONS(X)
#undef X
	};

	for (unsigned i = 0; i < IMAP_REASON_COUNT; i++) {
		ck_assert_str_eq(imap_reason_name(i), table[i].name);
		ck_assert_str_eq(imap_reason_text(i), table[i].text);
		ck_assert(i == IMAP_REASON_NONE || !strcmp(table[i].answer, "NO") || !strcmp(table[i].answer, "BAD") ||
			  !strcmp(table[i].answer, "BYE"));
		for (unsigned k = 0; k < i; k++)
			ck_assert_str_ne(table[i].name, table[k].name);
	}
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("imap_matrix");
	TCase *tc = tcase_create("matrix");
	SRunner *runner;
	int failed;

	tcase_add_test(tc, commands_are_valid_where_they_should_be);
	tcase_add_test(tc, refusals_are_counted);
	tcase_add_test(tc, answers_to_no_question_are_ignored);
	tcase_add_test(tc, an_idle_session_is_small);
	tcase_add_test(tc, reasons_are_sound);
	suite_add_tcase(suite, tc);
	runner = srunner_create(suite);
	srunner_run_all(runner, CK_NORMAL);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed ? EXIT_FAILURE : EXIT_SUCCESS;
}
