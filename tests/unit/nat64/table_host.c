// SPDX-License-Identifier: GPL-2.0-or-later
/* address-per-host, and the pool's entries for marks. */
#include <check.h>
#include <stdlib.h>

#include "tests/unit/nat64/world.h"

#define ADDRESSES 256
#define REMOTE 0x08080808

static const struct nat64_pool_line lines[] = {
	{ .first = POOL, .addresses = ADDRESSES, .first_port = 1024, .last_port = 65535 },
	{ .first = POOL + ADDRESSES, .addresses = 1, .first_port = 1024, .last_port = 65535, .mark = 7 },
};
static struct world world, peer;
static struct mapped mapped;

static void router_create(struct world *router)
{
	world_defaults(router);
	router->shape.block_size = NAT64_BLOCK_WHOLE;
	router->shape.subscriber_length = 128;
	router->policy.elastic_sessions = 1;
	router->policy.elastic_blocks = 1;
	ck_assert_int_eq(world_create(router, lines, 2), 0);
}

static void router_set_pool(struct world *router, u32 count, u8 half)
{
	const struct nat64_pool_layout layout = { .block_size = NAT64_BLOCK_WHOLE, .half = half };
	struct nat64_pool *pool;
	u32 bad;

	ck_assert_int_eq(nat64_pool_build_layout(lines, count, &layout, &pool, &bad), NAT64_POOL_OK);
	ck_assert_int_eq(nat64_table_set_pool(router->table, &router->policy, pool, router->now), 0);
}

static void routers_init(void)
{
	ck_assert_int_eq(nat64_table_module_init(), 0);
	router_create(&world);
	router_create(&peer);
}

static void routers_exit(void)
{
	world_destroy(&world);
	world_destroy(&peer);
	nat64_table_module_exit();
}

static enum nat64_verdict host_send(unsigned int network, unsigned int host, unsigned short port)
{
	const struct ends ends = {
		.subscriber = network, .host = host, .remote = REMOTE, .port = port, .remote_port = 53
	};

	return world_6(&world, &ends, UDP, 0, &mapped);
}

static void hosts_expire(void)
{
	world_pass(&world, world.policy.lifetimes.udp);
	world_pass(&world, world.policy.lifetimes.hold_down - 1);
	ck_assert_uint_gt(world_counts(&world).blocks, 0);
	world_pass(&world, 1);
	ck_assert_uint_eq(world_counts(&world).blocks, 0);
}

START_TEST(hosts_have_one_address_each_and_keep_their_ports)
{
	static const unsigned short ports[] = { 0, 1, 123, 65535 };
	unsigned int owner[ADDRESSES] = { 0 };

	for (unsigned int host = 1; host <= 100; host++) {
		for (int i = 0; i < 4; i++) {
			const struct ends ends = { .host = host, .remote = REMOTE, .port = ports[i] };

			ck_assert_int_eq(world_6(&world, &ends, _i, SYN, &mapped), NAT64_OK);
			ck_assert_uint_eq(mapped.port, ports[i]);
			ck_assert_uint_eq(owner[mapped.pool - POOL], i ? host : 0);
			owner[mapped.pool - POOL] = host;
			ck_assert_int_eq(world_4(&world, &ends, _i, SYN | ACK, &mapped), NAT64_OK);
		}
	}
	router_set_pool(&world, 1, 0);
	ck_assert_uint_eq(world_counts(&world).sessions, 400);
}
END_TEST

START_TEST(a_host_returns_to_its_address)
{
	unsigned int first;

	ck_assert_int_eq(host_send(1, 1, 5000), NAT64_OK);
	first = mapped.pool;
	hosts_expire();
	ck_assert_int_eq(host_send(1, 1, 5001), NAT64_OK);
	ck_assert_uint_eq(mapped.pool, first);
}
END_TEST

/* The sender invents addresses, then networks, then MAC addresses. Its share returns when they expire. */
START_TEST(a_sender_leaves_addresses_to_others)
{
	static const unsigned int shares[] = { ADDRESSES / 2, ADDRESSES * 3 / 4, ADDRESSES * 7 / 8 };

	for (int round = 0; round < 2; round++) {
		world.sender = (struct nat64_sender){ .ifindex = 2 };
		for (unsigned int host = 1; host < 250; host++) {
			world.sender.mac[5] = _i == 2 ? host : 0;
			host_send(_i ? host : 0, host, 5000);
		}
		ck_assert_uint_eq(world_counts(&world).blocks, shares[_i]);
		ck_assert_int_eq(host_send(0, 999, 5000), NAT64_SENDER_ADDRESSES);
		world.sender.mac[0] = _i == 1;
		world.sender.ifindex += _i == 2;
		ck_assert_int_eq(host_send(999, 1, 5000), NAT64_OK);
		hosts_expire();
	}
}
END_TEST

START_TEST(a_sender_leaves_sessions_to_others)
{
	for (unsigned int i = 0; i < world.shape.max_sessions; i++)
		host_send(0, 1 + i % (_i ? 100 : 8), 1 + i);
	ck_assert_uint_eq(world_counts(&world).sessions, world.shape.max_sessions * 7 / 8);
	world.sender.mac[0] = 2;
	ck_assert_int_eq(host_send(0, 999, 5000), NAT64_OK);
}
END_TEST

/* One host makes sessions scarce, in the table or in the namespace. A second sender then invents addresses. */
START_TEST(hosts_behind_a_router_get_scarce_sessions)
{
	const unsigned int capacity = world.shape.max_sessions - 96 * _i;

	if (_i)
		world.share_max = capacity;
	world.policy.max_per_subscriber = 40;
	for (unsigned int port = 1; port <= capacity; port++)
		host_send(0, 1, port);
	ck_assert_uint_eq(world_counts(&world).sessions, capacity * 7 / 8);
	world.sender.mac[0] = 2;
	for (unsigned int i = 0; i < capacity; i++)
		host_send(1, 1 + i / 40, 1 + i);
	ck_assert_int_eq(host_send(1, 999, 5000), NAT64_SUBSCRIBER_SESSIONS);
	world.sender.mac[0] = 4;
	for (unsigned int i = 0; i < 2 * 18; i++)
		ck_assert_int_eq(host_send(2, 1 + i % 18, 1 + i), NAT64_OK);
	world.policy.max_per_subscriber = 1000;
	world.sender.mac[0] = 2;
	ck_assert_int_eq(host_send(1, 10, 5000), NAT64_SUBSCRIBER_SESSIONS);
}
END_TEST

START_TEST(a_static_entry_never_shares_a_port)
{
	struct nat64_fixed fixed = { .l4 = UDP, .host = world_host(9, 9), .pool_port = cpu_to_be16(5000) };

	ck_assert_int_eq(host_send(1, 1, 5000), NAT64_OK);
	fixed.pool = cpu_to_be32(mapped.pool);
	ck_assert_int_eq(nat64_table_fix(world.table, &world.policy, &fixed, world.now), -EEXIST);
	fixed.pool_port = cpu_to_be16(5001);
	ck_assert_int_eq(nat64_table_fix(world.table, &world.policy, &fixed, world.now), 0);
	ck_assert_int_eq(host_send(1, 1, 5001), NAT64_SUBSCRIBER_PORTS);
	ck_assert_int_eq(nat64_table_unfix(world.table, &world.policy, &fixed, world.now), 0);
	ck_assert_int_eq(host_send(1, 1, 5001), NAT64_OK);
	hosts_expire();
	ck_assert_int_eq(nat64_table_fix(world.table, &world.policy, &fixed, world.now), 0);
	ck_assert_int_eq(host_send(1, 1, 5001), NAT64_OK);
	ck_assert_uint_ne(mapped.pool, be32_to_cpu(fixed.pool));
}
END_TEST

START_TEST(the_count_of_ports_cannot_wrap)
{
	struct nat64_ports ports;
	unsigned int taken = 0;

	nat64_ports_init(&ports, NAT64_BLOCK_WHOLE, 0);
	for (unsigned int port = 0; port <= 65535; port++)
		taken += !nat64_ports_reserve(&ports, ICMP, 0);
	ck_assert_uint_eq(taken, 65535);
	ck_assert(!nat64_ports_idle(&ports, 1000, 120));
}
END_TEST

START_TEST(a_host_keeps_its_address_after_a_failover)
{
	const struct ends echo = { .host = 1, .remote = REMOTE };
	struct nat64_event record;

	router_set_pool(&world, 1, 1);
	router_set_pool(&peer, 1, 2);
	ck_assert_int_eq(world_6(&peer, &echo, ICMP, 0, &mapped), NAT64_OK);
	record = peer.event;
	ck_assert_int_eq(nat64_table_import(world.table, &world.policy, &record, world.now), 0);
	ck_assert_int_eq(world_4(&world, &echo, ICMP, 0, &mapped), NAT64_OK);
	ck_assert_int_eq(host_send(0, 1, 5000), NAT64_OK);
	ck_assert_uint_eq(mapped.pool, be32_to_cpu(record.pool));
	ck_assert_int_eq(host_send(0, 2, 5000), NAT64_OK);
	ck_assert_uint_ne(mapped.pool % 2, be32_to_cpu(record.pool) % 2);
	record.host_port = cpu_to_be16(9);
	ck_assert_int_eq(nat64_table_import(world.table, &world.policy, &record, world.now), -ENOENT);
}
END_TEST

START_TEST(unmarked_entries_serve_marks_without_an_entry)
{
	world.mark = 8;
	ck_assert_int_eq(host_send(0, 1, 5000), NAT64_OK);
	ck_assert_uint_lt(mapped.pool, POOL + ADDRESSES);
	world.mark = 7;
	ck_assert_int_eq(host_send(0, 1, 5001), NAT64_OK);
	ck_assert_uint_eq(mapped.pool, POOL + ADDRESSES);
	ck_assert_int_eq(host_send(0, 2, 5001), NAT64_POOL_EXHAUSTED);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("nat64_table_host");
	TCase *cases = tcase_create("all");
	SRunner *runner;
	int failed;

	tcase_set_timeout(cases, 120);
	tcase_add_checked_fixture(cases, routers_init, routers_exit);
	tcase_add_loop_test(cases, hosts_have_one_address_each_and_keep_their_ports, 0, NAT64_L4_COUNT);
	tcase_add_test(cases, a_host_returns_to_its_address);
	tcase_add_loop_test(cases, a_sender_leaves_addresses_to_others, 0, 3);
	tcase_add_loop_test(cases, a_sender_leaves_sessions_to_others, 0, 2);
	tcase_add_loop_test(cases, hosts_behind_a_router_get_scarce_sessions, 0, 2);
	tcase_add_test(cases, a_static_entry_never_shares_a_port);
	tcase_add_test(cases, the_count_of_ports_cannot_wrap);
	tcase_add_test(cases, a_host_keeps_its_address_after_a_failover);
	tcase_add_test(cases, unmarked_entries_serve_marks_without_an_entry);
	suite_add_tcase(suite, cases);
	runner = srunner_create(suite);
	srunner_run_all(runner, CK_NORMAL);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed ? EXIT_FAILURE : EXIT_SUCCESS;
}
