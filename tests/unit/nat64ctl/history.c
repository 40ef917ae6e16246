// SPDX-License-Identifier: GPL-2.0-or-later
/* Who had a port, from lines of a log. The clock of the lines is in seconds of one minute: "00" to "59". */
#include "tools/nat64ctl/log/history.h"

#include <arpa/inet.h>
#include <check.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NOON 1796126400000LL /* 2026-12-01T12:00:00Z */

static struct history history;

static struct history_query query(int second, uint16_t port, uint8_t protocol)
{
	struct history_query query = { .port = port, .protocol = protocol, .from = NOON + second * 1000LL };

	inet_pton(AF_INET, "192.0.2.1", &query.address);
	query.until = query.from + 1000;
	return query;
}

/* Lines "SS WORDS". */
static void read_lines(const struct history_query *of, const char *const *lines)
{
	history_begin(&history, of);
	for (; *lines; lines++) {
		struct record record;
		char line[RECORD_LINE_MAX];
		const int n = snprintf(line, sizeof(line), "2026-12-01T12:00:%.2s.000Z %s", *lines, *lines + 3);

		if (record_parse(line, (size_t)n, &record))
			history_take_bad(&history);
		else
			history_take(&history, &record);
	}
	history_end(&history);
}

/* who: "HOST/LENGTH" of the only one, or NULL: nobody. */
static void expect(const char *const *lines, int second, uint16_t port, const char *who, bool complete)
{
	const struct history_query of = query(second, port, RECORD_ANY_PROTOCOL);
	const struct history_holder *at;
	char text[INET6_ADDRSTRLEN], all[INET6_ADDRSTRLEN + 4];

	read_lines(&of, lines);
	at = history_next(&history, NULL);
	ck_assert_msg(history.complete == complete, "second %d port %u: complete %d", second, port, history.complete);
	ck_assert_msg(!at == !who, "second %d port %u: %s", second, port, at ? "somebody" : "nobody");
	if (!at)
		return;
	inet_ntop(AF_INET6, &at->holding.host, text, sizeof(text));
	snprintf(all, sizeof(all), "%s/%u", text, at->holding.length);
	ck_assert_str_eq(all, who);
	ck_assert_ptr_null(history_next(&history, at));
}

#define A "2001:db8:a::/64"
#define B "2001:db8:b::/64"

START_TEST(tells_who_had_a_block)
{
	static const char *const lines[] = { "00 start",
					     "00 ready",
					     "10 begun 1 lab 7 " A " 192.0.2.1 1024-1151",
					     "20 ended 1 lab 7",
					     "30 begun 1 lab 8 " B " 192.0.2.1 1024-1151",
					     "40 removed 1 lab",
					     "50 alive",
					     NULL };

	expect(lines, 5, 1024, NULL, true);
	expect(lines, 9, 1024, NULL, true);
	expect(lines, 10, 1024, A, true);
	expect(lines, 15, 1151, A, true);
	expect(lines, 20, 1100, A, true); /* to the second */
	expect(lines, 21, 1100, NULL, true);
	expect(lines, 35, 1100, B, true);
	expect(lines, 41, 1100, NULL, true);
	expect(lines, 15, 1152, NULL, true);
	expect(lines, 15, 1023, NULL, true);
	expect(lines, 50, 1100, NULL, false); /* it may not have been told yet */
}
END_TEST

START_TEST(knows_what_was_there_before)
{
	static const char *const lines[] = { "10 start", "10 held 1 lab 7 " A " 192.0.2.1 1024-1151", "11 ready",
					     "30 stop", NULL };

	expect(lines, 5, 1024, NULL, false);
	expect(lines, 11, 1024, A, true);
	expect(lines, 29, 1024, A, true);
	expect(lines, 30, 1024, A, false);
	expect(lines, 31, 1024, NULL, false);
	ck_assert_int_eq(history.silent_from, NOON + 30000);
	ck_assert_int_eq(history.silent_until, 0);
}
END_TEST

START_TEST(tells_subscribers_with_one_id_apart)
{
	static const char *const lines[] = { "00 start", "00 held 1 lab 7 " A " 192.0.2.1 1024-1151",
					     "00 ready", "10 alive",
					     "30 start", "30 held 1 lab 7 " B " 192.0.2.1 1024-1151",
					     "30 ready", "50 alive",
					     NULL };

	expect(lines, 5, 1024, A, true);
	expect(lines, 20, 1024, NULL, false);
	expect(lines, 40, 1024, B, true);
}
END_TEST

START_TEST(says_where_events_were_lost)
{
	static const char *const lines[] = { "00 start",
					     "00 ready",
					     "10 begun 1 lab 7 " A " 192.0.2.1 1024-1151",
					     "11 begun 1 lab 8 " B " 192.0.2.1 2048-2175",
					     "20 gap 2026-12-01T12:00:15.000Z",
					     "21 held 1 lab 8 " B " 192.0.2.1 2048-2175",
					     "22 ready",
					     "59 alive",
					     NULL };

	expect(lines, 14, 1024, A, true);
	expect(lines, 16, 1024, NULL, false); /* it ended some time in there */
	ck_assert_int_eq(history.silent_from, NOON + 15000);
	ck_assert_int_eq(history.silent_until, NOON + 22000);
	expect(lines, 30, 1024, NULL, true);
	expect(lines, 14, 2048, B, true);
	expect(lines, 30, 2048, B, true);
	expect(lines, 16, 4096, NULL, false);
}
END_TEST

START_TEST(trusts_no_line_that_cannot_be_read)
{
	static const char *const lines[] = { "00 start", "00 ready", "10 begun 1 lab 7 " A " 192.0.2.1 1024-",
					     "20 alive", "30 start", "31 ready",
					     "50 alive", NULL };

	expect(lines, 5, 1024, NULL, false);
	expect(lines, 15, 1024, NULL, false);
	expect(lines, 40, 1024, NULL, true);
}
END_TEST

START_TEST(is_not_fooled_by_a_clock_set_back)
{
	static const char *const told[] = { "30 start",
					    "30 ready",
					    "40 alive",
					    "10 gap 2026-12-01T12:00:10.000Z",
					    "10 held 1 lab 7 " A " 192.0.2.1 1024-1151",
					    "11 ready",
					    "50 alive",
					    NULL };
	static const char *const untold[] = { "30 start", "30 ready",
					      "40 alive", "10 begun 1 lab 7 " A " 192.0.2.1 1024-1151",
					      "50 alive", NULL };

	/* that second was twice, and once A had it */
	expect(told, 35, 1024, A, true);
	expect(told, 45, 1024, A, true);
	expect(told, 5, 1024, NULL, false);
	expect(untold, 35, 1024, NULL, true);
	expect(untold, 45, 1024, NULL, false);
}
END_TEST

START_TEST(goes_on_over_midnight)
{
	static const char *const lines[] = { "00 start",
					     "00 ready",
					     "10 begun 1 lab 7 " A " 192.0.2.1 1024-1151",
					     "12 begun 1 lab 8 " B " 192.0.2.1 2048-2175",
					     "20 alive",
					     "20 roll",
					     "20 held 1 lab 7 " A " 192.0.2.1 1024-1151",
					     "21 ready",
					     "40 alive",
					     NULL };

	expect(lines, 19, 1024, A, true);
	expect(lines, 20, 1024, A, true);
	expect(lines, 30, 1024, A, true);
	ck_assert_int_eq(history.holders[0].since, NOON + 10000);
	expect(lines, 30, 2048, NULL, true); /* not in the list: ended */
}
END_TEST

START_TEST(finds_a_forward_on_any_address)
{
	static const char *const lines[] = { "00 start", "00 ready", "10 begun 1 lab 7 2001:db8::5#80 0.0.0.0 8080 tcp",
					     "30 alive", NULL };
	const struct history_query of = query(15, 8080, OSNC_NAT64_L4_TCP);

	read_lines(&of, lines);
	ck_assert_ptr_nonnull(history_next(&history, NULL));
}
END_TEST

START_TEST(tells_mappings_by_hand_by_their_protocol)
{
	static const char *const lines[] = { "00 start",
					     "00 ready",
					     "10 begun 1 lab 7 2001:db8::5#80 192.0.2.1 8080 tcp",
					     "10 begun 1 lab 8 2001:db8::6#53 192.0.2.1 8080 udp",
					     "20 ended 1 lab 8",
					     "30 alive",
					     NULL };
	struct history_query of = query(15, 8080, OSNC_NAT64_L4_UDP);
	const struct history_holder *at;
	unsigned n = 0;

	read_lines(&of, lines);
	at = history_next(&history, NULL);
	ck_assert_ptr_nonnull(at);
	ck_assert_uint_eq(at->holding.host_port, 53);
	ck_assert_ptr_null(history_next(&history, at));
	of.protocol = OSNC_NAT64_L4_ICMP;
	read_lines(&of, lines);
	ck_assert_ptr_null(history_next(&history, NULL));
	of.protocol = RECORD_ANY_PROTOCOL;
	read_lines(&of, lines);
	for (at = history_next(&history, NULL); at; at = history_next(&history, at))
		n++;
	ck_assert_uint_eq(n, 2);
}
END_TEST

/* A port with more owners than are remembered: those of the time that is asked for stay. */
START_TEST(remembers_what_is_asked_for)
{
	for (int second = 0; second < 500; second += 7) {
		const struct history_query of = { .address = query(0, 0, 0).address,
						  .port = 1024,
						  .protocol = RECORD_ANY_PROTOCOL,
						  .from = NOON + second * 1000LL,
						  .until = NOON + second * 1000LL + 1000 };
		struct record record = { .time = NOON, .kind = RECORD_START, .instance = 1, .name = "lab" };

		history_begin(&history, &of);
		history_take(&history, &record);
		record.kind = RECORD_READY;
		history_take(&history, &record);
		record.holding = (struct record_holding){
			.pool = of.address, .first = 1000, .last = 1100, .length = 64, .protocol = RECORD_ANY_PROTOCOL
		};
		for (int i = 0; i < 500; i++) {
			record.time = NOON + i * 1000LL;
			record.holding.id = (uint64_t)i + 1;
			record.kind = RECORD_BEGUN;
			history_take(&history, &record);
			record.time += 500;
			record.kind = RECORD_ENDED;
			history_take(&history, &record);
		}
		history_end(&history);
		const struct history_holder *at = history_next(&history, NULL);

		ck_assert_ptr_nonnull(at);
		ck_assert_uint_eq(at->holding.id, (uint64_t)second + 1);
	}
}
END_TEST

static const char *const good[] = {
	"2026-12-01T12:00:00.123Z start",
	"2026-12-01T12:00:00.123Z held 4294967295 a2345678901234b 18446744073709551615 2001:db8::/32 255.255.255.255 0-65535",
	"2026-12-01T12:00:00.123Z begun 3 lab 18 2001:db8:1::5#65535 192.0.2.1 8080 icmp",
	"2026-12-01T12:00:00.123Z ended 3 lab 18",
	"2026-12-01T12:00:00.123Z removed 3 lab",
	"2026-12-01T12:00:00.123Z gap 2026-12-01T11:59:59.999Z",
};

static const char *const bad[] = {
	"",
	" ",
	"start",
	"2026-12-01T12:00:00.123Z",
	"2026-12-01T12:00:00.123Z ",
	"2026-12-01T12:00:00.123Z begin",
	"2026-12-01T12:00:00.123Z start ",
	"2026-12-01T12:00:00.123Z start 1",
	"2026-12-01T12:00:00.123Z  start",
	"2026-02-29T12:00:00.123Z start",
	"2026-12-01T24:00:00.000Z start",
	"2026-12-01T12:00:00. start",
	"2026-12-01T12:00:00.123Z gap",
	"2026-12-01T12:00:00.123Z gap 3",
	"2026-12-01T12:00:00.123Z removed lab",
	"2026-12-01T12:00:00.123Z removed 4294967296 lab",
	"2026-12-01T12:00:00.123Z removed 3 a234567890123456",
	"2026-12-01T12:00:00.123Z ended 3 lab",
	"2026-12-01T12:00:00.123Z ended 3 lab 18446744073709551616",
	"2026-12-01T12:00:00.123Z held 1 lab 7 2001:db8::/129 192.0.2.1 1024-1151",
	"2026-12-01T12:00:00.123Z held 1 lab 7 2001:db8::/64 192.0.2.1 1024",
	"2026-12-01T12:00:00.123Z held 1 lab 7 2001:db8::/64 192.0.2.1 1151-1024",
	"2026-12-01T12:00:00.123Z held 1 lab 7 2001:db8::/64 192.0.2.1 1024-65536",
	"2026-12-01T12:00:00.123Z held 1 lab 7 2001:db8::/64 192.0.2.256 1024-1151",
	"2026-12-01T12:00:00.123Z held 1 lab 7 2001:db8::#5 192.0.2.1 1024-1151",
	"2026-12-01T12:00:00.123Z held 1 lab 7 2001:db8::#5 192.0.2.1 1024 sctp",
	"2026-12-01T12:00:00.123Z held 1 lab 7 2001:db8:: 192.0.2.1 1024-1151",
};

START_TEST(reads_what_it_writes)
{
	for (size_t i = 0; i < sizeof(good) / sizeof(*good); i++) {
		struct keel_buffer text;
		struct record record;

		keel_buffer_init(&text, 0);
		ck_assert_msg(!record_parse(good[i], strlen(good[i]), &record), "%s", good[i]);
		record_write(&text, &record);
		ck_assert_uint_eq(text.len, strlen(good[i]) + 1);
		ck_assert_mem_eq(text.data, good[i], text.len - 1);
		ck_assert_uint_eq(text.data[text.len - 1], '\n');
		keel_buffer_free(&text);
	}
}
END_TEST

START_TEST(refuses_what_is_no_line)
{
	for (size_t i = 0; i < sizeof(bad) / sizeof(*bad); i++) {
		struct record record = { .time = -7 };

		ck_assert_msg(record_parse(bad[i], strlen(bad[i]), &record) == -EINVAL, "taken: %s", bad[i]);
		ck_assert_int_eq(record.time, -7);
	}
}
END_TEST

START_TEST(reads_times)
{
	static const struct {
		const char *text;
		int64_t time;
	} rows[] = {
		{ "2026-12-01T12:00:00Z", NOON },
		{ "2026-12-01 12:00:00Z", NOON },
		{ "2026-12-01T13:30:00+01:30", NOON },
		{ "2026-11-30T23:00:00-13:00", NOON },
		{ "2026-12-01T12:00:00.5Z", NOON + 500 },
		{ "2026-12-01T12:00:00.0019999z", NOON + 1 },
		{ "2026-12-01T13:00:00+0100", NOON },
		{ "2026-12-01 07:00:00 -0500", NOON },
		{ "2026-12-01 13:00:00+01", NOON },
		{ "2026-12-01 12:00:00 UTC", NOON },
		{ "2026-12-01 12:00:00 gmt", NOON },
		{ "2026-12-01 12:00:00 UTC+1", -1 },
		{ "2026-12-01 12:00:00 CST", -1 },
		{ "2026-12-01 13:00:00+01:", -1 },
		{ "@1796126400", NOON },
		{ "1970-01-01T00:00:00Z", 0 },
		{ "1970-01-01T00:00:00+00:01", -1 },
		{ "1969-12-31T23:59:59Z", -1 },
		{ "2026-12-01T12:00:00", -1 },
		{ "2026-12-01T12:00:60Z", -1 },
		{ "2026-13-01T12:00:00Z", -1 },
		{ "2026-12-01T12:00:00+24:00", -1 },
		{ "2026-12-01T12:00:00Zx", -1 },
		{ "@", -1 },
		{ "@-1", -1 },
		{ "@99999999999999999999", -1 },
		{ "noon", -1 },
		{ "", -1 },
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++) {
		int64_t time = -1;
		const int ret = record_time_parse(rows[i].text, strlen(rows[i].text), &time);

		ck_assert_msg(ret == (rows[i].time < 0 ? -EINVAL : 0), "%s: %d", rows[i].text, ret);
		ck_assert_msg(time == rows[i].time, "%s: %lld", rows[i].text, (long long)time);
	}
}
END_TEST

int main(void)
{
	TCase *tcase = tcase_create("history");
	Suite *suite = suite_create("history");
	SRunner *runner = srunner_create(suite);

	tcase_add_test(tcase, tells_who_had_a_block);
	tcase_add_test(tcase, knows_what_was_there_before);
	tcase_add_test(tcase, tells_subscribers_with_one_id_apart);
	tcase_add_test(tcase, says_where_events_were_lost);
	tcase_add_test(tcase, trusts_no_line_that_cannot_be_read);
	tcase_add_test(tcase, is_not_fooled_by_a_clock_set_back);
	tcase_add_test(tcase, goes_on_over_midnight);
	tcase_add_test(tcase, tells_mappings_by_hand_by_their_protocol);
	tcase_add_test(tcase, finds_a_forward_on_any_address);
	tcase_add_test(tcase, remembers_what_is_asked_for);
	tcase_add_test(tcase, reads_what_it_writes);
	tcase_add_test(tcase, refuses_what_is_no_line);
	tcase_add_test(tcase, reads_times);
	suite_add_tcase(suite, tcase);
	srunner_run_all(runner, CK_ENV);
	const int failed = srunner_ntests_failed(runner);

	srunner_free(runner);
	return failed ? EXIT_FAILURE : EXIT_SUCCESS;
}
