// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/nat64ctl/clat/core/clat.h"

#include <arpa/inet.h>
#include <check.h>
#include <stdlib.h>

#include "tools/lib/keel/cleanup.h"

#define HEADER "\x86\0\0\0\x40\0\x07\x08\0\0\0\0\0\0\0\0"
#define PREFIX96 "\x20\x01\x0d\xb8\0\x64\0\0\0\0\0\0"
#define PREF64 "\x26\x02\x07\x08" PREFIX96
#define RDNSS "\x19\x03\0\0\0\0\0\x3c\xfe\x80\0\0\0\0\0\0\0\0\0\0\0\0\0\x53"
#define PARSE(advert, bytes, source, hop_limit) \
	clat_advert_parse(advert, bytes, sizeof(bytes) - 1, (struct in6_addr[]){ ip6(source) }, hop_limit)

static struct in6_addr ip6(const char *text)
{
	struct in6_addr address;

	ck_assert_int_eq(inet_pton(AF_INET6, text, &address), 1);
	return address;
}

static void assert_prefix(struct clat_prefix prefix, const char *address, unsigned length)
{
	char text[INET6_ADDRSTRLEN];

	ck_assert_str_eq(inet_ntop(AF_INET6, &prefix.address, text, sizeof(text)), address);
	ck_assert_uint_eq(prefix.length, length);
}

static const struct {
	const char *record, *prefix;
	unsigned length;
} records[] = {
	{ "2001:db8:c000:aa::", "2001:db8::", 32 },
	{ "2001:db8:1c0:0:ab::", "2001:db8:100::", 40 },
	{ "2001:db8:122:c000:0:aa00::", "2001:db8:122::", 48 },
	{ "2001:db8:122:3c0:0:aa::", "2001:db8:122:300::", 56 },
	{ "2001:db8:122:344:c0:0:aa00:0", "2001:db8:122:344::", 64 },
	{ "64:ff9b::192.0.0.170", "64:ff9b::", 96 },
	{ "2001:db8:c000:aa::192.0.0.170", "2001:db8:c000:aa::", 96 },
	{ "2001:db8:c000:aa::1", "2001:db8::", 32 },
	{ "64:ff9b::192.0.0.172", "::", 0 },
	{ "::ffff:192.0.0.170", "::", 0 },
	{ "ff02::192.0.0.170", "::", 0 },
	{ "2001:db8:122:344:1c0:0:aa00:0", "::", 0 },
};

START_TEST(record_gives_its_prefix)
{
	const struct in6_addr record = ip6(records[_i].record);
	struct clat_prefix prefix = { 0 };

	ck_assert_int_eq(clat_prefix_extract(&record, &prefix), records[_i].length > 0);
	assert_prefix(prefix, records[_i].prefix, records[_i].length);
}
END_TEST

START_TEST(advert_has_prefixes_and_servers)
{
	struct clat_advert advert;

	ck_assert(PARSE(&advert, HEADER "\x05\x01\0\0\0\0\x05\xdc" PREF64 RDNSS "\x26\x02\xff\xfd" PREFIX96, "fe80::1",
			255));
	ck_assert_uint_eq(advert.prefixes, 2);
	assert_prefix(advert.prefix[0].prefix, "2001:db8:64::", 96);
	ck_assert_uint_eq(advert.prefix[0].lifetime, 1800);
	assert_prefix(advert.prefix[1].prefix, "2001:db8::", 32);
	ck_assert_uint_eq(advert.prefix[1].lifetime, 65528);
	ck_assert_uint_eq(advert.servers, 1);
	ck_assert_uint_eq(advert.server[0].address.s6_addr[15], 0x53);
	ck_assert_uint_eq(advert.server[0].lifetime, 60);
}
END_TEST

START_TEST(advert_is_validated)
{
	struct clat_advert advert;

	ck_assert(!PARSE(&advert, HEADER PREF64, "fe80::1", 254));
	ck_assert(!PARSE(&advert, HEADER PREF64, "2001:db8::1", 255));
	ck_assert(!PARSE(&advert, HEADER PREF64 "\x01\0\0\0\0\0\0\0", "fe80::1", 255));
	ck_assert(!PARSE(&advert, HEADER PREF64 "\x01\x02\0\0\0\0\0\0", "fe80::1", 255));
	ck_assert(!PARSE(&advert, "\x86\0\0\0", "fe80::1", 255));
	/* A reserved length code, a wrong option length, and half an address */
	ck_assert(PARSE(&advert,
			HEADER "\x26\x02\x07\x0e" PREFIX96 "\x26\x03\x07\x08" PREFIX96 "12345678"
			       "\x19\x04\0\0\0\0\0\x3c" PREFIX96 PREFIX96,
			"fe80::1", 255));
	ck_assert_uint_eq(advert.prefixes + advert.servers, 0);
	ck_assert(PARSE(&advert,
			HEADER PREF64 PREF64 PREF64 PREF64 PREF64 PREF64 PREF64 PREF64 PREF64 RDNSS RDNSS RDNSS RDNSS,
			"fe80::1", 255));
	ck_assert_uint_eq(advert.prefixes + advert.servers, CLAT_PREFIXES_MAX + CLAT_SERVERS_MAX);
}
END_TEST

static void offer(struct clat_discovery *discovery, const char *router, const char *prefix, uint32_t lifetime,
		  uint64_t now)
{
	const struct clat_advert advert = { .router = ip6(router),
					    .prefixes = 1,
					    .prefix = { { { ip6(prefix), 96 }, lifetime } } };

	clat_discovery_advert(discovery, &advert, now);
}

START_TEST(discovery_follows_routers)
{
	struct clat_discovery discovery;

	clat_discovery_init(&discovery, 0);
	ck_assert_uint_eq(clat_discovery_step(&discovery, 0), CLAT_SOLICIT);
	offer(&discovery, "fe80::1", "2001:db8:a::", 80, 0);
	offer(&discovery, "fe80::2", "2001:db8:b::", 160, 0);
	offer(&discovery, "fe80::1", "2001:db8:a::", 80, 1000);
	offer(&discovery, "fe80::2", "2001:db8:a::", 0, 1000);
	ck_assert_uint_eq(clat_discovery_deadline(&discovery), 81000);
	ck_assert_uint_eq(clat_discovery_step(&discovery, 80999), 0);
	assert_prefix(clat_discovery_prefix(&discovery), "2001:db8:a::", 96);
	ck_assert_uint_eq(clat_discovery_step(&discovery, 81000), 0);
	assert_prefix(clat_discovery_prefix(&discovery), "2001:db8:b::", 96);
	offer(&discovery, "fe80::2", "2001:db8:c::", 160, 82000);
	assert_prefix(clat_discovery_prefix(&discovery), "2001:db8:c::", 96);
	offer(&discovery, "fe80::2", "2001:db8:c::", 0, 83000);
	ck_assert_uint_eq(clat_discovery_step(&discovery, 83000), CLAT_QUERY);
	assert_prefix(clat_discovery_prefix(&discovery), "::", 0);
}
END_TEST

START_TEST(discovery_follows_dns)
{
	const struct in6_addr answer[] = { ip6("2001:db8:a::192.0.0.170"), ip6("2001:db8:b::192.0.0.170") };
	const struct clat_advert server = { .servers = 1, .server = { { ip6("fe80::53"), 600 } } };
	struct clat_discovery discovery;

	clat_discovery_init(&discovery, 0);
	clat_discovery_advert(&discovery, &(struct clat_advert){ 0 }, 0);
	ck_assert_uint_eq(clat_discovery_step(&discovery, 1000), CLAT_QUERY);
	ck_assert_uint_eq(clat_discovery_step(&discovery, 2000), 0);
	clat_discovery_answer(&discovery, &answer[1], 1, 60, 2000);
	ck_assert_uint_eq(clat_discovery_deadline(&discovery), 52000);
	ck_assert_uint_eq(clat_discovery_step(&discovery, 52000), CLAT_QUERY);
	clat_discovery_answer(&discovery, answer, 2, 0, 52000);
	assert_prefix(clat_discovery_prefix(&discovery), "2001:db8:b::", 96);
	for (uint64_t now = 57000, delay = 1000, i = 0; i < 9; now += delay, delay *= delay < 64000 ? 2 : 1, i++) {
		ck_assert_uint_eq(clat_discovery_deadline(&discovery), now);
		ck_assert_uint_eq(clat_discovery_step(&discovery, now), CLAT_QUERY);
		clat_discovery_fail(&discovery, now);
	}
	assert_prefix(clat_discovery_prefix(&discovery), "2001:db8:b::", 96);
	clat_discovery_advert(&discovery, &server, 260000);
	ck_assert_uint_eq(clat_discovery_step(&discovery, 261000), CLAT_QUERY);
	clat_discovery_answer(&discovery, NULL, 0, 0, 261000);
	assert_prefix(clat_discovery_prefix(&discovery), "::", 0);
}
END_TEST

static struct clat_observation machine_start(struct clat_machine *machine)
{
	struct clat_observation seen = { .link = 2,
					 .mtu = 1500,
					 .prefix = { ip6("64:ff9b::"), 96 },
					 .routed = true,
					 .gateway = ip6("fe80::1"),
					 .source = ip6("2001:db8:2::2") };

	ck_assert_uint_eq(clat_machine_step(machine, &seen, 0, 0), CLAT_CREATE | CLAT_UPDATE);
	seen.address = CLAT_ADDRESS_TENTATIVE;
	ck_assert_uint_eq(clat_machine_step(machine, &seen, 1, 0), 0);
	ck_assert_int_eq(machine->state, CLAT_PROBING);
	seen.address = CLAT_ADDRESS_READY;
	ck_assert_uint_eq(clat_machine_step(machine, &seen, 2, 0), CLAT_ROUTE);
	seen.has_default_route = true;
	ck_assert_uint_eq(clat_machine_step(machine, &seen, 3, 0), 0);
	ck_assert_int_eq(machine->state, CLAT_ACTIVE);
	return seen;
}

static void assert_address(const struct clat_machine *machine, const char *address)
{
	assert_prefix((struct clat_prefix){ machine->config.address }, address, 0);
}

START_TEST(machine_stands_down_and_returns)
{
	struct clat_machine machine = { 0 };
	const struct clat_observation good = machine_start(&machine);
	struct clat_observation seen = good;

	seen.link = _i == CLAT_NO_LINK ? 0 : seen.link;
	seen.native = _i == CLAT_NATIVE;
	seen.prefix.length = _i == CLAT_NO_PREFIX ? 0 : 96;
	seen.source = _i == CLAT_NO_ROUTE ? ip6("fe80::2") : seen.source;
	ck_assert_uint_eq(clat_machine_step(&machine, &seen, 4, 0), CLAT_DESTROY);
	ck_assert_uint_eq(clat_machine_step(&machine, &seen, 5, 0), 0);
	ck_assert_int_eq(machine.state, _i);
	ck_assert_uint_eq(clat_machine_step(&machine, &good, 6, 0), CLAT_CREATE | CLAT_UPDATE);
	assert_address(&machine, "2001:db8:2:0:4000::");
}
END_TEST

START_TEST(machine_follows_changes)
{
	struct clat_machine machine = { 0 };
	struct clat_observation seen = machine_start(&machine);

	seen.prefix.address = ip6("2001:db8:64::");
	ck_assert_uint_eq(clat_machine_step(&machine, &seen, 0, 0), CLAT_UPDATE);
	seen.gateway = ip6("fe80::2");
	ck_assert_uint_eq(clat_machine_step(&machine, &seen, 0, 0), CLAT_UPDATE);
	seen.source = ip6("2001:db8:2::3");
	ck_assert_uint_eq(clat_machine_step(&machine, &seen, 9, 0), 0);
	seen.mtu = 1280;
	ck_assert_uint_eq(clat_machine_step(&machine, &seen, 9, 0), CLAT_DESTROY | CLAT_CREATE | CLAT_UPDATE);
	seen.source = ip6("2001:db8:3::3");
	ck_assert_uint_eq(clat_machine_step(&machine, &seen, UINT64_MAX, 0), CLAT_DESTROY | CLAT_CREATE | CLAT_UPDATE);
	assert_address(&machine, "2001:db8:3:0:7fff:ffff:ffff:ffff");
}
END_TEST

START_TEST(machine_follows_metrics)
{
	struct clat_machine machine = { 0 };
	struct clat_observation seen = machine_start(&machine);

	seen.metric6 = 600;
	ck_assert_uint_eq(clat_machine_step(&machine, &seen, 0, 0), CLAT_ROUTE);
	ck_assert_uint_eq(machine.config.metric, 2648);
	seen.has_link_local_route = true;
	seen.link_local_metric = 1001002;
	ck_assert_uint_eq(clat_machine_step(&machine, &seen, 0, 0), 0);
	seen.link_local_metric = 1002;
	ck_assert_uint_eq(clat_machine_step(&machine, &seen, 0, 0), CLAT_ROUTE);
	ck_assert_uint_eq(machine.config.metric, 1001);
	seen.link_local_metric = 0;
	ck_assert_uint_eq(clat_machine_step(&machine, &seen, 0, 0), CLAT_ROUTE);
	ck_assert_uint_eq(machine.config.metric, 0);
	seen.has_link_local_route = false;
	seen.metric6 = UINT32_MAX;
	ck_assert_uint_eq(clat_machine_step(&machine, &seen, 0, 0), CLAT_ROUTE);
	ck_assert_uint_eq(machine.config.metric, UINT32_MAX);
}
END_TEST

START_TEST(machine_backs_off)
{
	struct clat_machine machine = { .fixed_address = ip6(_i ? "2001:db8:9::9" : "::") };
	struct clat_observation seen = machine_start(&machine);

	seen.address = CLAT_ADDRESS_DUPLICATE;
	ck_assert_uint_eq(clat_machine_step(&machine, &seen, 0, 0), CLAT_DESTROY);
	ck_assert_uint_eq(clat_machine_deadline(&machine), 1000);
	seen.address = CLAT_ADDRESS_MISSING;
	ck_assert_uint_eq(clat_machine_step(&machine, &seen, 0, 999), 0);
	ck_assert_uint_eq(clat_machine_step(&machine, &seen, UINT64_MAX, 1000), CLAT_CREATE | CLAT_UPDATE);
	assert_address(&machine, _i ? "2001:db8:9::9" : "2001:db8:2:0:7fff:ffff:ffff:ffff");
	ck_assert_uint_eq(clat_machine_step(&machine, &seen, 0, 1000), CLAT_DESTROY);
	ck_assert_int_eq(machine.state, CLAT_FAILED);
	ck_assert_uint_eq(clat_machine_deadline(&machine), 3000);
}
END_TEST

START_TEST(reach_passes_on_any_answer)
{
	struct clat_reach reach;

	clat_reach_start(&reach, 0);
	ck_assert(clat_reach_step(&reach, false, false, 0));
	ck_assert(!clat_reach_step(&reach, false, true, 5));
	ck_assert(clat_reach_step(&reach, false, false, clat_reach_deadline(&reach)));
	ck_assert_int_eq(reach.result, CLAT_REACH_PENDING);
	ck_assert(!clat_reach_step(&reach, true, true, 1005));
	ck_assert_int_eq(reach.result, CLAT_REACH_PASSES);
	ck_assert_uint_eq(clat_reach_deadline(&reach), CLAT_NEVER);
}
END_TEST

/* _i: whether the router answers the host. */
START_TEST(reach_is_blocked_only_beside_an_answered_host)
{
	struct clat_reach reach;

	clat_reach_start(&reach, 0);
	while (reach.result == CLAT_REACH_PENDING)
		clat_reach_step(&reach, false, _i && reach.rounds, clat_reach_deadline(&reach));
	ck_assert_int_eq(reach.result, _i ? CLAT_REACH_BLOCKED : CLAT_REACH_PASSES);
	for (int i = 0; _i && i < 10; i++) {
		ck_assert(clat_reach_step(&reach, false, false, clat_reach_deadline(&reach)));
		ck_assert_int_eq(reach.result, CLAT_REACH_BLOCKED);
	}
	clat_reach_step(&reach, true, false, 0);
	ck_assert_int_eq(reach.result, CLAT_REACH_PASSES);
}
END_TEST

int main(void)
{
	TCase *tcase = tcase_create("clat");
	Suite *suite = suite_create("clat");
	SRunner *runner = srunner_create(suite);

	tcase_add_loop_test(tcase, record_gives_its_prefix, 0, KEEL_COUNT(records));
	tcase_add_test(tcase, advert_has_prefixes_and_servers);
	tcase_add_test(tcase, advert_is_validated);
	tcase_add_test(tcase, discovery_follows_routers);
	tcase_add_test(tcase, discovery_follows_dns);
	tcase_add_loop_test(tcase, machine_stands_down_and_returns, CLAT_NO_LINK, CLAT_NO_ROUTE + 1);
	tcase_add_test(tcase, machine_follows_changes);
	tcase_add_test(tcase, machine_follows_metrics);
	tcase_add_loop_test(tcase, machine_backs_off, 0, 2);
	tcase_add_test(tcase, reach_passes_on_any_answer);
	tcase_add_loop_test(tcase, reach_is_blocked_only_beside_an_answered_host, 0, 2);
	suite_add_tcase(suite, tcase);
	srunner_run_all(runner, CK_ENV);
	const int failed = srunner_ntests_failed(runner);

	srunner_free(runner);
	return failed ? EXIT_FAILURE : EXIT_SUCCESS;
}
