// SPDX-License-Identifier: GPL-2.0-or-later
/* Properties and conditional expunges, after each kind of start. */
#include <errno.h>
#include <semaphore.h>
#include <stdio.h>

#include "porcupined/store/state.h"
#include "tests/unit/keel/suite.h"
#include "tests/unit/store/box.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

static uint64_t now = 1000, last_lsn;

static struct store_property_edit put(const char *key, const char *value, uint64_t expires)
{
	return (struct store_property_edit){ { key, value, strlen(value), expires } };
}

static int edit(const struct store_account *account, struct store_property_edit one)
{
	struct store_txn *txn = begin();

	ck_assert_int_eq(store_txn_property(txn, account, &one, now), 0);
	return store_commit_wait(f.store, &txn);
}

static int edit_if(enum store_condition condition, uint64_t lsn, struct store_property_edit one)
{
	one.condition = condition;
	one.property.lsn = lsn;
	return edit(&a, one);
}

static int property_print(const struct store_property *property, void *text)
{
	last_lsn = property->lsn;
	return keel_buffer_printf(text, "%s=%.*s ", property->key, property->value ? (int)property->len : 0,
				  property->value ? (const char *)property->value : "");
}

static void expect(struct store_property_query query, int error, const char *want)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };

	query.now = now;
	ck_assert_int_eq(store_each_property(f.store, &a.id, &query, property_print, &text), error);
	ck_assert_str_eq(keel_buffer_text(&text), want);
}

static size_t rows_count(enum index_table table)
{
	MDB_txn *txn = index_read(&f.store->index);
	MDB_stat stat;

	ck_assert(txn && !mdb_stat(txn, f.store->index.dbi[table], &stat));
	index_read_end(&f.store->index, &txn);
	return stat.ms_entries;
}

static void check_listed(void)
{
	expect((struct store_property_query){ "", true }, 0, "a/=2 a/b=4 b= ");
	expect((struct store_property_query){ "a/", true, true }, 0, "a/= a/b= ");
	expect((struct store_property_query){ "a/" }, 0, "a/=2 ");
	expect((struct store_property_query){ "a" }, -ENOENT, "");
	ck_assert(f.store->incompat & FEATURE_PROPERTIES);
}

START_TEST(the_last_edit_wins)
{
	ck_assert(!(f.store->incompat & FEATURE_PROPERTIES));
	ck_assert(!edit(&a, put("b", "", 0)) && !edit(&a, put("a", "1", 0)) && !edit(&a, put("a/b", "3", 5000)));
	fixture_close(&f);
	fixture_open(&f);
	ck_assert(!edit(&a, put("a/", "2", 0)) && !edit(&a, put("a/b", "4", 0)));
	ck_assert(!edit(&a, (struct store_property_edit){ { "a" }, .remove = true }));
	whatever_comes(check_listed);
	ck_assert_uint_eq(rows_count(INDEX_EXPIRY) + rows_count(INDEX_DUE), 0);
}
END_TEST

START_TEST(conditions_hold_until_expiry)
{
	ck_assert_int_eq(edit_if(STORE_IF_SAME, 0, put("k", "0", 0)), -ESTALE);
	ck_assert_int_eq(edit_if(STORE_IF_ABSENT, 0, put("k", "1", now + 10)), 0);
	ck_assert_int_eq(edit_if(STORE_IF_ABSENT, 0, put("k", "2", 0)), -EEXIST);
	expect((struct store_property_query){ "k" }, 0, "k=1 ");
	ck_assert_int_eq(edit_if(STORE_IF_SAME, last_lsn, put("k", "3", now + 10)), 0);
	ck_assert_int_eq(edit_if(STORE_IF_SAME, last_lsn, put("k", "4", 0)), -ESTALE);
	expect((struct store_property_query){ "k" }, 0, "k=3 ");
	now += 10;
	expect((struct store_property_query){ "k" }, -ENOENT, "");
	expect((struct store_property_query){ "", true }, 0, "");
	ck_assert_int_eq(edit_if(STORE_IF_SAME, last_lsn, put("k", "5", 0)), -ESTALE);
	ck_assert_int_eq(edit_if(STORE_IF_ABSENT, 0, put("k", "6", 0)), 0);
	expect((struct store_property_query){ "k" }, 0, "k=6 ");
}
END_TEST

/* Key i expires at base + i, or never. */
static int keys_put(const char *stem, unsigned n, uint64_t base)
{
	struct store_txn *txn = begin();
	int r = 0;

	for (unsigned i = 0; !r && i < n; i++) {
		char key[32];
		const struct store_property_edit one = put(key, "x", base ? base + i : 0);

		snprintf(key, sizeof(key), "%s%u", stem, i);
		r = store_txn_property(txn, &a, &one, now);
	}
	ck_assert_int_eq(r, 0);
	return store_commit_wait(f.store, &txn);
}

START_TEST(the_next_to_expire_makes_room)
{
	ck_assert_int_eq(keys_put("k", STORE_PROPERTIES_EXPIRING + 1, 5000), -EMLINK);
	ck_assert(!keys_put("k", STORE_PROPERTIES_EXPIRING, 5000) && !keys_put("k", 1, 90000));
	ck_assert(!keys_put("member", 50000, 0) && !keys_put("new", 2, 2000));
	fixture_close(&f);
	image_lose_index(&f);
	fixture_open(&f);
	expect((struct store_property_query){ "k0" }, 0, "k0=x ");
	expect((struct store_property_query){ "k2" }, -ENOENT, "");
	expect((struct store_property_query){ "k3" }, 0, "k3=x ");
	expect((struct store_property_query){ "new", true }, 0, "new0=x new1=x ");
	ck_assert_uint_eq(rows_count(INDEX_PROPERTY), 50000 + STORE_PROPERTIES_EXPIRING);
}
END_TEST

static void check_one_row(void)
{
	ck_assert(rows_count(INDEX_PROPERTY) == 1 && !rows_count(INDEX_EXPIRY) && !rows_count(INDEX_DUE));
}

START_TEST(any_accounts_edits_remove_expired_properties)
{
	const struct store_account other = fixture_account(&f, "b@example.org");

	ck_assert(!keys_put("k", 100, now + 1));
	now += 100;
	ck_assert(!edit(&a, (struct store_property_edit){ { "absent" }, .remove = true }));
	ck_assert_uint_lt(rows_count(INDEX_PROPERTY), 100);
	do /* one edit in some dozens sweeps */
		ck_assert(!edit(&other, put("k", "1", 0)));
	while (rows_count(INDEX_PROPERTY) > 1);
	whatever_comes(check_one_row);
}
END_TEST

START_TEST(properties_come_and_go_with_their_account)
{
	const struct store_property_edit first = put("k", "1", 0);
	struct store_account fresh = { .address = "b@example.org" };
	struct store_txn *txn = begin();

	ck_assert(!keys_put("k", 10, 5000) && !keys_put("m", 10, 0));
	ck_assert(!store_txn_account(txn, &fresh) && !store_txn_property(txn, &fresh, &first, now));
	ck_assert(!store_commit_wait(f.store, &txn));
	txn = begin();
	ck_assert(!store_txn_account_remove(txn, &a) && !store_commit_wait(f.store, &txn));
	ck_assert_int_eq(edit(&a, first), -ENOENT);
	whatever_comes(check_one_row);
}
END_TEST

START_TEST(replaced_values_are_compacted)
{
	static char value[STORE_PROPERTY_VALUE_MAX + 2];
	struct store_property_edit large = put("k", memset(value, 'x', sizeof(value) - 1), 0);
	struct store_txn *txn = begin();
	uint64_t freed;

	ck_assert_int_eq(store_txn_property(txn, &a, &large, now), -EFBIG);
	ck_assert_int_eq(store_txn_property(txn, &a, &(struct store_property_edit){ { value } }, now), -ENAMETOOLONG);
	ck_assert_int_eq(store_txn_property(txn, &a, &(struct store_property_edit){ { "" } }, now), -EINVAL);
	store_txn_free(&txn);
	large.property.len--;
	f.config.segment_size = 1u << 20;
	fixture_close(&f);
	fixture_open(&f);
	for (int i = 0; i < 4; i++)
		ck_assert(!edit(&a, large));
	ck_assert(!store_compact(f.store, 50, NULL, NULL, &freed));
	ck_assert_uint_gt(freed, 4 * (uint64_t)STORE_PROPERTY_VALUE_MAX);
	whatever_comes(check_one_row);
}
END_TEST

static sem_t ended;
static int successes;

static void racer_done(void *arg, int error)
{
	successes += !error ? 1 : error == -ENOENT || error == -EEXIST ? 0 : 100;
	sem_post(&ended);
}

START_TEST(one_of_racing_expunges_succeeds)
{
	struct store_txn *txns[8];
	struct store_message message;

	deliver("job");
	message = message_at(&a.id, 0, 1);
	for (size_t i = 0; i < KEEL_COUNT(txns); i++)
		ck_assert(!store_txn_expunge_present(txns[i] = begin(), &a, &message));
	sem_init(&ended, 0, 0);
	commit_together(f.store, txns, KEEL_COUNT(txns), racer_done, NULL);
	for (size_t i = 0; i < KEEL_COUNT(txns); i++)
		sem_wait(&ended);
	ck_assert_int_eq(successes, 1);
	message_at(&a.id, 0, 0);
}
END_TEST

START_TEST(each_account_takes_one_of_racing_keys)
{
	const struct store_account accounts[] = { a, fixture_account(&f, "b@example.org") };
	const struct store_property_edit key = { { "k" }, STORE_IF_ABSENT };
	struct store_txn *txns[8];

	for (size_t i = 0; i < KEEL_COUNT(txns); i++)
		ck_assert(!store_txn_property(txns[i] = begin(), &accounts[i % 2], &key, now));
	sem_init(&ended, 0, 0);
	commit_together(f.store, txns, KEEL_COUNT(txns), racer_done, NULL);
	for (size_t i = 0; i < KEEL_COUNT(txns); i++)
		sem_wait(&ended);
	ck_assert_int_eq(successes, 2);
}
END_TEST

int main(void)
{
	TCase *tc = tcase_create("values");

	keel_log_set_level(KEEL_LOG_ERROR);
	tcase_add_checked_fixture(tc, setup, teardown);
	tcase_add_test(tc, the_last_edit_wins);
	tcase_add_test(tc, conditions_hold_until_expiry);
	tcase_add_test(tc, the_next_to_expire_makes_room);
	tcase_add_test(tc, any_accounts_edits_remove_expired_properties);
	tcase_add_test(tc, properties_come_and_go_with_their_account);
	tcase_add_test(tc, replaced_values_are_compacted);
	tcase_add_test(tc, one_of_racing_expunges_succeeds);
	tcase_add_test(tc, each_account_takes_one_of_racing_keys);
	return suite_run("store_values", tc);
}
