/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/unit/store/box.h"

#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "porcupined/store/state.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/clock.h"

struct fixture f;
struct store_account a;

void setup(void)
{
	fixture_make(&f);
	fixture_open(&f);
	a = fixture_account(&f, "a@example.org");
}

void teardown(void)
{
	fixture_remove(&f);
}

void whatever_comes(void (*check)(void))
{
	for (int round = 0; round < 6; round++) {
		KEEL_CLEANUP(keel_buffer_free) struct keel_buffer report = { 0 };
		struct store_scrub sum;
		uint64_t freed;

		check();
		ck_assert_int_eq(store_scrub(f.store, NULL, NULL, &report, &sum), 0);
		ck_assert_msg(!sum.bad_records && !sum.missing && !sum.index_errors, "round %d: %s", round,
			      keel_buffer_text(&report));
		if (round == 2 || round == 4)
			ck_assert_int_eq(store_compact(f.store, 0, NULL, NULL, &freed), 0);
		if (round == 2)
			continue;
		fixture_close(&f);
		if (round)
			image_lose_index(&f);
		fixture_open(&f);
	}
}

struct store_txn *begin(void)
{
	struct store_txn *txn;

	ck_assert_int_eq(store_txn_new(f.store, &txn), 0);
	return txn;
}

int put_mailbox(struct store_mailbox *box, const char *name)
{
	struct store_txn *txn = begin();

	snprintf(box->name, sizeof(box->name), "%s", name);
	ck_assert_int_eq(store_txn_mailbox(txn, &a, box), 0);
	return store_commit_wait(f.store, &txn);
}

struct store_mailbox make_mailbox(const char *name)
{
	struct store_mailbox box = { 0 };

	ck_assert_int_eq(put_mailbox(&box, name), 0);
	ck_assert_int_eq(store_mailbox_status(f.store, &a.id, &box.id, &box), 0);
	ck_assert_str_eq(box.name, name);
	return box;
}

int remove_mailbox(const struct store_id *id)
{
	struct store_txn *txn = begin();

	ck_assert_int_eq(store_txn_mailbox_remove(txn, &a, id), 0);
	return store_commit_wait(f.store, &txn);
}

struct store_message message_at(const struct store_id *mailbox, size_t i, size_t want)
{
	KEEL_AUTO_FREE struct store_message *list = NULL;
	size_t n;

	ck_assert_int_eq(store_mailbox_list(f.store, mailbox, &list, &n), 0);
	ck_assert_uint_eq(n, want);
	return i < n ? list[i] : (struct store_message){ 0 };
}

void deliver(const char *text)
{
	ck_assert_int_eq(fixture_deliver(&f, &a, 1, text, strlen(text)), 0);
}

void reads(const struct store_message *m, const char *want)
{
	struct store_reader *reader;
	const uint8_t *data;

	ck_assert_int_eq(store_reader_open(f.store, m, &reader), 0);
	ck_assert_str_eq(store_reader_return_path(reader), "from@example.org");
	ck_assert_str_eq(store_reader_delivered_to(reader), "a@example.org");
	ck_assert_int_eq(store_reader_next(reader, true, &data), (ssize_t)strlen(want));
	ck_assert_int_eq(memcmp(data, want, strlen(want)), 0);
	store_reader_free(&reader);
}

void commit_together(struct store *store, struct store_txn **txns, size_t n, void (*done)(void *arg, int error),
		     void *arg)
{
	pthread_mutex_lock(&store->lock_commit);
	for (size_t i = 0; i < n; i++) {
		struct store_txn *txn = keel_take(txns[i]);

		txn->done = done;
		txn->arg = arg;
		txn->origin = store->origin;
		txn->clock = store_hlc(store);
		txn->began = keel_clock_ns(CLOCK_MONOTONIC);
		*store->queue_end = txn;
		store->queue_end = &txn->next;
	}
	keel_work_queue(&store->committer);
	pthread_mutex_unlock(&store->lock_commit);
}
