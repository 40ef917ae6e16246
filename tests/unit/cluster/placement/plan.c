// SPDX-License-Identifier: GPL-2.0-or-later
/* The planner against a model of the cluster. */
#include <check.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "porcupined/cluster/placement/health.h"
#include "tests/sim/random.h"
#include "tests/sim/cluster/model.h"

#define MIB (1ull << 20)

static struct model *model_settled(unsigned nodes, unsigned zones)
{
	struct model *model = model_alloc(nodes, zones);

	model_settle(model, 200);
	return model;
}

static unsigned changes_count(const struct model *model)
{
	return model->steps[CLUSTER_STEP_ADD] + model->steps[CLUSTER_STEP_RETIRE] + model->steps[CLUSTER_STEP_LEAD] +
	       model->steps[CLUSTER_STEP_SPLIT];
}

static void assert_still(struct model *model)
{
	const unsigned before = changes_count(model);

	model_run(model, 60);
	ck_assert_uint_eq(changes_count(model), before);
}

/* The nodes from 'first' on have equal shares. */
static void assert_even(const struct model *model, unsigned first)
{
	const unsigned nodes = model->node_count - first, shards = model->map.shard_count;

	for (unsigned i = 0; i < shards; i++)
		ck_assert_uint_eq(model->map.shards[i].count, model->policy.replicas);
	for (unsigned i = first; i < model->node_count; i++) {
		ck_assert_uint_ge(model_count_replicas(model, i), shards * model->policy.replicas / nodes);
		ck_assert_uint_le(model_count_replicas(model, i),
				  (shards * model->policy.replicas + nodes - 1) / nodes);
		ck_assert_uint_le(model_count_leaders(model, i), shards / nodes + 2);
	}
}

static unsigned busy_max(const struct model *model)
{
	unsigned most = 0;

	for (unsigned i = 0; i < model->node_count; i++)
		most = model->nodes[i].report.busy > most ? model->nodes[i].report.busy : most;
	return most;
}

START_TEST(new_cluster_balances)
{
	struct model *model = model_alloc(_i, 0);

	ck_assert_uint_le(model_settle(model, 200), _i <= 5 ? 45 : 90);
	ck_assert_uint_eq(model->map.shard_count, _i <= 3 ? 1 : 8 * _i);
	ck_assert_uint_eq(model->map.root.count, _i < 5 ? _i : 5);
	for (unsigned i = 0; _i > 3 && i < model->map.shard_count; i++)
		ck_assert_uint_lt(model->map.shards[i].last - model->map.shards[i].first,
				  2 * CLUSTER_BUCKETS / (8 * _i));
	if (_i >= 3)
		assert_even(model, 0);
	assert_still(model);
	model_free(model);
}
END_TEST

START_TEST(joiner_takes_its_share_and_no_more)
{
	struct model *model = model_settled(5, 0);
	const unsigned before = model->steps[CLUSTER_STEP_ADD];

	model_join(model, "");
	model->sightings[5] = (struct cluster_sighting){ .report = &model->nodes[5].report };
	ck_assert(!cluster_plan_is_balanced(&model->map, model->sightings, &model->policy));
	model_settle(model, 60);
	assert_even(model, 0);
	ck_assert_uint_le(model->steps[CLUSTER_STEP_ADD] - before, 24 + 6);
	model_free(model);
}
END_TEST

START_TEST(fourth_node_gets_every_copy_after_the_splits)
{
	struct model *model = model_settled(3, 0);
	const unsigned before = model->steps[CLUSTER_STEP_ADD] + 1; /* with its voter of the root group */

	model_join(model, "");
	for (unsigned round = 0; round < 200 && model->map.shard_count < 32; round++) {
		ck_assert_uint_eq(model_count_replicas(model, 3), 0);
		model_run(model, 1);
	}
	model_settle(model, 200);
	assert_even(model, 0);
	ck_assert_uint_eq(model->steps[CLUSTER_STEP_ADD] - before, model_count_replicas(model, 3));
	model_free(model);
}
END_TEST

/* Under pressure every shard is hot, too. */
START_TEST(splits_wait_for_the_moves_of_many_joiners)
{
	struct model *model = model_settled(3, 0);

	model_load(model, MIB, (uint32_t)_i);
	while (model->node_count < 40)
		model_join(model, "");
	for (unsigned round = 0; round < 100; round++) {
		model_run(model, 1);
		for (unsigned i = 0; i < 3; i++)
			ck_assert_uint_le(model_count_replicas(model, i), 3 * 24);
	}
	ck_assert_uint_gt(model->map.shard_count, 3 * 24);
	model_free(model);
}
END_TEST

START_TEST(growth_is_no_fault_at_first)
{
	struct model *model = model_settled(6, 0);
	struct cluster_view view = { &model->map, model->sightings, 3 };
	struct cluster_node_health nodes[7];
	struct cluster_shard_health shard;
	struct cluster_health health;

	if (_i) {
		model_join(model, "");
		model_report(model);
		model->nodes[6].report.map_index = 0;
		model->sightings[6].up = false;
		model->nodes[0].report.unreachable = model->nodes[6].id;
	} else {
		model->map.shards[1].group = model->map.next_group; /* which no node has reported */
	}
	cluster_health_assess(&health, nodes, &view);
	ck_assert_int_eq(health.state, CLUSTER_DEGRADED);
	view.splitting = !_i;
	view.newcomer = _i ? model->nodes[6].id : 0;
	cluster_health_assess(&health, nodes, &view);
	ck_assert_msg(health.state == CLUSTER_HEALTHY && health.survives == 1, "%s", health.summary);
	cluster_shard_assess(&shard, &view, &model->map.shards[1], 3);
	ck_assert_int_eq(shard.state, CLUSTER_HEALTHY); /* the status lists it beside that summary */
	model->sightings[2].up = false;
	cluster_health_assess(&health, nodes, &view);
	ck_assert_int_eq(health.state, CLUSTER_DEGRADED);
	model_free(model);
}
END_TEST

START_TEST(map_of_encoding_1_gets_placed)
{
	struct model *model = model_alloc(1, 0);

	model->map.placed = false;
	for (unsigned i = 1; i < 5; i++)
		model_join(model, "");
	ck_assert_uint_eq(model->map.shards[0].count, 5);
	model_settle(model, 200);
	ck_assert(model->map.placed);
	assert_even(model, 0);
	model_free(model);
}
END_TEST

START_TEST(silent_node_is_replaced_and_returns)
{
	struct model *model = model_alloc(8, 0);

	model->policy.replicas = _i;
	model_settle(model, 200);
	model->steps[CLUSTER_STEP_ADD] = 0;
	model->nodes[0].down = true;
	model_run(model, 9);
	ck_assert_uint_eq(model->steps[CLUSTER_STEP_ADD], 0);
	ck_assert_uint_eq(model_count_leaders(model, 0), 0);
	model_run(model, 1);
	ck_assert(model->map.nodes[0].replaced);
	ck_assert_uint_ge(model->steps[CLUSTER_STEP_ADD], 20);
	model_settle(model, 40);
	ck_assert_uint_eq(model_count_replicas(model, 0), 0);
	ck_assert_ptr_null(cluster_shard_find_node(&model->map.root, model->nodes[0].id));
	ck_assert_uint_eq(model->map.root.count, 5);
	assert_even(model, 1);
	model->nodes[0].down = false;
	model_settle(model, 80);
	assert_even(model, 0);
	model_free(model);
}
END_TEST

START_TEST(joiner_takes_the_place_of_a_dead_node)
{
	struct model *model = model_settled(_i, 0);

	model->policy.replace_after_ms = 600000;
	model->nodes[1].down = true;
	model_run(model, 40);
	ck_assert(!model->map.nodes[1].replaced);
	model_join(model, "");
	model_settle(model, 80);
	ck_assert(model->map.nodes[1].replaced);
	ck_assert_uint_eq(model_count_replicas(model, 1), 0);
	ck_assert_uint_gt(model_count_replicas(model, _i), 0);
	model_free(model);
}
END_TEST

START_TEST(joiner_leaves_a_restarting_node_its_place)
{
	struct model *model = model_settled(3, 0);

	model->policy.replace_after_ms = 600000;
	model->nodes[1].down = true;
	model_join(model, "");
	model_run(model, 15);
	ck_assert_uint_eq(model->steps[CLUSTER_STEP_REPLACE], 0);
	model_free(model);
}
END_TEST

START_TEST(replicas_stay_without_a_destination)
{
	struct model *model = model_settled(3, 0);

	model->nodes[1].down = true;
	model_edit(model, CLUSTER_DRAIN, 2, true);
	model_run(model, 40);
	ck_assert(model->map.nodes[1].replaced);
	ck_assert_uint_eq(model->steps[CLUSTER_STEP_RETIRE], 0);
	ck_assert(cluster_plan_is_balanced(&model->map, model->sightings, &model->policy));
	model_free(model);
}
END_TEST

START_TEST(silent_majority_changes_nothing)
{
	struct model *model = model_settled(12, 0);
	const unsigned before = model->steps[CLUSTER_STEP_ADD] + model->steps[CLUSTER_STEP_RETIRE];

	for (unsigned i = 5; i < 12; i++)
		model->nodes[i].down = true;
	model_run(model, 60);
	ck_assert_uint_eq(model->steps[CLUSTER_STEP_REPLACE], 0);
	ck_assert_uint_eq(model->steps[CLUSTER_STEP_ADD] + model->steps[CLUSTER_STEP_RETIRE], before);
	model_free(model);
}
END_TEST

START_TEST(drain_empties_and_cancel_refills)
{
	struct model *model = model_settled(4, 0);

	model_edit(model, CLUSTER_DRAIN, 0, true);
	model_settle(model, 40);
	ck_assert_uint_eq(model_count_replicas(model, 0), 0);
	ck_assert_uint_eq(model->map.root.count, 3);
	assert_even(model, 1);
	model_edit(model, CLUSTER_DRAIN, 0, false);
	model_settle(model, 60);
	assert_even(model, 0);
	ck_assert_uint_eq(model->map.root.count, 4);
	model_free(model);
}
END_TEST

START_TEST(nodes_leave_down_to_one)
{
	struct model *model = model_settled(6, 0);

	for (unsigned i = 0; i < 5; i++) {
		model->nodes[i].down = _i && i < 4;
		model_edit(model, CLUSTER_LEAVE, i, false);
		model_settle(model, 80);
		ck_assert_uint_eq(model->map.node_count, 5 - i);
		ck_assert_uint_eq(model->map.shards[0].count, i < 3 ? 3 : 5 - i);
	}
	model_free(model);
}
END_TEST

START_TEST(damaged_replica_is_rebuilt)
{
	struct model *model = model_settled(_i, 0);
	struct model_group *group = &model->groups[CLUSTER_FIRST_GROUP];
	const uint64_t id = group->leader;

	for (unsigned i = 0; i < group->count; i++)
		group->members[i].damaged = group->members[i].id == id;
	model_settle(model, 40);
	ck_assert_uint_eq(group->count, _i < 3 ? _i : 3);
	for (unsigned i = 0; i < group->count; i++)
		ck_assert(group->members[i].damaged == (_i == 1) && group->members[i].voter);
	model_free(model);
}
END_TEST

START_TEST(damaged_replica_stays_beside_a_silent_one)
{
	struct model *model = model_settled(3, 0);

	model->groups[CLUSTER_FIRST_GROUP].members[0].damaged = true;
	model->nodes[2].down = true;
	model_run(model, 40);
	ck_assert_uint_eq(model->steps[CLUSTER_STEP_RETIRE], 0);
	model_free(model);
}
END_TEST

START_TEST(outdated_report_completes_no_move)
{
	struct model *model = model_settled(4, 0);

	model_edit(model, CLUSTER_DRAIN, 0, true);
	for (unsigned round = 0; round < 20; round++) {
		model_run(model, 1);
		model_report(model);
		model->map.index++;
		ck_assert_int_eq(cluster_plan(&model->map, model->sightings, &model->policy, &model->command), 0);
		for (unsigned i = 0; i < model->command.step_count; i++)
			ck_assert(model->command.steps[i].type == CLUSTER_STEP_ADD ||
				  model->command.steps[i].type == CLUSTER_STEP_LEAD);
	}
	model_free(model);
}
END_TEST

static void assert_zones(const struct model *model, unsigned most)
{
	for (unsigned i = 0; i < model->map.shard_count; i++) {
		unsigned count[10] = { 0 };

		for (unsigned k = 0; k < model->map.shards[i].count; k++) {
			const uint64_t id = cluster_replica_node(model->map.shards[i].replicas[k].id);

			ck_assert_uint_le(++count[cluster_map_find(&model->map, id)->zone[1] - '0'], most);
		}
	}
}

START_TEST(replicas_avoid_one_zone)
{
	struct model *model = model_settled(6, 2);

	assert_zones(model, 2);
	assert_even(model, 0);
	model_join(model, "z2");
	model_join(model, "Z2");
	model_settle(model, 200);
	assert_zones(model, 1);
	model->nodes[0].down = true;
	for (unsigned round = 0; round < 40; round++)
		model_run(model, 1);
	ck_assert_uint_eq(model_count_replicas(model, 0), 0);
	assert_zones(model, 1);
	assert_still(model);
	model_free(model);
}
END_TEST

START_TEST(small_disk_sheds_replicas)
{
	struct model *model = model_settled(6, 0);

	model_load(model, 10 * MIB, 0);
	model->nodes[0].capacity = 8000 * MIB;
	model->noise = 2;
	model_run(model, 150);
	ck_assert_uint_gt(model->nodes[0].report.free_bytes, 500 * MIB);
	ck_assert_uint_ge(model_count_replicas(model, 0), 4);
	assert_still(model);
	model_free(model);
}
END_TEST

/* Four nodes are nearly full. One gives a large shard to a new node, and has that space only afterwards. */
START_TEST(space_of_a_leaving_replica_is_not_given_away)
{
	struct model *model = model_settled(4, 0);
	const struct cluster_shard *shard = model->map.shards;

	model->policy.copies_per_node = 1;
	model->policy.shards_per_node = 0;
	model_load(model, MIB, 0);
	model->bytes[shard->first] = 10000 * MIB;
	model_report(model);
	for (unsigned i = 0; i < 4; i++)
		model->nodes[i].capacity -= model->nodes[i].report.free_bytes - MIB;
	model_join(model, "");
	for (unsigned round = 0; round < 20; round++) {
		unsigned before[4];

		for (unsigned i = 0; i < 4; i++)
			before[i] = model_count_replicas(model, i);
		model_run(model, 1);
		for (unsigned i = 0; i < 4; i++)
			if (model->nodes[i].report.free_bytes <= MIB)
				ck_assert_uint_le(model_count_replicas(model, i), before[i]);
	}
	ck_assert_uint_gt(model_count_replicas(model, 4), 0);
	model_free(model);
}
END_TEST

START_TEST(bytes_are_balanced)
{
	struct model *model = model_settled(8, 0);
	uint64_t least = UINT64_MAX, most = 0;

	model_load(model, 10 * MIB, 0);
	for (unsigned i = 0; i < model->map.shard_count; i++)
		if (cluster_shard_find_node(&model->map.shards[i], model->nodes[0].id))
			model->bytes[model->map.shards[i].first] = 2000 * MIB;
	model_settle(model, 100);
	for (unsigned i = 0; i < 8; i++) {
		const uint64_t bytes = model->nodes[i].capacity - model->nodes[i].report.free_bytes;

		least = bytes < least ? bytes : least;
		most = bytes > most ? bytes : most;
	}
	ck_assert_uint_lt(most, least + least / 3);
	model->noise = 2;
	model_run(model, 60);
	assert_still(model);
	model_free(model);
}
END_TEST

START_TEST(slow_node_loses_work)
{
	struct model *model = model_settled(8, 0);

	model_load(model, MIB, 2);
	model->nodes[0].cost *= 4;
	model->noise = 2;
	model_run(model, 300);
	ck_assert_uint_le(model_count_replicas(model, 0), 9);
	ck_assert_uint_ge(model_count_replicas(model, 0), 3);
	ck_assert_uint_le(busy_max(model), 860); /* 791 is ideal */
	assert_still(model);
	model_free(model);
}
END_TEST

START_TEST(slow_disk_loses_work)
{
	struct model *model = model_settled(8, 0);

	model->nodes[0].disk_us = 200000;
	assert_still(model);
	for (unsigned i = 0; i < CLUSTER_BUCKETS; i += 4)
		model->rates[i] = 1;
	model_run(model, 200);
	ck_assert_uint_le(model_count_replicas(model, 0), 3);
	assert_still(model);
	model_free(model);
}
END_TEST

START_TEST(hot_shard_splits_and_spreads)
{
	struct model *model = model_settled(8, 0);

	for (unsigned i = 0; i < 64; i++)
		model->rates[i] = 128;
	model->noise = 2;
	model_run(model, 300);
	ck_assert_uint_le(model->map.shard_count, 64 + 31);
	ck_assert_uint_le(busy_max(model), 820); /* 717 is ideal */
	assert_still(model);
	model_free(model);
}
END_TEST

START_TEST(thousand_nodes_balance_and_repair)
{
	struct model *model = model_alloc(getenv("OSNC_LONG") ? 1000 : 60, 0);

	model_settle(model, 2000);
	assert_even(model, 0);
	model->nodes[0].down = true;
	model_run(model, 10);
	/* Every copy starts at once, on a node of its own. */
	ck_assert_uint_ge(model->command.step_count, model_count_replicas(model, 0));
	for (unsigned i = 0; i < model->command.step_count; i++)
		for (unsigned k = 0; k < i; k++) {
			const struct cluster_step *a = &model->command.steps[i], *b = &model->command.steps[k];

			ck_assert(a->type != CLUSTER_STEP_ADD || b->type != CLUSTER_STEP_ADD || a->node != b->node ||
				  a->group == CLUSTER_ROOT_GROUP || b->group == CLUSTER_ROOT_GROUP);
		}
	model_settle(model, 20);
	model_free(model);
}
END_TEST

static void event_inject(struct model *model, uint64_t *random, unsigned zones)
{
	const unsigned at = random_range(random, 0, model->node_count - 1), kind = random_range(random, 0, 9);
	const struct cluster_node *node = cluster_map_find(&model->map, model->nodes[at].id);
	char zone[16] = "";

	if (zones)
		snprintf(zone, sizeof(zone), "z%u", at % zones);
	if (!node || kind == 0)
		model_join(model, zone);
	else if (kind == 1 && at)
		model_edit(model, CLUSTER_LEAVE, at, false);
	else if (kind == 2)
		model_edit(model, CLUSTER_DRAIN, at, !node->draining);
	else if (kind == 3)
		model->policy.replicas = random_range(random, 1, 5);
	else if (kind == 4)
		model->nodes[at].cost = random_range(random, 50, 400);
	else
		model->nodes[at].down ^= true;
}

START_TEST(random_events_end_in_rest)
{
	uint64_t random = (uint64_t)_i;
	const unsigned zones = random_range(&random, 0, 4);
	struct model *model = model_alloc(random_range(&random, 1, 9), zones);

	model->policy.shards_per_node = random_range(&random, 0, 6);
	model->policy.copies_per_node = random_range(&random, 1, 4);
	for (unsigned i = 0; i < CLUSTER_BUCKETS; i += 16) {
		model->bytes[i] = random_range(&random, 0, 100) * MIB * (_i % 2);
		model->rates[i] = random_range(&random, 0, 20) * (_i % 3);
	}
	model_run(model, 1);
	for (unsigned i = 0; i < 20; i++) {
		event_inject(model, &random, zones);
		model_run(model, random_range(&random, 0, 12));
	}
	for (unsigned i = 0; i < model->node_count; i++)
		model->nodes[i].down = false;
	model_edit(model, CLUSTER_DRAIN, 0, false);
	/* The reported load follows a move with a delay, so a first rest need not be the last. */
	for (unsigned before = 0, tries = 0; before != changes_count(model) + 1; tries++) {
		ck_assert_uint_lt(tries, 8);
		model_settle(model, 600);
		before = changes_count(model) + 1;
		model_run(model, 30);
	}
	for (unsigned i = 0; i < model->map.node_count; i++)
		ck_assert(!model->map.nodes[i].leaving && !model->map.nodes[i].replaced);
	model_free(model);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("cluster_plan");
	TCase *tc = tcase_create("plan");
	SRunner *runner;
	int failed;

	tcase_set_timeout(tc, 120);
	tcase_add_loop_test(tc, new_cluster_balances, 1, 11);
	tcase_add_test(tc, joiner_takes_its_share_and_no_more);
	tcase_add_test(tc, fourth_node_gets_every_copy_after_the_splits);
	tcase_add_loop_test(tc, splits_wait_for_the_moves_of_many_joiners, 0, 2);
	tcase_add_loop_test(tc, growth_is_no_fault_at_first, 0, 2);
	tcase_add_test(tc, map_of_encoding_1_gets_placed);
	tcase_add_loop_test(tc, silent_node_is_replaced_and_returns, 3, 6);
	tcase_add_loop_test(tc, joiner_takes_the_place_of_a_dead_node, 3, 7);
	tcase_add_test(tc, joiner_leaves_a_restarting_node_its_place);
	tcase_add_test(tc, replicas_stay_without_a_destination);
	tcase_add_test(tc, silent_majority_changes_nothing);
	tcase_add_test(tc, drain_empties_and_cancel_refills);
	tcase_add_loop_test(tc, nodes_leave_down_to_one, 0, 2);
	tcase_add_loop_test(tc, damaged_replica_is_rebuilt, 1, 6);
	tcase_add_test(tc, damaged_replica_stays_beside_a_silent_one);
	tcase_add_test(tc, outdated_report_completes_no_move);
	tcase_add_test(tc, replicas_avoid_one_zone);
	tcase_add_test(tc, small_disk_sheds_replicas);
	tcase_add_test(tc, space_of_a_leaving_replica_is_not_given_away);
	tcase_add_test(tc, bytes_are_balanced);
	tcase_add_test(tc, slow_node_loses_work);
	tcase_add_test(tc, slow_disk_loses_work);
	tcase_add_test(tc, hot_shard_splits_and_spreads);
	tcase_add_test(tc, thousand_nodes_balance_and_repair);
	tcase_add_loop_test(tc, random_events_end_in_rest, 0, getenv("OSNC_LONG") ? 1000 : 8);
	suite_add_tcase(suite, tc);
	runner = srunner_create(suite);
	srunner_run_all(runner, CK_NORMAL);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed ? EXIT_FAILURE : EXIT_SUCCESS;
}
