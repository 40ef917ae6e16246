// SPDX-License-Identifier: GPL-2.0-or-later
/* Event loops pin segments, so the removal of a file must not hold the lock of their table. */
#include <check.h>
#include <stdlib.h>

#include "porcupined/store/state.h"
#include "tests/unit/store/box.h"

static _Thread_local struct segment_table *observed;
static unsigned calls;

int __real_unlinkat(int dir, const char *name, int flags);
int __wrap_unlinkat(int dir, const char *name, int flags);
int __real_close(int fd);
int __wrap_close(int fd);

/* Another thread of the store may have the lock for a moment. */
static void lock_check(void)
{
	struct timespec until;

	if (!observed)
		return;
	clock_gettime(CLOCK_REALTIME, &until);
	until.tv_sec += 30;
	ck_assert_int_eq(pthread_mutex_timedlock(&observed->lock, &until), 0);
	pthread_mutex_unlock(&observed->lock);
	calls++;
}

int __wrap_unlinkat(int dir, const char *name, int flags)
{
	lock_check();
	return __real_unlinkat(dir, name, flags);
}

int __wrap_close(int fd)
{
	lock_check();
	return __real_close(fd);
}

/* _i: a reader outlasts the retirement. */
START_TEST(the_table_is_unlocked_while_a_file_goes)
{
	struct segment_table *table = &f.store->segments;
	struct segment *segment;
	uint64_t id;

	ck_assert_int_eq(segment_create(table, 8192, 0, 0, true, &segment), 0);
	id = segment->id;
	if (!_i)
		segment_unpin(table, segment);
	calls = 0;
	observed = table;
	ck_assert_int_eq(segment_retire(table, id), 0);
	ck_assert_ptr_null(segment_pin(table, id));
	if (_i)
		segment_unpin(table, segment);
	observed = NULL;
	ck_assert_uint_eq(calls, 3); /* both names, and the descriptor */
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("store_retire");
	TCase *tc = tcase_create("store_retire");
	SRunner *runner = srunner_create(suite);
	int failed;

	tcase_set_timeout(tc, 120);
	tcase_add_checked_fixture(tc, setup, teardown);
	tcase_add_loop_test(tc, the_table_is_unlocked_while_a_file_goes, 0, 2);
	suite_add_tcase(suite, tc);
	srunner_run_all(runner, CK_ENV);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed ? EXIT_FAILURE : EXIT_SUCCESS;
}
