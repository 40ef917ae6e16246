// SPDX-License-Identifier: GPL-2.0-or-later
/* An office that runs out of ports: reuse after closed connections, and fairness among hosts. */
#include <check.h>
#include <stdlib.h>

#include "tests/unit/nat64/world.h"

#define SERVER 0x08080808

static struct world world;
static struct mapped mapped; /* of the last packet from IPv6 */

/* One address with the default quotas, in blocks of 16 ports. */
static void office_create(unsigned short last_port)
{
	const struct nat64_pool_line line = { POOL, 1, 61000, last_port, 0 };

	ck_assert_int_eq(nat64_table_module_init(), 0);
	world_defaults(&world);
	world.shape.block_size = 16;
	world.shape.max_sessions = 16384;
	world.policy.max_blocks = 128;
	world.policy.max_per_subscriber = 4096;
	world.policy.elastic_blocks = 1;
	world.policy.elastic_sessions = 1;
	ck_assert_int_eq(world_create(&world, &line, 1), 0);
}

static void office_destroy(void)
{
	world_destroy(&world);
	nat64_table_module_exit();
	ck_assert_uint_eq(twin_memory(), 0);
}

static struct ends office_ends(unsigned int host, unsigned int port)
{
	return (struct ends){ 1, host, SERVER, (unsigned short)port, 443 };
}

/* Sends a segment for each letter: SYN, FIN, RST or ACK; capitals come from IPv6. Stops at the first refusal. */
static enum nat64_verdict office_send(struct ends ends, const char *segments)
{
	static const char letters[] = "SFRAsfra";
	static const int flags[] = { SYN, FIN | ACK, RST, ACK, SYN | ACK, FIN | ACK, RST | ACK, ACK };
	enum nat64_verdict verdict = NAT64_OK;

	for (; *segments && verdict == NAT64_OK; segments++) {
		const long kind = strchr(letters, *segments) - letters;

		if (kind < 4)
			verdict = world_6(&world, &ends, TCP, flags[kind], &mapped);
		else
			verdict = world_4(&world, &ends, TCP, flags[kind], &mapped);
	}
	return verdict;
}

static void office_fill(unsigned int count, const char *segments)
{
	for (unsigned int port = 1; port <= count; port++)
		ck_assert_int_eq(office_send(office_ends(1, port), segments), NAT64_OK);
}

/* Opens flows that stay open until one is refused. Returns their number. */
static unsigned int office_hog(unsigned int host, int l4, unsigned int first_port)
{
	for (unsigned int count = 0;; count++) {
		const struct ends ends = office_ends(host, first_port + count);
		const enum nat64_verdict verdict = l4 == TCP ? office_send(ends, "SsA")
							     : world_6(&world, &ends, l4, 0, &mapped);

		if (verdict == NAT64_OK)
			continue;
		ck_assert_int_eq(verdict, NAT64_HOST_PORTS);
		return count;
	}
}

START_TEST(burst_exceeds_the_pool)
{
	office_create(65535);
	for (unsigned int done = 0; done < 6000; done++) {
		/* Some source ports serve two servers, as Linux's do. */
		struct ends ends = office_ends(1, 10000 + done - done % 4 / 3);

		ends.remote += done % 2;
		ck_assert_int_eq(office_send(ends, "SsAfFa"), NAT64_OK);
		if (done % 200 == 0)
			world_pass(&world, 1);
	}
	ck_assert_uint_gt(world.bibs_gone, 0);
	ck_assert_int_eq(office_send(office_ends(2, 1), "SsA"), NAT64_OK);
	office_destroy();
}
END_TEST

static const char *const finished[] = { "SsAfFa", "SsAFfA", "SsAR", "SsAr", "SsAFaR", "SsAfAr", "Sr", "S" };

START_TEST(finished_connections_yield_their_ports)
{
	office_create(61031);
	office_fill(32, finished[_i]);
	world.now += NAT64_REUSE_DELAY - 1;
	ck_assert_int_eq(office_send(office_ends(2, 1), "S"), NAT64_PORTS_CLOSING);
	ck_assert_uint_eq(world.sessions_gone, 0);
	world.now++;
	for (unsigned int port = 1; port <= 32; port++)
		ck_assert_int_eq(office_send(office_ends(2, port), "SsA"), NAT64_OK);
	ck_assert_int_eq(office_send(office_ends(2, 33), "S"), NAT64_POOL_EXHAUSTED);
	ck_assert_uint_eq(world.blocks_gone, 0);
	office_destroy();
}
END_TEST

static const char *const living[] = { "SsA", "SsAFa", "SsAfA", "SsArA", "SsAFrA", "SsAfFaSsA", "SsAFrSsAf" };

START_TEST(living_connections_keep_their_ports)
{
	office_create(61031);
	office_fill(32, living[_i]);
	world_pass(&world, 300);
	ck_assert_int_eq(office_send(office_ends(2, 1), "S"), NAT64_POOL_EXHAUSTED);
	ck_assert_uint_eq(world.sessions_gone, 0);
	office_destroy();
}
END_TEST

/* The host acknowledges number 1000000, or one just before the numbers wrap; the server's segments are offset. */
static const struct {
	const char *before, *offset_segments, *after;
	unsigned int number;
	int offset;
	bool reused;
} closings[] = {
	{ "SsA", "r", "", 1000000, 200000, false },    { "SsA", "r", "", 1000000, -100000, false },
	{ "SsA", "rr", "", 1000000, 1 << 30, false },  { "SsAFa", "r", "", 1000000, 200000, false },
	{ "SsAFa", "f", "a", 1000000, 200000, false }, { "SsA", "f", "Fa", 1000000, 200000, false },
	{ "SsAfA", "r", "", 1000000, 200000, false },  { "Ss", "r", "", 0, 0, false },
	{ "SsA", "r", "", 1000000, 60000, true },      { "SsA", "r", "", 1000000, -1500, true },
	{ "SsA", "r", "", ~0U, 60000, true },          { "SsA", "r", "r", 1000000, 200000, true },
	{ "SsA", "r", "R", 1000000, 200000, true },    { "SsAr", "r", "", 1000000, 200000, true },
	{ "SsA", "r", "AfFa", 1000000, 200000, true },
};

START_TEST(only_a_close_within_the_window_frees_the_port)
{
	office_create(61000);
	world.tcp_number = closings[_i].number;
	office_fill(1, closings[_i].before);
	world.tcp_number += closings[_i].offset;
	office_fill(1, closings[_i].offset_segments);
	world.tcp_number = closings[_i].number;
	office_fill(1, closings[_i].after);
	world.now += NAT64_REUSE_DELAY;
	ck_assert_int_eq(office_send(office_ends(2, 1), "S"), closings[_i].reused ? NAT64_OK : NAT64_POOL_EXHAUSTED);
	office_destroy();
}
END_TEST

START_TEST(long_closing_timeout_spares_half_closed_connections)
{
	office_create(61031);
	world.policy.lifetimes.tcp_closing = world.policy.lifetimes.tcp_established;
	office_fill(32, "SsAFa");
	world_pass(&world, 300);
	ck_assert_int_eq(office_send(office_ends(2, 1), "S"), NAT64_POOL_EXHAUSTED);
	office_destroy();
}
END_TEST

START_TEST(one_living_session_keeps_the_mapping)
{
	struct ends other = office_ends(1, 16);
	unsigned short port;

	office_create(61015);
	office_fill(16, "SsAfFa");
	port = mapped.port;
	other.remote++;
	ck_assert_int_eq(office_send(other, "SsA"), NAT64_OK);
	world.now += NAT64_REUSE_DELAY;
	for (unsigned int source = 1; source <= 15; source++)
		ck_assert_int_eq(office_send(office_ends(2, source), "SsA"), NAT64_OK);
	ck_assert_int_eq(office_send(office_ends(2, 16), "S"), NAT64_POOL_EXHAUSTED);
	ck_assert_int_eq(office_send(office_ends(1, 16), "S"), NAT64_OK);
	ck_assert_uint_eq(mapped.port, port);
	office_destroy();
}
END_TEST

START_TEST(only_tcp_skips_the_hold_down)
{
	struct ends ends;

	office_create(61015);
	office_fill(16, "SsAfFa");
	for (unsigned int port = 1; port <= 16; port++) {
		ends = office_ends(1, port);
		ck_assert_int_eq(world_6(&world, &ends, UDP, 0, &mapped), NAT64_OK);
	}
	world_pass(&world, 300);
	ck_assert_uint_eq(world_counts(&world).bibs, 0);
	ck_assert_int_eq(office_send(office_ends(2, 1), "S"), NAT64_OK);
	ck_assert_int_eq(world_6(&world, &ends, UDP, 0, &mapped), NAT64_POOL_EXHAUSTED);
	office_destroy();
}
END_TEST

START_TEST(other_subscribers_and_strict_quotas_reclaim_nothing)
{
	struct ends ends = office_ends(2, 1);

	office_create(61015);
	office_fill(16, "SsAfFa");
	world.now += NAT64_REUSE_DELAY;
	ends.subscriber += _i == 0;
	world.policy.elastic_blocks = _i != 1;
	world.policy.lifetimes.hold_down += _i == 2;
	world.policy.lifetimes.tcp_closing += _i == 3;
	world.policy.lifetimes.tcp_opening += _i == 4;
	ck_assert_int_eq(office_send(ends, "S"), NAT64_POOL_EXHAUSTED);
	ck_assert_uint_eq(world.sessions_gone, 0);
	office_destroy();
}
END_TEST

START_TEST(late_segments_and_port_scans_do_no_harm)
{
	struct ends scanner = office_ends(1, 1), late = office_ends(2, 1);

	office_create(61000);
	office_fill(1, "SsAfFa");
	scanner.remote++;
	ck_assert_int_eq(world_4(&world, &scanner, TCP, SYN, &mapped), NAT64_OK);
	world.now += NAT64_REUSE_DELAY;
	late.remote_port++;
	ck_assert_int_eq(office_send(late, "SsA"), NAT64_OK);
	late.remote_port--;
	ck_assert_int_eq(office_send(late, "a"), NAT64_FILTERED);
	ck_assert_int_eq(office_send(late, "s"), NAT64_FILTERED);
	ck_assert_int_eq(world_4(&world, &late, TCP, SYN, &mapped), NAT64_OK);
	office_destroy();
}
END_TEST

/* The steps along 1024 blocks exceed one scan's budget. */
START_TEST(long_scans_are_cut_without_an_error)
{
	const struct nat64_pool_line line = { POOL, 1, 61000, 62023, 0 };

	ck_assert_int_eq(nat64_table_module_init(), 0);
	world_defaults(&world);
	world.shape.block_size = 1;
	world.policy.max_blocks = 1024;
	world.policy.max_per_subscriber = 4096;
	ck_assert_int_eq(world_create(&world, &line, 1), 0);
	office_fill(1024, "Ss");
	world.policy.elastic_blocks = 1;
	ck_assert_int_eq(office_send(office_ends(2, 1), "S"), NAT64_PORTS_CLOSING);
	ck_assert_int_eq(office_send(office_ends(1, 1), "R"), NAT64_OK);
	for (int seconds = 0; office_send(office_ends(2, 1), "S") != NAT64_OK; seconds++, world.now++)
		ck_assert_int_lt(seconds, 20);
	office_destroy();
}
END_TEST

START_TEST(busy_hosts_leave_ports_to_their_neighbours)
{
	office_create(65535);
	ck_assert_uint_gt(office_hog(1, _i, 1), 3400);
	ck_assert_uint_gt(office_hog(2, _i, 1), 350);
	ck_assert_uint_gt(office_hog(3, _i, 1), 40);
	office_destroy();
}
END_TEST

/* The ports of the other addresses are out of a paired subscriber's reach. */
START_TEST(paired_hosts_share_one_address)
{
	const struct nat64_pool_line line = { POOL, 4, 61000, 65535, 0 };

	office_create(65535);
	world.policy.paired = 1;
	ck_assert_int_eq(nat64_table_set_pool(world.table, &world.policy, world_pool(&world, &line, 1), world.now), 0);
	ck_assert_uint_gt(office_hog(1, _i, 1), 3400);
	ck_assert_uint_gt(office_hog(2, _i, 1), 350);
	/* An eighth of the address stays free for the other subscribers that are paired with it. */
	ck_assert_uint_le(world_counts(&world).blocks, 284 - 284 / 8);
	office_destroy();
}
END_TEST

START_TEST(ports_in_hold_down_are_not_counted_as_free)
{
	office_create(65535);
	office_hog(1, UDP, 1);
	world_pass(&world, 300);
	office_hog(1, UDP, 10000);
	ck_assert_uint_gt(office_hog(2, UDP, 1), 16);
	office_destroy();
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("nat64_table_shortage");
	TCase *cases = tcase_create("all");
	SRunner *runner;
	int failed;

	tcase_set_timeout(cases, 300);
	tcase_add_test(cases, burst_exceeds_the_pool);
	tcase_add_loop_test(cases, finished_connections_yield_their_ports, 0, sizeof(finished) / sizeof(finished[0]));
	tcase_add_loop_test(cases, living_connections_keep_their_ports, 0, sizeof(living) / sizeof(living[0]));
	tcase_add_loop_test(cases, only_a_close_within_the_window_frees_the_port, 0,
			    sizeof(closings) / sizeof(closings[0]));
	tcase_add_test(cases, long_closing_timeout_spares_half_closed_connections);
	tcase_add_test(cases, one_living_session_keeps_the_mapping);
	tcase_add_test(cases, only_tcp_skips_the_hold_down);
	tcase_add_loop_test(cases, other_subscribers_and_strict_quotas_reclaim_nothing, 0, 5);
	tcase_add_test(cases, late_segments_and_port_scans_do_no_harm);
	tcase_add_test(cases, long_scans_are_cut_without_an_error);
	tcase_add_loop_test(cases, busy_hosts_leave_ports_to_their_neighbours, 0, NAT64_L4_COUNT);
	tcase_add_loop_test(cases, paired_hosts_share_one_address, 0, NAT64_L4_COUNT);
	tcase_add_test(cases, ports_in_hold_down_are_not_counted_as_free);
	suite_add_tcase(suite, cases);
	runner = srunner_create(suite);
	srunner_run_all(runner, CK_NORMAL);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed ? EXIT_FAILURE : EXIT_SUCCESS;
}
