// SPDX-License-Identifier: GPL-2.0-or-later
/* The choice of segments that keeps a store's dead bytes within a bound. */
#include <check.h>
#include <stdlib.h>
#include <string.h>

#include "porcupined/store/upkeep/compact_plan.h"

#define PERCENT UINT64_C(100000) /* bytes of a segment */
#define SEGMENTS_MAX 40

static const struct compact_goal usual = {
	.start_percent = 15, .end_percent = 10, .room = UINT64_MAX, .step_bytes = UINT64_MAX
};

/* Takes the dead percentage of each segment, and returns the letters of the chosen ones. */
static const char *plan(const unsigned *dead, size_t n, struct compact_goal goal)
{
	static char letters[SEGMENTS_MAX + 1];
	struct candidate rows[SEGMENTS_MAX];

	for (size_t i = 0; i < n; i++) {
		const uint64_t live = (100 - dead[i]) * PERCENT;

		rows[i] = (struct candidate){ .id = 'a' + i, .live = live, .dead = dead[i] * PERCENT, .need = live };
	}
	n = compact_plan(rows, n, &goal);
	for (size_t i = 0; i < n; i++)
		letters[i] = (char)rows[i].id;
	letters[n] = '\0';
	return letters;
}

START_TEST(deadest_first_until_the_end)
{
	ck_assert_str_eq(plan(NULL, 0, usual), "");
	ck_assert_str_eq(plan((const unsigned[]){ 45, 0, 0 }, 3, usual), "");
	ck_assert_str_eq(plan((const unsigned[]){ 46, 0, 0 }, 3, usual), "a");
	ck_assert_str_eq(plan((const unsigned[]){ 12, 30, 5, 40, 14 }, 5, usual), "db");
	ck_assert_str_eq(plan((const unsigned[]){ 30, 30, 30, 30 }, 4, usual), "abc");
	ck_assert_str_eq(plan((const unsigned[]){ 100, 100 }, 2, usual), "ab");
}

START_TEST(a_few_bytes_are_left)
{
	struct candidate row = { .dead = COMPACT_DEAD_MIN - 1 };

	ck_assert_uint_eq(compact_plan(&row, 1, &usual), 0);
	row.dead++;
	ck_assert_uint_eq(compact_plan(&row, 1, &usual), 1);
}

START_TEST(a_step_is_limited)
{
	struct compact_goal goal = usual;

	goal.step_bytes = 61 * PERCENT;
	ck_assert_str_eq(plan((const unsigned[]){ 40, 100, 40, 40, 40 }, 5, goal), "bac");
}

START_TEST(segments_without_room_are_no_reason_to_rewrite_others)
{
	struct candidate rows[] = {
		{ .id = 1, .live = 500 * PERCENT, .dead = 500 * PERCENT, .need = 500 * PERCENT },
		{ .id = 2, .live = 90 * PERCENT, .dead = 10 * PERCENT, .need = 90 * PERCENT },
		{ .id = 3, .live = 70 * PERCENT, .dead = 30 * PERCENT, .need = 70 * PERCENT },
	};
	struct compact_goal goal = usual;

	goal.room = 100 * PERCENT;
	ck_assert_uint_eq(compact_plan(rows, 3, &goal), 1);
	ck_assert_uint_eq(rows[0].id, 3);
}

/* The plan reaches the end, and would not without its last segment. */
START_TEST(random_stores)
{
	unsigned seed = 1, planned = 0;

	for (unsigned round = 0; round < 2000; round++) {
		const size_t n = 1 + (size_t)rand_r(&seed) % SEGMENTS_MAX;
		const uint64_t most = 1 + (uint64_t)rand_r(&seed) % 100;
		struct candidate rows[SEGMENTS_MAX];
		uint64_t live = 0, dead = 0;
		size_t chosen;

		for (size_t i = 0; i < n; i++) {
			rows[i] = (struct candidate){ .id = i };
			rows[i].live = (uint64_t)rand_r(&seed) % 100 * PERCENT;
			rows[i].dead = (uint64_t)rand_r(&seed) % most * PERCENT;
			live += rows[i].live;
			dead += rows[i].dead;
		}
		chosen = compact_plan(rows, n, &usual);
		ck_assert_int_eq(chosen > 0, dead * 100 > (live + dead) * 15);
		for (size_t i = 0; i < chosen; i++) {
			ck_assert_uint_gt(dead * 10, live + dead);
			dead -= rows[i].dead;
		}
		ck_assert_uint_le(dead * 100, (live + dead) * (chosen ? 10 : 15));
		planned += chosen > 0;
	}
	ck_assert_uint_gt(planned, 1000);
}

int main(void)
{
	Suite *suite = suite_create("store plan");
	TCase *cases = tcase_create("plan");
	SRunner *runner;
	int failed;

	tcase_add_test(cases, deadest_first_until_the_end);
	tcase_add_test(cases, a_few_bytes_are_left);
	tcase_add_test(cases, a_step_is_limited);
	tcase_add_test(cases, segments_without_room_are_no_reason_to_rewrite_others);
	tcase_add_test(cases, random_stores);
	suite_add_tcase(suite, cases);
	runner = srunner_create(suite);
	srunner_run_all(runner, CK_ENV);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed != 0;
}
