// SPDX-License-Identifier: GPL-2.0-or-later
#include <check.h>
#include <stdlib.h>

#include "porcupined/mail/queue/queue.h"

#define HEADER "Subject: hello\r\nFrom: a@b.example\r\n"

static const struct queue_failure failures[] = {
	{ "x@y.example", "5.1.1", "mx.y.example", 550, "no such user" },
	{ "z@z.example", "5.1.2", "", 0, "the domain does not exist" },
};

/* RFC 3462, RFC 3464: the whole of it, as it goes out. */
START_TEST(a_failure)
{
	struct queue_report r = { .hostname = "mx.b.example",
				  .postmaster = "postmaster@b.example",
				  .sender = "a@b.example",
				  .id = "id1",
				  .now = 1000000000,
				  .arrived = 999999999,
				  .failures = failures,
				  .n = 2,
				  .header = (const uint8_t *)HEADER,
				  .header_len = sizeof(HEADER) - 1 };
	struct keel_buffer out;

	keel_buffer_init(&out, 0);
	ck_assert_int_eq(queue_report_append(&out, &r), 0);
	ck_assert_str_eq(
		keel_buffer_text(&out),
		"Date: Sun, 09 Sep 2001 01:46:40 +0000\r\nMessage-ID: <id1@mx.b.example>\r\n"
		"From: Mail delivery <postmaster@b.example>\r\nTo: <a@b.example>\r\n"
		"Subject: Your message could not be delivered\r\nAuto-Submitted: auto-replied\r\nMIME-Version: 1.0\r\n"
		"Content-Type: multipart/report; report-type=delivery-status;\r\n\tboundary=\"=_id1\"\r\n\r\n"
		"--=_id1\r\nContent-Type: text/plain; charset=utf-8\r\n\r\nThis is the mail server mx.b.example.\r\n\r\n"
		"Your message could not be delivered to the addresses below. It will not be tried\r\nagain.\r\n\r\n"
		"<x@y.example>\r\n    mx.y.example said: 550 5.1.1 no such user\r\n\r\n"
		"<z@z.example>\r\n    5.1.2 the domain does not exist\r\n\r\n"
		"--=_id1\r\nContent-Type: message/delivery-status\r\n\r\nReporting-MTA: dns; mx.b.example\r\n"
		"Arrival-Date: Sun, 09 Sep 2001 01:46:39 +0000\r\n\r\n"
		"Final-Recipient: rfc822; x@y.example\r\nAction: failed\r\nStatus: 5.1.1\r\nRemote-MTA: dns; mx.y.example\r\n"
		"Diagnostic-Code: smtp; 550 5.1.1 no such user\r\n\r\n"
		"Final-Recipient: rfc822; z@z.example\r\nAction: failed\r\nStatus: 5.1.2\r\n\r\n"
		"--=_id1\r\nContent-Type: text/rfc822-headers\r\n\r\n" HEADER "\r\n--=_id1--\r\n");
	keel_buffer_free(&out);
}
END_TEST

/* A delay says until when; what is internationalised has other types (RFC 6533); no octet of others ends a line. */
START_TEST(a_delay)
{
	const struct queue_failure wide = { "\xc3\xb8\r\nX: y@y.example", "4.4.1", "m\nx", 0, "no answer" };
	struct queue_report r = { .hostname = "mx.b.example",
				  .postmaster = "postmaster@b.example",
				  .sender = "a@b.example",
				  .id = "id2",
				  .now = 1000000000,
				  .until = 1000000001,
				  .failures = &wide,
				  .n = 1,
				  .header = (const uint8_t *)"Subject: \xc3\xb8",
				  .header_len = 11 };
	struct keel_buffer out;
	const char *text;

	keel_buffer_init(&out, 0);
	ck_assert_int_eq(queue_report_append(&out, &r), 0);
	text = keel_buffer_text(&out);
	ck_assert_ptr_nonnull(strstr(text, "Subject: Your message is delayed\r\n"));
	ck_assert_ptr_nonnull(strstr(text, "it will be tried until Sun, 09 Sep 2001 01:46:41 +0000.\r\n"));
	ck_assert_ptr_nonnull(strstr(
		text,
		"Action: delayed\r\nStatus: 4.4.1\r\nRemote-MTA: dns; m?x\r\nWill-Retry-Until: Sun, 09 Sep 2001 01:46:41 +0000\r\n\r\n--"));
	ck_assert_ptr_nonnull(
		strstr(text, "Content-Type: message/global-delivery-status\r\nContent-Transfer-Encoding: 8bit\r\n"));
	ck_assert_ptr_nonnull(strstr(text, "Final-Recipient: utf-8; \xc3\xb8??X: y@y.example\r\n"));
	ck_assert_ptr_nonnull(strstr(text, "Content-Type: message/global-headers\r\n"));
	ck_assert_ptr_nonnull(strstr(text, "Subject: \xc3\xb8\r\n\r\n--=_id2--\r\n"));
	keel_buffer_free(&out);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("queue_report");
	TCase *tc = tcase_create("report");
	SRunner *runner;
	int failed;

	tcase_add_test(tc, a_failure);
	tcase_add_test(tc, a_delay);
	suite_add_tcase(suite, tc);
	runner = srunner_create(suite);
	srunner_run_all(runner, CK_NORMAL);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed ? EXIT_FAILURE : EXIT_SUCCESS;
}
