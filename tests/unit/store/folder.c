/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Names of mailboxes as folders, and of folders as mailboxes. */
#include "porcupined/admin/transfer/folder.h"

#include <check.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "tools/lib/keel/cleanup.h"

static void check_written(const char *mailbox, const char *want)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer folder = { 0 };
	char again[STORE_NAME_MAX];

	ck_assert_int_eq(folder_name_append(&folder, mailbox), 0);
	if (want)
		ck_assert_str_eq(keel_buffer_text(&folder), want);
	for (size_t i = 0; i < folder.len; i++)
		if (folder.data[i] < ' ' || folder.data[i] >= 0x7f || folder.data[i] == '/')
			ck_abort_msg("%s", keel_buffer_text(&folder));
	ck_assert_int_eq(folder_name_read(keel_buffer_text(&folder), again), 0);
	ck_assert_str_eq(again, mailbox);
}

/* The fifth is RFC 3501's own example. */
START_TEST(both_ways)
{
	check_written("Sent", "Sent");
	check_written("Lists/Linux/net dev", "Lists.Linux.net dev");
	check_written("Entw\u00fcrfe", "Entw&APw-rfe");
	check_written("R&D/&", "R&-D.&-");
	check_written("~peter/mail/\u53f0\u5317/\u65e5\u672c\u8a9e", "~peter.mail.&U,BTFw-.&ZeVnLIqe-");
	check_written("osnc.org/v1.0", "osnc&ICQ-org.v1&ICQ-0");
	check_written("\u00e4.\u00f6/.", "&AOQgJAD2-.&ICQ-");
	check_written("\U0001f4c1", "&2D3cwQ-");
	check_written("\xef\xbf\xbf", "&,,8-");
	check_written("INBOX/x", "INBOX.x");
	check_written("2023\u221524", "2023&IhU-24");
}
END_TEST

static void append_point(char **at, uint32_t point)
{
	if (point < 0x80) {
		*(*at)++ = (char)point;
	} else if (point < 0x800) {
		*(*at)++ = (char)(0xc0 | point >> 6);
		*(*at)++ = (char)(0x80 | (point & 0x3f));
	} else if (point < 0x10000) {
		*(*at)++ = (char)(0xe0 | point >> 12);
		*(*at)++ = (char)(0x80 | (point >> 6 & 0x3f));
		*(*at)++ = (char)(0x80 | (point & 0x3f));
	} else {
		*(*at)++ = (char)(0xf0 | point >> 18);
		*(*at)++ = (char)(0x80 | (point >> 12 & 0x3f));
		*(*at)++ = (char)(0x80 | (point >> 6 & 0x3f));
		*(*at)++ = (char)(0x80 | (point & 0x3f));
	}
}

static void seed(void)
{
	const char *given = getenv("OSNC_SEED");
	const unsigned number = given ? (unsigned)atoi(given) : (unsigned)time(NULL);

	fprintf(stderr, "OSNC_SEED=%u\n", number);
	srandom(number);
}

/* Whatever octets a folder's name has: the mailbox' name is one that comes back. */
START_TEST(any_folder)
{
	static const char often[] = "&-.,/AC4\xc3\xa4\xe2\x88\x95\xf0";

	seed();
	for (int round = 0; round < 10000; round++) {
		char name[32] = "", mailbox[STORE_NAME_MAX];

		for (long i = random() % 24; i > 0; i--)
			name[i - 1] = random() % 4 ? often[random() % (long)(sizeof(often) - 1)]
						   : (char)(1 + random() % 255);
		if (folder_name_read(name, mailbox))
			ck_assert_uint_eq(strspn(name, "."), strlen(name));
		else
			check_written(mailbox, NULL);
	}
}
END_TEST

/* Any name that IMAP lets a mailbox have. */
START_TEST(any_name)
{
	seed();
	for (int round = 0; round < 10000; round++) {
		static const uint32_t ends[] = { 0x7f, 0x100, 0x800, 0xd800, 0x110000 };
		char name[256], *at = name;

		for (long i = 1 + random() % 20; i > 0; i--) {
			uint32_t point = (uint32_t)random() % ends[random() % 5];

			if (random() % 4 == 0)
				point = (uint32_t) ".&-/+,A~"[random() % 8];
			if (point < ' ' || point == 0x7f || (point >= 0xd800 && point < 0xe000))
				point = 'x';
			if (point == '/' && (at == name || at[-1] == '/' || i == 1))
				point = '.';
			if (point == 0x2024) /* stands for a dot */
				point = '.';
			append_point(&at, point);
		}
		*at = '\0';
		if (!strncasecmp(name, "INBOX", 5))
			continue;
		check_written(name, NULL);
	}
}
END_TEST

/* As others leave them. */
START_TEST(foreign)
{
	static const char *const names[][2] = {
		{ "Entw\u00fcrfe.B\u00fcro & Co", "Entw\u00fcrfe/B\u00fcro & Co" }, /* UTF-8 */
		{ "R&D", "R&D" },
		{ "Q&A-Team", "Q&A-Team" },
		{ "a&AGE", "a&AGE" },
		{ "&2D0-", "&2D0-" }, /* half a character */
		{ "&3cHYPQ-", "&3cHYPQ-" },
		{ "Entw\xfcrfe", "Entw\u00fcrfe" }, /* Latin-1 */
		{ "\xc3", "\u00c3" },
		{ "\xed\xa0\x80", "\u00ed\u00a0\xc2\x80" },
		{ "2023&AC8-24", "2023\u221524" },
		{ "a..b.", "a/b" },
		{ "100%*", "100%*" },
		{ "a\tb&AAo-", "a_b_" },
		{ "inbox", "INBOX" },
		{ "Inbox.Sent", "INBOX/Sent" },
		{ "inboxes", "inboxes" },
	};
	char got[STORE_NAME_MAX] = "as it was", *text = calloc(1, 2 * STORE_NAME_MAX);

	for (size_t i = 0; i < KEEL_COUNT(names); i++) {
		ck_assert_int_eq(folder_name_read(names[i][0], got), 0);
		ck_assert_str_eq(got, names[i][1]);
	}
	strcpy(got, "as it was");
	ck_assert_int_eq(folder_name_read("", got), -EINVAL);
	ck_assert_int_eq(folder_name_read("..", got), -EINVAL);
	memset(text, 'x', STORE_NAME_MAX);
	ck_assert_int_eq(folder_name_read(text, got), -ENAMETOOLONG);
	ck_assert_str_eq(got, "as it was");
	text[STORE_NAME_MAX - 1] = '\0';
	ck_assert_int_eq(folder_name_read(text, got), 0);
	ck_assert_str_eq(got, text);
	free(text);
}
END_TEST

int main(void)
{
	Suite *s = suite_create("store folder");
	TCase *t = tcase_create("folder");
	SRunner *r;
	int failed;

	tcase_add_test(t, both_ways);
	tcase_add_test(t, any_name);
	tcase_add_test(t, any_folder);
	tcase_add_test(t, foreign);
	suite_add_tcase(s, t);
	r = srunner_create(s);
	srunner_run_all(r, CK_ENV);
	failed = srunner_ntests_failed(r);
	srunner_free(r);
	return failed != 0;
}
