// SPDX-License-Identifier: GPL-2.0-or-later
/* The choice of a body's holder. */
#include <check.h>
#include <errno.h>
#include <stdlib.h>

#include "porcupined/cluster/placement/spread.h"
#include "tests/sim/cluster/model.h"

#define MIB (1ull << 20)

START_TEST(spread_has_distinct_buckets)
{
	for (uint16_t home = 0; home < CLUSTER_BUCKETS; home += 13) {
		unsigned sixteenths = 0, quarters = 0;

		for (unsigned i = 0; i < CLUSTER_SPREAD_MAX; i++) {
			sixteenths |= 1u << (cluster_spread_bucket(home, i) >> 8);
			quarters |= (unsigned)(i < 4) << (cluster_spread_bucket(home, i) >> 10);
		}
		ck_assert(cluster_spread_bucket(home, 0) == home && sixteenths == 0xffff && quarters == 0xf);
	}
}
END_TEST

START_TEST(holder_avoids_busy_and_full_nodes)
{
	struct model *model = model_alloc(4, 0);
	struct cluster_report *reports[4];
	unsigned chosen[4] = { 0 };

	model->policy = (struct cluster_policy){ 1, 1, 1, 0 };
	model_settle(model, 100);
	for (unsigned i = 0; i < 4; i++)
		for (unsigned k = 0; k < 4; k++)
			if (cluster_shard_find_node(&model->map.shards[i], model->nodes[k].id))
				reports[i] = &model->nodes[k].report;
#define CHOOSE(spread, size, random) cluster_holder_choose(&model->map, model->sightings, 7, spread, size, random)
	reports[0]->busy = 500;
	ck_assert_int_eq(CHOOSE(4, MIB, 0), 7);
	reports[0]->busy = 900;
	reports[1]->delay_us = 400000;
	reports[2]->busy = 600;
	ck_assert_int_eq(CHOOSE(1, MIB, 0), 7);
	ck_assert_int_eq(CHOOSE(4, 1000, 0), 7);
	for (uint32_t random = 0; random < 1200; random++)
		chosen[CHOOSE(4, MIB, random) >> 10]++;
	ck_assert(!chosen[0] && !chosen[1] && chosen[2] == 300 && chosen[3] == 900);
	reports[0]->flags = reports[3]->flags = CLUSTER_NODE_FULL;
	reports[2]->free_bytes = MIB - 1;
	ck_assert_int_eq(CHOOSE(4, MIB, 5) >> 10, 1);
	reports[1]->flags = CLUSTER_NODE_FULL;
	ck_assert_int_eq(CHOOSE(4, MIB, 5), -ENOSPC);
	ck_assert_int_eq(CHOOSE(4, 1000, 5) >> 10, 2);
	model_free(model);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("cluster_spread");
	TCase *tc = tcase_create("spread");
	SRunner *runner;
	int failed;

	tcase_set_timeout(tc, 120);
	tcase_add_test(tc, spread_has_distinct_buckets);
	tcase_add_test(tc, holder_avoids_busy_and_full_nodes);
	suite_add_tcase(suite, tc);
	runner = srunner_create(suite);
	srunner_run_all(runner, CK_NORMAL);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed ? EXIT_FAILURE : EXIT_SUCCESS;
}
