// SPDX-License-Identifier: GPL-2.0-or-later
/* The rules of collections that need an old clock or many transactions. interop/collections has the others. */
#include <check.h>
#include <errno.h>
#include <stdlib.h>

#include "porcupined/mail/collection/journal.h"
#include "porcupined/mail/collection/plan.h"
#include "tools/lib/keel/cleanup.h"

#define START (UINT64_C(1800000000) * 1000000)
#define MESSAGES_MAX 512

static struct resource stored[MESSAGES_MAX]; /* by LSN */
static struct store_message messages[MESSAGES_MAX];
static size_t n_stored, n_messages;
static struct collection_table table;
static struct collection_journal journal;

static int row_load(const struct store_message *message, struct collection_row **out, void *arg)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer bytes = { 0 };

	resource_header_append(&bytes, &stored[message->lsn]);
	return collection_row_new(message, bytes.data, bytes.len, out);
}

static void message_add(struct resource resource)
{
	stored[n_stored] = resource;
	messages[n_messages++] = (struct store_message){ .lsn = n_stored++ };
	ck_assert_int_eq(collection_table_update(&table, messages, n_messages, row_load, NULL), 0);
}

static void message_expunge(const struct store_message *message)
{
	size_t n = 0;

	for (size_t i = 0; i < n_messages; i++)
		if (messages[i].lsn != message->lsn)
			messages[n++] = messages[i];
	ck_assert_uint_eq(n, --n_messages);
}

static enum collection_outcome change_run(struct collection_change change, uint64_t now_us)
{
	struct collection_plan plan = { .table = &table, .now_us = now_us, .room = UINT64_MAX };

	change.resource.uid = "";
	ck_assert_int_eq(collection_plan_decide(&plan, &change, 1), 0);
	if (!plan.accepted)
		return change.outcome;
	collection_journal_advance(&journal, table.state, plan.state, plan.oldest);
	for (size_t at = 0; at < plan.expunges.len; at += sizeof(struct store_message))
		message_expunge((const void *)(plan.expunges.data + at));
	keel_buffer_free(&plan.expunges);
	message_add(change.resource);
	ck_assert(collection_state_equals(table.state, plan.state));
	return change.outcome;
}

static struct collection_state resource_put(const char *name, bool is_deletion, uint64_t now_us)
{
	const struct collection_change change = { .resource = { .name = name, .is_deletion = is_deletion } };

	ck_assert_int_eq(change_run(change, now_us), COLLECTION_DONE);
	return table.state;
}

static bool is_known(struct collection_state state)
{
	return collection_journal_leads(&journal, state, table.state);
}

static void teardown(void)
{
	collection_table_exit(&table);
	n_stored = n_messages = journal.n = 0;
}

START_TEST(an_expired_deletion_ends_older_tokens)
{
	const struct collection_state before = resource_put("a", false, START);
	const struct collection_state after = resource_put("a", true, START + 1);

	resource_put("b", false, START + COLLECTION_DELETION_US);
	ck_assert(table.n == 2 && is_known(before));
	resource_put("b", false, START + COLLECTION_DELETION_US + 2);
	ck_assert(table.n == 1 && !is_known(before) && is_known(after));
}
END_TEST

START_TEST(an_import_never_undoes_a_deletion)
{
	const struct collection_change import = { .resource.name = "a",
						  .condition = COLLECTION_IF_NEWER,
						  .expected = UINT64_MAX };

	ck_assert_int_eq(change_run(import, START), COLLECTION_DONE);
	resource_put("a", false, START);
	resource_put("a", true, START);
	resource_put("b", false, START + 10 * COLLECTION_DELETION_US);
	ck_assert_int_eq(change_run(import, START + 10 * COLLECTION_DELETION_US), COLLECTION_CONDITION);
}
END_TEST

START_TEST(versions_rise_while_the_clock_falls)
{
	const struct collection_state first = resource_put("a", false, START);

	for (unsigned i = 1; i <= COLLECTION_JOURNAL_MAX; i++) {
		ck_assert(is_known(first));
		ck_assert_uint_eq(resource_put("a", false, START - i).top, START + i);
	}
	ck_assert(!is_known(first));
}
END_TEST

START_TEST(a_restored_version_loses_and_is_swept)
{
	const struct collection_state first = resource_put("a", false, START);

	resource_put("a", false, START + 1);
	message_add(stored[0]);
	ck_assert_uint_eq(collection_table_find(&table, "a")->resource.version, START + 1);
	resource_put("b", false, START + 2);
	ck_assert(table.n == 2 && is_known(first));
}
END_TEST

static void orders_compare(const struct collection_table *stepped)
{
	ck_assert(stepped->n == table.n && stepped->names == table.names && stepped->resources == table.resources);
	ck_assert(collection_state_equals(stepped->state, table.state));
	ck_assert_uint_le(stepped->first_deletion, table.first_deletion);
	for (size_t i = 0; i < table.n; i++) {
		ck_assert_uint_eq(stepped->arrived[i]->message.lsn, table.arrived[i]->message.lsn);
		ck_assert_uint_eq(stepped->rows[i]->resource.version, table.rows[i]->resource.version);
		ck_assert_uint_eq(stepped->by_uid[i]->resource.version, table.by_uid[i]->resource.version);
		ck_assert_uint_eq(stepped->by_version[i]->resource.version, table.by_version[i]->resource.version);
	}
}

static void searches_compare(const char *uid, uint64_t version)
{
	size_t before = 0, older = 0;

	for (size_t i = 0; i < table.n; i++) {
		before += strcmp(table.rows[i]->resource.uid, uid) < 0;
		older += table.rows[i]->resource.version <= version;
		ck_assert(collection_row_counts(&table, table.rows[i]) == collection_table_counts(&table, i));
	}
	ck_assert_uint_eq(collection_table_seek_uid(&table, uid), before);
	ck_assert_uint_eq(collection_table_seek_after(&table, version), older);
}

START_TEST(steps_and_listings_give_the_same_table)
{
	static const char *const words[] = { "a", "b", "c", "d", "e", "f", "g" };
	struct collection_table stepped = { 0 };

	for (unsigned i = 1; i < MESSAGES_MAX; i++) {
		const uint64_t chance = collection_hash(i, "", 0);
		const struct resource resource = { .name = words[chance % 7],
						   .uid = words[chance / 7 % 5],
						   .version = i,
						   .is_deletion = chance / 35 % 4 == 0 };
		struct collection_row *row = NULL;
		size_t count;
		const size_t first = collection_table_locate(&table, resource.name, &count);

		if (i > 1 && chance / 140 % 4 == 0) {
			message_add(stored[chance / 560 % n_stored]); /* as by a restore */
			ck_assert_int_eq(collection_table_update(&stepped, messages, n_messages, row_load, NULL), 0);
		} else {
			for (size_t k = first; k < first + count; k++)
				message_expunge(&table.rows[k]->message);
			message_add(resource);
			ck_assert_int_eq(row_load(&messages[n_messages - 1], &row, NULL), 0);
			ck_assert_int_eq(collection_table_replace(&stepped, row), 0);
		}
		orders_compare(&stepped);
		searches_compare(resource.uid, chance % i);
	}
	collection_table_exit(&stepped);
}
END_TEST

START_TEST(stored_form_is_fixed)
{
	static const char text[] = "Name: a: b\r\nVersion: 7\r\nUID:  u\r\nStart: -1\r\nEnd: 2\r\nDeleted: yes\r\n"
				   "Imported: yes\r\n\r\n";
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer again = { 0 };
	KEEL_AUTO_FREE struct collection_row *row = NULL;

	for (size_t len = 0; len < strlen(text); len++)
		ck_assert_int_eq(collection_row_new(messages, (const uint8_t *)text, len, &row), -EBADMSG);
	ck_assert_int_eq(collection_row_new(messages, (const uint8_t *)text, strlen(text), &row), 0);
	resource_header_append(&again, &row->resource);
	ck_assert_str_eq(keel_buffer_text(&again), text);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("collection");
	TCase *tc = tcase_create("collection");
	SRunner *runner;
	int failed;

	tcase_add_checked_fixture(tc, NULL, teardown);
	tcase_add_test(tc, an_expired_deletion_ends_older_tokens);
	tcase_add_test(tc, an_import_never_undoes_a_deletion);
	tcase_add_test(tc, versions_rise_while_the_clock_falls);
	tcase_add_test(tc, a_restored_version_loses_and_is_swept);
	tcase_add_test(tc, steps_and_listings_give_the_same_table);
	tcase_add_test(tc, stored_form_is_fixed);
	suite_add_tcase(suite, tc);
	runner = srunner_create(suite);
	srunner_run_all(runner, CK_NORMAL);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed ? EXIT_FAILURE : EXIT_SUCCESS;
}
