// SPDX-License-Identifier: GPL-2.0-or-later
/* The rules for a tiebreaker in the map, the planner and a shard's leader. */
#include <check.h>
#include <stdio.h>
#include <stdlib.h>

#include "porcupined/cluster/placement/absence.h"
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
	static const uint64_t limits[] = { 500000, 1000000, 1100000 };
	struct cluster_backlog_usage usage = { .available = 1 << 30 };

	for (unsigned level = CLUSTER_BACKLOG_OK; level < CLUSTER_BACKLOG_EXHAUSTED; level++) {
		usage.entries = limits[level] - 1;
		ck_assert_uint_eq(cluster_backlog_assess(&usage), level);
		usage.entries++;
		ck_assert_uint_eq(cluster_backlog_assess(&usage), level + 1);
	}
}
END_TEST

/* ---- an absence ---- */

#define GB UINT64_C(1000000000)
#define DAY 86400

/* The guide's site: 2 GB a day, in messages of 75 KB that take four changes each. */
static const struct cluster_growth guide_day = { .seconds = DAY, .changes = 2e9 / 75e3 * 4, .bytes = 2e9 };

/* B has just gone down. The third node has that much free space, and A has 3 GB. */
static struct cluster_absence absence_assess(uint64_t free_bytes, uint64_t journal_size, struct cluster_growth growth)
{
	const struct cluster_absence_facts facts = {
		.applied = { 9, 9, 9 }, .growth = growth, .journal_changes = 500000, .journal_size = journal_size
	};
	struct cluster_sighting sightings[NODES];
	const struct cluster_view view = { .map = &map, .sightings = sightings };
	struct cluster_report reports[NODES];
	struct cluster_row rows[NODES];
	struct cluster_absence absence;

	for (unsigned i = 0; i < NODES; i++) {
		rows[i] = (struct cluster_row){ .group = CLUSTER_FIRST_GROUP, .replica = i + 1, .applied = 9 };
		reports[i] = (struct cluster_report){ .free_bytes = 3 * GB, .count = 1, .rows = &rows[i] };
		sightings[i] = (struct cluster_sighting){ .up = true, .report = &reports[i] };
	}
	rows[A].flags = CLUSTER_ROW_LEADER;
	reports[T].free_bytes = free_bytes;
	ck_assert(!cluster_absence_assess(&absence, &view, &facts));
	sightings[B].up = false;
	ck_assert(cluster_absence_assess(&absence, &view, &facts));
	ck_assert_ptr_eq(absence.node, &map.nodes[B]);
	return absence;
}

static void absence_expect(struct cluster_absence absence, const char *text, const char *remedy)
{
	char summary[CLUSTER_SUMMARY_SIZE];

	cluster_absence_describe(&absence, summary);
	ck_assert_msg(strstr(summary, text), "%s", summary);
	ck_assert_msg(strstr(cluster_absence_remedy(&absence), remedy), "%s", cluster_absence_remedy(&absence));
}

START_TEST(absence_has_the_first_limit_of_the_tiebreaker)
{
	absence_expect(absence_assess(20 * GB, 1, guide_day),
		       "deferred in about 9 days at the recent rate, when the journal of n2 has reached its limit",
		       "does not help");
	absence_expect(absence_assess(GB + 1000000, 1, guide_day),
		       "12 hours at the recent rate, when the journal of n2 has used", "add disk space");
	absence_expect(absence_assess(GB, 1, (struct cluster_growth){ 0 }), "deferred when", "add disk space");
	absence_expect(absence_assess(0, 1, (struct cluster_growth){ 0 }), "deferred because", "add disk space");
}
END_TEST

START_TEST(absence_has_the_longest_journal_of_the_servers)
{
	map.nodes[T].tiebreaker = false;
	absence_expect(absence_assess(100 * GB, 64 * GB, guide_day), "copy of all mail in about 4 days",
		       "does not help");
	absence_expect(absence_assess(100 * GB, 5 * GB, guide_day), "about 2 days", "raise cluster.journal_size");
	absence_expect(absence_assess(GB, 64 * GB, guide_day), "the journal of n0 has used up", "add disk space");
}
END_TEST

START_TEST(rate_follows_the_last_day)
{
	struct cluster_growth growth = guide_day;

	for (unsigned hour = 0; hour < 72; hour++)
		cluster_growth_add(&growth, &(struct cluster_growth){ .seconds = 3600 });
	ck_assert_double_lt(growth.changes / growth.seconds, guide_day.changes / DAY / 10);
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
	tcase_add_test(tc, absence_has_the_first_limit_of_the_tiebreaker);
	tcase_add_test(tc, absence_has_the_longest_journal_of_the_servers);
	tcase_add_test(tc, rate_follows_the_last_day);
	suite_add_tcase(suite, tc);
	runner = srunner_create(suite);
	srunner_run_all(runner, CK_NORMAL);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed ? EXIT_FAILURE : EXIT_SUCCESS;
}
