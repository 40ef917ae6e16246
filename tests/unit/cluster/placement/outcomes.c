// SPDX-License-Identifier: GPL-2.0-or-later
/* When the outcomes of its requests take a node out of service, and for how long. */
#include "porcupined/cluster/placement/outcomes.h"

#include "tests/unit/keel/suite.h"

#define TICK_MS 100

static struct cluster_outcomes outcomes;
static uint64_t now;

static const struct cluster_outcomes_sample idle = { .nodes = 4 };
static const struct cluster_outcomes_sample failing = { .failed = 1, .nodes = 4 };

static void outcomes_init(void)
{
	outcomes = (struct cluster_outcomes){ 0 };
	now = 1000;
}

/* Repeats the sample until the verdict changes. Returns the time that took, or 0 if it has not changed by the limit. */
static unsigned change_await(struct cluster_outcomes_sample sample, unsigned limit_ms)
{
	const bool out = outcomes.out;

	for (unsigned ms = TICK_MS; ms <= limit_ms; ms += TICK_MS) {
		now += TICK_MS;
		cluster_outcomes_update(&outcomes, &sample, now);
		if (outcomes.out != out)
			return ms;
	}
	return 0;
}

START_TEST(each_relapse_doubles_the_time_out)
{
	for (unsigned hold_ms = 5000; hold_ms <= 40000; hold_ms *= 2) {
		ck_assert_uint_gt(change_await(failing, 3000), 0);
		ck_assert_uint_eq(cluster_outcomes_flags(&outcomes), CLUSTER_NODE_FAILING | CLUSTER_NODE_OUT);
		ck_assert_uint_eq(change_await(idle, 400000), hold_ms);
	}
	change_await(failing, 3000);
	ck_assert_uint_eq(change_await(idle, 400000), 60000);
	change_await(idle, 60000);
	change_await(failing, 3000);
	ck_assert_uint_eq(change_await(idle, 400000), 5000);
}

START_TEST(slow_client_is_enough)
{
	for (unsigned i = 0; i < 2; i++)
		ck_assert(!change_await(failing, TICK_MS) && !change_await(idle, 5000));
	ck_assert(change_await(failing, TICK_MS) || change_await(idle, 500));
}

START_TEST(crash_of_a_peer_and_rare_failures_change_nothing)
{
	for (unsigned i = 0; i < 5; i++) {
		ck_assert(!change_await((struct cluster_outcomes_sample){ .failed = 50, .nodes = 4 }, 1000));
		ck_assert(!change_await((struct cluster_outcomes_sample){ .completed = 2, .nodes = 4 }, 2000));
	}
	ck_assert(!change_await((struct cluster_outcomes_sample){ .completed = 20, .failed = 1, .nodes = 4 }, 60000));
}

START_TEST(dead_shard_blames_no_node)
{
	ck_assert(!change_await((struct cluster_outcomes_sample){ .failed = 9, .outage = true, .nodes = 4 }, 60000));
	ck_assert_uint_eq(cluster_outcomes_flags(&outcomes), 0);
}

START_TEST(shared_failure_takes_no_node_out)
{
	ck_assert(change_await((struct cluster_outcomes_sample){ .failed = 1, .nodes = 4, .peers_failing = 1 }, 3000));
	ck_assert(
		change_await((struct cluster_outcomes_sample){ .failed = 1, .nodes = 4, .peers_failing = 2 }, TICK_MS));
	ck_assert(
		!change_await((struct cluster_outcomes_sample){ .failed = 1, .nodes = 4, .peers_failing = 3 }, 60000));
	ck_assert_uint_eq(cluster_outcomes_flags(&outcomes), CLUSTER_NODE_FAILING);
	/* The other nodes recover first. */
	ck_assert(!change_await((struct cluster_outcomes_sample){ .nodes = 4, .peers_failing = 3 }, 1000));
	ck_assert(!change_await(idle, 60000));
}

START_TEST(failing_links_need_no_client)
{
	ck_assert(change_await((struct cluster_outcomes_sample){ .links_fail = true, .outage = true, .nodes = 4 },
			       TICK_MS));
}

int main(void)
{
	TCase *tc = tcase_create("all");

	tcase_add_checked_fixture(tc, outcomes_init, NULL);
	tcase_add_test(tc, each_relapse_doubles_the_time_out);
	tcase_add_test(tc, slow_client_is_enough);
	tcase_add_test(tc, crash_of_a_peer_and_rare_failures_change_nothing);
	tcase_add_test(tc, dead_shard_blames_no_node);
	tcase_add_test(tc, shared_failure_takes_no_node_out);
	tcase_add_test(tc, failing_links_need_no_client);
	return suite_run("outcomes", tc);
}
