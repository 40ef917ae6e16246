// SPDX-License-Identifier: GPL-2.0-or-later
/* Fail-over: two session tables that exchange bulk transfers. */
#include <check.h>
#include <stdlib.h>

#include "tests/unit/nat64/world.h"

static struct world first, second;

/* 8 blocks of 16 ports. */
static void router_create(struct world *world, u8 half)
{
	static const struct nat64_pool_line line = { POOL, 1, 1024, 1151, 0 };
	const struct nat64_pool_layout layout = { .block_size = 16, .half = half };
	struct nat64_pool *pool;
	u32 bad;

	world_defaults(world);
	world->shape.block_size = layout.block_size;
	world->policy.failover = half;
	ck_assert_int_eq(world_create(world, &line, 1), 0);
	ck_assert_int_eq(nat64_pool_build_layout(&line, 1, &layout, &pool, &bad), NAT64_POOL_OK);
	ck_assert_int_eq(nat64_table_set_pool(world->table, &world->policy, pool, world->now), 0);
}

static void pair_create(void)
{
	ck_assert_int_eq(nat64_table_module_init(), 0);
	router_create(&first, 1);
	router_create(&second, 2);
}

static void pair_destroy(void)
{
	world_destroy(&first);
	world_destroy(&second);
	nat64_table_module_exit();
}

struct transfer {
	struct world *to;
	unsigned int conflicts;
};

static int transfer_record(void *context, const struct nat64_event *record)
{
	struct transfer *transfer = context;
	const int error = nat64_table_import(transfer->to->table, &transfer->to->policy, record, transfer->to->now);

	ck_assert(!error || error == -EEXIST);
	transfer->conflicts += !!error;
	return 0;
}

/* Returns the number of conflicts. */
static unsigned int transfer_bulk(struct world *from, struct world *to)
{
	const bool complete = nat64_table_complete(from->table);
	struct nat64_cursor blocks = { 0 }, sessions = { 0 };
	struct transfer transfer = { .to = to };

	nat64_table_bulk_begin(to->table, &to->policy, complete, to->now);
	nat64_table_walk(from->table, NAT64_EVENT_BLOCK, from->now, &blocks, transfer_record, &transfer);
	nat64_table_walk(from->table, NAT64_EVENT_SESSION, from->now, &sessions, transfer_record, &transfer);
	nat64_table_bulk_end(to->table, &to->policy, complete, to->now);
	return transfer.conflicts;
}

static struct ends flow(unsigned int subscriber)
{
	return (struct ends){ subscriber, 1, 0x08080808, 5000, 53 };
}

static struct mapped flow_open(struct world *world, unsigned int subscriber)
{
	const struct ends ends = flow(subscriber);
	struct mapped mapped;

	ck_assert_int_eq(world_6(world, &ends, UDP, 0, &mapped), NAT64_OK);
	return mapped;
}

START_TEST(routers_never_assign_the_same_block)
{
	const struct ends ninth = flow(9);
	unsigned int blocks = 0;
	struct mapped mapped;

	for (unsigned int subscriber = 1; subscriber <= 8; subscriber++)
		blocks |= 1U << (flow_open(subscriber % 2 ? &first : &second, subscriber).port - 1024) / 16;
	ck_assert_uint_eq(blocks, 0xff);
	ck_assert_int_eq(world_6(&first, &ninth, UDP, 0, &mapped), NAT64_POOL_EXHAUSTED);
	ck_assert_uint_eq(transfer_bulk(&first, &second) + transfer_bulk(&second, &first), 0);
	ck_assert_uint_eq(world_counts(&first).sessions, 8);
	ck_assert_uint_eq(world_counts(&second).blocks, 8);
}
END_TEST

START_TEST(a_restarted_router_gets_its_sessions_back)
{
	const struct mapped mapped = flow_open(&first, 1);
	const struct ends ends = flow(1);

	transfer_bulk(&first, &second);
	world_destroy(&first);
	router_create(&first, 1);
	ck_assert_uint_eq(transfer_bulk(&first, &second) + transfer_bulk(&second, &first), 0);
	ck_assert_uint_eq(transfer_bulk(&first, &second) + transfer_bulk(&second, &first), 0);
	ck_assert_int_eq(world_4(&first, &ends, UDP, 0, &mapped), NAT64_OK);
	ck_assert_int_eq(world_4(&second, &ends, UDP, 0, &mapped), NAT64_OK);
}
END_TEST

START_TEST(stale_replicas_yield_to_the_new_holder_of_their_block)
{
	const struct ends ends = flow(5);
	struct mapped mapped;

	for (unsigned int subscriber = 1; subscriber <= 4; subscriber++)
		flow_open(&first, subscriber);
	transfer_bulk(&first, &second);
	transfer_bulk(&second, &first);
	world_pass(&first, 400);
	world_pass(&first, 400);
	mapped = flow_open(&first, 5);
	ck_assert_uint_eq(transfer_bulk(&second, &first), 0);
	ck_assert_uint_eq(world_counts(&first).sessions, 1);
	ck_assert_uint_eq(transfer_bulk(&first, &second), 0);
	ck_assert_uint_eq(world_counts(&second).sessions, 1);
	ck_assert_int_eq(world_4(&second, &ends, UDP, 0, &mapped), NAT64_OK);
}
END_TEST

/* The new session has the stale one's port, its host endpoint, or its block. With _i above 2, the old one is alive. */
START_TEST(a_new_session_displaces_only_a_replica)
{
	const struct mapped old = flow_open(&first, 1);
	struct nat64_event record = first.event;
	struct ends ends = flow(1);
	struct mapped mapped = old;
	const bool alive = _i > 2;

	transfer_bulk(&first, &second);
	if (alive)
		ck_assert_int_eq(world_4(&second, &ends, UDP, 0, &old), NAT64_OK);
	ends.remote++;
	ends.host += _i % 3 == 0;
	ends.subscriber += _i % 3 == 2;
	mapped.port ^= _i % 3 != 0;
	record.host = world_host(ends.subscriber, ends.host);
	record.remote = cpu_to_be32(ends.remote);
	record.pool_port = cpu_to_be16(mapped.port);
	ck_assert_int_eq(nat64_table_import(second.table, &second.policy, &record, second.now), alive ? -EEXIST : 0);
	ck_assert_uint_eq(world_counts(&second).sessions, 1);
	if (alive)
		ends = flow(1);
	ck_assert_int_eq(world_4(&second, &ends, UDP, 0, alive ? &old : &mapped), NAT64_OK);
}
END_TEST

START_TEST(the_end_of_a_session_removes_only_a_replica)
{
	const struct mapped mapped = flow_open(&first, 1);
	struct nat64_event end = first.event;
	const struct ends ends = flow(1);

	transfer_bulk(&first, &second);
	if (_i)
		ck_assert_int_eq(world_4(&second, &ends, UDP, 0, &mapped), NAT64_OK);
	end.gone = 1;
	ck_assert_int_eq(nat64_table_import(second.table, &second.policy, &end, second.now), 0);
	ck_assert_uint_eq(world_counts(&second).sessions, _i);
}
END_TEST

START_TEST(only_active_sessions_are_refreshed)
{
	flow_open(&first, 1);
	for (int pass = 0; pass < 12; pass++)
		world_pass(&first, 8);
	ck_assert_uint_eq(first.sessions, 2);
	flow_open(&first, 1);
	for (int pass = 0; pass < 4; pass++)
		world_pass(&first, 8);
	ck_assert_uint_eq(first.sessions, 3);
	ck_assert_uint_eq(first.event.sync, NAT64_SYNC_UPDATE);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("nat64_table_replica");
	TCase *cases = tcase_create("all");
	SRunner *runner;
	int failed;

	tcase_set_timeout(cases, 120);
	tcase_add_checked_fixture(cases, pair_create, pair_destroy);
	tcase_add_test(cases, routers_never_assign_the_same_block);
	tcase_add_test(cases, a_restarted_router_gets_its_sessions_back);
	tcase_add_test(cases, stale_replicas_yield_to_the_new_holder_of_their_block);
	tcase_add_loop_test(cases, a_new_session_displaces_only_a_replica, 0, 6);
	tcase_add_loop_test(cases, the_end_of_a_session_removes_only_a_replica, 0, 2);
	tcase_add_test(cases, only_active_sessions_are_refreshed);
	suite_add_tcase(suite, cases);
	runner = srunner_create(suite);
	srunner_run_all(runner, CK_NORMAL);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed ? EXIT_FAILURE : EXIT_SUCCESS;
}
