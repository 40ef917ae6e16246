// SPDX-License-Identifier: GPL-2.0-or-later
/* The milter engine and its header. Every dialogue also runs with the replies split at each octet. */
#include <errno.h>
#include <strings.h>

#include "porcupined/protocol/milter/protocol.h"
#include "tests/unit/keel/suite.h"
#include "tests/unit/protocol/milter/replay.h"
#include "tools/lib/keel/cleanup.h"

#define RECEIVED "Received: by mx\r\n"
#define FIELDS "Subject:  one\r\n\ttwo\r\nX-Spam: Yes\r\nreceived:by other\r\n"
#define ENVELOPE "<a@client.example> b@example.org c@example.org"
#define QUIET 0xff080u /* no replies before the end, as rspamd demands */

static struct keel_buffer replies;
static struct replay replay;
static struct replay_result result;

static void setup(void)
{
	replay = (struct replay){ .header = RECEIVED FIELDS, .body = ".some xyzw\r\n" };
}

static void teardown(void)
{
	keel_buffer_free(&replies);
	replay_result_free(&result);
}

/* In data, '|' stands for a NUL. */
static void reply(char code, const char *data)
{
	keel_buffer_be32(&replies, (uint32_t)strlen(data) + 1);
	keel_buffer_putc(&replies, (uint8_t)code);
	for (; *data; data++)
		keel_buffer_putc(&replies, *data == '|' ? 0 : (uint8_t)*data);
}

static void reply_each(const char *codes)
{
	for (; *codes; codes++)
		reply(*codes, "");
}

static void negotiate(uint32_t version, uint32_t options)
{
	keel_buffer_clear(&replies);
	keel_buffer_be32(&replies, 13);
	keel_buffer_putc(&replies, 'O');
	keel_buffer_be32(&replies, version);
	keel_buffer_be32(&replies, MILTER_ACTIONS);
	keel_buffer_be32(&replies, options);
}

static const char *run_whole(void)
{
	replay.replies = replies.data;
	replay.len = replies.len;
	replay_result_free(&result);
	replay_run(&replay, replies.len, 1, &result);
	return keel_buffer_text(&result.summary);
}

static const char *run(void)
{
	const char *summary = run_whole();

	for (size_t first = 0; first < replies.len; first++) {
		struct replay_result split;

		replay_run(&replay, first, first ? replies.len : 1, &split);
		if (!replay_results_equal(&result, &split))
			ck_abort_msg("another result with a split at %zu", first);
		replay_result_free(&split);
	}
	return summary;
}

#define COMMANDS keel_buffer_text(&result.commands)
#define HEADER keel_buffer_text(&result.header)

START_TEST(dialogue_with_every_reply)
{
	negotiate(6, 0);
	reply_each("cccccccpcccccpc");
	ck_assert_str_eq(run(), "accepted [] " ENVELOPE);
	ck_assert_str_eq(COMMANDS, "O|||~||~~|~~~\n"
				   "DCj|mx|v|Porcupine|{daemon_name}|d|{client_addr}|192.0.2.1|{client_name}|unknown|"
				   "_|unknown [192.0.2.1]|\n"
				   "C[192.0.2.1]|4||192.0.2.1|\n"
				   "Hhelo|\n"
				   "DMi|ID|{mail_addr}|a@client.example|\nM<a@client.example>|\n"
				   "DR{rcpt_addr}|b@example.org|\nR<b@example.org>|\n"
				   "DR{rcpt_addr}|c@example.org|\nR<c@example.org>|\n"
				   "T\n"
				   "LSubject| one\n\ttwo|\nLX-Spam|Yes|\nLreceived|by other|\nN\n"
				   "B.some xy\nBzw~\n\n"
				   "DEi|ID|\nE\nQ\n");
	ck_assert_str_eq(HEADER, RECEIVED FIELDS);
	replies.len--;
	ck_assert_str_eq(run(), "waiting [] " ENVELOPE);
}
END_TEST

START_TEST(login_and_tls_become_macros)
{
	replay.client = &(struct milter_client){ .host = "mx",
						 .daemon = "d",
						 .id = "ID",
						 .address = "2001:db8::1",
						 .name = "pc.example",
						 .helo = "pc",
						 .login = "a@example.org",
						 .mechanism = "PLAIN",
						 .tls_version = "TLSv1.3",
						 .cipher = "AES",
						 .utf8 = true };
	negotiate(6, QUIET);
	reply_each("c");
	ck_assert_str_eq(run(), "accepted [] " ENVELOPE);
	ck_assert_ptr_nonnull(strstr(COMMANDS,
				     "{client_name}|pc.example|_|pc.example [2001:db8::1]|\n"
				     "Cpc.example|6||2001:db8::1|\nDH{tls_version}|TLSv1.3|{cipher}|AES|\nHpc|\n"
				     "DMi|ID|{auth_authen}|a@example.org|{auth_type}|PLAIN|"));
	ck_assert_ptr_nonnull(strstr(COMMANDS, "M<a@client.example>|SMTPUTF8|\n"));
}
END_TEST

START_TEST(commands_are_omitted_and_skipped)
{
	negotiate(6, 0x27f);
	reply_each("c");
	ck_assert_str_eq(run(), "accepted [] " ENVELOPE);
	ck_assert_str_eq(strstr(COMMANDS, "DM"), "DMi|ID|{mail_addr}|a@client.example|\nDEi|ID|\nE\nQ\n");

	negotiate(2, 0x7);
	reply_each("sscsc");
	ck_assert_str_eq(run(), "accepted [] " ENVELOPE);
	ck_assert_str_eq(strstr(COMMANDS, "R<"),
			 "R<b@example.org>|\nLSubject| one\n\ttwo|\nN\nB.some xy\nDEi|ID|\nE\nQ\n");
}
END_TEST

START_TEST(verdicts_end_the_dialogue_at_any_stage)
{
	static const char *const verdicts[][2] = { { "a", "accepted" }, { "r", "rejected" }, { "d", "discarded" },
						   { "t", "deferred" }, { "4", "deferred" }, { "f", "deferred" } };

	for (size_t i = 0; i < KEEL_COUNT(verdicts); i++) {
		for (int stage = 0; stage <= 12; stage += i < 2 ? 1 : 12) {
			negotiate(6, 0);
			reply_each(&"cccccccccccc"[stage]);
			reply_each(verdicts[i][0]);
			ck_assert_mem_eq(run(), verdicts[i][1], strlen(verdicts[i][1]));
			ck_assert_str_eq(COMMANDS + result.commands.len - 3, "\nQ\n");
			ck_assert_int_eq(strstr(COMMANDS, "\nE\n") != NULL, stage == 0);
		}
	}
}
END_TEST

START_TEST(reply_codes_become_one_clean_line)
{
	static const char *const cases[][2] = {
		{ "554 5.7.1 Gtube pattern|", "rejected [554 5.7.1 Gtube pattern]" },
		{ "550-5.1.1 100%% spam\r\n550 5.1.1 go\taway\r\n|", "rejected [550 5.1.1 100% spam go away]" },
		{ "550 no\r\n250 OK\n\033\303\244|", "rejected [550 5.7.1 no OK ???]" },
		{ "421 5.3.2 closing|", "deferred [451 4.3.2 closing]" },
		{ "452|", "deferred [452 4.7.1 Message refused by a mail filter]" },
		{ "250 2.0.0 fine|", "failed [reply code is not 4xx or 5xx]" },
		{ "55 short|", "failed [reply code is not 4xx or 5xx]" },
		{ "", "failed [reply code is not 4xx or 5xx]" },
	};
	char text[2000] = "550 ";

	for (size_t i = 0; i < KEEL_COUNT(cases); i++) {
		negotiate(6, QUIET);
		reply('y', cases[i][0]);
		ck_assert_msg(!strncmp(run(), cases[i][1], strlen(cases[i][1])), "%s", run());
	}
	memset(text + 4, 'x', sizeof(text) - 5);
	negotiate(6, QUIET);
	reply('y', text);
	ck_assert_uint_eq(strcspn(run_whole(), "]"), strlen("rejected [") + MILTER_TEXT_MAX);
}
END_TEST

START_TEST(fields_are_indexed_as_by_postfix)
{
	negotiate(6, QUIET);
	reply('i', "||||Top|0|");
	reply('i', "|||\002Second|below ours|");
	reply('i', "|||\177Last|9|");
	reply('h', "Received|by filter|");
	reply('m', "|||\001RECEIVED||");
	reply('m', "|||\001Received|changed|");
	reply('m', "|||\002Subject||");
	reply('m', "|||\001Absent|new|");
	reply_each("a");
	ck_assert_str_eq(run(), "accepted [] " ENVELOPE);
	ck_assert_str_eq(HEADER, "Top: 0\r\n" RECEIVED "Second: below ours\r\nSubject:  one\r\n\ttwo\r\nX-Spam: Yes\r\n"
				 "Last: 9\r\nReceived: changed\r\nAbsent: new\r\n");
}
END_TEST

START_TEST(a_value_stays_one_field)
{
	negotiate(6, QUIET | MILTER_OPTION_LEADING_SPACE);
	reply('h', "A| a\n\tb\r\n c\r\n|");
	reply('h', "B|x\r\n\r\nBcc: y\n \nz\rw|");
	reply_each("c");
	run();
	ck_assert_str_eq(HEADER, RECEIVED FIELDS "A: a\r\n\tb\r\n c\r\nB:x\r\n\tBcc: y\r\n\tz\r\n\tw\r\n");
	ck_assert_ptr_nonnull(strstr(COMMANDS, "LSubject|  one\n\ttwo|\nLX-Spam| Yes|\nLreceived|by other|\n"));
}
END_TEST

START_TEST(only_a_filter_marks_spam)
{
	static const char *const cases[][2] = { { "|||\001X-Spam|Yes|", " spam" },
						{ "|||\001x-spam-flag|YES|", " spam" },
						{ "|||\002X-Spam|No|", "" },
						{ "|||\001X-Spam|Yesterday|", "" } };

	for (size_t i = 0; i < KEEL_COUNT(cases); i++) {
		negotiate(6, QUIET);
		reply('m', cases[i][0]);
		reply_each("c");
		ck_assert_str_eq(run() + strlen("accepted [] " ENVELOPE), cases[i][1]);
	}
}
END_TEST

START_TEST(the_envelope_changes)
{
	negotiate(6, QUIET);
	reply('-', "<B@Example.org>|");
	reply('-', "<nobody@example.org>|");
	reply('-', "c@example.org|");
	reply('+', "<c@example.org>|");
	reply('2', "<\"d e\"@example.org>|NOTIFY=NEVER|");
	reply('+', "\"d e\"@example.org|");
	reply('e', "<>|");
	reply('q', "virus\r\n|");
	reply_each("c");
	ck_assert_str_eq(run(), "accepted [] <> -b@example.org c@example.org +\"d e\"@example.org quarantine=virus??");
}
END_TEST

START_TEST(a_new_body_gets_crlf)
{
	replay.header = RECEIVED "no field\r\nnor this\r\nFrom: x\r\n";
	negotiate(6, QUIET);
	reply('h', "A|a|");
	reply_each("c");
	run();
	ck_assert_ptr_nonnull(strstr(COMMANDS, "T\nLFrom|x|\nN\nBno field~\nnor this~\n\nB.some xy\n"));
	ck_assert_str_eq(HEADER, RECEIVED "A: a\r\nno field\r\nnor this\r\nFrom: x\r\n");

	negotiate(6, QUIET);
	reply('b', "one\n.\ntwo\r");
	reply('b', "");
	reply('b', "\nthree\rfour");
	reply_each("c");
	run();
	ck_assert_str_eq(keel_buffer_text(&result.body), "one\r\n.\r\ntwo\r\nthree four\r\n");
	ck_assert_str_eq(HEADER, RECEIVED "From: x\r\n");
}
END_TEST

START_TEST(garbage_fails_and_changes_nothing)
{
	static const char *const cases[][2] = {
		{ "h", "Bad name|x|" },
		{ "h", "|x|" },
		{ "h", "A:|x|" },
		{ "h", "A|x" },
		{ "m", "||" },
		{ "+", "<>|" },
		{ "+", "<a@b>\r\nDATA|" },
		{ "e", "<a\001@b>|" },
		{ "e", "" },
		{ "c", "x" },
		{ "s", "" },
		{ "O", "" },
		{ "?", "" },
	};

	for (size_t i = 0; i < KEEL_COUNT(cases); i++) {
		negotiate(6, QUIET);
		reply('h', "X-Spam|Yes|");
		reply('-', "b@example.org|");
		reply(*cases[i][0], cases[i][1]);
		reply_each("c");
		ck_assert_msg(!strncmp(run(), "failed [", 8), "case %zu: %s", i, run());
		ck_assert_str_eq(strchr(run(), ']'), "] " ENVELOPE);
		ck_assert_str_eq(HEADER, RECEIVED FIELDS);
	}
	negotiate(6, 0);
	reply('h', "Too|early|");
	ck_assert_str_eq(run(), "failed [unexpected reply 0x68 of 11 bytes to connect] " ENVELOPE);
	negotiate(7, 0);
	ck_assert_str_eq(run(), "failed [milter protocol version 7 is not supported] " ENVELOPE);
	keel_buffer_clear(&replies);
	keel_buffer_puts(&replies, "HTTP/1.1 400");
	ck_assert_str_eq(run(), "failed [the answer is not in the milter protocol] " ENVELOPE);
}
END_TEST

START_TEST(limits_hold)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	KEEL_CLEANUP(milter_header_free) struct milter_header header = { 0 };

	keel_buffer_printf(&text, RECEIVED "Long: %0*d\r\n", 100000, 0);
	replay.header = keel_buffer_text(&text);
	negotiate(6, QUIET);
	for (unsigned i = 0; i < 2 * MILTER_FIELDS_MAX; i++)
		reply('h', "A||");
	ck_assert_str_eq(run_whole(), "failed [too many or too large changes] " ENVELOPE);
	ck_assert_uint_eq(strcspn(strstr(COMMANDS, "LLong|"), "\n"), 1 + MILTER_CHUNK_MAX);

	for (unsigned i = 2; i < MILTER_FIELDS_MAX; i++)
		keel_buffer_puts(&text, "A:\r\n");
	ck_assert_int_eq(milter_header_parse(&header, text.data, text.len), 0);
	milter_header_free(&header);
	keel_buffer_puts(&text, "A:\r\n");
	ck_assert_int_eq(milter_header_parse(&header, text.data, text.len), -E2BIG);
}
END_TEST

static bool name_is_ours(const char *name, void *arg)
{
	return !strcasecmp(name, "mx.example.org");
}

START_TEST(forged_results_are_removed)
{
	static const char text[] = RECEIVED "Authentication-Results: mx.example.org; dkim=pass\r\n"
					    "authentication-results :\r\n (a; b) \"MX.example.org\" 1; none\r\n"
					    "Authentication-Results: mx.example.org.other; spf=pass\r\n"
					    "Authentication-Results:mx.example.org./job; spf=pass\r\n"
					    "Comments: mx.example.org";
	KEEL_CLEANUP(milter_header_free) struct milter_header header = { 0 };

	ck_assert_int_eq(milter_header_parse(&header, text, sizeof(text) - 1), 0);
	milter_header_remove_results(&header, name_is_ours, NULL);
	milter_header_write(&header, &result.header);
	ck_assert(header.changed);
	ck_assert_str_eq(HEADER, RECEIVED "Authentication-Results: mx.example.org.other; spf=pass\r\n"
					  "Comments: mx.example.org\r\n");
}
END_TEST

int main(void)
{
	TCase *tc = tcase_create("session");

	tcase_add_checked_fixture(tc, setup, teardown);
	tcase_add_test(tc, dialogue_with_every_reply);
	tcase_add_test(tc, login_and_tls_become_macros);
	tcase_add_test(tc, commands_are_omitted_and_skipped);
	tcase_add_test(tc, verdicts_end_the_dialogue_at_any_stage);
	tcase_add_test(tc, reply_codes_become_one_clean_line);
	tcase_add_test(tc, fields_are_indexed_as_by_postfix);
	tcase_add_test(tc, a_value_stays_one_field);
	tcase_add_test(tc, only_a_filter_marks_spam);
	tcase_add_test(tc, the_envelope_changes);
	tcase_add_test(tc, a_new_body_gets_crlf);
	tcase_add_test(tc, garbage_fails_and_changes_nothing);
	tcase_add_test(tc, limits_hold);
	tcase_add_test(tc, forged_results_are_removed);
	return suite_run("milter", tc);
}
