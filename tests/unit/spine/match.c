// SPDX-License-Identifier: GPL-2.0-or-later
/* Traffic classes from their text (spined) to the decision on a frame (spine.ko). */
#include "daemons/spined/match.h"

#include <check.h>
#include <errno.h>
#include <stdlib.h>

#include "kmod/spine/core/match.h"
#include "tests/unit/keel/suite.h"
#include "tools/lib/keel/cleanup.h"

#define MACS "020000000001020000000002"
#define IPV4(first, fragment, protocol) "0800" first "0001000000" fragment "40" protocol "0000c0000201c0000282"
#define IPV6(next) "86dd600000000100" next "4020010db800000000000000000000000120010db8000100000000000000000002"
#define PORTS "04d20035" /* 1234 to 53 */
#define UDP4 MACS IPV4("45", "0000", "11") PORTS
#define OPTIONS(next) next "00000000000000"
#define AH(next) \
	next "0400000000010000000001" \
	     "000000000000000000000000"
#define OPTIONS_4 OPTIONS("3c") OPTIONS("3c") OPTIONS("3c") OPTIONS("3c")

/* clang-format off */
static const struct {
	const char *text, *frame;
	enum spine_side side;
	int accepted;
} frames[] = {
	{ "udp port 53", UDP4, SPINE_DESTINATION, 1 },
	{ "udp port 53", UDP4, SPINE_SOURCE, 0 },
	{ "dst 192.0.2.1 port 1234", UDP4, SPINE_SOURCE, 1 },
	{ "tcp port 53", UDP4, SPINE_DESTINATION, 0 },
	{ "port 54-60, port 1-52", UDP4, SPINE_DESTINATION, 0 },
	{ "tcp, port 50-53", UDP4, SPINE_DESTINATION, 1 },
	{ "dst 192.0.2.128/25", UDP4, SPINE_DESTINATION, 1 },
	{ "dst 192.0.2.0/25", UDP4, SPINE_DESTINATION, 0 },
	{ "dst 192.0.2.131", UDP4, SPINE_DESTINATION, 0 },
	{ "ip6", UDP4, SPINE_DESTINATION, 0 },
	{ "any", MACS "0806", SPINE_DESTINATION, 1 },
	{ "ip, ip6, udp", MACS "0806", SPINE_DESTINATION, 0 },
	{ "port 53", MACS IPV4("45", "0000", "01") PORTS, SPINE_DESTINATION, 0 },
	{ "port 53", MACS IPV4("46", "0000", "11") "01010100" PORTS, SPINE_DESTINATION, 1 },
	{ "udp", MACS IPV4("44", "0000", "11") PORTS, SPINE_DESTINATION, 0 },
	{ "port 53", MACS IPV4("45", "2000", "11") PORTS, SPINE_DESTINATION, 1 },
	{ "port 53", MACS IPV4("45", "0001", "11") PORTS, SPINE_DESTINATION, 0 },
	{ "udp", MACS IPV4("45", "0001", "11") PORTS, SPINE_DESTINATION, 1 },
	{ "port 53", MACS "88a8000581000006" IPV4("45", "0000", "06") PORTS, SPINE_DESTINATION, 1 },
	{ "ip", MACS "810000048100000581000006" IPV4("45", "0000", "06") PORTS, SPINE_DESTINATION, 1 },
	{ "udp port 53", MACS IPV4("45", "0000", "33") AH("11") PORTS, SPINE_DESTINATION, 1 },
	{ "proto 51", MACS IPV4("45", "0000", "33") AH("11") PORTS, SPINE_DESTINATION, 1 },
	{ "proto 51", MACS IPV4("45", "0001", "33") PORTS, SPINE_DESTINATION, 1 },
	{ "proto 60", MACS IPV4("45", "0000", "3c") OPTIONS("11") PORTS, SPINE_DESTINATION, 1 },
	{ "udp port 53", MACS IPV6("3c") OPTIONS("33") AH("3c") OPTIONS("11") PORTS, SPINE_DESTINATION, 1 },
	{ "proto 51", MACS IPV6("33") AH("11") PORTS, SPINE_DESTINATION, 1 },
	{ "tcp, port 54", MACS IPV6("33") AH("11") PORTS, SPINE_DESTINATION, 0 },
	{ "udp dst 2001:db8:1::/48 port 53", MACS IPV6("11") PORTS, SPINE_DESTINATION, 1 },
	{ "dst 2001:db8:1::/48", MACS IPV6("11") PORTS, SPINE_SOURCE, 0 },
	{ "udp port 53", MACS IPV6("00") "2c01000000000000" "0000000000000000" "11ff000100000000" PORTS, SPINE_DESTINATION, 1 },
	{ "udp port 53", MACS IPV6("2c") "1100000800000000" PORTS, SPINE_DESTINATION, 0 },
	{ "udp", MACS IPV6("2c") "1100000800000000" PORTS, SPINE_DESTINATION, 1 },
	{ "udp", MACS IPV6("3c") OPTIONS_4 OPTIONS_4 OPTIONS("11") PORTS, SPINE_DESTINATION, 1 },
	{ "port 54", MACS IPV6("3c") OPTIONS_4 OPTIONS_4 OPTIONS("11") PORTS, SPINE_DESTINATION, 0 },
};

/* A result that starts with '!' is a part of the error message. */
static const struct {
	const char *text, *result;
} texts[] = {
	{ " UDP\tdst port 53 ,ip6 tcp\r\n", "udp port 53, ip6 tcp" },
	{ "port 1-65535 dst 2001:DB8::/32 proto 33", "proto 33 dst 2001:db8::/32 port 1-65535" },
	{ "dst 0.0.0.0/0, any, icmp6", "ip, any, icmp6" },
	{ "", "!empty" },
	{ "udp,", "!empty" },
	{ "udp tcp", "!two protocols" },
	{ "ip dst ::1", "!IPv4 and IPv6" },
	{ "port 9-8", "!port needs" },
	{ "port 65536", "!port needs" },
	{ "port", "!port needs" },
	{ "port 1 port 2", "!two ports" },
	{ "icmp port 1", "!no ports" },
	{ "dst 192.0.2.0/33", "!dst needs" },
	{ "dst", "!dst needs" },
	{ "proto 256", "!proto needs" },
	{ "tcp, src 192.0.2.1", "!match \"src 192.0.2.1\": expected" },
	{ "ip,ip,ip,ip,ip,ip,ip,ip,ip,ip,ip,ip,ip,ip,ip,ip,ip", "!more than 16" },
};
/* clang-format on */

/* In memory of exactly that size, so that the sanitizer sees a read beyond it. */
static int frame_is_accepted(const struct spine_matches *matches, const char *hex, size_t size, enum spine_side side)
{
	uint8_t *frame = malloc(size);
	struct spine_flow flow;
	int accepted;

	for (size_t i = 0; i < size; i++)
		frame[i] = (uint8_t)strtoul((char[]){ hex[2 * i], hex[2 * i + 1], '\0' }, NULL, 16);
	spine_flow_parse(&flow, frame, (uint32_t)size, side);
	accepted = spine_matches_accept(matches, &flow);
	free(frame);
	return accepted;
}

START_TEST(a_frame_is_classified)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	const size_t size = strlen(frames[_i].frame) / 2;
	struct match_list list = { .count = 0 };
	struct spine_matches matches;

	ck_assert_int_eq(match_list_parse(&list, frames[_i].text, &error), 0);
	ck_assert(spine_match_is_valid(list.match));
	matches.count = (uint32_t)list.count;
	memcpy(matches.match, list.match, sizeof(matches.match));
	ck_assert_int_eq(frame_is_accepted(&matches, frames[_i].frame, size, frames[_i].side), frames[_i].accepted);
	for (size_t cut = 1; cut < size; cut++)
		ck_assert_int_le(frame_is_accepted(&matches, frames[_i].frame, cut, frames[_i].side),
				 frames[_i].accepted);
}
END_TEST

/* Wherever the chain is cut, a filter for the packet's port sees it, and one for another address does not. */
START_TEST(a_filter_sees_a_cut_chain)
{
	static const uint8_t frame[14 + 40 + 8 + 8 + 4] = {
		[12] = 0x86, 0xdd, 0x60, [14 + 6] = 60, [14 + 40] = 60, [14 + 48] = 17, [14 + 56 + 3] = 53,
	};
	const struct spine_matches port = { 1, { { .protocol = 17, .port_min = 53, .port_max = 53 } } };
	const struct spine_matches other_port = { 1, { { .port_min = 54, .port_max = 54 } } };
	const struct spine_matches address = { 1, { { .version = 6, .prefix = 8, .address = { 0x20 } } } };

	for (uint32_t size = 14 + 40; size <= sizeof(frame); size++) {
		struct spine_flow flow;

		spine_flow_parse(&flow, frame, size, SPINE_DESTINATION);
		ck_assert(spine_matches_may_accept(&port, &flow));
		ck_assert(!spine_matches_may_accept(&address, &flow));
		ck_assert_int_eq(spine_matches_may_accept(&other_port, &flow), size < sizeof(frame));
	}
}
END_TEST

/* Tags with VLAN ID 0 can fill the first buffer of a jumbo frame. */
START_TEST(a_filter_sees_a_packet_behind_cut_tags)
{
	static const uint8_t frame[14 + 12 + 20 + 4] = {
		[12] = 0x81, [16] = 0x81, [20] = 0x81, [24] = 0x08, 0x00, 0x45, [26 + 9] = 17, [26 + 23] = 53,
	};
	const struct spine_matches port = { 1, { { .version = 4, .port_min = 53, .port_max = 53 } } };
	const struct spine_matches other_port = { 1, { { .port_min = 54, .port_max = 54 } } };

	for (uint32_t size = 14 + 8; size <= sizeof(frame); size++) {
		struct spine_flow flow;

		spine_flow_parse(&flow, frame, size, SPINE_DESTINATION);
		ck_assert(spine_matches_may_accept(&port, &flow));
		ck_assert_int_eq(spine_matches_accept(&port, &flow), size == sizeof(frame));
		ck_assert_int_eq(spine_matches_may_accept(&other_port, &flow), size < sizeof(frame));
	}
}
END_TEST

START_TEST(ports_behind_the_payload_do_not_count)
{
	static const uint8_t frame[14 + 40 + 16 + 4] = {
		[12] = 0x86, 0xdd, 0x60, [14 + 5] = 8, 60, [14 + 40] = 17, 1, [14 + 56 + 3] = 54,
	};
	const struct spine_matches port = { 1, { { .port_min = 53, .port_max = 53 } } };
	struct spine_flow flow;

	spine_flow_parse(&flow, frame, sizeof(frame), SPINE_DESTINATION);
	ck_assert_uint_eq(flow.port, 0);
	ck_assert(spine_matches_may_accept(&port, &flow));
}
END_TEST

START_TEST(ports_behind_an_ipv4_packet_do_not_count)
{
	static const uint8_t frame[14 + 20 + 16 + 4] = {
		[12] = 0x08, 0x00, 0x45, [14 + 3] = 28, [14 + 9] = 51, [14 + 20] = 17, 2, [14 + 36 + 3] = 54,
	};
	const struct spine_matches port = { 1, { { .port_min = 53, .port_max = 53 } } };
	struct spine_flow flow;

	spine_flow_parse(&flow, frame, sizeof(frame), SPINE_DESTINATION);
	ck_assert(spine_matches_may_accept(&port, &flow));
}
END_TEST

START_TEST(a_filter_sees_a_later_fragment_of_unknown_protocol)
{
	static const uint8_t frame[14 + 40 + 8 + 8] = {
		[12] = 0x86, 0xdd, 0x60, [14 + 6] = 44, [14 + 40] = 60, [14 + 43] = 8,
	};
	const struct spine_matches udp = { 1, { { .protocol = 17 } } };
	struct spine_flow flow;

	spine_flow_parse(&flow, frame, sizeof(frame), SPINE_DESTINATION);
	ck_assert(spine_matches_may_accept(&udp, &flow));
	ck_assert(!spine_matches_accept(&udp, &flow));
}
END_TEST

START_TEST(a_text_is_read_or_refused)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer out = { 0 };
	const char *result = texts[_i].result;
	struct match_list list = { .count = 0 };

	ck_assert_int_eq(match_list_parse(&list, texts[_i].text, &out), *result == '!' ? -EINVAL : 0);
	match_list_format(list.match, list.count, &out);
	if (*result == '!')
		ck_assert_msg(strstr(keel_buffer_text(&out), result + 1) && !list.count, "%s", keel_buffer_text(&out));
	else
		ck_assert_str_eq(keel_buffer_text(&out), result);
}
END_TEST

START_TEST(the_kernel_refuses_a_malformed_class)
{
	static const struct osnc_spine_match bad[] = {
		{ .version = 5 },
		{ .version = 4, .prefix = 33 },
		{ .version = 6, .prefix = 129 },
		{ .prefix = 1 },
		{ .reserved = 1 },
		{ .port_max = 1 },
		{ .port_min = 2, .port_max = 1 },
	};

	for (size_t i = 0; i < KEEL_COUNT(bad); i++)
		ck_assert(!spine_match_is_valid(&bad[i]));
}
END_TEST

int main(void)
{
	TCase *tc = tcase_create("all");

	tcase_add_loop_test(tc, a_frame_is_classified, 0, KEEL_COUNT(frames));
	tcase_add_loop_test(tc, a_text_is_read_or_refused, 0, KEEL_COUNT(texts));
	tcase_add_test(tc, a_filter_sees_a_cut_chain);
	tcase_add_test(tc, a_filter_sees_a_packet_behind_cut_tags);
	tcase_add_test(tc, ports_behind_the_payload_do_not_count);
	tcase_add_test(tc, ports_behind_an_ipv4_packet_do_not_count);
	tcase_add_test(tc, a_filter_sees_a_later_fragment_of_unknown_protocol);
	tcase_add_test(tc, the_kernel_refuses_a_malformed_class);
	return suite_run("spine_match", tc);
}
