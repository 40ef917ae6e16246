// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/lib/keel/clock.h"

#include "tests/unit/keel/suite.h"

/* Linked with --wrap=clock_gettime. The test library reads other clocks. */
int __real_clock_gettime(clockid_t clock, struct timespec *now);
int __wrap_clock_gettime(clockid_t clock, struct timespec *now);
int __wrap_clock_gettime(clockid_t clock, struct timespec *now)
{
	if (clock != CLOCK_BOOTTIME)
		return __real_clock_gettime(clock, now);
	*now = (struct timespec){ 5000000000, 750999999 };
	return 0;
}

START_TEST(units_round_down)
{
	ck_assert_uint_eq(keel_clock_ns(CLOCK_BOOTTIME), 5000000000750999999u);
	ck_assert_uint_eq(keel_clock_us(CLOCK_BOOTTIME), 5000000000750999u);
	ck_assert_uint_eq(keel_clock_ms(CLOCK_BOOTTIME), 5000000000750u);
}
END_TEST

START_TEST(deadline_carries_into_seconds)
{
	struct timespec deadline = keel_clock_deadline(CLOCK_BOOTTIME, 2249);

	ck_assert_int_eq(deadline.tv_sec, 5000000002);
	ck_assert_int_eq(deadline.tv_nsec, 999999999);
	deadline = keel_clock_deadline(CLOCK_BOOTTIME, 2250);
	ck_assert_int_eq(deadline.tv_sec, 5000000003);
	ck_assert_int_eq(deadline.tv_nsec, 999999);
}
END_TEST

int main(void)
{
	TCase *tc = tcase_create("clock");

	tcase_add_test(tc, units_round_down);
	tcase_add_test(tc, deadline_carries_into_seconds);
	return suite_run("keel_clock", tc);
}
