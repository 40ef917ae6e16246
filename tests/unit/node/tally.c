// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/node/tally.h"

#include "tests/unit/keel/suite.h"

#define NOW 5000
#define MINUTE (60 * TALLY_SECOND)

static struct tally *one, *other;
static unsigned wakes;

static void wake(void *arg)
{
	wakes++;
}

static void setup(void)
{
	ck_assert_int_eq(tally_new(&one), 0);
	ck_assert_int_eq(tally_new(&other), 0);
	wakes = 0;
}

static void teardown(void)
{
	tally_free(&one);
	tally_free(&other);
}

/* Returns the bytes that were sent. */
static size_t changes_carry(struct tally *from, struct tally *to, uint64_t now)
{
	struct keel_buffer records = { 0 };
	size_t len;

	tally_changes_take(from, &records);
	len = records.len;
	ck_assert(!len || tally_merge(to, records.data, len, now));
	keel_buffer_free(&records);
	return len;
}

START_TEST(a_bucket_fills_and_drains)
{
	for (int i = 0; i < 3; i++)
		ck_assert(tally_take(one, TALLY_GUESSES, 7, MINUTE, 3 * MINUTE, NOW));
	ck_assert(!tally_take(one, TALLY_GUESSES, 7, MINUTE, 3 * MINUTE, NOW + 59999));
	ck_assert(tally_take(one, TALLY_SENDING, 7, MINUTE, MINUTE, NOW));
	ck_assert(!tally_take(one, TALLY_SENDING, 8, MINUTE + 1, MINUTE, NOW));
	ck_assert(tally_take(one, TALLY_GUESSES, 7, MINUTE, 3 * MINUTE, NOW + 60000));
	ck_assert_uint_eq(tally_level(one, TALLY_GUESSES, 7, NOW), 3 * MINUTE);
	tally_add(one, TALLY_GUESSES, 7, INT64_MAX, NOW);
	ck_assert_uint_eq(tally_level(one, TALLY_GUESSES, 7, NOW), TALLY_LEVEL_MAX);
	tally_add(one, TALLY_GUESSES, 7, INT64_MIN, NOW);
	ck_assert_uint_eq(tally_level(one, TALLY_GUESSES, 7, NOW), 0);
}
END_TEST

START_TEST(nodes_add_up_whatever_their_clocks)
{
	const uint64_t later = NOW + 1000000000;

	tally_watch(one, wake, NULL);
	tally_watch(other, wake, NULL);
	tally_add(one, TALLY_SENDING, 1, MINUTE, NOW);
	tally_add(other, TALLY_SENDING, 1, 2 * MINUTE, later);
	tally_raise(one, TALLY_KNOWN_CLIENT, 1, MINUTE, NOW);
	tally_raise(other, TALLY_KNOWN_CLIENT, 1, 2 * MINUTE, later);
	changes_carry(one, other, later);
	changes_carry(other, one, NOW);
	ck_assert_uint_eq(tally_level(one, TALLY_SENDING, 1, NOW), 3 * MINUTE);
	ck_assert_uint_eq(tally_level(other, TALLY_SENDING, 1, later), 3 * MINUTE);
	ck_assert_uint_eq(tally_level(one, TALLY_KNOWN_CLIENT, 1, NOW), 2 * MINUTE);
	ck_assert_uint_eq(tally_level(other, TALLY_KNOWN_CLIENT, 1, later), 2 * MINUTE);
	ck_assert_uint_eq(changes_carry(one, other, later), 0);
}
END_TEST

START_TEST(only_changes_cause_work)
{
	tally_add(one, TALLY_GUESSES, 1, MINUTE, NOW);
	ck_assert(!tally_is_shared(one));
	tally_watch(one, wake, NULL);
	ck_assert(!tally_take(one, TALLY_GUESSES, 1, MINUTE, MINUTE, NOW));
	tally_flush(one);
	ck_assert_uint_eq(changes_carry(one, other, NOW), 0);
	for (int i = 0; i < 100000; i++)
		tally_add(one, TALLY_GUESSES, 1, 1, NOW);
	ck_assert_uint_eq(wakes, 0);
	tally_flush(one);
	tally_flush(one);
	ck_assert_uint_eq(wakes, 1);
	ck_assert_uint_lt(changes_carry(one, other, NOW), 1 << 20);
}
END_TEST

START_TEST(a_flood_displaces_no_higher_level_and_a_new_node_gets_all)
{
	size_t cursor = 0;
	unsigned parts = 0;

	tally_add(one, TALLY_GUESSES, 0, 10 * MINUTE, NOW);
	tally_add(one, TALLY_SENDING, 0, 1, NOW);
	for (uint64_t key = 1; key < 300000; key++)
		tally_add(one, TALLY_GUESSES, key, MINUTE, NOW);
	for (bool more = true; more; parts++) {
		struct keel_buffer records = { 0 };

		more = tally_levels_read(one, &cursor, &records, NOW);
		for (int twice = 0; twice < 2; twice++)
			ck_assert(tally_merge(other, records.data, records.len, NOW));
		keel_buffer_free(&records);
	}
	ck_assert_uint_gt(parts, 1);
	ck_assert_uint_eq(tally_level(other, TALLY_GUESSES, 0, NOW), 10 * MINUTE);
	ck_assert_uint_eq(tally_level(other, TALLY_SENDING, 0, NOW), 1);
}
END_TEST

/* Nodes of different releases must agree on both. */
START_TEST(keys_and_records_are_fixed)
{
	static const uint8_t records[54] = {
		3, 0, 9, [10] = 2, 1, [18] = 200, 0, 9, [28] = 1, [36] = 3, 7, 9, [48] = 1
	};

	ck_assert_uint_eq(tally_key(1, "a", 1), 0xf655a58bc82161ae);
	ck_assert(!tally_merge(one, records, sizeof(records) - 1, NOW));
	ck_assert(tally_merge(one, records, sizeof(records), NOW));
	ck_assert_uint_eq(tally_level(one, TALLY_SENDING, 9, NOW), 258);
}
END_TEST

int main(void)
{
	TCase *tc = tcase_create("tally");

	tcase_add_checked_fixture(tc, setup, teardown);
	tcase_add_test(tc, a_bucket_fills_and_drains);
	tcase_add_test(tc, nodes_add_up_whatever_their_clocks);
	tcase_add_test(tc, only_changes_cause_work);
	tcase_add_test(tc, a_flood_displaces_no_higher_level_and_a_new_node_gets_all);
	tcase_add_test(tc, keys_and_records_are_fixed);
	return suite_run("node_tally", tc);
}
