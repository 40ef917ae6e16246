// SPDX-License-Identifier: GPL-2.0-or-later
/* The parts of presets and of the login history that depend on the time or on damaged values. */
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "porcupined/account/login_history.h"
#include "porcupined/mail/script/preset.h"
#include "tools/lib/keel/cleanup.h"
#include "tests/unit/keel/suite.h"

START_TEST(a_vacation_includes_both_local_days)
{
	const struct preset_vacation vacation = { true, "1970-01-02", "1970-01-03" };
	const uint64_t start = 86400 - 7200, end = start + 172800;

	setenv("TZ", "EET-2", 1);
	tzset();
	ck_assert_int_eq(preset_vacation_state(&vacation, start - 1), VACATION_SCHEDULED);
	ck_assert_int_eq(preset_vacation_state(&vacation, start), VACATION_ON);
	ck_assert_int_eq(preset_vacation_state(&vacation, end - 1), VACATION_ON);
	ck_assert_int_eq(preset_vacation_state(&vacation, end), VACATION_ENDED);
}
END_TEST

START_TEST(a_truncated_preset_is_off)
{
	uint8_t vacation[] = "on\0\0\0handle\0subject\0text", forward[] = "on\0move\0a@b.example";

	for (size_t n = 0; n <= sizeof(vacation); n++)
		ck_assert(preset_vacation_parse(&(struct keel_buffer){ vacation, n }).enabled ==
			  (n == sizeof(vacation)));
	for (size_t n = 0; n <= sizeof(forward); n++)
		ck_assert(preset_forward_parse(&(struct keel_buffer){ forward, n }).keep == (n < sizeof(forward)));
}
END_TEST

START_TEST(the_history_keeps_the_newest_logins)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer value = { 0 };
	struct login_record record = { 0, "imap", "", "password" };
	struct login_history history = { 0 };

	for (unsigned i = 1; i <= 60; i++) {
		record.time = i;
		snprintf(record.client, sizeof(record.client), "192.0.2.%u", i);
		ck_assert(login_history_add(&history, &record));
	}
	record = history.rows[20];
	record.time += LOGIN_HISTORY_PRECISION - 1;
	ck_assert(!login_history_add(&history, &record));
	record.time++;
	ck_assert(login_history_add(&history, &record));
	ck_assert(history.n == 50 && history.rows[49].time == 11);
	keel_buffer_puts(&value, "damaged\n");
	login_history_format(&history, &value);
	login_history_parse(&history, (const char *)value.data, value.len, LOGIN_HISTORY_SECONDS + 59);
	ck_assert_uint_eq(history.n, 2);
	ck_assert_str_eq(history.rows[0].client, "192.0.2.40");
	ck_assert_str_eq(history.rows[1].client, "192.0.2.60");
}
END_TEST

int main(void)
{
	TCase *tc = tcase_create("all");

	tcase_add_test(tc, a_vacation_includes_both_local_days);
	tcase_add_test(tc, a_truncated_preset_is_off);
	tcase_add_test(tc, the_history_keeps_the_newest_logins);
	return suite_run("account_records", tc);
}
