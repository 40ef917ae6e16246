// SPDX-License-Identifier: GPL-2.0-or-later
/* Which loads make the planner split a shard. */
#include <check.h>
#include <stdlib.h>

#include "tests/sim/cluster/model.h"

/* Commands a second: of one account, and of each of 64 buckets around it. */
static const struct {
	uint32_t one, each;
	bool splits;
} loads[] = {
	{ .one = 8000, .each = 0, .splits = false },
	{ .one = 8000, .each = 16, .splits = false },
	{ .one = 4000, .each = 64, .splits = true },
};

START_TEST(only_a_divisible_load_splits_a_shard)
{
	struct model *model = model_alloc(8, 0);
	unsigned before;

	model_settle(model, 200);
	before = model->map.shard_count;
	for (unsigned i = 0; i < 64; i++)
		model->rates[i] = loads[_i].each;
	model->rates[5] = loads[_i].one;
	model_run(model, 100);
	ck_assert_int_eq(model->map.shard_count > before, loads[_i].splits);
	model_free(model);
}
END_TEST

START_TEST(a_small_rest_is_not_worth_a_split)
{
	ck_assert(cluster_rate_is_indivisible(30, 15));
	ck_assert(!cluster_rate_is_indivisible(30, 25));
	ck_assert(!cluster_rate_is_indivisible(5, 0));
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("cluster_load");
	TCase *tc = tcase_create("load");
	SRunner *runner = srunner_create(suite);
	int failed;

	tcase_set_timeout(tc, 120);
	tcase_add_loop_test(tc, only_a_divisible_load_splits_a_shard, 0, sizeof(loads) / sizeof(*loads));
	tcase_add_test(tc, a_small_rest_is_not_worth_a_split);
	suite_add_tcase(suite, tc);
	srunner_run_all(runner, CK_NORMAL);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed ? EXIT_FAILURE : EXIT_SUCCESS;
}
