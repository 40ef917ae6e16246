// SPDX-License-Identifier: GPL-2.0-or-later
/* Date fields read. */
#include "porcupined/message/message.h"
#include "tools/lib/keel/cleanup.h"

#include <check.h>
#include <errno.h>
#include <stdlib.h>

#define NONE INT64_MIN

static const struct row {
	const char *text;
	int64_t time;
	int zone;
} rows[] = {
	{ "Tue, 24 Nov 2026 02:36:05 +0000", 1795487765, 0 },
	{ " Tue, 24 Nov 2026 04:06:05 +0130\r\n", 1795487765, 90 },
	{ "Mon, 23 Nov 2026 18:36:05 -0800 (PST)", 1795487765, -480 },
	{ "24 nov 2026 02:36 -0000", 1795487760, 0 },
	{ "Thu, 01 Jan 1970 00:00:00 +0000", 0, 0 },
	{ "31 Dec 1969 23:59:59 +0000", -1, 0 },
	{ "1 Jan 1900 00:00:00 +0000", -2208988800, 0 },
	{ "29 Feb 2024 23:59:60 +0000", 1709251200, 0 },
	{ "31 Dec 9999 23:59:59 +0000", 253402300799, 0 },
	/* RFC 5322 A.6.2, A.6.3, 4.3 */
	{ "21 Nov 97 09:55:06 GMT", 880106106, 0 },
	{ "Fri, 21 Nov 1997 09(comment):   55  :  06 -0600", 880127706, -360 },
	{ "(a (nested \\) (one))) Fri\r\n , 21 \t Nov(b)1997 09:55:06 -0600", 880127706, -360 },
	{ "21 Nov 49 09:55:06 ut", 2521101306, 0 },
	{ "21 Nov 50 09:55:06 UT", -603122694, 0 },
	{ "21 Nov 097 09:55:06 UT", 880106106, 0 },
	{ "21 Nov 1997 09:55:06 EDT", 880120506, -240 },
	{ "21 Nov 1997 09:55:06 EST", 880124106, -300 },
	{ "21 Nov 1997 09:55:06 CDT", 880124106, -300 },
	{ "21 Nov 1997 09:55:06 cst", 880127706, -360 },
	{ "21 Nov 1997 09:55:06 MDT", 880127706, -360 },
	{ "21 Nov 1997 09:55:06 MST", 880131306, -420 },
	{ "21 Nov 1997 09:55:06 PDT", 880131306, -420 },
	{ "21 Nov 1997 09:55:06 PST", 880134906, -480 },
	{ "21 Nov 1997 09:55:06 Z", 880106106, 0 },
	{ "21 Nov 1997 09:55:06 CEST", 880106106, 0 },
	{ "21 Nov 1997 09:55:06", 880106106, 0 },
	{ "Friday 21 November 1997 9:55:06 +0000", 880106106, 0 },
	{ "21 Nov 1997 09.55.06 +0000", 880106106, 0 },
	/* RFC 5256 2.2 */
	{ "21 Nov 1997 09:55:06 +01:00", 880106106, 0 },
	{ "21 Nov 1997 09:55:06 +0060", 880106106, 0 },
	{ "", NONE },
	{ "Tue,", NONE },
	{ "(21 Nov 1997 09:55:06 +0000", NONE },
	{ "21 Nov 1997", NONE },
	{ "21 Nov 1997 09", NONE },
	{ "21 Nov 1997 09:", NONE },
	{ "21 Nov 1997 09:55:", NONE },
	{ "21 Nov 1997 24:00:00 +0000", NONE },
	{ "21 Nov 1997 09:60:00 +0000", NONE },
	{ "21 Nov 1997 09:55:61 +0000", NONE },
	{ "21 Nov 1899 09:55:06 +0000", NONE },
	{ "21 Nov 7 09:55:06 +0000", NONE },
	{ "21 Nov 11997 09:55:06 +0000", NONE },
	{ "21 Foo 1997 09:55:06 +0000", NONE },
	{ "21 No 1997 09:55:06 +0000", NONE },
	{ "0 Nov 1997 09:55:06 +0000", NONE },
	{ "31 Nov 1997 09:55:06 +0000", NONE },
	{ "32 Dec 1997 09:55:06 +0000", NONE },
	{ "29 Feb 2100 09:55:06 +0000", NONE },
	{ "29 Feb 2023 09:55:06 +0000", NONE },
};

START_TEST(read)
{
	const struct row *row = &rows[_i];
	const size_t n = strlen(row->text);
	int64_t time = NONE;
	int zone = row->time == NONE ? 77 : 0, ret = 0;

	/* every start of it, too, within its bounds */
	for (size_t len = 0; len <= n; len++) {
		char *copy = malloc(len ? len : 1);

		memcpy(copy, row->text, len);
		if (len == n) {
			time = NONE;
			zone = 77;
		}
		ret = message_date_parse(copy, len, &time, &zone);
		free(copy);
	}
	ck_assert_int_eq(ret, row->time == NONE ? -EINVAL : 0);
	ck_assert_int_eq(time, row->time);
	ck_assert_int_eq(zone, row->time == NONE ? 77 : row->zone);
}
END_TEST

/* What message_date_append() writes comes back. */
START_TEST(round_trip)
{
	struct keel_buffer out;

	keel_buffer_init(&out, 0);
	for (int64_t t = 0; t <= 253402300799; t += 86400 * 97 + 3671) {
		int64_t time;
		int zone;

		keel_buffer_clear(&out);
		message_date_append(&out, (uint64_t)t);
		ck_assert_int_eq(message_date_parse((const char *)out.data, out.len, &time, &zone), 0);
		ck_assert_int_eq(time, t);
		ck_assert_int_eq(zone, 0);
	}
	keel_buffer_free(&out);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("message_date");
	TCase *tc = tcase_create("date");
	SRunner *runner;
	int failed;

	tcase_add_loop_test(tc, read, 0, KEEL_COUNT(rows));
	tcase_add_test(tc, round_trip);
	suite_add_tcase(suite, tc);
	runner = srunner_create(suite);
	srunner_run_all(runner, CK_NORMAL);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed ? EXIT_FAILURE : EXIT_SUCCESS;
}
