// SPDX-License-Identifier: GPL-2.0-or-later
/* The merge of a page from two shards, whatever rows their replicas have sent. */
#include "porcupined/mail/wire/rows.h"

#include "tests/unit/keel/suite.h"
#include "tools/lib/keel/cleanup.h"

#define UPPER 2048

static struct rows_shard shards[] = { { .last = UPPER - 1 }, { .first = UPPER, .last = STORE_BUCKETS - 1 } };

static void teardown(void)
{
	for (size_t i = 0; i < KEEL_COUNT(shards); i++)
		keel_buffer_free(&shards[i].rows);
}

static void row_add(unsigned shard, const char *address, uint16_t bucket, uint32_t flags)
{
	struct store_account account = { .bucket = bucket, .flags = flags };
	struct mail_list list = { 0 };

	snprintf(account.address, sizeof(account.address), "%s", address);
	rows_collect(&list, &shards[shard].rows);
	ck_assert(!list.each_account(&account, &(struct store_usage){ 0 }, list.arg));
}

static int account_append(const struct store_account *account, const struct store_usage *usage, void *text)
{
	return keel_buffer_printf(text, "%s ", account->address);
}

static struct rows_rest merge_expect(struct store_query query, const char *expected)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	const struct mail_list list = {
		.kind = MAIL_LIST_ACCOUNTS, .query = &query, .each_account = account_append, .arg = &text
	};
	struct rows_rest rest;

	ck_assert_int_eq(rows_merge(&list, shards, KEEL_COUNT(shards), &rest), 0);
	ck_assert_str_eq(keel_buffer_text(&text), expected);
	return rest;
}

START_TEST(a_replica_before_its_split_causes_no_gap_or_repeat)
{
	struct rows_rest rest;

	shards[0].limit = shards[1].limit = 3;
	row_add(0, "a@x", 0, 0);
	row_add(0, "b@x", 0, 0);
	row_add(0, "z@x", 0, 0);
	row_add(1, "a@x", 0, 0);
	row_add(1, "b@x", 0, 0);
	row_add(1, "c@x", UPPER, 0);
	rest = merge_expect((struct store_query){ STORE_SET_USERS, .limit = 5 }, "a@x b@x c@x ");
	ck_assert_uint_eq(rest.limit, 2);
	ck_assert_str_eq(rest.after, "c@x");
}
END_TEST

int main(void)
{
	TCase *tc = tcase_create("rows");

	tcase_add_checked_fixture(tc, NULL, teardown);
	tcase_add_test(tc, a_replica_before_its_split_causes_no_gap_or_repeat);
	return suite_run("mail_rows", tc);
}
