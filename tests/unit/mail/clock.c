// SPDX-License-Identifier: GPL-2.0-or-later
/* The gaps of the cluster's clock. */
#include "porcupined/mail/clock_reading.h"
#include "tests/unit/keel/suite.h"

#define DAY UINT64_C(86400)
#define START UINT64_C(1800000000)

START_TEST(jump_ages_nothing_and_later_terms_run)
{
	struct clock_reading clock = { 0 };

	ck_assert_uint_eq(clock_reading_age(&clock, START), 0);
	clock_reading_advance(&clock, START, 5);
	clock_reading_advance(&clock, START + DAY, DAY - CLOCK_TOLERANCE);
	ck_assert_uint_eq(clock_reading_age(&clock, START), DAY);
	clock_reading_advance(&clock, START + 400 * DAY, 0);
	clock_reading_advance(&clock, START + 402 * DAY, 2 * DAY);
	ck_assert_uint_eq(clock_reading_age(&clock, START), 3 * DAY);
	ck_assert_uint_eq(clock_reading_age(&clock, START + 401 * DAY), DAY);
	/* The correction. */
	clock_reading_advance(&clock, START + 3 * DAY, 0);
	clock_reading_advance(&clock, START + 9 * DAY, 6 * DAY);
	ck_assert_uint_eq(clock_reading_age(&clock, START), 7 * DAY);
	ck_assert_uint_eq(clock_reading_age(&clock, START + 401 * DAY), 0);
}
END_TEST

START_TEST(small_steps_never_add_up_to_an_age)
{
	struct clock_reading clock = { START };
	uint64_t times[4 * CLOCK_GAPS_MAX];
	const size_t n = sizeof(times) / sizeof(*times);

	for (size_t i = 0; i < n; i++) {
		times[i] = clock.now;
		clock_reading_advance(&clock, clock.now + 60 + 600 + i * 37 % 11 * 60, 60);
	}
	ck_assert_uint_eq(clock_reading_age(&clock, START), n * 60);
	for (size_t i = 0; i < n; i++)
		ck_assert_uint_le(clock_reading_age(&clock, times[i]), (n - i) * 60);
}
END_TEST

START_TEST(correction_of_a_slow_clock_ages_nothing)
{
	struct clock_reading clock = { START };

	clock_reading_advance(&clock, 100, 0);
	clock_reading_advance(&clock, START + 60, 60);
	ck_assert_uint_eq(clock_reading_age(&clock, 100), 60);
	clock_reading_advance(&clock, START + DAY, DAY - 60);
	ck_assert_uint_eq(clock_reading_age(&clock, START + 60), DAY - 60);
}
END_TEST

START_TEST(only_time_that_no_node_has_measured_stays_a_gap)
{
	const struct clock_reading returned = { START + 10 * DAY, 1, { { START, START + 10 * DAY } } };
	const struct {
		struct clock_reading other;
		uint64_t age;
	} cases[] = {
		{ { 0 }, 0 },
		{ { START + 10 * DAY - 5 }, 10 * DAY },
		{ { START + 4 * DAY }, 4 * DAY },
		{ { START + 10 * DAY, 2, { { START - DAY, START + DAY }, { START + 5 * DAY, START + 7 * DAY } } },
		  7 * DAY },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		struct clock_reading clock = returned;

		clock_reading_merge(&clock, &cases[i].other);
		ck_assert_uint_eq(clock_reading_age(&clock, START), cases[i].age);
	}
}
END_TEST

START_TEST(new_node_adopts_the_gaps_and_closes_none)
{
	struct clock_reading old = { 0 }, joined = { 0 }, blank = { 0 };

	clock_reading_advance(&old, START, 0);
	clock_reading_advance(&old, START + 400 * DAY, DAY);
	clock_reading_advance(&joined, START + 400 * DAY, 0);
	clock_reading_merge(&old, &joined);
	clock_reading_merge(&joined, &old);
	clock_reading_merge(&old, &joined);
	clock_reading_merge(&blank, &joined);
	ck_assert_uint_eq(clock_reading_age(&old, START), DAY);
	ck_assert_uint_eq(clock_reading_age(&joined, START), DAY);
	ck_assert_uint_eq(clock_reading_age(&blank, START), DAY);
}
END_TEST

START_TEST(many_outages_keep_the_longest_gap_and_its_encoding)
{
	struct clock_reading clock = { START }, read;
	struct keel_buffer file = { 0 };

	clock_reading_advance(&clock, START + 400 * DAY, 0);
	for (unsigned i = 0; i < 2 * CLOCK_GAPS_MAX; i++)
		clock_reading_advance(&clock, clock.now + DAY, DAY / 2);
	ck_assert_uint_eq(clock_reading_age(&clock, START), DAY * CLOCK_GAPS_MAX);
	clock_reading_encode(&clock, &file);
	ck_assert(clock_reading_decode(&read, file.data, file.len));
	ck_assert_mem_eq(&read, &clock, sizeof(read));
	for (size_t len = 0; len < file.len; len++)
		ck_assert_int_eq(clock_reading_decode(&read, file.data, len), len > 8 && len % 16 == 8);
	keel_buffer_le64(&file, clock.now);
	keel_buffer_le64(&file, clock.now + DAY);
	ck_assert(!clock_reading_decode(&read, file.data, file.len));
	keel_buffer_free(&file);
}
END_TEST

int main(void)
{
	TCase *tc = tcase_create("clock");

	tcase_add_test(tc, jump_ages_nothing_and_later_terms_run);
	tcase_add_test(tc, small_steps_never_add_up_to_an_age);
	tcase_add_test(tc, correction_of_a_slow_clock_ages_nothing);
	tcase_add_test(tc, only_time_that_no_node_has_measured_stays_a_gap);
	tcase_add_test(tc, new_node_adopts_the_gaps_and_closes_none);
	tcase_add_test(tc, many_outages_keep_the_longest_gap_and_its_encoding);
	return suite_run("node_clock", tc);
}
