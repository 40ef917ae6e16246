// SPDX-License-Identifier: GPL-2.0-or-later
/* What the map remembers of the site's redundancy, and when the site counts as less safe. */
#include <check.h>
#include <stdlib.h>

#include "porcupined/cluster/placement/safety.h"

#define NODES_MAX 6

static struct cluster_node nodes[NODES_MAX];
static struct cluster_shard shards[2];
static struct cluster_map map = { .index = 100, .placed = true, .nodes = nodes, .shards = shards };

/*
 * A letter for each node. With a ready replica: S server, T tiebreaker, L leaving, G leaving tiebreaker, D draining,
 * R replaced. With a joining replica: j server, t tiebreaker. Without one: s server, d draining, r replaced.
 */
static void members_set(const char *members)
{
	map.node_count = (unsigned)strlen(members);
	map.shard_count = 1;
	shards->count = 0;
	for (unsigned i = 0; i < map.node_count; i++) {
		const char kind = members[i];
		const struct cluster_replica replica = { .id = i + 1,
							 .state = strchr("jt", kind) ? CLUSTER_REPLICA_JOINING
										     : CLUSTER_REPLICA_READY };

		nodes[i] = (struct cluster_node){ .id = i + 1,
						  .tiebreaker = strchr("TGt", kind) != NULL,
						  .leaving = strchr("LG", kind) != NULL,
						  .draining = strchr("Dd", kind) != NULL,
						  .replaced = strchr("Rr", kind) != NULL };
		if (!strchr("sdr", kind))
			shards->replicas[shards->count++] = replica;
	}
}

static void command_apply(const struct cluster_command *command)
{
	ck_assert_int_eq(cluster_map_apply(&map, map.index + 1, command), CLUSTER_OK);
}

static bool is_reduced_after(const char *members, unsigned replicas)
{
	struct cluster_command command;

	members_set(members);
	if (cluster_safety_remember(&map, replicas, &command))
		command_apply(&command);
	ck_assert(!cluster_safety_remember(&map, replicas, &command));
	return cluster_safety_assess(&map, replicas).is_reduced;
}

/* Each history ends with its verdict, and no earlier state of it is a loss. */
static const struct {
	const char *states[5];
	bool is_reduced;
} histories[] = {
	{ { "SS", "S" }, true },                     /* a takeover */
	{ { "SSS", "SSL" }, true },                  /* a removal */
	{ { "SST", "SS" }, true },                   /* of the tiebreaker */
	{ { "SST", "ST" }, true },                   /* of a server beside it */
	{ { "SST", "SSTj", "SSGS", "SS" }, true },   /* new hardware */
	{ { "SSSs", "SSSd", "SSd" }, true },         /* a drained node takes no replica */
	{ { "SSSs", "SSDs", "SSD" }, false },        /* a draining one keeps its last */
	{ { "SSSs", "SSLs", "SSj", "SSS" }, false }, /* a spare node takes over */
	{ { "SSSs", "SSSS", "SSS" }, false },        /* a move */
	{ { "SSS", "SSR", "SSr" }, false },          /* a long absence */
	{ { "SS", "SSj", "SS" }, false },            /* a join that is given up */
	{ { "SS", "SSt", "SS" }, false },
	{ { "SST", "SSTS", "SST" }, false }, /* a dead server is replaced before it is removed */
};

START_TEST(histories_have_their_verdicts)
{
	bool is_reduced = false;

	for (const char *const *state = histories[_i].states; *state; state++) {
		ck_assert_msg(!is_reduced, "a loss before %s", *state);
		is_reduced = is_reduced_after(*state, 3);
	}
	ck_assert_int_eq(is_reduced, histories[_i].is_reduced);
}
END_TEST

START_TEST(a_tiebreaker_stands_in_for_the_third_copy)
{
	ck_assert(!is_reduced_after("SSS", 3));
	ck_assert(is_reduced_after("SS", 3));
	ck_assert(!is_reduced_after("SST", 3));
	ck_assert(is_reduced_after("SSG", 3));
}
END_TEST

START_TEST(fewer_replicas_are_a_loss)
{
	ck_assert(!is_reduced_after("SSSSS", 5));
	ck_assert_uint_eq(cluster_safety_assess(&map, 5).remembered.survives, 2);
	ck_assert(is_reduced_after("SSSSS", 4));
}
END_TEST

START_TEST(the_weakest_shard_counts)
{
	members_set("SSj");
	shards[1] = shards[0];
	members_set("SSS");
	map.shard_count = 2;
	ck_assert_uint_eq(cluster_safety_assess(&map, 3).remembered.copies, 2);
}
END_TEST

START_TEST(an_acceptance_hides_no_later_loss)
{
	struct cluster_command command;

	ck_assert(!is_reduced_after("SSS", 3));
	ck_assert(!cluster_safety_accept(&map, 3, &command));
	ck_assert(is_reduced_after("SSL", 3));
	ck_assert(cluster_safety_accept(&map, 3, &command));
	command_apply(&command);
	ck_assert(!is_reduced_after("SSL", 3));
	ck_assert(is_reduced_after("S", 3));
	command_apply(&command);
	ck_assert(is_reduced_after("S", 3));
}
END_TEST

START_TEST(the_leader_undoes_no_acceptance)
{
	struct cluster_command leaders;

	members_set("SSS");
	ck_assert(cluster_safety_remember(&map, 3, &leaders));
	map.index++;
	ck_assert_int_eq(cluster_map_apply(&map, map.index + 1, &leaders), CLUSTER_OUTDATED);
}
END_TEST

START_TEST(a_name_identifies_only_a_node_without_an_id)
{
	members_set("S");
	nodes[0] = (struct cluster_node){ .id = 1, .name = "mail1", .host = "renamed" };
	ck_assert(cluster_safety_has_node(&map, 1, "other"));
	ck_assert(!cluster_safety_has_node(&map, 2, "mail1"));
	ck_assert(cluster_safety_has_node(&map, 0, "mail1"));
	ck_assert(cluster_safety_has_node(&map, 0, "renamed"));
	ck_assert(!cluster_safety_has_node(&map, 0, "other"));
}
END_TEST

static void records_free(void)
{
	cluster_records_free(&map.records);
}

int main(void)
{
	Suite *suite = suite_create("cluster_safety");
	TCase *tc = tcase_create("safety");
	SRunner *runner;
	int failed;

	tcase_set_timeout(tc, 120);
	tcase_add_checked_fixture(tc, NULL, records_free);
	tcase_add_loop_test(tc, histories_have_their_verdicts, 0, sizeof(histories) / sizeof(*histories));
	tcase_add_test(tc, a_tiebreaker_stands_in_for_the_third_copy);
	tcase_add_test(tc, fewer_replicas_are_a_loss);
	tcase_add_test(tc, the_weakest_shard_counts);
	tcase_add_test(tc, an_acceptance_hides_no_later_loss);
	tcase_add_test(tc, the_leader_undoes_no_acceptance);
	tcase_add_test(tc, a_name_identifies_only_a_node_without_an_id);
	suite_add_tcase(suite, tc);
	runner = srunner_create(suite);
	srunner_run_all(runner, CK_NORMAL);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed ? EXIT_FAILURE : EXIT_SUCCESS;
}
