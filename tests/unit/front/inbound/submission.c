// SPDX-License-Identifier: GPL-2.0-or-later
/* What submission puts in front of a message (RFC 6409 8), and whose addresses are whose; the store is this file's own. */
#include "porcupined/front/inbound/submission/submission.h"

#include <errno.h>
#include <stdio.h>

#include "porcupined/node/rules.h"
#include "tests/unit/keel/suite.h"
#include "tools/lib/keel/cleanup.h"

static struct keel_buffer stored;
static int failure;

int mail_body_append(struct mail_body *body, const void *data, size_t n)
{
	return failure ? failure : keel_buffer_append(&stored, data, n);
}

int address_lookup_key(const char *local, const char *domain, char out[ADDRESS_MAX])
{
	snprintf(out, ADDRESS_MAX, "%s@%s", local, domain);
	return 0;
}

/* "list@d" is accounts 1 and 2, "two@d" is 2. */
enum mail_outcome mail_resolve(struct mail *mail, struct mail_resolve *request)
{
	const bool list = !strcmp(request->address, "list@d");

	request->call.error = strcmp(request->address, "broken@d") ? 0 : -EIO;
	request->n = list ? 2 : !strcmp(request->address, "two@d");
	for (uint8_t i = 0; i < request->n; i++)
		keel_buffer_append(&request->targets->rows,
				   &(struct mail_target){ .account.octet = { (uint8_t)(2 - i) } },
				   sizeof(struct mail_target));
	return request->call.error ? MAIL_REFUSED : MAIL_DONE;
}

static enum smtp_reason sender_check(const struct submission *s, const struct smtp_path *from)
{
	KEEL_CLEANUP(mail_targets_free) struct mail_targets targets = { 0 };
	struct mail_resolve found = { .targets = &targets };

	ck_assert(!submission_sender_find(NULL, from, &found));
	return submission_sender(s, &(struct rules){ .settings.members_send_as_group = true }, from, &found);
}

/* Sends text cut at 'cut'; what is stored, the date as D. */
static const char *submit(const char *text, size_t cut)
{
	struct submission *s = submission_new();
	const char *empty = strstr(text, "\r\n\r\n"), *end = !strncmp(text, "\r\n", 2) ? text + 2
							     : empty                   ? empty + 4
										       : NULL;
	const size_t len = strlen(text);
	char *date;

	keel_buffer_clear(&stored);
	submission_begin(s);
	for (size_t at = 0; at < len; at += cut) {
		const size_t n = cut < len - at ? cut : len - at;

		ck_assert_int_eq(submission_write(s, NULL, text + at, n, end && text + at + n >= end, "id", "mx"), 0);
	}
	if (!end)
		ck_assert_int_eq(submission_write(s, NULL, NULL, 0, true, "id", "mx"), 0);
	submission_free(&s);
	date = strstr(keel_buffer_text(&stored), "Date: ");
	if (date == (char *)stored.data && strstr(date, " +0000\r\n")) {
		keel_buffer_drop(&stored, (size_t)(strstr(date, " +0000\r\n") - date) + 6);
		stored.data[0] = 'D';
		stored.data[1] = '\n';
	}
	return keel_buffer_text(&stored);
}

START_TEST(missing_fields_come_first)
{
	static const struct {
		const char *text, *stored;
	} rows[] = {
		{ "Subject: x\r\n\r\ny\r\n", "D\nMessage-ID: <id@mx>\r\nSubject: x\r\n\r\ny\r\n" },
		{ "date: then\r\nSubject: x\r\n\r\n", "Message-ID: <id@mx>\r\ndate: then\r\nSubject: x\r\n\r\n" },
		{ "MESSAGE-ID: <a>\r\n\r\nDate: no field\r\n", "D\nMESSAGE-ID: <a>\r\n\r\nDate: no field\r\n" },
		{ "Date: then\r\nMessage-Id: <a>\r\n\r\ny\r\n", "Date: then\r\nMessage-Id: <a>\r\n\r\ny\r\n" },
		{ "Subject: x\r\n", "D\nMessage-ID: <id@mx>\r\nSubject: x\r\n" },
		{ "\r\nall text\r\n", "D\nMessage-ID: <id@mx>\r\n\r\nall text\r\n" },
		{ "all text\r\n", "D\nMessage-ID: <id@mx>\r\n\r\nall text\r\n" },
		{ "", "D\nMessage-ID: <id@mx>\r\n" },
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
		for (size_t cut = 1; cut < 60; cut++)
			ck_assert_str_eq(submit(rows[i].text, cut), rows[i].stored);
}
END_TEST

START_TEST(a_header_has_an_end)
{
	static char text[100000];
	struct submission *s = submission_new();

	submission_begin(s);
	ck_assert_int_eq(submission_write(s, NULL, text, sizeof(text), false, "id", "mx"), 0);
	ck_assert_int_eq(submission_write(s, NULL, text, sizeof(text), false, "id", "mx"), 0);
	ck_assert_int_eq(submission_write(s, NULL, text, sizeof(text), false, "id", "mx"), -EFBIG);
	submission_begin(s);
	failure = -ENOSPC;
	ck_assert_int_eq(submission_write(s, NULL, "\r\n", 2, true, "id", "mx"), -ENOSPC);
	submission_free(&s);
}
END_TEST

START_TEST(who_is_who)
{
	struct submission *s = submission_new();

	s->login.account.id.octet[0] = 2;
	ck_assert_int_eq(sender_check(s, &(struct smtp_path){ "two", "d", false }), SMTP_REASON_NONE);
	ck_assert_int_eq(sender_check(s, &(struct smtp_path){ "list", "d", false }), SMTP_REASON_NONE);
	ck_assert_int_eq(sender_check(s, &(struct smtp_path){ "", "", false }), SMTP_REASON_NONE);
	ck_assert_int_eq(sender_check(s, &(struct smtp_path){ "three", "d", false }), SMTP_REASON_NOT_YOUR_ADDRESS);
	ck_assert_int_eq(sender_check(s, &(struct smtp_path){ "root", "", false }), SMTP_REASON_NONE);
	ck_assert_int_eq(sender_check(s, &(struct smtp_path){ "broken", "d", false }), SMTP_REASON_STORAGE);
	s->login.account.id.octet[0] = 1;
	ck_assert_int_eq(sender_check(s, &(struct smtp_path){ "two", "d", false }), SMTP_REASON_NOT_YOUR_ADDRESS);
	submission_free(&s);
}
END_TEST

int main(void)
{
	TCase *tc = tcase_create("all");

	keel_buffer_init(&stored, 0);
	tcase_add_test(tc, missing_fields_come_first);
	tcase_add_test(tc, a_header_has_an_end);
	tcase_add_test(tc, who_is_who);
	return suite_run("submission", tc);
}
