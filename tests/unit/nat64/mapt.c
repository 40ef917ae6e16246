// SPDX-License-Identifier: GPL-2.0-or-later
/* MAP-T: the examples of RFC 7597 and RFC 7599, the checks of RFC 7599 8, and the table against a linear search. */
#include <arpa/inet.h>
#include <check.h>
#include <stdlib.h>
#include <string.h>

#include "kmod/nat64/core/mapt.h"
#include "tests/unit/nat64/translator.h"

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))
#define CE6 "2001:db8:12:3400:0:c000:212:34"
#define PEER6 "2001:db8:13:100:0:c000:213:1" /* 192.0.2.19, ports from 1028 */
#define REMOTE6 "2001:db8:ffff:0:a:203:400:0"
#define TCP 6
#define UDP 17
#define GRE 47

static union {
	struct nat64_mapt table;
	char memory[sizeof(struct nat64_mapt) + (NAT64_MAPT_RULES_MAX + 1) * sizeof(struct nat64_mapt_slot)];
} rules;
static struct nat64_config config;
static struct frame frame, quoted;

static uint64_t prefix_of(const char *text)
{
	const struct nat64_in6 address = frame_v6(text);

	return (uint64_t)ntohl(address.word[0]) << 32 | ntohl(address.word[1]);
}

static struct nat64_mapt_rule rule_of(const char *v6, unsigned length6, const char *v4, unsigned length4, unsigned ea)
{
	return (struct nat64_mapt_rule){ .prefix6 = prefix_of(v6),
					 .length6 = length6,
					 .prefix4 = ntohl(frame_v4(v4)),
					 .length4 = length4,
					 .ea_length = ea,
					 .psid_offset = 6 };
}

static struct nat64_mapt_rule rule_of_example(void)
{
	return rule_of("2001:db8::", 40, "192.0.2.0", 24, 16);
}

static void rule_add(struct nat64_mapt_rule rule)
{
	ck_assert_pstr_eq(nat64_mapt_add(&rules.table, &rule), NULL);
}

static void relay_start(struct nat64_mapt_rule rule)
{
	rules.table.count = rules.table.basic = 0;
	config = (struct nat64_config){ .pool6 = { frame_v6("2001:db8:ffff::"), 64 },
					.mapt = &rules.table,
					.hairpin = NAT64_HAIRPIN_INTRINSIC,
					.carry_other = 1,
					.lowest_ipv6_mtu = 1280 };
	rule_add(rule);
}

static void edge_start(struct nat64_mapt_rule rule)
{
	rule.end_user = prefix_of("2001:db8:12:3400::");
	rule.end_user_length = 56;
	relay_start(rule);
}

static uint8_t *packet_begin(struct frame *packet, const char *source, const char *destination, uint8_t protocol,
			     size_t size)
{
	if (strchr(source, ':'))
		return frame_6(packet, source, destination, protocol == 1 ? 58 : protocol, size);
	return frame_4(packet, source, destination, protocol, size);
}

static void packet_make(struct frame *packet, uint8_t protocol, const char *source, uint16_t from,
			const char *destination, uint16_t to)
{
	uint8_t *upper = packet_begin(packet, source, destination, protocol, 24);

	if (protocol == TCP)
		frame_tcp(upper, 24, from, to, 0x10);
	else if (protocol == 1)
		frame_icmp(upper, 24, strchr(source, ':') ? 128 : 8, 0, (uint32_t)from << 16);
	else
		frame_udp(upper, 24, from, to);
	frame_close(packet);
}

/* A Time Exceeded about quoted. */
static void error_make(const char *source, const char *destination)
{
	uint8_t *upper = packet_begin(&frame, source, destination, 1, 8 + quoted.packet.len);

	frame_icmp(upper, 8 + quoted.packet.len, strchr(source, ':') ? 3 : 11, 0, 0);
	memcpy(upper + 8, quoted.packet.data, quoted.packet.len);
	frame_close(&frame);
}

static void half_expect(const struct nat64_half *half, const char *source, uint16_t from, const char *destination,
			uint16_t to)
{
	const int family = strchr(source, ':') ? AF_INET6 : AF_INET;
	char text[INET6_ADDRSTRLEN];

	ck_assert_str_eq(inet_ntop(family, &half->source, text, sizeof(text)), source);
	ck_assert_str_eq(inet_ntop(family, &half->destination, text, sizeof(text)), destination);
	ck_assert_uint_eq(ntohs(half->source_port), from);
	ck_assert_uint_eq(ntohs(half->destination_port), to);
}

/* Translates the frame and compares its outer header. */
static struct nat64_flow packet_expect(const char *source, uint16_t from, const char *destination, uint16_t to)
{
	struct nat64_flow flow;

	translator_pass(&config, &frame);
	ck_assert_int_eq(nat64_parse(&frame.packet, strchr(source, ':') ? 6 : 4, &flow), NAT64_OK);
	half_expect(&flow.outer, source, from, destination, to);
	return flow;
}

static void own_expect(const char *address6, const char *address4, unsigned psid)
{
	const struct nat64_in6 wanted = frame_v6(address6);
	struct nat64_mapt_edge edge;
	struct nat64_in6 address;

	nat64_mapt_edge_own(&rules.table, &edge);
	nat64_mapt_edge_address(&edge, &address);
	ck_assert_mem_eq(&address, &wanted, sizeof(wanted));
	ck_assert_uint_eq(edge.address4, ntohl(frame_v4(address4)));
	ck_assert_uint_eq(edge.psid, psid);
}

/* Appendix A of both RFCs. Their example 5 also names the PSID 0x20, which an erratum corrects. */
START_TEST(examples_1_4_and_5_give_the_edge_its_addresses)
{
	struct nat64_mapt_rule rule = rule_of("2001:db8:12:3400::", 56, "192.0.2.18", 32, 0);

	edge_start(rule_of_example());
	own_expect(CE6, "192.0.2.18", 0x34);
	edge_start(rule_of("2001:db8:12:3400::", 56, "192.0.2.1", 32, 0));
	own_expect("2001:db8:12:3400:0:c000:201:0", "192.0.2.1", 0);
	rule.psid_length = 8;
	rule.psid = 0x34;
	edge_start(rule);
	own_expect(CE6, "192.0.2.18", 0x34);
}
END_TEST

START_TEST(examples_2_and_3_cross_the_domain)
{
	relay_start(rule_of_example());
	packet_make(&frame, TCP, "10.2.3.4", 80, "192.0.2.18", 1232);
	packet_expect(REMOTE6, 80, CE6, 1232);
	edge_start(rule_of_example());
	packet_expect("10.2.3.4", 80, "192.0.2.18", 1232);
	packet_make(&frame, TCP, "192.0.2.18", 1232, "10.2.3.4", 80);
	packet_expect(CE6, 1232, REMOTE6, 80);
	relay_start(rule_of_example());
	packet_expect("192.0.2.18", 1232, "10.2.3.4", 80);
}
END_TEST

START_TEST(the_well_known_prefix_refuses_private_addresses)
{
	relay_start(rule_of_example());
	config.pool6 = (struct nat64_prefix6){ frame_v6("64:ff9b::"), 96 };
	packet_make(&frame, TCP, "8.2.3.4", 80, "192.0.2.18", 1232);
	packet_expect("64:ff9b::802:304", 80, CE6, 1232);
	packet_make(&frame, TCP, CE6, 1232, "64:ff9b::802:304", 80);
	packet_expect("192.0.2.18", 1232, "8.2.3.4", 80);
	packet_make(&frame, TCP, "10.2.3.4", 80, "192.0.2.18", 1232);
	translator_refuse(&config, &frame, NAT64_WKP_NON_GLOBAL);
	packet_make(&frame, TCP, CE6, 1232, "64:ff9b::10.2.3.4", 80);
	translator_refuse(&config, &frame, NAT64_WKP_NON_GLOBAL);
}
END_TEST

/* The set of example 1, and those of RFC 7597 B.2. */
static const struct {
	unsigned offset, psid_length, psid, first, size, last, ranges;
} sets[] = {
	{ 6, 8, 0x34, 1232, 4, 64723, 63 }, { 6, 8, 0, 1024, 4, 64515, 63 }, { 6, 8, 1, 1028, 4, 64519, 63 },
	{ 6, 8, 255, 2044, 4, 65535, 63 },  { 0, 6, 0, 0, 1024, 1023, 1 },   { 0, 6, 63, 64512, 1024, 65535, 1 },
};

START_TEST(port_sets_are_those_of_the_examples)
{
	struct nat64_mapt_rule rule = rule_of("2001:db8::", 40, "192.0.2.0", 24, 8 + sets[_i].psid_length);
	unsigned count = 0, last = 0;

	rule.psid_offset = sets[_i].offset;
	relay_start(rule);
	for (unsigned port = 0; port <= UINT16_MAX; port++) {
		struct nat64_mapt_edge edge;

		if (!nat64_mapt_edge_of_port(&rules.table, 0xc0000212, port, &edge) || edge.psid != sets[_i].psid)
			continue;
		ck_assert_uint_eq(port, sets[_i].first + count / sets[_i].size * 1024 + count % sets[_i].size);
		count++;
		last = port;
	}
	ck_assert_uint_eq(count, sets[_i].ranges * sets[_i].size);
	ck_assert_uint_eq(last, sets[_i].last);
}
END_TEST

static const struct {
	int is_edge;
	uint8_t protocol;
	const char *source, *destination;
	uint16_t from, to;
	enum nat64_verdict verdict;
} refusals[] = {
	{ 0, UDP, CE6, REMOTE6, 1236, 53, NAT64_MAP_SOURCE },
	{ 0, UDP, CE6, REMOTE6, 208, 53, NAT64_MAP_SOURCE }, /* has the PSID, but is a system port */
	{ 0, 1, CE6, REMOTE6, 1236, 0, NAT64_MAP_SOURCE },
	{ 0, UDP, "2001:db8:12:3400:0:c000:213:34", REMOTE6, 1232, 53, NAT64_MAP_SOURCE },
	{ 0, UDP, "2001:db8:12:3400:0:c000:212:35", REMOTE6, 1236, 53, NAT64_MAP_SOURCE },
	{ 0, UDP, "2001:db8:12:3401:0:c000:212:34", REMOTE6, 1232, 53, NAT64_MAP_SOURCE },
	{ 0, UDP, "2001:db8:12:3400:1:c000:212:34", REMOTE6, 1232, 53, NAT64_MAP_SOURCE },
	{ 0, UDP, "2001:db8:100::1", REMOTE6, 1232, 53, NAT64_SOURCE_UNMAPPED },
	{ 0, UDP, CE6, "2001:db8:ffff:0:7f:0:100:0", 1232, 53, NAT64_SCOPE },
	{ 0, UDP, CE6, "2001:db8:ffff:0:10a:203:400:0", 1232, 53, NAT64_BAD_SUFFIX },
	{ 0, UDP, CE6, "2001:db8:fffe::1", 1236, 53, NAT64_NOT_OURS },
	{ 0, GRE, CE6, REMOTE6, 1232, 53, NAT64_UNKNOWN_L4 },
	{ 0, UDP, "10.2.3.4", "192.0.2.18", 53, 1023, NAT64_MAP_PORT },
	{ 0, UDP, "10.2.3.4", "192.0.3.0", 53, 1232, NAT64_NOT_OURS },
	{ 0, GRE, "10.2.3.4", "192.0.2.18", 53, 1232, NAT64_UNKNOWN_L4 },
	{ 1, UDP, "192.0.2.18", "10.2.3.4", 1236, 53, NAT64_MAP_SOURCE },
	{ 1, UDP, "192.168.1.2", "10.2.3.4", 1232, 53, NAT64_SOURCE_UNMAPPED },
	{ 1, UDP, "192.0.2.18", "224.0.0.251", 1232, 53, NAT64_NOT_OURS },
	{ 1, GRE, "192.0.2.18", "10.2.3.4", 1232, 53, NAT64_UNKNOWN_L4 },
	{ 1, UDP, REMOTE6, CE6, 53, 1236, NAT64_MAP_PORT },
	{ 1, UDP, REMOTE6, PEER6, 53, 1028, NAT64_NOT_OURS },
	{ 1, UDP, PEER6, CE6, 1028, 1232, NAT64_SOURCE_UNMAPPED }, /* without mesh */
};

START_TEST(inconsistent_packets_are_refused)
{
	if (refusals[_i].is_edge)
		edge_start(rule_of_example());
	else
		relay_start(rule_of_example());
	packet_make(&frame, refusals[_i].protocol, refusals[_i].source, refusals[_i].from, refusals[_i].destination,
		    refusals[_i].to);
	translator_refuse(&config, &frame, refusals[_i].verdict);
}
END_TEST

START_TEST(edges_meet_directly_only_in_a_mesh)
{
	struct nat64_mapt_rule rule = rule_of_example();
	struct nat64_flow flow;
	struct nat64_map map;

	edge_start(rule);
	packet_make(&frame, UDP, "192.0.2.18", 1232, "192.0.2.19", 1028);
	flow = packet_expect(CE6, 1232, "2001:db8:ffff:0:c0:2:1300:0", 1028);
	relay_start(rule);
	ck_assert_int_eq(nat64_map_64(&config, &flow, 0, &map), NAT64_OK);
	ck_assert(map.hairpin);
	ck_assert(nat64_mapt_needs_datagram(&config, &flow));
	rule.mesh = 1;
	edge_start(rule);
	packet_make(&frame, UDP, "192.0.2.18", 1232, "192.0.2.19", 1028);
	packet_expect(CE6, 1232, PEER6, 1028);
	packet_make(&frame, UDP, PEER6, 1028, CE6, 1232);
	packet_expect("192.0.2.19", 1028, "192.0.2.18", 1232);
	packet_make(&frame, UDP, PEER6, 1032, CE6, 1232);
	translator_refuse(&config, &frame, NAT64_MAP_SOURCE);
}
END_TEST

START_TEST(packed_ports_are_the_set_in_order)
{
	struct nat64_mapt_rule rule = rule_of_example();

	rule.packed = 1;
	edge_start(rule);
	for (unsigned i = 0; i < 252; i++) {
		const unsigned port = 1232 + i / 4 * 1024 + i % 4;

		packet_make(&frame, UDP, "192.0.2.18", 1024 + i, "10.2.3.4", 53);
		packet_expect(CE6, port, REMOTE6, 53);
		packet_make(&frame, 1, "192.0.2.18", 1024 + i, "10.2.3.4", 0);
		packet_expect(CE6, port, REMOTE6, port);
		packet_make(&frame, 1, REMOTE6, port, CE6, 0);
		packet_expect("10.2.3.4", 1024 + i, "192.0.2.18", 1024 + i);
	}
	packet_make(&frame, UDP, "192.0.2.18", 1023, "10.2.3.4", 53);
	translator_refuse(&config, &frame, NAT64_MAP_SOURCE);
	packet_make(&frame, UDP, "192.0.2.18", 1024 + 252, "10.2.3.4", 53);
	translator_refuse(&config, &frame, NAT64_MAP_SOURCE);
}
END_TEST

START_TEST(errors_follow_the_quoted_port)
{
	struct nat64_mapt_rule packed = rule_of_example();
	struct nat64_flow flow;

	packed.packed = 1;
	relay_start(rule_of_example());
	packet_make(&quoted, UDP, "192.0.2.18", 2256, "10.2.3.4", 53);
	error_make("10.0.0.1", "192.0.2.19");
	translator_refuse(&config, &frame, NAT64_ICMP_INNER);
	error_make("10.0.0.1", "192.0.2.18");
	flow = packet_expect("2001:db8:ffff:0:a:0:100:0", 0, CE6, 0);
	half_expect(&flow.inner, CE6, 2256, REMOTE6, 53);
	edge_start(packed);
	flow = packet_expect("10.0.0.1", 0, "192.0.2.18", 0);
	half_expect(&flow.inner, "192.0.2.18", 1028, "10.2.3.4", 53);

	packet_make(&quoted, UDP, "10.2.3.4", 53, "192.0.2.18", 1028);
	error_make("192.168.1.1", "10.2.3.4");
	flow = packet_expect(CE6, 0, REMOTE6, 0);
	half_expect(&flow.inner, REMOTE6, 53, CE6, 2256);
	relay_start(rule_of_example());
	flow = packet_expect("192.0.2.18", 0, "10.2.3.4", 0);
	half_expect(&flow.inner, "10.2.3.4", 53, "192.0.2.18", 2256);

	packet_make(&quoted, UDP, REMOTE6, 53, CE6, 2256);
	error_make("2001:db8:12:3400::1", "2001:db8:ffff:0:a:203:500:0");
	translator_refuse(&config, &frame, NAT64_ICMP_INNER);
	error_make("2001:db8:12:3400::1", REMOTE6);
	translator_refuse(&config, &frame, NAT64_SOURCE_UNMAPPED);
	config.error_pool4[config.error_pool4_count++] = frame_v4("192.0.0.8");
	packet_expect("192.0.0.8", 0, "10.2.3.4", 0);
}
END_TEST

START_TEST(an_ipv4_prefix_carries_any_port_and_protocol)
{
	const struct nat64_mapt_rule rule = rule_of("2001:db8:12:3000::", 52, "192.0.2.0", 24, 4);

	relay_start(rule);
	packet_make(&frame, GRE, "10.2.3.4", 0, "192.0.2.77", 0);
	packet_expect(REMOTE6, 0, "2001:db8:12:3400:0:c000:24d:0", 0);
	edge_start(rule);
	packet_expect("10.2.3.4", 0, "192.0.2.77", 0);
	packet_make(&frame, TCP, "192.0.2.80", 22, "10.2.3.4", 80);
	translator_refuse(&config, &frame, NAT64_SOURCE_UNMAPPED);
	relay_start(rule);
	packet_make(&frame, TCP, "2001:db8:12:3400:0:c000:250:0", 22, REMOTE6, 80);
	translator_refuse(&config, &frame, NAT64_MAP_SOURCE);
}
END_TEST

START_TEST(provisioned_psids_share_a_prefix)
{
	struct nat64_mapt_rule rule = rule_of("2001:db8:12:3400::", 56, "192.0.2.18", 32, 0);

	rule.psid_length = 8;
	rule.psid = 0x34;
	relay_start(rule);
	rule.prefix6 = prefix_of("2001:db8:77::");
	ck_assert_ptr_nonnull(nat64_mapt_add(&rules.table, &rule));
	rule.psid = 1;
	rule_add(rule);
	rule_add(rule_of("2001:db9::", 40, "192.0.2.0", 24, 16));
	packet_make(&frame, TCP, "10.2.3.4", 80, "192.0.2.18", 1232);
	packet_expect(REMOTE6, 80, CE6, 1232);
	packet_make(&frame, TCP, "10.2.3.4", 80, "192.0.2.18", 1028);
	packet_expect(REMOTE6, 80, "2001:db8:77::c000:212:1", 1028);
	packet_make(&frame, TCP, "10.2.3.4", 80, "192.0.2.18", 1032);
	translator_refuse(&config, &frame, NAT64_MAP_PORT);
}
END_TEST

static void rule_refuse(struct nat64_mapt_rule rule, const char *words)
{
	const unsigned count = rules.table.count;
	const char *reason = nat64_mapt_add(&rules.table, &rule);

	ck_assert_msg(reason && strstr(reason, words), "expected '%s', got '%s'", words, reason ? reason : "");
	ck_assert_uint_eq(rules.table.count, count);
}

START_TEST(invalid_rules_are_refused)
{
	struct nat64_mapt_rule rule = rule_of("2001:db9::", 40, "198.51.100.0", 24, 16);

	edge_start(rule_of_example());
	rule_refuse(rule_of("2001:db9::", 49, "198.51.100.0", 24, 16), "1 to 64 bits");
	rule_refuse(rule_of("2001:db9::", 40, "198.51.100.0", 33, 16), "1 to 32 bits");
	rule_refuse(rule_of("2001:db9:1::", 40, "198.51.100.0", 24, 16), "beyond its length");
	rule_refuse(rule_of("2001:db9::", 40, "198.51.100.1", 24, 16), "beyond its length");
	rule_refuse(rule_of("2001:db9::", 40, "127.0.0.0", 24, 16), "unicast");
	rule_refuse(rule_of("2001:db9::", 40, "198.51.100.0", 24, 19), "16 bits of a port");
	rule_refuse(rule_of("2001:db8::", 40, "198.51.100.0", 24, 16), "has this IPv6 prefix");
	rule_refuse(rule_of("2001:db9::", 40, "192.0.2.0", 24, 16), "has this IPv4 prefix");
	rule.psid = 1;
	rule_refuse(rule, "does not fit");
	rule.psid_length = 1;
	rule_refuse(rule, "end exactly");
	rule.psid = rule.psid_length = 0;
	rule.mesh = 1;
	rule_refuse(rule, "need end-user-prefix");
	rule.end_user_length = 48;
	rule_refuse(rule, "must cover");
	rule.end_user_length = 60;
	rule_refuse(rule, "outside");
	rule.end_user = prefix_of("2001:db9:0:10::");
	rule_refuse(rule, "after the EA bits");
	rule.end_user = prefix_of("2001:db9::");
	rule_refuse(rule, "own instance");
	for (unsigned i = 1; i < NAT64_MAPT_RULES_MAX; i++)
		rule_add((struct nat64_mapt_rule){ .prefix6 = prefix_of("2001:db9::") + i,
						   .length6 = 64,
						   .prefix4 = 0x0a000000 + i,
						   .length4 = 32 });
	rule_refuse(rule_of("2001:dba::", 40, "198.51.100.0", 24, 16), "at most 4096");
}
END_TEST

START_TEST(the_longest_prefix_wins)
{
	unsigned seed = _i;

	rules.table.count = rules.table.basic = 0;
	while (rules.table.count < 40) {
		const unsigned free4 = rand_r(&seed) % 8, free6 = rand_r(&seed) % 8;
		const struct nat64_mapt_rule rule = { .prefix4 = 0x0a000000 + (rand_r(&seed) % 512 >> free4 << free4),
						      .length4 = 32 - free4,
						      .prefix6 = (1ULL << 61) + (rand_r(&seed) % 512 >> free6 << free6),
						      .length6 = 64 - free6 };

		nat64_mapt_add(&rules.table, &rule);
	}
	for (unsigned key = 0; key < 520; key++) {
		const struct nat64_mapt_rule *best4 = NULL, *best6 = NULL;
		struct nat64_mapt_edge edge4 = { 0 }, edge6 = { 0 };

		for (unsigned i = 0; i < rules.table.count; i++) {
			const struct nat64_mapt_rule *rule = &rules.table.slot[i].rule;

			if (!((rule->prefix4 ^ (0x0a000000 + key)) >> (32 - rule->length4)) &&
			    (!best4 || rule->length4 > best4->length4))
				best4 = rule;
			if (!((rule->prefix6 ^ ((1ULL << 61) + key)) >> (64 - rule->length6)) &&
			    (!best6 || rule->length6 > best6->length6))
				best6 = rule;
		}
		nat64_mapt_edge_of_port(&rules.table, 0x0a000000 + key, 0, &edge4);
		nat64_mapt_edge_of_prefix(&rules.table, (1ULL << 61) + key, &edge6);
		ck_assert_ptr_eq(edge4.rule, best4);
		ck_assert_ptr_eq(edge6.rule, best6);
	}
}
END_TEST

int main(void)
{
	TCase *tcase = tcase_create("mapt");
	Suite *suite = suite_create("mapt");
	SRunner *runner = srunner_create(suite);
	int failed;

	tcase_set_timeout(tcase, 60);
	tcase_add_test(tcase, examples_1_4_and_5_give_the_edge_its_addresses);
	tcase_add_test(tcase, examples_2_and_3_cross_the_domain);
	tcase_add_test(tcase, the_well_known_prefix_refuses_private_addresses);
	tcase_add_loop_test(tcase, port_sets_are_those_of_the_examples, 0, COUNT(sets));
	tcase_add_loop_test(tcase, inconsistent_packets_are_refused, 0, COUNT(refusals));
	tcase_add_test(tcase, edges_meet_directly_only_in_a_mesh);
	tcase_add_test(tcase, packed_ports_are_the_set_in_order);
	tcase_add_test(tcase, errors_follow_the_quoted_port);
	tcase_add_test(tcase, an_ipv4_prefix_carries_any_port_and_protocol);
	tcase_add_test(tcase, provisioned_psids_share_a_prefix);
	tcase_add_test(tcase, invalid_rules_are_refused);
	tcase_add_loop_test(tcase, the_longest_prefix_wins, 0, 8);
	suite_add_tcase(suite, tcase);
	srunner_run_all(runner, CK_ENV);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed ? EXIT_FAILURE : EXIT_SUCCESS;
}
