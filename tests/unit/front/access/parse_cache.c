// SPDX-License-Identifier: GPL-2.0-or-later
#include <check.h>
#include <pthread.h>
#include <stdlib.h>

#include "porcupined/front/access/imap/parse_cache.h"

#define SIZE (1u << 20)

static struct parse_cache *cache;

/* Every member of the key takes two values that the others do not tell apart. */
static struct parse_cache_key key_of(uint32_t n)
{
	return (struct parse_cache_key){
		{ { [15] = n & 1 } }, n / 16 * 2 + (n >> 1 & 1), n / 16 * 2 + (n >> 2 & 1), n >> 3 & 1
	};
}

static size_t value_of(uint32_t n, uint32_t value[100])
{
	for (uint32_t i = 0; i < 100; i++)
		value[i] = n * 100 + i;
	return n * 7 % 400;
}

/* Returns whether it was a hit, and stores the value after a miss. */
static bool value_use(uint32_t n)
{
	const struct parse_cache_key key = key_of(n);
	struct keel_buffer out = { 0 };
	uint32_t value[100];
	const size_t len = value_of(n, value);
	const bool hit = parse_cache_get(cache, &key, &out);

	if (out.len != (hit ? len : 0) || (out.len && memcmp(out.data, value, len) != 0))
		ck_abort_msg("value %u is wrong", n);
	if (!hit)
		parse_cache_put(cache, &key, value, len);
	keel_buffer_free(&out);
	return hit;
}

static unsigned values_use(uint32_t from, uint32_t count)
{
	unsigned hits = 0;

	for (uint32_t n = from; n < from + count; n++)
		hits += value_use(n);
	return hits;
}

START_TEST(values_stay_until_their_place_is_needed)
{
	ck_assert_int_eq(parse_cache_new(UINT64_C(16) * SIZE, &cache), 0);
	ck_assert_uint_eq(values_use(0, 10000), 0);
	ck_assert_uint_ge(values_use(0, 10000), 9900);
	ck_assert_uint_eq(values_use(10000, 200000), 0);
	ck_assert_uint_eq(values_use(0, 10000), 0);
	parse_cache_free(&cache);
}
END_TEST

START_TEST(a_value_in_use_survives_a_scan)
{
	ck_assert_int_eq(parse_cache_new(UINT64_C(16) * SIZE, &cache), 0);
	value_use(1);
	for (uint32_t n = 1000; n < 300000; n += 100) {
		values_use(n, 100);
		ck_assert(value_use(1));
	}
	parse_cache_free(&cache);
}
END_TEST

START_TEST(what_does_not_fit_is_not_cached)
{
	static const uint8_t large[PARSE_CACHE_VALUE_MAX + 1];
	const struct parse_cache_key key = key_of(1);

	for (uint64_t size = 0; size < UINT64_C(100) * SIZE; size = size * 8 + 100) {
		ck_assert_int_eq(parse_cache_new(size, &cache), 0);
		parse_cache_put(cache, &key, large, sizeof(large));
		ck_assert(!value_use(1));
		ck_assert_int_eq(value_use(1), size > SIZE);
		parse_cache_free(&cache);
	}
}
END_TEST

static void *values_churn(void *seed)
{
	for (int i = 0; i < 100000; i++)
		value_use((uint32_t)rand_r(seed) % 8000);
	return NULL;
}

START_TEST(threads_never_see_another_value)
{
	unsigned seeds[] = { 1, 2, 3 };
	pthread_t threads[3];

	ck_assert_int_eq(parse_cache_new(SIZE, &cache), 0);
	for (int i = 0; i < 3; i++)
		ck_assert_int_eq(pthread_create(&threads[i], NULL, values_churn, &seeds[i]), 0);
	for (int i = 0; i < 3; i++)
		pthread_join(threads[i], NULL);
	parse_cache_free(&cache);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("node_parse_cache");
	TCase *tc = tcase_create("node_parse_cache");
	SRunner *runner = srunner_create(suite);
	int failed;

	tcase_set_timeout(tc, 120);
	tcase_add_test(tc, values_stay_until_their_place_is_needed);
	tcase_add_test(tc, a_value_in_use_survives_a_scan);
	tcase_add_test(tc, what_does_not_fit_is_not_cached);
	tcase_add_test(tc, threads_never_see_another_value);
	suite_add_tcase(suite, tc);
	srunner_run_all(runner, CK_NORMAL);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed ? EXIT_FAILURE : EXIT_SUCCESS;
}
