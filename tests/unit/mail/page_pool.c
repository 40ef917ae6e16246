// SPDX-License-Identifier: GPL-2.0-or-later
/* Paged arrays that share the pool, each against a plain array. */
#include "porcupined/mail/page_pool.h"
#include "tests/unit/keel/suite.h"

#define ROWS 20000u
#define ARRAYS 4u

struct row {
	uint64_t key, value;
};

static struct array {
	struct page_holder holder;
	struct keel_pages pages;
	struct row plain[2 * ROWS];
	size_t count;
} arrays[ARRAYS];
static struct page_tenant tenants[2];
static int64_t pool_bytes;

static void pool_changed(int64_t change)
{
	pool_bytes += change;
}

static void row_add(struct array *a, uint64_t key)
{
	const size_t at = keel_pages_seek(&a->pages, key);

	if (at < a->count && a->plain[at].key == key)
		return;
	memmove(&a->plain[at + 1], &a->plain[at], (a->count++ - at) * sizeof(struct row));
	a->plain[at] = (struct row){ .key = key, .value = key / 2 };
	if (keel_pages_insert(&a->pages, at, &a->plain[at], sizeof(struct row)))
		ck_abort();
}

static bool row_is_odd(const void *row)
{
	return ((const struct row *)row)->value % 2;
}

static void rows_remove(struct array *a, size_t first, size_t end, bool (*matches)(const void *row))
{
	size_t kept = first;

	ck_assert(!keel_pages_remove(&a->pages, first, end, matches));
	for (size_t i = first; i < a->count; i++)
		if (i >= end || (matches && !matches(&a->plain[i])))
			a->plain[kept++] = a->plain[i];
	a->count = kept;
}

static void row_check(const struct array *a, size_t i)
{
	if (memcmp(keel_pages_at(&a->pages, i), &a->plain[i], sizeof(struct row)) != 0)
		ck_abort_msg("row %zu differs", i);
	if (keel_pages_seek(&a->pages, a->plain[i].key) != i)
		ck_abort_msg("row %zu is not found", i);
}

/* Each array begins with another row. */
static void setup(void)
{
	page_pool_observe(pool_changed);
	for (size_t i = 0; i < ARRAYS; i++) {
		page_holder_init(&arrays[i].holder, &tenants[i % 2]);
		arrays[i].pages.store = &arrays[i].holder.store;
		arrays[i].count = 0;
		for (uint64_t key = i; key < ROWS; key++)
			row_add(&arrays[i], 2 * key);
	}
}

static void teardown(void)
{
	for (struct array *a = arrays; a < arrays + ARRAYS; a++) {
		ck_assert_uint_eq(a->pages.count, a->count);
		for (size_t i = 0; i < a->count; i++)
			row_check(a, i);
		keel_pages_free(&a->pages);
	}
	ck_assert(!pool_bytes && !tenants[0].bytes && !tenants[1].bytes);
}

START_TEST(each_tenant_and_the_pool_count_a_page_once)
{
	const size_t whole = ROWS * sizeof(struct row);

	ck_assert_uint_lt(pool_bytes, whole * 5 / 4);
	for (size_t i = 0; i < 2; i++) {
		ck_assert_uint_le(tenants[i].bytes, pool_bytes);
		ck_assert_uint_lt(keel_pages_memory(&arrays[i].pages), whole / 4);
		rows_remove(&arrays[i], 0, arrays[i].count, NULL);
		ck_assert_uint_ge(tenants[i].bytes + keel_pages_memory(&arrays[i + 2].pages), whole);
	}
}
END_TEST

START_TEST(a_change_shows_in_no_other_array)
{
	unsigned seed = 1;

	for (unsigned step = 0; step < 8000; step++) {
		struct array *a = &arrays[step % ARRAYS];
		const size_t at = (size_t)rand_r(&seed) % (a->count - 1000);
		const int kind = rand_r(&seed) % 200;

		row_check(a, at);
		if (kind < 2)
			rows_remove(a, at, at + at % 700, kind ? row_is_odd : NULL);
		else if (kind < 10)
			rows_remove(a, at, at + 1, NULL);
		else if (kind < 30)
			row_add(a, a->plain[kind % 2 ? at : a->count - 1].key + 1);
		else
			((struct row *)keel_pages_edit(&a->pages, at))->value = a->plain[at].value = step;
		row_check(a, at);
	}
}
END_TEST

int main(void)
{
	TCase *tc = tcase_create("all");

	tcase_add_checked_fixture(tc, setup, teardown);
	tcase_add_test(tc, each_tenant_and_the_pool_count_a_page_once);
	tcase_add_test(tc, a_change_shows_in_no_other_array);
	return suite_run("mail_page_pool", tc);
}
