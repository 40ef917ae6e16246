// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/delivery/script_cache.h"

#include "tests/unit/keel/suite.h"
#include "tools/lib/keel/cleanup.h"

static const char good[] = "main\0keep;", bad[] = "main\0\nnonsense;";

static struct cached_script *script_add(struct script_cache *cache, uint8_t account, uint64_t revision)
{
	return script_cache_add(cache, &(struct store_id){ { account } }, revision, good, sizeof(good) - 1, NULL);
}

static bool cache_has(struct script_cache *cache, uint8_t account, uint64_t revision)
{
	KEEL_CLEANUP(cached_script_put)
	struct cached_script *script = script_cache_get(cache, &(struct store_id){ { account } }, revision);

	return script;
}

START_TEST(a_revision_replaces_the_other)
{
	KEEL_CLEANUP(script_cache_free) struct script_cache *cache = NULL;
	KEEL_CLEANUP(cached_script_put) struct cached_script *first = NULL;
	KEEL_CLEANUP(cached_script_put) struct cached_script *second = NULL;

	ck_assert_int_eq(script_cache_new(SCRIPT_CACHE_BYTES, &cache), 0);
	first = script_add(cache, 1, 7);
	ck_assert(cache_has(cache, 1, 7) && !cache_has(cache, 1, 8) && !cache_has(cache, 2, 7));
	second = script_cache_add(cache, &first->account, 8, bad, sizeof(bad) - 1, NULL);
	ck_assert(!cache_has(cache, 1, 7) && cache_has(cache, 1, 8));
	ck_assert(first->script && !second->script);
	ck_assert_str_eq(second->name, "main");
	ck_assert_uint_eq(second->error.line, 2);
}
END_TEST

START_TEST(the_least_recently_used_is_evicted)
{
	KEEL_CLEANUP(script_cache_free) struct script_cache *cache = NULL;
	struct cached_script *script;

	ck_assert_int_eq(script_cache_new(0, &cache), 0);
	script = script_add(cache, 1, 1);
	ck_assert(script->script && !cache_has(cache, 1, 1));
	script_cache_free(&cache);
	ck_assert_int_eq(script_cache_new(2 * script->memory, &cache), 0);
	for (uint8_t account = 1; account <= 3; account++) {
		cached_script_put(&script);
		script = script_add(cache, account, 1);
		ck_assert(cache_has(cache, 1, 1));
	}
	cached_script_put(&script);
	ck_assert(!cache_has(cache, 2, 1) && cache_has(cache, 3, 1));
}
END_TEST

int main(void)
{
	TCase *tc = tcase_create("all");

	tcase_add_test(tc, a_revision_replaces_the_other);
	tcase_add_test(tc, the_least_recently_used_is_evicted);
	return suite_run("script_cache", tc);
}
