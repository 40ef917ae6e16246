// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/lib/keel/share.h"

#include "tests/unit/keel/suite.h"
#include "tools/lib/keel/networks.h"

static struct keel_share_pool pool;
static struct keel_share shares[16];
static size_t used;

static enum keel_share_verdict get(const char *text, bool exempt)
{
	const struct in6_addr address = keel_networks_address_parse(text);

	return keel_share_get(&pool, &shares[used++], &address, exempt);
}

static struct keel_share *victim(const char *text)
{
	const struct in6_addr address = keel_networks_address_parse(text);

	return keel_share_find_victim(&pool, &address);
}

static void pool_empty(void)
{
	while (used)
		keel_share_put(&pool, &shares[--used]);
	ck_assert_uint_eq(pool.total, 0);
	pool = (struct keel_share_pool){ 0 };
}

START_TEST(client_is_an_address_or_a_prefix)
{
	pool.client_max = 1;
	ck_assert_int_eq(get("192.0.2.1", false), KEEL_SHARE_GRANTED);
	ck_assert_int_eq(get("192.0.2.2", false), KEEL_SHARE_GRANTED);
	ck_assert_int_eq(get("::ffff:192.0.2.1", false), KEEL_SHARE_EXCEEDED);
	ck_assert_int_eq(get("2001:db8::1", false), KEEL_SHARE_GRANTED);
	ck_assert_int_eq(get("2001:db8::8000:0:0:2", false), KEEL_SHARE_EXCEEDED);
	ck_assert_int_eq(get("2001:db8:0:1::1", false), KEEL_SHARE_GRANTED);
	ck_assert_int_eq(get("192.0.2.2", true), KEEL_SHARE_GRANTED);
	keel_share_put(&pool, &shares[0]);
	ck_assert_int_eq(get("192.0.2.1", false), KEEL_SHARE_GRANTED);
}
END_TEST

START_TEST(largest_client_gives_way)
{
	pool.total_max = 6;
	for (int i = 0; i < 6; i++)
		ck_assert_int_eq(get(i < 3 ? "192.0.2.3" : "192.0.2.2", false), KEEL_SHARE_GRANTED);
	keel_share_put(&pool, &shares[5]);
	ck_assert_int_eq(get("192.0.2.1", false), KEEL_SHARE_GRANTED);
	ck_assert_int_eq(get("192.0.2.9", true), KEEL_SHARE_FULL);
	keel_share_set_preemptible(&shares[6], true);
	ck_assert_ptr_null(victim("192.0.2.9"));
	keel_share_set_preemptible(&shares[3], true);
	ck_assert_ptr_eq(keel_share_find_victim(&pool, NULL), &shares[3]);
	keel_share_set_preemptible(&shares[2], true);
	keel_share_set_preemptible(&shares[0], true);
	ck_assert_ptr_eq(victim("192.0.2.1"), &shares[2]);
	ck_assert_ptr_null(victim("192.0.2.2"));
	keel_share_set_preemptible(&shares[2], false);
	ck_assert_ptr_eq(victim("192.0.2.9"), &shares[0]);
}
END_TEST

/* The second at which a peer is dropped that has a head start and then this rate; 0 = never. */
static unsigned seconds_until_slow(uint64_t least, uint64_t head_start, uint64_t per_second)
{
	const struct keel_rate_limit limit = { least, 10000 };
	struct keel_rate rate = { 0 };

	keel_rate_check(&rate, &limit, 0, 5000);
	for (unsigned second = 1; second < 1000; second++)
		if (keel_rate_check(&rate, &limit, head_start + second * per_second, 5000 + second * 1000))
			return second;
	return 0;
}

START_TEST(least_rate)
{
	ck_assert_uint_eq(seconds_until_slow(1000, 0, 1000), 0);
	ck_assert_uint_eq(seconds_until_slow(1000, 0, 500), 21);
	ck_assert_uint_eq(seconds_until_slow(1000, 0, 0), 11);
	ck_assert_uint_eq(seconds_until_slow(1000, 1 << 30, 0), 12);
	ck_assert_uint_eq(seconds_until_slow(1000, (uint64_t)1 << 60, 0), 12);
	ck_assert_uint_eq(seconds_until_slow(0, 0, 0), 0);
}
END_TEST

int main(void)
{
	TCase *tc = tcase_create("share");

	tcase_add_checked_fixture(tc, NULL, pool_empty);
	tcase_add_test(tc, client_is_an_address_or_a_prefix);
	tcase_add_test(tc, largest_client_gives_way);
	tcase_add_test(tc, least_rate);
	return suite_run("keel_share", tc);
}
