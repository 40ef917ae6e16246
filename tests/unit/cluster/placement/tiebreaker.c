// SPDX-License-Identifier: GPL-2.0-or-later
/* The rules for a tiebreaker in the map, the planner and a shard's leader. */
#include <check.h>
#include <stdio.h>
#include <stdlib.h>

#include "porcupined/cluster/placement/plan.h"
#include "porcupined/cluster/placement/tiebreaker.h"
#include "porcupined/cluster/shard/follow.h"
#include "porcupined/cluster/shard/state.h"
#include "porcupined/mail/value/version.h"

enum { A, B, T, NODES };

static struct cluster_map map;
static struct replica_status leader;
static struct shard_node reconciled[NODES];

/* ---- a shard that records its leader's requests ---- */

void shard_status(struct shard *shard, struct replica_status *status)
{
	*status = leader;
}

const char *shard_error(const struct shard *shard)
{
	return NULL;
}

int shard_reconcile(struct shard *shard, const struct shard_node *nodes, unsigned count, uint64_t now)
{
	for (unsigned i = 0; i < count; i++)
		reconciled[nodes[i].id - 1] = nodes[i];
	return 0;
}

int replica_transfer(struct replica *replica, uint64_t id, uint64_t now)
{
	return 0;
}

static void leader_follow(unsigned node, unsigned members, unsigned voters, unsigned fit)
{
	static struct shard shard;

	leader = (struct replica_status){ .id = node + 1, .role = REPLICA_LEADER };
	for (unsigned i = 0; i < NODES; i++) {
		reconciled[i] = (struct shard_node){ 0 };
		if (members >> i & 1)
			leader.configuration.members[leader.configuration.count++] =
				(struct replica_member){ .id = i + 1, .voter = (voters >> i & 1) != 0 };
	}
	ck_assert_int_eq(shard_follow(&shard, &map, map.shards, fit, 0), 0);
}

/* ---- the map ---- */

static struct cluster_node node_build(unsigned at)
{
	struct cluster_node node = {
		.id = at + 1, .version = CLUSTER_VERSION_LATEST, .host = "h", .tiebreaker = at == T
	};

	snprintf(node.name, sizeof(node.name), "n%u", at);
	snprintf(node.address, sizeof(node.address), "n%u:1", at);
	return node;
}

static enum cluster_result node_join(unsigned at)
{
	const struct cluster_command command = { .type = CLUSTER_JOIN, .node = node_build(at) };

	map.tokens[0] = (struct cluster_token){ .expires = 1 };
	map.token_count = 1;
	return cluster_map_apply(&map, at + 1, &command);
}

static void map_init(void)
{
	const struct cluster_node founder = node_build(A);

	ck_assert_int_eq(cluster_map_found(&map, 1, &founder), 0);
	ck_assert_int_eq(node_join(B), CLUSTER_OK);
	ck_assert_int_eq(node_join(T), CLUSTER_UNFINISHED);
	map.finished = CLUSTER_VERSION_LATEST;
	ck_assert_int_eq(node_join(T), CLUSTER_OK);
	for (unsigned i = B; i < NODES; i++)
		map.shards->replicas[map.shards->count++] =
			(struct cluster_replica){ .id = i + 1, .state = CLUSTER_REPLICA_READY };
}

static void map_exit(void)
{
	cluster_map_free(&map);
}

static struct cluster_command plan_make(const unsigned flags[NODES], uint16_t voters)
{
	const struct cluster_policy policy = { .replicas = 3, .shards_per_node = 1, .copies_per_node = 1 };
	struct cluster_sighting sightings[NODES];
	struct cluster_report reports[NODES];
	struct cluster_row rows[NODES];
	struct cluster_command command;

	for (unsigned i = 0; i < NODES; i++) {
		rows[i] = (struct cluster_row){ .group = CLUSTER_FIRST_GROUP,
						.replica = i + 1,
						.flags = flags[i],
						.members = 7,
						.voters = voters };
		reports[i] = (struct cluster_report){ .map_index = map.index, .count = 1, .rows = &rows[i] };
		sightings[i] = (struct cluster_sighting){ .up = true, .report = &reports[i] };
	}
	ck_assert_int_eq(cluster_plan(&map, sightings, &policy, &command), 0);
	return command;
}

/* Whether the planner retires any replica, given the flags of the three rows. */
static bool plan_retires(const unsigned flags[NODES], uint16_t voters)
{
	const struct cluster_command command = plan_make(flags, voters);
	bool retires = false;

	for (unsigned i = 0; i < command.step_count; i++)
		retires |= command.steps[i].type == CLUSTER_STEP_RETIRE;
	return retires;
}

/* Whether the planner gives the tiebreaker a replica of the shard. */
static bool plan_adds_tiebreaker(const unsigned flags[NODES], uint16_t voters)
{
	const struct cluster_command command = plan_make(flags, voters);

	for (unsigned i = 0; i < command.step_count; i++) {
		const struct cluster_step *step = &command.steps[i];

		if (step->type == CLUSTER_STEP_ADD && step->group == CLUSTER_FIRST_GROUP &&
		    step->node == map.nodes[T].id)
			return true;
	}
	return false;
}

START_TEST(planner_adds_it_once_beside_two_stores)
{
	const unsigned leads = CLUSTER_ROW_LEADER | CLUSTER_ROW_SETTLED;
	const uint16_t stores = 1 << A | 1 << B;

	ck_assert(!plan_adds_tiebreaker((unsigned[NODES]){ [A] = leads }, 7));
	map.shards->count = CLUSTER_PAIR;
	ck_assert(plan_adds_tiebreaker((unsigned[NODES]){ [A] = leads }, stores));
	ck_assert(!plan_adds_tiebreaker((unsigned[NODES]){ [A] = leads, [B] = CLUSTER_ROW_DAMAGED }, stores));
	map.nodes[T].leaving = true;
	ck_assert(!plan_adds_tiebreaker((unsigned[NODES]){ [A] = leads }, stores));
}
END_TEST

START_TEST(planner_keeps_the_stores)
{
	const unsigned leads = CLUSTER_ROW_LEADER | CLUSTER_ROW_SETTLED;

	ck_assert(!plan_retires((unsigned[NODES]){ [A] = leads, [B] = CLUSTER_ROW_DAMAGED }, 7));
	map.nodes[A].leaving = true;
	ck_assert(plan_retires((unsigned[NODES]){ [A] = leads }, 7));
	map.shards->replicas[B].state = CLUSTER_REPLICA_JOINING;
	ck_assert(!plan_retires((unsigned[NODES]){ CLUSTER_ROW_DAMAGED, CLUSTER_ROW_EMPTY, leads }, 1 << A | 1 << T));
}
END_TEST

START_TEST(leader_keeps_the_last_store)
{
	map.shards->replicas[A].state = CLUSTER_REPLICA_LEAVING;
	leader_follow(T, 7, 7, 7);
	ck_assert(reconciled[A].leaving);
	leader_follow(T, 7, 1 << A | 1 << T, 7);
	ck_assert(!reconciled[A].leaving);
}
END_TEST

START_TEST(promotion_needs_both_stores)
{
	leader_follow(A, 7, 1 << A | 1 << B, 7);
	ck_assert(reconciled[T].up);
	leader_follow(A, 7, 1 << A, 7);
	ck_assert(!reconciled[T].up);
	leader_follow(A, 7, 1 << A | 1 << B, 1 << A | 1 << T);
	ck_assert(!reconciled[T].up);
}
END_TEST

START_TEST(shard_does_not_split)
{
	const struct cluster_step split = { .type = CLUSTER_STEP_SPLIT, .group = CLUSTER_FIRST_GROUP, .bucket = 1 };

	ck_assert_int_eq(cluster_map_step(&map, map.index + 1, &split), CLUSTER_BAD_STEP);
}
END_TEST

START_TEST(entries_are_limited)
{
	static const uint64_t limits[] = { 200000, 400000, 500000 };
	struct cluster_backlog_usage usage = { .available = 1 << 30 };

	for (unsigned level = CLUSTER_BACKLOG_OK; level < CLUSTER_BACKLOG_EXHAUSTED; level++) {
		usage.entries = limits[level] - 1;
		ck_assert_uint_eq(cluster_backlog_assess(&usage), level);
		usage.entries++;
		ck_assert_uint_eq(cluster_backlog_assess(&usage), level + 1);
	}
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("cluster_tiebreaker");
	TCase *tc = tcase_create("tiebreaker");
	SRunner *runner;
	int failed;

	tcase_set_timeout(tc, 120);
	tcase_add_checked_fixture(tc, map_init, map_exit);
	tcase_add_test(tc, planner_adds_it_once_beside_two_stores);
	tcase_add_test(tc, planner_keeps_the_stores);
	tcase_add_test(tc, leader_keeps_the_last_store);
	tcase_add_test(tc, promotion_needs_both_stores);
	tcase_add_test(tc, shard_does_not_split);
	tcase_add_test(tc, entries_are_limited);
	suite_add_tcase(suite, tc);
	runner = srunner_create(suite);
	srunner_run_all(runner, CK_NORMAL);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed ? EXIT_FAILURE : EXIT_SUCCESS;
}
