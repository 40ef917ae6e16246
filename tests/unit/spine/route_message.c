// SPDX-License-Identifier: GPL-2.0-or-later
/* The kernel's messages on routes, neighbours and settings, as the mirror takes them. */
#include "daemons/spined/route/message.h"

#include <check.h>
#include <linux/fib_rules.h>
#include <linux/neighbour.h>
#include <linux/netconf.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <stdlib.h>
#include <sys/socket.h>

#include "daemons/spined/route/host.h"

#define HOPS 16

static uint32_t root[ROUTER_FAMILIES * ROUTER_ROOT], block[64 * ROUTER_BLOCK];
static struct router_hop hop[HOPS];
static struct keel_arena arena;
static struct route_mirror mirror;
static struct route_host host;
static _Alignas(struct nlmsghdr) char octets[512];
static struct nlmsghdr *const message = (struct nlmsghdr *)(void *)octets;

static void begin(void)
{
	const struct route_memory memory = {
		.root = root, .block = block, .blocks = 64, .hop = hop, .hops = HOPS, .routes = 32
	};

	keel_arena_reset(&arena);
	ck_assert_int_eq(route_mirror_begin(&mirror, &memory, &arena), 0);
	memset(&host, 0, sizeof(host));
	host.device = 2;
	host.ports = 1;
	host.port[0] = (struct route_port){ .device = 3, .handle = 7 };
}

static void write_header(uint16_t type, const void *header, size_t size)
{
	memset(octets, 0, sizeof(octets));
	message->nlmsg_type = type;
	message->nlmsg_len = (uint32_t)NLMSG_SPACE(size);
	memcpy(NLMSG_DATA(message), header, size);
}

static void add(uint16_t type, const void *value, size_t size)
{
	struct rtattr *attribute = (struct rtattr *)(void *)(octets + message->nlmsg_len);

	attribute->rta_type = type;
	attribute->rta_len = (uint16_t)RTA_LENGTH(size);
	memcpy(RTA_DATA(attribute), value, size);
	message->nlmsg_len += (uint32_t)RTA_SPACE(size);
}

static void add_number(uint16_t type, uint32_t number)
{
	add(type, &number, sizeof(number));
}

static void tell(void)
{
	ck_assert(route_message(&mirror, message));
	ck_assert(route_host_message(&host, &mirror, message));
}

static void tell_link(uint32_t device, const char *hardware, unsigned int flags)
{
	const struct ifinfomsg header = { .ifi_index = (int)device, .ifi_flags = flags };

	write_header(RTM_NEWLINK, &header, sizeof(header));
	add(IFLA_ADDRESS, hardware, 6);
	add_number(IFLA_MTU, 1500);
	tell();
}

static void tell_neighbour(uint16_t state)
{
	const struct ndmsg header = { .ndm_family = AF_INET, .ndm_ifindex = 3, .ndm_state = state };

	write_header(RTM_NEWNEIGH, &header, sizeof(header));
	add(NDA_DST, "\300\0\2\1", 4);
	add(NDA_LLADDR, "\2gate", 6);
	tell();
}

/* 10.0.0.0/8 by 192.0.2.1 */
static void begin_route(struct rtmsg header)
{
	header.rtm_family = AF_INET;
	header.rtm_dst_len = 8;
	header.rtm_type = header.rtm_type ? header.rtm_type : RTN_UNICAST;
	write_header(RTM_NEWROUTE, &header, sizeof(header));
	add(RTA_DST, "\12\0\0\0", 4);
	add_number(RTA_TABLE, RT_TABLE_MAIN);
	add_number(RTA_OIF, 3);
	add(RTA_GATEWAY, "\300\0\2\1", 4);
}

static uint8_t port(void)
{
	return hop[route_table_find(&mirror.table, ROUTER_IPV4, (const uint8_t *)"\12\1\2\3")].port;
}

START_TEST(a_route_leads_by_its_gateway)
{
	begin();
	tell_link(3, "\2near", IFF_UP);
	begin_route((struct rtmsg){ 0 });
	tell();
	ck_assert_int_eq(port(), 0);
	tell_neighbour(NUD_REACHABLE);
	ck_assert_int_eq(port(), 7);
	tell_neighbour(NUD_FAILED);
	ck_assert_int_eq(port(), 0);
	route_mirror_settle(&mirror);
	tell_neighbour(NUD_STALE);
	ck_assert_int_eq(port(), 7);
	tell_link(3, "\2near", 0);
	ck_assert_int_eq(port(), 0);
	route_mirror_settle(&mirror);
	tell_link(3, "\2near", IFF_UP);
	ck_assert_int_eq(port(), 7);
	begin_route((struct rtmsg){ 0 });
	message->nlmsg_type = RTM_DELROUTE;
	tell();
	ck_assert_uint_eq(route_table_find(&mirror.table, ROUTER_IPV4, (const uint8_t *)"\12\1\2\3"), ROUTER_HOP_NONE);
}
END_TEST

/* The kernel would take the question as the end of a permanent entry. */
START_TEST(nobody_asks_for_permanent_neighbours)
{
	begin();
	tell_link(3, "\2near", IFF_UP);
	begin_route((struct rtmsg){ 0 });
	tell();
	tell_neighbour(NUD_PERMANENT);
	hop[route_table_find(&mirror.table, ROUTER_IPV4, (const uint8_t *)"\12\1\2\3")].used = 1;
	ck_assert_uint_eq(route_mirror_used(&mirror, 0), ROUTE_POOL_NONE);
	tell_neighbour(NUD_STALE);
	ck_assert_uint_ne(route_mirror_used(&mirror, 0), ROUTE_POOL_NONE);
}
END_TEST

START_TEST(a_route_with_an_mtu_is_left_to_the_host)
{
	for (uint16_t metric = RTAX_MTU; metric <= RTAX_WINDOW; metric++) {
		const struct {
			struct rtattr header;
			uint32_t value;
		} metrics[] = { { { 8, RTAX_LOCK }, 0 }, { { 8, metric }, 1400 } };

		begin();
		tell_link(3, "\2near", IFF_UP);
		tell_neighbour(NUD_PERMANENT);
		begin_route((struct rtmsg){ 0 });
		add(RTA_METRICS, metrics, sizeof(metrics));
		tell();
		ck_assert_int_eq(port(), metric == RTAX_MTU ? 0 : 7);
	}
}
END_TEST

START_TEST(what_is_not_plain_is_the_hosts)
{
	static const struct rtmsg odd[] = { { .rtm_tos = 8 },
					    { .rtm_type = RTN_BLACKHOLE },
					    { .rtm_flags = RTNH_F_DEAD } };

	for (size_t i = 0; i <= sizeof(odd) / sizeof(odd[0]); i++) {
		begin();
		tell_link(3, "\2near", IFF_UP);
		tell_neighbour(NUD_PERMANENT);
		begin_route(i ? odd[i - 1] : (struct rtmsg){ 0 });
		if (!i)
			add(RTA_MULTIPATH, "", 0);
		tell();
		ck_assert_int_eq(port(), 0);
		ck_assert_uint_eq(route_table_find(&mirror.table, ROUTER_IPV4, (const uint8_t *)"\12\1\2\3"),
				  i ? ROUTER_HOP_MARTIAN : ROUTER_HOP_HOST);
	}
	begin(); /* another table's, and one that was made for a packet */
	begin_route((struct rtmsg){ .rtm_flags = RTM_F_CLONED });
	tell();
	ck_assert_uint_eq(route_table_find(&mirror.table, ROUTER_IPV4, (const uint8_t *)"\12\1\2\3"), ROUTER_HOP_NONE);
}
END_TEST

/* There is no rule for it, unlike with IPv4. */
START_TEST(ipv6_has_no_default_table)
{
	static const uint32_t tables[] = { RT_TABLE_DEFAULT, RT_TABLE_MAIN };
	static const uint8_t address[16] = { 0x20, 1 };

	begin();
	for (size_t i = 0; i < 2; i++) {
		write_header(RTM_NEWROUTE, &(struct rtmsg){ .rtm_family = AF_INET6, .rtm_type = RTN_UNICAST },
			     sizeof(struct rtmsg));
		add_number(RTA_TABLE, tables[i]);
		add_number(RTA_OIF, 3);
		tell();
		ck_assert_uint_eq(route_table_find(&mirror.table, ROUTER_IPV6, address),
				  i ? ROUTER_HOP_HOST : ROUTER_HOP_NONE);
	}
}
END_TEST

static void tell_rule(uint32_t priority, uint32_t table, uint16_t more)
{
	const struct fib_rule_hdr header = { .family = AF_INET, .action = FR_ACT_TO_TBL };

	write_header(RTM_NEWRULE, &header, sizeof(header));
	add_number(FRA_PRIORITY, priority);
	add_number(FRA_TABLE, table);
	add_number(FRA_SUPPRESS_PREFIXLEN, UINT32_MAX);
	if (more)
		add_number(more, 1);
	tell();
}

static void tell_settings(uint32_t device, uint32_t forwards, uint32_t reverse)
{
	const struct netconfmsg header = { .ncm_family = AF_INET };

	write_header(RTM_NEWNETCONF, &header, sizeof(header));
	add_number(NETCONFA_IFINDEX, device);
	add_number(NETCONFA_FORWARDING, forwards);
	add_number(NETCONFA_RP_FILTER, reverse);
	tell();
}

START_TEST(the_host_decides_whether_there_is_a_router)
{
	static const struct {
		uint32_t forwards, reverse_all, reverse;
		uint16_t rule; /* an attribute of one more */
		int on, loose;
	} cases[] = {
		{ 1, 0, 0, 0, 1, 0 }, { 0, 0, 0, 0, 0, 0 }, { 1, 2, 0, 0, 1, 1 },
		{ 1, 0, 1, 0, 0, 0 }, { 1, 2, 1, 0, 1, 1 }, { 1, 0, 0, FRA_FWMARK, 0, 0 },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct router_self self;

		begin();
		tell_link(2, "\2self", IFF_UP);
		ck_assert(!route_host_self(&host, &mirror).on[ROUTER_IPV4]);
		tell_settings((uint32_t)NETCONFA_IFINDEX_ALL, 1, cases[i].reverse_all);
		tell_settings(3, 1, 1);
		tell_settings(2, cases[i].forwards, cases[i].reverse);
		tell_rule(0, RT_TABLE_LOCAL, 0);
		tell_rule(32766, RT_TABLE_MAIN, 0);
		ck_assert(!route_host_self(&host, &mirror).on[ROUTER_IPV4]);
		tell_rule(32767, RT_TABLE_DEFAULT, 0);
		if (cases[i].rule)
			tell_rule(100, 100, cases[i].rule);
		self = route_host_self(&host, &mirror);
		ck_assert_int_eq(self.on[ROUTER_IPV4], cases[i].on);
		ck_assert_int_eq(self.loose[ROUTER_IPV4], cases[i].loose);
		ck_assert_int_eq(self.on[ROUTER_IPV6], 0);
		ck_assert_mem_eq(self.hardware, "\2self", 6);
		mirror.unplaced = 1;
		ck_assert_int_eq(route_host_self(&host, &mirror).on[ROUTER_IPV4], 0);
	}
}
END_TEST

/* Each length that cuts something off, and attributes that are too long or too short. */
START_TEST(broken_messages_are_refused_within_their_octets)
{
	begin();
	begin_route((struct rtmsg){ 0 });
	for (uint32_t n = message->nlmsg_len; n >= sizeof(*message); n--) {
		char *copy = malloc(n); /* so that the sanitizer sees its end */

		memcpy(copy, octets, n);
		((struct nlmsghdr *)(void *)copy)->nlmsg_len = n;
		if (n < NLMSG_SPACE(sizeof(struct rtmsg)) + RTA_SPACE(4))
			ck_assert(!route_message(&mirror, (struct nlmsghdr *)(void *)copy));
		else
			route_message(&mirror, (struct nlmsghdr *)(void *)copy);
		free(copy);
	}
	((struct rtattr *)(void *)(octets + NLMSG_SPACE(sizeof(struct rtmsg))))->rta_len = 3;
	ck_assert(!route_message(&mirror, message));
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("spine_route_message");
	TCase *tests = tcase_create("message");
	SRunner *runner = srunner_create(suite);
	int failed;

	tcase_add_test(tests, a_route_leads_by_its_gateway);
	tcase_add_test(tests, nobody_asks_for_permanent_neighbours);
	tcase_add_test(tests, a_route_with_an_mtu_is_left_to_the_host);
	tcase_add_test(tests, what_is_not_plain_is_the_hosts);
	tcase_add_test(tests, ipv6_has_no_default_table);
	tcase_add_test(tests, the_host_decides_whether_there_is_a_router);
	tcase_add_test(tests, broken_messages_are_refused_within_their_octets);
	suite_add_tcase(suite, tests);
	srunner_run_all(runner, CK_NORMAL);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed != 0;
}
