// SPDX-License-Identifier: GPL-2.0-or-later
/* The mirror of routes and neighbours: cases that can be read, and chance against the fuzzer's twin. */
#include "daemons/spined/route/mirror.h"

#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

#define BLOCKS 64
#define HOPS 16

static uint32_t root[ROUTER_FAMILIES * ROUTER_ROOT], block[BLOCKS * ROUTER_BLOCK];
static struct router_hop hop[HOPS];
static struct keel_arena arena;
static struct route_mirror mirror;

static void begin(void)
{
	const struct route_memory memory = {
		.root = root, .block = block, .blocks = BLOCKS, .hop = hop, .hops = HOPS, .routes = 32
	};
	const struct route_link link = { .device = 3, .hardware = "\2near", .most = 1500, .port = 7 };

	keel_arena_reset(&arena);
	ck_assert_int_eq(route_mirror_begin(&mirror, &memory, &arena), 0);
	route_mirror_link(&mirror, &link);
}

static const uint8_t *ip(unsigned int a, unsigned int b, unsigned int c, unsigned int d)
{
	static uint8_t several[4][16];
	static unsigned int turn;
	uint8_t *address = several[turn++ % 4];

	address[0] = (uint8_t)a;
	address[1] = (uint8_t)b;
	address[2] = (uint8_t)c;
	address[3] = (uint8_t)d;
	return address;
}

static struct router_hop *at(const uint8_t *address)
{
	return &hop[route_table_find(&mirror.table, ROUTER_IPV4, address)];
}

static struct route_news to(const uint8_t *address, uint8_t length, const uint8_t *gateway)
{
	struct route_news news = {
		.prefix = route_prefix_of(ROUTER_IPV4, address, length), .table = 254, .device = 3, .kind = ROUTE_LINK
	};

	if (gateway) {
		news.kind = ROUTE_VIA;
		memcpy(news.gateway, gateway, 16);
	}
	return news;
}

static void meet(const uint8_t *address, const char hardware[6])
{
	struct route_neighbour_news news = { .device = 3, .known = hardware != NULL };

	memcpy(news.address, address, 16);
	if (hardware)
		memcpy(news.hardware, hardware, 6);
	route_mirror_neighbour(&mirror, &news);
}

START_TEST(packets_go_to_neighbours_that_are_known)
{
	struct route_news link = to(ip(192, 0, 2, 0), 24, NULL), far;

	begin();
	far = to(ip(10, 0, 0, 0), 8, ip(192, 0, 2, 1));
	route_mirror_route(&mirror, &link);
	route_mirror_route(&mirror, &far);
	ck_assert_int_eq(at(ip(10, 1, 2, 3))->port, 0); /* the host asks who has the gateway */
	meet(ip(192, 0, 2, 1), "\2gate");
	ck_assert_int_eq(at(ip(10, 1, 2, 3))->port, 7);
	ck_assert_mem_eq(at(ip(10, 1, 2, 3))->hardware, "\2gate\0\2near", 12);
	ck_assert_ptr_eq(at(ip(192, 0, 2, 1)), at(ip(10, 1, 2, 3)));
	ck_assert_int_eq(at(ip(192, 0, 2, 2))->port, 0);
	ck_assert_uint_eq(route_table_find(&mirror.table, ROUTER_IPV4, ip(11, 0, 0, 1)), ROUTER_HOP_NONE);
	ck_assert_uint_eq(route_table_find(&mirror.table, ROUTER_IPV4, ip(192, 0, 2, 2)), ROUTER_HOP_HOST);
}
END_TEST

START_TEST(a_link_takes_its_neighbours_along)
{
	struct route_news link = to(ip(192, 0, 2, 0), 24, NULL), part;

	begin();
	part = to(ip(192, 0, 2, 0), 28, ip(192, 0, 2, 99));
	meet(ip(192, 0, 2, 1), "\2gate");
	ck_assert_uint_eq(route_table_find(&mirror.table, ROUTER_IPV4, ip(192, 0, 2, 1)), ROUTER_HOP_NONE);
	route_mirror_route(&mirror, &link);
	ck_assert_int_eq(at(ip(192, 0, 2, 1))->port, 7);
	route_mirror_route(&mirror, &part); /* by a neighbour that nobody knows */
	ck_assert_int_eq(at(ip(192, 0, 2, 1))->port, 0);
	part.gone = 1;
	route_mirror_route(&mirror, &part);
	ck_assert_int_eq(at(ip(192, 0, 2, 1))->port, 7);
	link.gone = 1;
	route_mirror_route(&mirror, &link);
	ck_assert_uint_eq(route_table_find(&mirror.table, ROUTER_IPV4, ip(192, 0, 2, 1)), ROUTER_HOP_NONE);
}
END_TEST

/* What the host may send elsewhere, or to several, is left to it. */
START_TEST(an_odd_route_takes_the_prefix_from_the_others)
{
	struct route_news one, other;

	begin();
	one = to(ip(10, 0, 0, 0), 8, ip(192, 0, 2, 1));
	meet(ip(192, 0, 2, 1), "\2gate");
	for (int first = 0; first < 2; first++) {
		one.gone = one.odd = 0;
		other = one;
		other.metric = 5;
		other.odd = 1;
		route_mirror_route(&mirror, first ? &one : &other);
		route_mirror_route(&mirror, first ? &other : &one);
		ck_assert_int_eq(at(ip(10, 0, 0, 1))->port, 0);
		other.gone = 1;
		route_mirror_route(&mirror, &other);
		ck_assert_int_eq(at(ip(10, 0, 0, 1))->port, 7);
		one.gone = 1;
		route_mirror_route(&mirror, &one);
		ck_assert_uint_eq(route_table_find(&mirror.table, ROUTER_IPV4, ip(10, 0, 0, 1)), ROUTER_HOP_NONE);
	}
}
END_TEST

/* IPv6 looks at the longest prefix only among those of one table. */
START_TEST(a_shorter_prefix_of_an_earlier_table_goes_before)
{
	struct route_news link, far, local;

	begin();
	link = to(ip(10, 1, 3, 0), 24, NULL);
	far = to(ip(10, 1, 2, 0), 24, ip(192, 0, 2, 1));
	local = to(ip(10, 1, 0, 0), 16, NULL);
	local.table = 255;
	local.kind = ROUTE_MARTIAN;
	meet(ip(192, 0, 2, 1), "\2gate");
	meet(ip(10, 1, 3, 1), "\2door");
	for (int first = 0; first < 2; first++) {
		local.gone = 0;
		if (first)
			route_mirror_route(&mirror, &local);
		route_mirror_route(&mirror, &far);
		route_mirror_route(&mirror, &link);
		if (!first) {
			ck_assert_int_eq(at(ip(10, 1, 2, 3))->port, 7);
			ck_assert_int_eq(at(ip(10, 1, 3, 1))->port, 7);
			route_mirror_route(&mirror, &local);
		}
		ck_assert_uint_eq(route_table_find(&mirror.table, ROUTER_IPV4, ip(10, 1, 2, 3)), ROUTER_HOP_MARTIAN);
		ck_assert_uint_eq(route_table_find(&mirror.table, ROUTER_IPV4, ip(10, 1, 3, 1)), ROUTER_HOP_MARTIAN);
		local.gone = 1;
		route_mirror_route(&mirror, &local);
		ck_assert_int_eq(at(ip(10, 1, 2, 3))->port, 7);
		ck_assert_int_eq(at(ip(10, 1, 3, 1))->port, 7);
		far.gone = link.gone = 1;
		route_mirror_route(&mirror, &far);
		route_mirror_route(&mirror, &link);
		far.gone = link.gone = 0;
	}
}
END_TEST

/* A frame must never have half of an old address. */
START_TEST(a_neighbours_address_changes_while_nobody_looks)
{
	struct route_news far;

	begin();
	far = to(ip(10, 0, 0, 0), 8, ip(192, 0, 2, 1));
	route_mirror_route(&mirror, &far);
	meet(ip(192, 0, 2, 1), "\2gate");
	ck_assert(!route_mirror_settles(&mirror));
	meet(ip(192, 0, 2, 1), "\2door");
	ck_assert_int_eq(at(ip(10, 0, 0, 1))->port, 0);
	ck_assert_mem_eq(at(ip(10, 0, 0, 1))->hardware, "\2gate", 6);
	ck_assert(route_mirror_settles(&mirror));
	meet(ip(192, 0, 2, 1), "\2wall");
	ck_assert_mem_eq(at(ip(10, 0, 0, 1))->hardware, "\2gate", 6);
	route_mirror_settle(&mirror);
	ck_assert_int_eq(at(ip(10, 0, 0, 1))->port, 7);
	ck_assert_mem_eq(at(ip(10, 0, 0, 1))->hardware, "\2wall", 6);
	ck_assert(!route_mirror_settles(&mirror));
}
END_TEST

/* A packet may be on its way through a block that is gone: it must not find another prefix there. */
START_TEST(a_block_rests_before_it_is_used_again)
{
	struct route_news one, two;
	uint32_t used;

	begin();
	used = mirror.table.pool.made;
	one = to(ip(10, 1, 2, 0), 24, ip(192, 0, 2, 1));
	two = to(ip(10, 9, 2, 0), 24, ip(192, 0, 2, 1));
	route_mirror_route(&mirror, &one);
	one.gone = 1;
	route_mirror_route(&mirror, &one);
	route_mirror_route(&mirror, &two);
	ck_assert_uint_eq(mirror.table.pool.made, used + 2);
	route_mirror_settle(&mirror);
	one.gone = 0;
	route_mirror_route(&mirror, &one);
	ck_assert_uint_eq(mirror.table.pool.made, used + 2);
}
END_TEST

START_TEST(without_room_the_table_is_not_to_be_used)
{
	struct route_news news;

	begin();
	for (unsigned int i = 0; i <= BLOCKS; i++) {
		news = to(ip(10, i, 1, 0), 24, NULL);
		if (i < 20)
			route_mirror_route(&mirror, &news);
	}
	ck_assert_uint_eq(mirror.unplaced + mirror.unheld, 0);
	for (unsigned int i = 0; i < 3; i++)
		for (unsigned int j = 0; j < 20; j++) {
			news = to(ip(10 + i, j, 1, 128), 25, NULL);
			route_mirror_route(&mirror, &news);
		}
	ck_assert_uint_gt(mirror.unplaced + mirror.unheld, 0);
	route_mirror_read_begin(&mirror);
	route_mirror_read_end(&mirror);
	route_mirror_settle(&mirror);
	ck_assert_uint_eq(mirror.unplaced + mirror.unheld, 0);
	ck_assert_uint_eq(mirror.table.pool.taken, 0);
}
END_TEST

START_TEST(neighbours_in_use_are_told_once)
{
	struct route_news far;

	begin();
	far = to(ip(10, 0, 0, 0), 8, ip(192, 0, 2, 1));
	route_mirror_route(&mirror, &far);
	meet(ip(192, 0, 2, 1), "\2gate");
	ck_assert_uint_eq(route_mirror_used(&mirror, 0), ROUTE_POOL_NONE);
	at(ip(10, 0, 0, 1))->used = 1; /* as the extension does */
	ck_assert_ptr_eq(&hop[route_mirror_used(&mirror, 0)], at(ip(10, 0, 0, 1)));
	ck_assert_uint_eq(route_mirror_used(&mirror, 0), ROUTE_POOL_NONE);
}
END_TEST

START_TEST(chance_agrees_with_the_twin)
{
	const char *given = getenv("OSNC_SEED");
	unsigned int seed = given ? (unsigned int)strtoul(given, NULL, 0) : (unsigned int)getpid();
	const int rounds = getenv("OSNC_LONG") ? 20 : 4;
	static uint8_t input[1 + 8 * 200];

	printf("OSNC_SEED=%u\n", seed);
	for (int round = 0; round < rounds; round++) {
		for (size_t i = 0; i < sizeof(input); i++) {
			seed = seed * 1664525 + 1013904223;
			input[i] = (uint8_t)(seed >> 24);
		}
		input[0] |= round % 4 ? 3 : 0; /* mostly there is room */
		ck_assert_int_eq(LLVMFuzzerTestOneInput(input, sizeof(input)), 0);
	}
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("route");
	TCase *tests = tcase_create("mirror");
	SRunner *runner;
	int failed;

	tcase_set_timeout(tests, 120);
	tcase_add_test(tests, packets_go_to_neighbours_that_are_known);
	tcase_add_test(tests, a_link_takes_its_neighbours_along);
	tcase_add_test(tests, an_odd_route_takes_the_prefix_from_the_others);
	tcase_add_test(tests, a_shorter_prefix_of_an_earlier_table_goes_before);
	tcase_add_test(tests, a_neighbours_address_changes_while_nobody_looks);
	tcase_add_test(tests, a_block_rests_before_it_is_used_again);
	tcase_add_test(tests, without_room_the_table_is_not_to_be_used);
	tcase_add_test(tests, neighbours_in_use_are_told_once);
	tcase_add_test(tests, chance_agrees_with_the_twin);
	suite_add_tcase(suite, tests);
	runner = srunner_create(suite);
	srunner_run_all(runner, CK_ENV);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed ? 1 : 0;
}
