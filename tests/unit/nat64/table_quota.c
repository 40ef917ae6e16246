// SPDX-License-Identifier: GPL-2.0-or-later
/* Elastic and strict subscriber quotas. world_6() also checks that a dry run predicts every verdict. */
#include <check.h>
#include <stdlib.h>

#include "tests/unit/nat64/world.h"

static struct world world;

/* 64 blocks of 16 ports with mark 0, and many more with mark 1, which must not count. */
static void quota_world_create(unsigned int max_sessions)
{
	static const struct nat64_pool_line lines[] = { { POOL, 1, 1024, 2047, 0 }, { POOL + 1, 8, 1024, 65535, 1 } };

	ck_assert_int_eq(nat64_table_module_init(), 0);
	world_defaults(&world);
	world.shape.block_size = 16;
	world.shape.max_sessions = max_sessions;
	world.policy.max_blocks = 4;
	world.policy.max_per_subscriber = 40;
	world.policy.elastic_blocks = 1;
	world.policy.elastic_sessions = 1;
	ck_assert_int_eq(world_create(&world, lines, 2), 0);
}

static void quota_world_destroy(void)
{
	world_destroy(&world);
	nat64_table_module_exit();
}

static enum nat64_verdict quota_open(unsigned int subscriber, unsigned int port)
{
	/* Many hosts, so that none reaches its own share of the subscriber's ports. */
	const struct ends ends = { subscriber, port, 0x08080808, (unsigned short)port, 53 };
	struct mapped mapped;

	return world_6(&world, &ends, UDP, 0, &mapped);
}

/* Opens flows until one is refused for this reason. Returns their number. */
static unsigned int quota_fill(unsigned int subscriber, enum nat64_verdict reason)
{
	enum nat64_verdict verdict;
	unsigned int count = 0;

	while ((verdict = quota_open(subscriber, 1 + count)) == NAT64_OK)
		count++;
	ck_assert_int_eq(verdict, reason);
	return count;
}

START_TEST(elastic_blocks_leave_an_eighth_to_others)
{
	quota_world_create(4096);
	ck_assert_uint_eq(quota_fill(1, NAT64_SUBSCRIBER_PORTS), 896);
	ck_assert_uint_eq(quota_fill(2, NAT64_SUBSCRIBER_PORTS), 64);
	ck_assert_uint_eq(quota_fill(3, NAT64_SUBSCRIBER_PORTS), 64);
	ck_assert_uint_eq(quota_fill(4, NAT64_POOL_EXHAUSTED), 0);
	world_pass(&world, 400);
	world_pass(&world, 400);
	ck_assert_uint_eq(world_counts(&world).blocks, 0);
	ck_assert_uint_eq(quota_fill(4, NAT64_SUBSCRIBER_PORTS), 896);
	quota_world_destroy();
}
END_TEST

START_TEST(elastic_sessions_leave_an_eighth_to_others)
{
	quota_world_create(_i ? 4096 : 512);
	if (_i)
		world.share_max = 512;
	ck_assert_uint_eq(quota_fill(1, NAT64_SUBSCRIBER_SESSIONS), 448);
	ck_assert_uint_eq(quota_fill(2, NAT64_SUBSCRIBER_SESSIONS), 40);
	ck_assert_uint_eq(quota_fill(3, NAT64_SESSION_LIMIT), 24);
	quota_world_destroy();
}
END_TEST

START_TEST(strict_quotas_always_apply)
{
	quota_world_create(4096);
	world.policy.elastic_blocks = 0;
	ck_assert_uint_eq(quota_fill(1, NAT64_SUBSCRIBER_PORTS), 64);
	world.policy.elastic_sessions = 0;
	ck_assert_uint_eq(quota_fill(2, NAT64_SUBSCRIBER_SESSIONS), 40);
	quota_world_destroy();
}
END_TEST

START_TEST(free_ports_of_old_blocks_are_used_first)
{
	quota_world_create(4096);
	for (unsigned int port = 1; port <= 640; port++)
		ck_assert_int_eq(quota_open(1, port), NAT64_OK);
	/* Every second flow stays active, so each of the 40 blocks keeps 8 ports and frees 8. */
	for (int round = 0; round < 4; round++) {
		world_pass(&world, 200);
		for (unsigned int port = 1; port <= 640; port += 2)
			ck_assert_int_eq(quota_open(1, port), NAT64_OK);
	}
	for (unsigned int port = 1001; port <= 1320; port++)
		ck_assert_int_eq(quota_open(1, port), NAT64_OK);
	ck_assert_uint_eq(world_counts(&world).blocks, 40);
	ck_assert_uint_eq(world_counts(&world).bibs, 640);
	quota_world_destroy();
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("nat64_table_quota");
	TCase *cases = tcase_create("all");
	SRunner *runner;
	int failed;

	tcase_set_timeout(cases, 120);
	tcase_add_test(cases, elastic_blocks_leave_an_eighth_to_others);
	tcase_add_loop_test(cases, elastic_sessions_leave_an_eighth_to_others, 0, 2);
	tcase_add_test(cases, strict_quotas_always_apply);
	tcase_add_test(cases, free_ports_of_old_blocks_are_used_first);
	suite_add_tcase(suite, cases);
	runner = srunner_create(suite);
	srunner_run_all(runner, CK_NORMAL);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed ? EXIT_FAILURE : EXIT_SUCCESS;
}
