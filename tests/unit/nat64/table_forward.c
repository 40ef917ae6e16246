// SPDX-License-Identifier: GPL-2.0-or-later
/* Port forwards on an automatic pool whose addresses change. */
#include <check.h>
#include <stdlib.h>

#include "tests/unit/nat64/world.h"

static struct world world;
static const struct ends visitor = { 1, 5, 0x08080808, 443, 50000 };

/* The router gets count addresses from first on, each with the ports 61000 and 61001. */
static int router_set_addresses(unsigned int first, unsigned int count, bool automatic)
{
	struct nat64_pool_line lines[2];
	struct nat64_pool *pool;
	int error;

	for (unsigned int i = 0; i < count; i++)
		lines[i] = (struct nat64_pool_line){ first + i, 1, 61000, 61001, first + i };
	pool = count ? world_pool(&world, lines, count) : nat64_pool_alloc_empty();
	pool->automatic = automatic;
	world.source = count ? first : 0;
	error = nat64_table_set_pool(world.table, &world.policy, pool, world.now);
	if (error)
		nat64_pool_free(pool);
	return error;
}

static void router_create(void)
{
	const struct nat64_pool_line line = { POOL, 1, 61000, 61001, 0 };

	ck_assert_int_eq(nat64_table_module_init(), 0);
	world_defaults(&world);
	world.policy.automatic = 1;
	world.policy.automatic_first_port = line.first_port;
	world.policy.automatic_last_port = line.last_port;
	ck_assert_int_eq(world_create(&world, &line, 1), 0);
	ck_assert_int_eq(router_set_addresses(POOL, 2, true), 0);
}

static void router_destroy(void)
{
	world_destroy(&world);
	nat64_table_module_exit();
	ck_assert_uint_eq(twin_memory(), 0);
}

static int forward_change(bool add, unsigned int host, unsigned short port)
{
	const struct nat64_fixed fixed = {
		.l4 = TCP, .host = world_host(1, host), .host_port = cpu_to_be16(443), .pool_port = cpu_to_be16(port)
	};

	return (add ? nat64_table_fix : nat64_table_unfix)(world.table, &world.policy, &fixed, world.now);
}

/* Connects to port 8443 of address; the answer must come from there. */
static enum nat64_verdict forward_connect(const struct ends *ends, unsigned int address)
{
	struct mapped mapped = { address, 8443, 0 };
	const enum nat64_verdict verdict = world_4(&world, ends, TCP, SYN, &mapped);

	if (verdict != NAT64_OK)
		return verdict;
	ck_assert_int_eq(world_6(&world, ends, TCP, SYN | ACK, &mapped), NAT64_OK);
	ck_assert_uint_eq(mapped.pool, address);
	ck_assert_uint_eq(mapped.port, 8443);
	return verdict;
}

START_TEST(a_forward_follows_the_addresses)
{
	struct ends other = visitor;
	struct mapped mapped;

	other.remote++;
	ck_assert_int_eq(forward_connect(&visitor, POOL), NAT64_NO_MAPPING);
	ck_assert_int_eq(forward_change(true, 5, 8443), 0);
	ck_assert_int_eq(forward_connect(&visitor, POOL), NAT64_OK);
	ck_assert_int_eq(forward_connect(&other, POOL + 1), NAT64_OK);
	ck_assert_int_eq(router_set_addresses(POOL + 1, 1, true), 0);
	ck_assert_uint_eq(world_counts(&world).sessions, 1);
	ck_assert_int_eq(router_set_addresses(0, 0, true), 0);
	ck_assert_int_eq(world_6(&world, &visitor, TCP, SYN, &mapped), NAT64_NO_ROUTE);
	ck_assert_int_eq(router_set_addresses(POOL + 7, 1, true), 0);
	ck_assert_int_eq(forward_connect(&visitor, POOL), NAT64_NOT_OURS);
	ck_assert_int_eq(forward_connect(&visitor, POOL + 7), NAT64_OK);
	ck_assert_int_eq(world_6(&world, &other, TCP, SYN, &mapped), NAT64_OK);
	ck_assert_uint_eq(mapped.pool, POOL + 7);
	ck_assert_uint_eq(mapped.port, 8443);
	ck_assert_int_eq(forward_change(false, 5, 8443), 0);
	ck_assert_uint_eq(world_counts(&world).sessions, 0);
	ck_assert_int_eq(forward_connect(&visitor, POOL + 7), NAT64_NO_MAPPING);
}
END_TEST

START_TEST(a_port_has_one_owner)
{
	struct ends ends = { 1, 9, 0x08080808, 40000, 80 };
	struct mapped mapped;

	ck_assert_int_eq(forward_change(true, 5, 61000), 0);
	ck_assert_int_eq(forward_change(true, 6, 61000), -EEXIST);
	world.source = POOL + 1;
	ck_assert_int_eq(world_6(&world, &ends, TCP, SYN, &mapped), NAT64_OK);
	ck_assert_uint_eq(mapped.port, 61001);
	ends.port++;
	ck_assert_int_eq(world_6(&world, &ends, TCP, SYN, &mapped), NAT64_POOL_EXHAUSTED);
}
END_TEST

/* In a wide pool, any port may be in use when the administrator forwards it. */
START_TEST(a_forward_displaces_a_dynamic_mapping)
{
	struct ends ends = { 1, 9, 0x08080808, 40000, 80 };
	struct mapped taken, other;

	world.source = POOL + 1;
	ck_assert_int_eq(world_6(&world, &ends, TCP, SYN, &taken), NAT64_OK);
	ends.remote++;
	ck_assert_int_eq(world_6(&world, &ends, TCP, SYN, &taken), NAT64_OK);
	ends.port++;
	ck_assert_int_eq(world_6(&world, &ends, TCP, SYN, &other), NAT64_OK);
	ck_assert_int_eq(forward_change(true, 5, taken.port), 0);
	ck_assert_uint_eq(world_counts(&world).sessions, 1);
	ck_assert_int_eq(world_4(&world, &visitor, TCP, SYN, &taken), NAT64_OK);
	ck_assert_int_eq(world_4(&world, &ends, TCP, SYN | ACK, &other), NAT64_OK);
}
END_TEST

START_TEST(a_forward_displaces_the_mapping_of_its_server)
{
	struct mapped mapped;

	ck_assert_int_eq(world_6(&world, &visitor, TCP, SYN, &mapped), NAT64_OK);
	ck_assert_int_eq(forward_change(true, 5, 8443), 0);
	ck_assert_uint_eq(world_counts(&world).bibs, 1);
	ck_assert_int_eq(forward_connect(&visitor, POOL), NAT64_OK);
	ck_assert_int_eq(forward_change(true, 5, 8444), -EEXIST);
	ck_assert_uint_eq(world_counts(&world).sessions, 1);
}
END_TEST

START_TEST(only_an_automatic_pool_has_forwards)
{
	ck_assert_int_eq(forward_change(true, 5, 0), -ENOENT);
	ck_assert_int_eq(forward_change(true, 5, 8443), 0);
	ck_assert_int_eq(router_set_addresses(POOL, 1, false), -EBUSY);
	ck_assert_int_eq(forward_change(false, 5, 8443), 0);
	ck_assert_int_eq(router_set_addresses(POOL, 1, false), 0);
	ck_assert_int_eq(forward_change(true, 5, 8443), -ENOENT);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("nat64_table_forward");
	TCase *cases = tcase_create("all");
	SRunner *runner;
	int failed;

	tcase_set_timeout(cases, 120);
	tcase_add_checked_fixture(cases, router_create, router_destroy);
	tcase_add_test(cases, a_forward_follows_the_addresses);
	tcase_add_test(cases, a_port_has_one_owner);
	tcase_add_test(cases, a_forward_displaces_a_dynamic_mapping);
	tcase_add_test(cases, a_forward_displaces_the_mapping_of_its_server);
	tcase_add_test(cases, only_an_automatic_pool_has_forwards);
	suite_add_tcase(suite, cases);
	runner = srunner_create(suite);
	srunner_run_all(runner, CK_NORMAL);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed ? EXIT_FAILURE : EXIT_SUCCESS;
}
