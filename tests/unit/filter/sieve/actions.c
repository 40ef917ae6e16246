// SPDX-License-Identifier: GPL-2.0-or-later
/* Plans, and the messages that their actions send. */
#include "tests/unit/filter/sieve/trial.h"

/* An outcome that begins with "run" is the start of an error. */
static const struct {
	const char *script, *outcome;
} plans[] = {
	/* RFC 5228 2.10, 3, 4; RFC 3894; RFC 5490 3.2 */
	{ "# nothing", "store" },
	{ "discard;", "" },
	{ "discard; keep; keep; fileinto \"inbox\";", "store" },
	{ "fileinto \"inbox/a/\"; fileinto :create \"INBOX/a\"; stop; keep;", "store INBOX/a create" },
	{ "fileinto :copy \"a\"; redirect :copy \"A <\\\"a b\\\"@c.example> (d)\";",
	  "store a; redirect a b@c.example; store" },
	{ "redirect \"a@b.example\"; redirect \"A@B.example\";", "redirect a@b.example" },
	{ "if false { keep; } elsif true { if false {} } elsif true { keep; } else { keep; } discard;", "" },
	{ "if true {} if false {} else { discard; }", "" },
	/* 2.10.6: an error discards the plan */
	{ "fileinto \"a\";\nfileinto \"${none}\";",
	  "store a; skipped 2: \"\" is not a mailbox name: use 1 to 1023 bytes of UTF-8 without control characters or empty levels" },
	{ "redirect \"${none}@b.example\";", "run 1: \"@b.example\" is not one mail address" },
	{ "set \"a\" \"(\"; if string :regex \"\" \"${a}\" {}",
	  "store; skipped 1: invalid regular expression \"(\": ( lacks its )" },
	/* RFC 5232 */
	{ "addflag [\"\\\\seen a\", \"A\", \"\\\\Recent\", \"b(\", \"\"]; addflag \"\\\\Draft\";",
	  "store flags=17 (a)" },
	{ "setflag \"a b c\"; removeflag [\"B\", \"x\"]; fileinto \"x\"; setflag \"d\"; keep;",
	  "store x (a c); store (d)" },
	{ "addflag \"a\"; fileinto :flags \"\\\\Flagged\" \"x\"; keep :flags \"b\"; keep :flags \"c\";",
	  "store x flags=4; store (c)" },
	{ "addflag \"v\" \"a b\"; if allof (hasflag \"v\" \"x B\", not hasflag \"a\") { keep :flags "
	  "\"${v}\"; }",
	  "store (a b)" },
	{ "set \"v\" \"a  A b\"; if hasflag :count \"eq\" [\"v\", \"w\"] \"2\" { discard; }", "" },
	{ "fileinto :copy :flags \"a\" \"INBOX\";", "store INBOX (a)" },
	/* RFC 5429 2.4; RFC 5230 4.7 */
	{ "reject \"a\"; discard;", "reject anna@client.example" },
	{ "ereject \"a\";", "ereject anna@client.example" },
	{ "keep;\nreject \"a\";", "run 2: reject conflicts with the keep of line 1" },
	{ "reject \"a\"; redirect \"a@b.example\";", "run 1: redirect conflicts with the reject" },
	{ "reject \"a\"; ereject \"a\";", "run 1: ereject conflicts with the reject" },
	{ "vacation \"a\"; reject \"a\";", "run 1: reject conflicts with the vacation" },
	{ "vacation \"a\"; vacation \"b\";", "run 1: vacation conflicts with the vacation" },
	/* RFC 5230 4.1; RFC 6131 */
	{ "vacation \"a\";", "vacation anna@client.example 604800s; store" },
	{ "vacation :days 0 \"a\"; fileinto \"x\";", "vacation anna@client.example 86400s; store x" },
	{ "vacation :days 9999999999G \"a\";", "vacation anna@client.example 31536000s; store" },
	{ "vacation :seconds 0 \"a\";", "vacation anna@client.example; store" },
	/* RFC 5436 2 */
	{ "notify \"mailto:a@b.example,c@b.example?cc=A@b.example&bcc=x@b.example\";",
	  "notify a@b.example; notify c@b.example; store" },
	/* RFC 7352 3 */
	{ "if anyof (duplicate :seconds 5, duplicate :header \"message-id\") { discard; }", "remember 604800s; store" },
	{ "if anyof (duplicate :handle \"h\", duplicate :uniqueid \"\" :seconds 1G) {}",
	  "remember 604800s; remember 2592000s; store" },
	{ "if anyof (duplicate :header \"x-no\", duplicate :header \"x-empty\", duplicate :seconds 0) "
	  "{}",
	  "store" },
};

START_TEST(plans_are_as_specified)
{
	for (size_t i = 0; i < KEEL_COUNT(plans); i++) {
		if (strncmp(plans[i].outcome, "run ", 4) == 0)
			assert_contains(trial_run(plans[i].script), plans[i].outcome);
		else
			ck_assert_str_eq(trial_run(plans[i].script), plans[i].outcome);
	}
}

START_TEST(keep_follows_default_mailbox)
{
	trial.input.default_mailbox = "Junk";
	ck_assert_str_eq(trial_run("keep; fileinto \"Junk\"; fileinto \"INBOX\";"), "store; store INBOX");
}

START_TEST(redirect_loop_is_an_error)
{
	trial.message = "Delivered-To: me+lists@example.org\r\nDelivered-To: other@example.org\r\n";
	ck_assert_str_eq(trial_run("redirect \"a@b.example\";"), "redirect a@b.example");
	trial.message = "Delivered-To: me+lists@example.org\r\nDelivered-To: <ME+earlier@example.org>\r\n";
	assert_contains(trial_run("redirect \"a@b.example\";"), "run 1: redirect: mail loop");
}

START_TEST(duplicate_consults_state)
{
	trial.state = 1;
	ck_assert_str_eq(trial_run("if duplicate { discard; }"), "");
	ck_assert_str_eq(trial_run("if duplicate :last :seconds 9 { discard; }"), "remember 9s");
	/* Stored keys must keep their meaning. */
	ck_assert_mem_eq(trial.plan.actions[0].key, "\xae\xca\xa8\x5d", 4);
}

/* RFC 5230 4.5, 4.6 */
START_TEST(vacation_answers_only_people)
{
	static const struct {
		bool replies;
		const char *sender, *header;
	} cases[] = {
		{ true, "a@b.example", "Resent-Cc: x@b.example, Alias@example.org\r\n" },
		{ true, "a@b.example",
		  "To: me+x@example.org\r\nAuto-Submitted: (c) No\r\nPrecedence: first-class\r\n" },
		{ false, "a@b.example", "To: other@example.org\r\nFrom: me@example.org\r\n" },
		{ false, "a@b.example", "To: me@example.org\r\nAuto-Submitted: auto-generated; x=no\r\n" },
		{ false, "a@b.example", "To: me@example.org\r\nAuto-Submitted: no\r\nAuto-Submitted: x\r\n" },
		{ false, "a@b.example", "To: me@example.org\r\nList-Unsubscribe: <x>\r\n" },
		{ false, "a@b.example", "To: me@example.org\r\nPrecedence: Bulk\r\n" },
		{ false, "a@b.example", "To: me@example.org\r\nX-Auto-Response-Suppress: DR, OOF\r\n" },
		{ false, "", "To: me@example.org\r\n" },
		{ false, "mailer-daemon@b.example", "To: me@example.org\r\n" },
		{ false, "owner-a@b.example", "To: me@example.org\r\n" },
		{ false, "a-request@b.example", "To: me@example.org\r\n" },
		{ false, "alias@example.org", "To: me@example.org\r\n" },
	};

	for (size_t i = 0; i < KEEL_COUNT(cases); i++) {
		trial.input.sender = cases[i].sender;
		trial.message = cases[i].header;
		trial_run("vacation :addresses [\"\", \"alias@example.org\"] \"a\";");
		ck_assert_msg(trial.plan.n == 1u + cases[i].replies, "%s %s", cases[i].sender, cases[i].header);
		ck_assert_pstr_eq(trial.plan.actions[0].from, i ? NULL : "alias@example.org");
	}
}

START_TEST(nothing_is_sent_for_spam)
{
	trial.input.spam = true;
	ck_assert_str_eq(trial_run("vacation \"a\"; notify \"mailto:a@b.example\";"), "store");
	ck_assert_str_eq(trial_run("reject \"a\";"), "reject");
	trial.input.spam = false;
	trial.input.sender = "";
	trial.message = "Auto-Submitted: auto-notified\r\n";
	ck_assert_str_eq(trial_run("notify \"mailto:a@b.example\"; ereject \"a\";"), "ereject");
}

static uint64_t vacation_key(const char *sender, const char *script)
{
	uint64_t key;

	trial.input.sender = sender;
	assert_contains(trial_run(script), "vacation ");
	memcpy(&key, trial.plan.actions[0].key, sizeof(key));
	return be64toh(key);
}

/* RFC 5230 4.2 */
START_TEST(vacation_key_names_sender_and_reply)
{
	const uint64_t key = vacation_key("a@b.example", "vacation \"${v}\";");

	ck_assert_uint_eq(key, UINT64_C(0x5f6eda07dce2cbda));
	ck_assert_uint_eq(key, vacation_key(".A+x@B.example", "set \"v\" \"x\"; vacation :days 2 \"${v}\";"));
	ck_assert_uint_ne(key, vacation_key("c@b.example", "vacation \"${v}\";"));
	ck_assert_uint_ne(key, vacation_key("a@b.example", "vacation :subject \"s\" \"${v}\";"));
	ck_assert_uint_eq(vacation_key("a@b.example", "vacation :handle \"h\" \"a\";"),
			  vacation_key("a@b.example", "vacation :handle \"h\" :subject \"s\" \"b\";"));
}

/* RFC 5230 5 */
START_TEST(vacation_reply_is_complete)
{
	trial.message =
		"To: me@example.org\r\nSubject: Lunch\r\nMessage-ID: (c) <2@b>\r\nReferences: <0@b> x <1@b>\r\n";
	trial.input.sender = "a b@b.example";
	trial_run("vacation :from \"\\\"Me, I\\\" <me@example.org>\" \"Zurück \n.\";");
	ck_assert_str_eq(trial_compose(0), "Date: Wed, 31 Dec 2025 23:59:59 +0000\r\n"
					   "Message-ID: <ID@mail.example.org>\r\n"
					   "From: \"Me, I\" <me@example.org>\r\n"
					   "To: <\"a b\"@b.example>\r\n"
					   "Subject: Auto: Lunch\r\n"
					   "In-Reply-To: <2@b>\r\n"
					   "References: <0@b>\r\n <1@b>\r\n <2@b>\r\n"
					   "Auto-Submitted: auto-replied\r\n"
					   "X-Auto-Response-Suppress: All\r\n"
					   "MIME-Version: 1.0\r\n"
					   "Content-Type: text/plain; charset=utf-8\r\n"
					   "Content-Transfer-Encoding: quoted-printable\r\n\r\n"
					   "Zur=C3=BCck=20\r\n.\r\n");
}

START_TEST(texts_cannot_add_fields)
{
	trial.message = "To: me@example.org\r\nSubject: =?utf-8?q?a=0D=0ABcc:_x=00?=\r\nMessage-ID: <a\r\n Bcc: b>\r\n";
	trial_run("vacation :mime \"Bcc: y\nContent-Type: text/html${hex:0d}Bcc: z\n\n<p>\";");
	assert_contains(trial_compose(0), "Subject: =?utf-8?b?QXV0bzogYSAgQmNjOiB477+9?=\r\nAuto-Submitted:");
	assert_contains(trial_compose(0), "MIME-Version: 1.0\r\nContent-Type: text/html\r\n Bcc: z\r\n\r\n<p>\r\n");
	trial_run("vacation :mime \"No header here\";");
	assert_contains(trial_compose(0), "charset=utf-8\r\n\r\nNo header here\r\n");
	trial_run("notify :importance \"1\" \"mailto:a@b.example?subject=a%0ABcc:%20x&from=x&body=hi\";");
	assert_contains(trial_compose(0), "From: <me+lists@example.org>\r\nTo: <a@b.example>\r\nSubject: a Bcc: x\r\n"
					  "Auto-Submitted: auto-notified;\r\n owner-email=\"me@example.org\"\r\n"
					  "Importance: high\r\n");
	assert_contains(trial_compose(0), "\r\n\r\nhi\r\n");
}

/* RFC 5429 2.1.2, 2.2.1 */
START_TEST(reports_omit_the_body)
{
	trial_run("reject \"No.\n--=_ID--\";");
	assert_contains(trial_compose(0), "report-type=disposition-notification;");
	assert_contains(trial_compose(0), "No.\r\n--=3D_ID--\r\n");
	assert_contains(trial_compose(0), "Final-Recipient: rfc822; me+lists@example.org\r\n"
					  "Original-Message-ID: <1@client.example>\r\n"
					  "Disposition: automatic-action/MDN-sent-automatically; deleted\r\n");
	ck_assert_ptr_null(strstr(trial_compose(0), "prologue"));
	trial_run("ereject \"No.\";");
	assert_contains(trial_compose(0), "From: <postmaster@example.org>\r\nTo: <anna@client.example>\r\n");
	assert_contains(trial_compose(0), "Action: failed\r\nStatus: 5.7.1\r\n");
	assert_contains(trial_compose(0), "boundary=b\r\n\r\n--=_ID--\r\n");
}

void actions_add(TCase *tests)
{
	tcase_add_test(tests, plans_are_as_specified);
	tcase_add_test(tests, keep_follows_default_mailbox);
	tcase_add_test(tests, redirect_loop_is_an_error);
	tcase_add_test(tests, duplicate_consults_state);
	tcase_add_test(tests, vacation_answers_only_people);
	tcase_add_test(tests, nothing_is_sent_for_spam);
	tcase_add_test(tests, vacation_key_names_sender_and_reply);
	tcase_add_test(tests, vacation_reply_is_complete);
	tcase_add_test(tests, texts_cannot_add_fields);
	tcase_add_test(tests, reports_omit_the_body);
}
