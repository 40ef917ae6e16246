// SPDX-License-Identifier: GPL-2.0-or-later
/* Keyword sets and imported identifiers, across restarts, index rebuilds, compaction and Maildir. */
#include <check.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "porcupined/store/state.h"
#include "porcupined/admin/transfer/transfer.h"
#include "tests/unit/store/image.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

static struct fixture f;
static struct store_account anna;

static void setup(void)
{
	fixture_make(&f);
	fixture_open(&f);
	anna = fixture_account(&f, "anna@example.org");
}

static void teardown(void)
{
	fixture_remove(&f);
}

/* 0: keep the store open; 1: restart; 2: also rebuild the index; 3: compact before that. */
static void restart(int how)
{
	uint64_t freed;

	if (!how)
		return;
	fixture_close(&f);
	if (how == 3) {
		fixture_open(&f);
		ck_assert_int_eq(store_compact(f.store, 0, NULL, NULL, &freed), 0);
		fixture_close(&f);
	}
	if (how >= 2)
		image_lose_index(&f);
	fixture_open(&f);
}

static struct store_keyword_set set_of(unsigned first, unsigned last)
{
	struct store_keyword_set set = { 0 };

	for (unsigned i = first; i <= last; i++)
		set.bits[i / 8] |= 1u << i % 8;
	return set;
}

static struct store_txn *txn_begin(void)
{
	struct store_txn *txn = NULL;

	ck_assert_int_eq(store_txn_new(f.store, &txn), 0);
	return txn;
}

static int deliver(struct store_delivery delivery, struct store_message *message)
{
	KEEL_CLEANUP(store_txn_free) struct store_txn *txn = txn_begin();
	struct store_body *body;
	int r;

	delivery.account = anna.id;
	delivery.bucket = anna.bucket;
	delivery.size = 3;
	delivery.return_path = "from@example.org";
	delivery.delivered_to = anna.address;
	ck_assert(!store_body_new(f.store, &body) && !store_body_append(body, "x\r\n", 3));
	r = store_txn_deliver(txn, &body, &delivery, 1);
	store_txn_report(txn, message, 1);
	return r ? r : store_commit_wait(f.store, &txn);
}

static void assert_extras(const struct store_message *message, struct store_keyword_set keywords, const char *uidl)
{
	struct store_message_extras extras;
	struct store_message found;

	ck_assert_int_eq(store_message_extras(f.store, &message->mailbox, message->lsn, &extras), 0);
	ck_assert_mem_eq(&extras.keywords, &keywords, sizeof(keywords));
	ck_assert_str_eq(extras.uidl, uidl);
	ck_assert_int_eq(store_message_find(f.store, &message->mailbox, message->lsn, &found), 0);
	ck_assert_uint_eq(found.keyword_digest, message->keyword_digest);
}

static uint8_t change(struct store_message *message, enum store_change how, uint32_t flags,
		      struct store_keyword_set set)
{
	uint8_t outcome = STORE_GONE;

	ck_assert_int_eq(store_change_keywords(f.store, &anna, message, 1, how, flags, &set, UINT64_MAX, &outcome), 0);
	return outcome;
}

START_TEST(keyword_sets_change_like_flags)
{
	const struct store_keyword_set first = set_of(26, 99), none = set_of(1, 0);
	struct store_message message = { 0 }, copy = { 0 };
	struct store_txn *txn;
	uint32_t digest;
	size_t len;

	ck_assert_int_eq(deliver((struct store_delivery){ .keywords = &first, .uidl = "old-1" }, &message), 0);
	digest = message.keyword_digest;
	restart(_i);
	assert_extras(&message, first, "old-1");
	ck_assert_int_eq(change(&message, STORE_ADD, 0, set_of(30, 40)), STORE_UNCHANGED);
	ck_assert_int_eq(change(&message, STORE_ADD, 0, set_of(90, STORE_KEYWORDS - 1)), STORE_CHANGED);
	ck_assert(digest && message.previous_digest == digest && message.keyword_digest != digest);
	ck_assert_int_eq(change(&message, STORE_TAKE, 0, set_of(26, 499)), STORE_CHANGED);
	ck_assert_int_eq(change(&message, STORE_ADD, STORE_SEEN, none), STORE_CHANGED);
	txn = txn_begin();
	ck_assert_int_eq(store_txn_copy(txn, &anna, &message, &anna.id, message.flags), 0);
	store_txn_report(txn, &copy, 1);
	ck_assert_int_eq(store_commit_wait(f.store, &txn), 0);
	restart(_i);
	assert_extras(&message, set_of(500, STORE_KEYWORDS - 1), "old-1");
	assert_extras(&copy, set_of(500, STORE_KEYWORDS - 1), "");
	ck_assert_int_eq(change(&message, STORE_REPLACE, STORE_SEEN, none), STORE_CHANGED);
	ck_assert_uint_eq(message.keyword_digest, 0);
	restart(_i);
	assert_extras(&message, none, "old-1");
	free(fixture_read(&f, &anna, 1, &len, NULL)); /* checks the envelope that shares the row */
}
END_TEST

/* Release 0.1.0 can open the store until it holds something that 0.1.0 cannot parse. */
START_TEST(the_feature_bit_is_set_on_first_use)
{
	const struct store_keyword_set none = set_of(1, 0);
	struct store_message message = { 0 };
	struct store_txn *txn = txn_begin();

	ck_assert_int_eq(store_txn_keyword(txn, &anna, STORE_FLAG_KEYWORDS - 1, "low"), 0);
	ck_assert_int_eq(store_commit_wait(f.store, &txn), 0);
	ck_assert_int_eq(deliver((struct store_delivery){ .keywords = &none, .uid = 7 }, &message), 0);
	ck_assert_int_eq(change(&message, STORE_ADD, STORE_SEEN, none), STORE_CHANGED);
	ck_assert(!(f.store->incompat & FEATURE_EXTENSIONS));
	txn = txn_begin();
	ck_assert_int_eq(store_txn_keyword(txn, &anna, STORE_FLAG_KEYWORDS, "high"), 0);
	ck_assert_int_eq(store_commit_wait(f.store, &txn), 0);
	restart(1);
	ck_assert(f.store->incompat & FEATURE_EXTENSIONS);
}
END_TEST

static int mailbox_import(uint32_t uidvalidity, uint32_t uidnext)
{
	KEEL_CLEANUP(store_txn_free) struct store_txn *txn = txn_begin();
	const int r = store_txn_mailbox_import(txn, &anna, &anna.id, uidvalidity, uidnext);

	return r ? r : store_commit_wait(f.store, &txn);
}

static uint32_t uid_given(uint32_t wanted)
{
	struct store_message message = { 0 };

	ck_assert_int_eq(deliver((struct store_delivery){ .uid = wanted }, &message), 0);
	return message.uid;
}

START_TEST(imported_identifiers_are_kept)
{
	struct store_message message;
	struct store_mailbox inbox;

	ck_assert_int_eq(mailbox_import(UINT32_MAX, 1), -EINVAL);
	ck_assert_int_eq(mailbox_import(1500000000, 3), 0);
	restart(_i);
	ck_assert_uint_eq(uid_given(0), 3);
	ck_assert_uint_eq(uid_given(5), 5);
	ck_assert_uint_eq(uid_given(7), 7);
	restart(_i);
	ck_assert_uint_eq(uid_given(6), 8); /* UIDs only rise */
	ck_assert_int_eq(mailbox_import(1600000000, 1), -ENOTEMPTY);
	ck_assert_int_eq(deliver((struct store_delivery){ .uid = UINT32_MAX }, &message), -EINVAL);
	ck_assert_int_eq(deliver((struct store_delivery){ .uidl = "two words" }, &message), -EINVAL);
	restart(_i);
	ck_assert_int_eq(store_mailbox_status(f.store, &anna.id, &anna.id, &inbox), 0);
	ck_assert(inbox.uidvalidity == 1500000000 && inbox.uidnext == 9 && !strcmp(inbox.name, "INBOX"));
}
END_TEST

/* _i: the message has more keywords than a folder has letters. */
START_TEST(maildir_letters_are_assigned_by_folder)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	const struct store_keyword_set set = set_of(40, _i ? 65 : 64);
	struct store_transfer how = { .format = STORE_MAILDIR };
	struct store_message message, *list = NULL;
	struct store_txn *txn = txn_begin();
	char path[96], name[16];
	uint64_t count;
	size_t n;

	for (unsigned i = 0; i < 70; i++) {
		snprintf(name, sizeof(name), "k%u", i);
		ck_assert_int_eq(store_txn_keyword(txn, &anna, i, name), 0);
	}
	ck_assert_int_eq(store_commit_wait(f.store, &txn), 0);
	ck_assert_int_eq(
		deliver((struct store_delivery){ .flags = 8u << STORE_KEYWORD_SHIFT, .keywords = &set }, &message), 0);
	snprintf(path, sizeof(path), "%s/out", f.path);
	how.path = path;
	ck_assert_int_eq(store_export(f.store, &anna, &how, &error, &count), _i ? -ENOSPC : 0);
	ck_assert(!_i || strstr(keel_buffer_text(&error), "keyword k65 of INBOX was left out"));
	how.add = STORE_ADD_ALL;
	ck_assert_int_eq(store_import(f.store, &anna, &how, &error, &count), 0);
	ck_assert_int_eq(store_mailbox_list(f.store, &anna.id, &list, &n), 0);
	ck_assert(n == 2 && list[1].flags == list[0].flags);
	assert_extras(&list[1], set_of(40, 64), "");
	free(list);
}
END_TEST

int main(void)
{
	Suite *s = suite_create("store extras");
	TCase *t = tcase_create("extras");
	SRunner *r;
	int failed;

	keel_log_set_level(KEEL_LOG_ERROR);
	tcase_add_checked_fixture(t, setup, teardown);
	tcase_set_timeout(t, 120);
	tcase_add_loop_test(t, keyword_sets_change_like_flags, 0, 4);
	tcase_add_test(t, the_feature_bit_is_set_on_first_use);
	tcase_add_loop_test(t, imported_identifiers_are_kept, 0, 4);
	tcase_add_loop_test(t, maildir_letters_are_assigned_by_folder, 0, 2);
	suite_add_tcase(s, t);
	r = srunner_create(s);
	srunner_run_all(r, CK_ENV);
	failed = srunner_ntests_failed(r);
	srunner_free(r);
	return failed != 0;
}
