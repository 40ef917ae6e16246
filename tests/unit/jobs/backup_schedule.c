// SPDX-License-Identifier: GPL-2.0-or-later
#include <check.h>

#include "porcupined/admin/transfer/backup_rotation.h"
#include "porcupined/jobs/backup_record.h"

#define DAY 86400LL
#define HOUR 3600LL
#define QUARTER 900LL
#define START (20000 * DAY)

static void run_record(struct backup_record *record, enum backup_outcome outcome, json_int_t time, json_int_t every)
{
	const struct backup_report report = {
		.outcome = outcome, .began = time, .ended = time, .is_scheduled = every != 0, .every = every
	};
	json_auto_t *stored = NULL;

	backup_record_apply(record, &report);
	stored = backup_record_encode(record);
	*record = backup_record_decode(stored);
}

static json_int_t due_after(struct backup_record *record, enum backup_outcome outcome, int day, json_int_t every)
{
	run_record(record, outcome, START + day * DAY, every);
	return backup_record_due(record);
}

START_TEST(only_recurring_backups_become_overdue)
{
	static const int occasional[] = { 0, 0, 0, 1, 90, 180, 187 };
	struct backup_record record = { 0 };

	for (size_t i = 0; i < sizeof(occasional) / sizeof(*occasional); i++)
		ck_assert_int_eq(due_after(&record, BACKUP_GOOD, occasional[i], 0), 0);
	ck_assert_int_eq(due_after(&record, BACKUP_GOOD, 194, 0), START + 202 * DAY);
	ck_assert_int_eq(due_after(&record, BACKUP_GOOD, 300, 0), START + 308 * DAY);
}
END_TEST

START_TEST(only_a_good_scheduled_backup_moves_the_deadline)
{
	struct backup_record record = { 0 };

	ck_assert_int_eq(due_after(&record, BACKUP_PENDING, 0, 2 * DAY), START + 3 * DAY);
	ck_assert_int_eq(due_after(&record, BACKUP_PENDING, 2, 2 * DAY), START + 3 * DAY);
	ck_assert_int_eq(due_after(&record, BACKUP_FAILED, 4, 2 * DAY), START + 3 * DAY);
	ck_assert_int_eq(due_after(&record, BACKUP_GOOD, 5, 0), START + 3 * DAY);
	ck_assert_int_eq(due_after(&record, BACKUP_GOOD, 6, 2 * DAY), START + 9 * DAY);
}
END_TEST

static bool is_failing_after(struct backup_record *record, enum backup_outcome outcome, json_int_t second,
			     json_int_t every)
{
	run_record(record, outcome, START + second, every);
	return backup_record_is_failing(record, START + second);
}

START_TEST(a_frequent_schedule_may_fail_for_an_hour)
{
	struct backup_record record = { 0 };

	ck_assert(is_failing_after(&record, BACKUP_FAILED, -QUARTER, QUARTER));
	ck_assert(!is_failing_after(&record, BACKUP_GOOD, 0, QUARTER));
	ck_assert_int_eq(backup_record_due(&record), START + HOUR);
	ck_assert(!is_failing_after(&record, BACKUP_FAILED, QUARTER, QUARTER));
	ck_assert(!is_failing_after(&record, BACKUP_GOOD, 2 * QUARTER, 0));
	ck_assert(!backup_record_is_failing(&record, START + HOUR));
	ck_assert(backup_record_is_failing(&record, START + HOUR + 1));
}
END_TEST

START_TEST(other_failures_count_at_once)
{
	static const struct {
		json_int_t every, failed_every;
		enum backup_outcome outcome;
	} rows[] = {
		{ .every = DAY, .failed_every = DAY, .outcome = BACKUP_FAILED },
		{ .every = QUARTER, .failed_every = 0, .outcome = BACKUP_FAILED },
		{ .every = QUARTER, .failed_every = QUARTER, .outcome = BACKUP_DAMAGED },
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++) {
		struct backup_record record = { 0 };

		run_record(&record, BACKUP_GOOD, START, rows[i].every);
		ck_assert(is_failing_after(&record, rows[i].outcome, 1, rows[i].failed_every));
	}
}
END_TEST

START_TEST(a_week_of_uneven_runs_verifies_each_file_once)
{
	static const uint64_t hours[] = { 0, 24, 25, 47, 120, 144, 168 };

	for (uint64_t file = 0; file < 1000; file++) {
		unsigned reads = 0;

		for (size_t i = 1; i < sizeof(hours) / sizeof(*hours); i++)
			reads += backup_rotation_is_due(file * 0x9e3779b97f4a7c15, START + hours[i - 1] * 3600,
							START + hours[i] * 3600);
		ck_assert_uint_eq(reads, 1);
	}
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("backup schedule");
	TCase *cases = tcase_create("schedule");
	SRunner *runner;
	int failed;

	tcase_add_test(cases, only_recurring_backups_become_overdue);
	tcase_add_test(cases, only_a_good_scheduled_backup_moves_the_deadline);
	tcase_add_test(cases, a_frequent_schedule_may_fail_for_an_hour);
	tcase_add_test(cases, other_failures_count_at_once);
	tcase_add_test(cases, a_week_of_uneven_runs_verifies_each_file_once);
	suite_add_tcase(suite, cases);
	runner = srunner_create(suite);
	srunner_run_all(runner, CK_ENV);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed != 0;
}
