// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/net/capacity.h"

#include "tests/unit/keel/suite.h"

enum { SMTP, IMAP };

static struct capacity *capacity;
static struct capacity_owner owner;
static struct capacity_request request;
static struct capacity_slot slots[600];
static size_t used;
static unsigned notices;

static void notify(struct capacity_owner *notified)
{
	notices++;
}

static void setup(void)
{
	const struct capacity_budget budget = { .sessions = 512, .leaving = 2 };

	ck_assert_int_eq(capacity_new(&budget, &capacity), 0);
	owner = (struct capacity_owner){ .notify = notify };
	request = (struct capacity_request){ .owner = &owner, .descriptors = 1, .total_max = 4 };
	notices = 0;
}

static void teardown(void)
{
	while (used)
		capacity_put(capacity, &slots[--used]);
	ck_assert_uint_eq(capacity_sessions(capacity), 0);
	capacity_free(&capacity);
}

static enum capacity_verdict get(uint8_t protocol, unsigned client)
{
	request.protocol = protocol;
	request.client.s6_addr32[0] = client;
	return capacity_get(capacity, &slots[used++], &request);
}

static void fill(uint8_t protocol, unsigned first_client, unsigned step)
{
	for (unsigned client = first_client; used < request.total_max; client += step)
		ck_assert_int_eq(get(protocol, client), CAPACITY_GRANTED);
}

static void victim_expect(size_t index)
{
	ck_assert_ptr_eq(capacity_victim_take(capacity, &owner), &slots[index]);
	ck_assert_ptr_null(capacity_victim_take(capacity, &owner));
	capacity_put(capacity, &slots[index]);
}

START_TEST(a_login_frees_the_share_of_an_address)
{
	request.client_max = 1;
	ck_assert_int_eq(get(IMAP, 1), CAPACITY_GRANTED);
	capacity_settle(capacity, &slots[0], true);
	ck_assert_int_eq(get(SMTP, 1), CAPACITY_CLIENT_FULL);
	capacity_settle(capacity, &slots[0], false);
	ck_assert_int_eq(get(SMTP, 1), CAPACITY_GRANTED);
	ck_assert_uint_eq(capacity_sessions(capacity), 2);
}
END_TEST

START_TEST(the_oldest_without_a_login_gives_way)
{
	fill(IMAP, 1, 1);
	capacity_settle(capacity, &slots[0], false);
	ck_assert_int_eq(get(SMTP, 9), CAPACITY_GRANTED);
	victim_expect(1);
	ck_assert_uint_eq(notices, 1);
	ck_assert_uint_eq(capacity_sessions(capacity), 4);
}
END_TEST

START_TEST(equals_do_not_displace_each_other_at_once)
{
	fill(SMTP, 1, 1);
	request.now = CAPACITY_PATIENCE_MS - 1;
	ck_assert_int_eq(get(SMTP, 9), CAPACITY_TOTAL_FULL);
	capacity_renew(capacity, &slots[0], request.now++);
	ck_assert_int_eq(get(SMTP, 9), CAPACITY_GRANTED);
	victim_expect(1);
}
END_TEST

START_TEST(a_client_with_many_gives_way_first)
{
	ck_assert_int_eq(get(SMTP, 1), CAPACITY_GRANTED);
	fill(SMTP, 2, 0);
	ck_assert_int_eq(get(SMTP, 2), CAPACITY_TOTAL_FULL);
	ck_assert_int_eq(get(SMTP, 3), CAPACITY_GRANTED);
	victim_expect(1);
}
END_TEST

START_TEST(victims_that_stay_open_are_bounded)
{
	fill(SMTP, 1, 1);
	request.now = CAPACITY_PATIENCE_MS;
	ck_assert_int_eq(get(SMTP, 7), CAPACITY_GRANTED);
	ck_assert_int_eq(get(SMTP, 8), CAPACITY_GRANTED);
	ck_assert_int_eq(get(SMTP, 9), CAPACITY_TOTAL_FULL);
	ck_assert_uint_eq(notices, 1);
	capacity_put(capacity, &slots[0]);
	victim_expect(1);
	ck_assert_int_eq(get(SMTP, 9), CAPACITY_GRANTED);
}
END_TEST

START_TEST(descriptors_are_reserved_for_each_protocol)
{
	request.total_max = 20000;
	request.reserved = 100;
	request.trusted = true;
	while (get(IMAP, 1) == CAPACITY_GRANTED)
		ck_assert_uint_lt(used, 512);
	request.descriptors = 2;
	for (int i = 0; i < 4; i++)
		ck_assert_int_eq(get(SMTP, 1), CAPACITY_GRANTED);
	ck_assert_int_eq(get(SMTP, 1), CAPACITY_NO_DESCRIPTORS);
	ck_assert_uint_eq(notices, 0);
}
END_TEST

START_TEST(a_budget_leaves_descriptors_for_the_store)
{
	for (uint64_t all = 256; all <= 1 << 20; all += all / 3) {
		const struct capacity_budget budget = capacity_budget_plan(all);
		const size_t left = all - budget.sessions - budget.leaving - budget.lingering - budget.http;

		ck_assert_uint_le(left, all);
		ck_assert_uint_ge(left, all < 8192 ? all / 4 : 2048);
	}
	ck_assert_uint_ge(capacity_budget_plan(262144).sessions, 240000);
}
END_TEST

int main(void)
{
	TCase *tc = tcase_create("capacity");

	tcase_add_checked_fixture(tc, setup, teardown);
	tcase_add_test(tc, a_login_frees_the_share_of_an_address);
	tcase_add_test(tc, the_oldest_without_a_login_gives_way);
	tcase_add_test(tc, equals_do_not_displace_each_other_at_once);
	tcase_add_test(tc, a_client_with_many_gives_way_first);
	tcase_add_test(tc, victims_that_stay_open_are_bounded);
	tcase_add_test(tc, descriptors_are_reserved_for_each_protocol);
	tcase_add_test(tc, a_budget_leaves_descriptors_for_the_store);
	return suite_run("net_capacity", tc);
}
