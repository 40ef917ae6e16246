// SPDX-License-Identifier: GPL-2.0-or-later
/* What CPUs share: acquisitions per lock for one LAN, and limits that stay exact although CPUs draw in advance. */
#include <check.h>
#include <stdlib.h>

#include "tests/unit/nat64/world.h"

#define CPUS 4
#define SERVER 0x08080808
#define LOCKS 16384 /* slots of the census */

static struct world world;
static struct mapped mapped;
static struct {
	const spinlock_t *lock;
	unsigned int count, cpus;
} census[LOCKS];

static void census_observe(const spinlock_t *lock)
{
	size_t at = (uintptr_t)lock / sizeof(*lock) % LOCKS;

	while (census[at].lock && census[at].lock != lock)
		at = (at + 1) % LOCKS;
	census[at].lock = lock;
	census[at].count++;
	census[at].cpus |= 1U << twin_cpu;
}

/* Acquisitions of the busiest lock that at least this many CPUs took. Starts a new census. */
static unsigned int census_close(int cpus)
{
	unsigned int most = 0;

	for (size_t i = 0; i < LOCKS; i++)
		if (__builtin_popcount(census[i].cpus) >= cpus && census[i].count > most)
			most = census[i].count;
	memset(census, 0, sizeof(census));
	return most;
}

static void lan_create(void)
{
	ck_assert_int_eq(nat64_table_module_init(), 0);
	world_defaults(&world);
	world.shape.block_size = 128;
	world.shape.max_sessions = 65536;
	world.policy.max_blocks = 16;
	world.policy.max_per_subscriber = 4096;
	world.policy.elastic_blocks = 1;
	world.policy.elastic_sessions = 1;
}

static void lan_start(void)
{
	static const struct nat64_pool_line line = { POOL, 1, 1024, 65535, 0 };

	ck_assert_int_eq(world_create(&world, &line, 1), 0);
}

static void lan_destroy(void)
{
	twin_lock_observer = NULL;
	world_destroy(&world);
	nat64_table_module_exit();
	ck_assert_uint_eq(twin_memory(), 0);
	ck_assert_uint_eq(nat64_tally_read(nat64_share_sessions(&world.share)), 0);
}

/* A segment of the flow with this number, without the dry run of world_6(). Flows take turns on the CPUs. */
static enum nat64_verdict lan_send(unsigned int number, u8 flags)
{
	const struct nat64_visit visit = {
		.config = &world.config, .policy = &world.policy, .now = world.now, .tcp_flags = flags
	};
	struct nat64_flow flow = { .family = 6 };
	enum nat64_verdict verdict;
	struct nat64_map map;

	flow.outer.upper = NAT64_TCP;
	flow.outer.source.v6 = world_host(1, 1 + number % 50);
	flow.outer.source_port = cpu_to_be16(number);
	flow.outer.destination_port = cpu_to_be16(443);
	nat64_embed(&world.config.pool6, cpu_to_be32(SERVER), &flow.outer.destination.v6);
	/* The first CPU gets most flows, so the others are left with unused credit and ports. */
	twin_cpu = number % 8 < CPUS ? number % 8 : 0;
	rcu_read_lock();
	verdict = nat64_table_64(world.table, &visit, &flow, &map);
	rcu_read_unlock();
	if (verdict == NAT64_OK)
		mapped = (struct mapped){ be32_to_cpu(map.outer.source.v4), be16_to_cpu(map.outer.source_port), 0 };
	return verdict;
}

static void lan_send_all(unsigned int first, unsigned int count, u8 flags)
{
	for (unsigned int number = first; number < first + count; number++)
		if (lan_send(number, flags) != NAT64_OK)
			ck_abort_msg("flow %u was refused", number);
}

START_TEST(a_lan_shares_no_lock_per_session)
{
	const struct ends scanner = { 0, 0, SERVER + 1, 0, 40000 };
	const struct mapped unused = { POOL, 23, 0 };

	lan_start();
	ck_assert_int_eq(world_hold(&world, &scanner, &unused, &world), 0);
	lan_send_all(1, 1000, SYN);
	twin_lock_observer = census_observe;
	lan_send_all(1001, 16000, SYN);
	ck_assert_uint_lt(census_close(2), 16000 / 16);
	world.now++;
	lan_send_all(1001, 16000, ACK);
	ck_assert_uint_eq(census_close(1), 0);
}
END_TEST

START_TEST(limits_stay_exact)
{
	static const enum nat64_verdict refusals[] = { NAT64_SESSION_LIMIT, NAT64_SESSION_LIMIT,
						       NAT64_SUBSCRIBER_SESSIONS, NAT64_SUBSCRIBER_PORTS };
	const unsigned int limit = 5120;

	world.policy.elastic_sessions = 0;
	world.shape.max_sessions = _i == 0 ? limit : 65536;
	world.share_max = _i == 1 ? limit : 65536;
	world.policy.max_per_subscriber = _i == 2 ? limit : 65536;
	world.policy.max_blocks = limit / 128;
	world.policy.elastic_blocks = _i != 3;
	lan_start();
	for (int round = 0; round < 2; round++) {
		lan_send_all(1, limit, SYN);
		ck_assert_int_eq(lan_send(limit + 1, SYN), refusals[_i]);
		ck_assert_uint_eq(world_counts(&world).sessions, limit);
		world_pass(&world, 1000);
		world_pass(&world, 1000);
		ck_assert_uint_eq(world_counts(&world).subscribers, 0);
	}
}
END_TEST

START_TEST(a_lowered_limit_applies_at_once)
{
	lan_start();
	lan_send_all(1, 2001, SYN);
	world.share_max = 2001;
	ck_assert_int_eq(lan_send(2002, SYN), NAT64_SESSION_LIMIT);
}
END_TEST

/* The lease of the last flow's CPU has further ports of its block. */
START_TEST(leased_ports_yield)
{
	const struct nat64_pool_line other = { POOL + 1, 1, 1024, 65535, 0 };
	struct nat64_fixed fixed = { .l4 = TCP, .host = world_host(2, 1), .pool = cpu_to_be32(POOL) };
	static bool used[65536];
	unsigned int first;

	memset(used, 0, sizeof(used));
	lan_start();
	for (unsigned int number = 1; number <= 1000; number++) {
		lan_send_all(number, 1, SYN);
		used[mapped.port] = true;
	}
	first = mapped.port / 128 * 128;
	if (_i) {
		ck_assert_int_eq(
			nat64_table_set_pool(world.table, &world.policy, world_pool(&world, &other, 1), world.now), 0);
		lan_send_all(1008, 1, SYN);
		ck_assert_uint_eq(mapped.pool, POOL + 1);
		return;
	}
	for (unsigned int port = first; port < first + 128; port++) {
		fixed.host_port = fixed.pool_port = cpu_to_be16(port);
		ck_assert_int_eq(nat64_table_fix(world.table, &world.policy, &fixed, world.now),
				 used[port] ? -EEXIST : 0);
	}
}
END_TEST

START_TEST(a_port_that_the_router_binds_later_is_skipped)
{
	lan_start();
	lan_send_all(1, 1000, SYN);
	world.bound_port = -2;
	ck_assert_int_ne(lan_send(1008, SYN), NAT64_OK);
}
END_TEST

static int list_note(void *context, const struct nat64_event *event)
{
	static unsigned int calls;
	u8 *seen = context;

	/* As a full netlink message does. */
	if (++calls % 3 == 0)
		return 1;
	seen[be16_to_cpu(event->host_port)]++;
	return 0;
}

START_TEST(lists_have_each_session_of_every_cpu_once)
{
	struct nat64_cursor cursor = { 0 };
	u8 seen[3001] = { 0 };

	world.shape.max_sessions = 4096;
	lan_start();
	lan_send_all(1, 3000, SYN);
	while (nat64_table_walk(world.table, NAT64_EVENT_SESSION, world.now, &cursor, list_note, seen))
		continue;
	for (unsigned int number = 1; number <= 3000; number++)
		ck_assert_uint_eq(seen[number], 1);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("nat64_table_sharing");
	TCase *cases = tcase_create("all");
	SRunner *runner;
	int failed;

	tcase_set_timeout(cases, 120);
	tcase_add_checked_fixture(cases, lan_create, lan_destroy);
	tcase_add_test(cases, a_lan_shares_no_lock_per_session);
	tcase_add_loop_test(cases, limits_stay_exact, 0, 4);
	tcase_add_test(cases, a_lowered_limit_applies_at_once);
	tcase_add_loop_test(cases, leased_ports_yield, 0, 2);
	tcase_add_test(cases, a_port_that_the_router_binds_later_is_skipped);
	tcase_add_test(cases, lists_have_each_session_of_every_cpu_once);
	suite_add_tcase(suite, cases);
	runner = srunner_create(suite);
	srunner_run_all(runner, CK_NORMAL);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed ? EXIT_FAILURE : EXIT_SUCCESS;
}
