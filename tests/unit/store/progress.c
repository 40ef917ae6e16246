// SPDX-License-Identifier: GPL-2.0-or-later
/* Which of a store's waits count as time of its disk. */
#include "porcupined/store/progress.h"

#include <unistd.h>

#include "porcupined/store/replica/split.h"
#include "porcupined/store/state.h"
#include "tests/unit/keel/suite.h"
#include "tests/unit/store/disk.h"
#include "tests/unit/store/proposer.h"
#include "tools/lib/keel/thread.h"

#define AWAIT(condition) \
	while (!(condition)) \
	usleep(1000)

static struct fixture f;
static atomic_bool stalled;
static atomic_uint barriers_done;

static void sync_stall(int fd)
{
	AWAIT(!stalled);
}

static void setup(void)
{
	fixture_make(&f);
	f.config.split_path = f.path;
	f.config.partial = true;
	fixture_open(&f);
	disk_on_sync(sync_stall);
}

static void teardown(void)
{
	fixture_remove(&f);
}

static struct store_progress progress(void)
{
	return store_progress_get(f.store);
}

static void *delivery_run(void *account)
{
	ck_assert_int_eq(fixture_deliver(&f, account, 1, "text\r\n", 6), 0);
	return NULL;
}

START_TEST(a_stalled_sync_counts)
{
	struct store_account anna = fixture_account(&f, "anna@example.org");
	pthread_t thread;

	stalled = true;
	ck_assert(!pthread_create(&thread, NULL, delivery_run, &anna));
	AWAIT(progress().commit_ms >= 20);
	stalled = false;
	pthread_join(thread, NULL);
	AWAIT(!progress().commit_ms);
}
END_TEST

static void *split_run(void *command)
{
	struct command_result result;

	commands_apply(&f, command, 0, 1, &result);
	ck_assert_int_eq(result.error, 0);
	return NULL;
}

/* A compaction holds up the split itself, or the index for which the split waits. */
START_TEST(a_split_and_the_index_do_not_count)
{
	struct store_account anna = fixture_account(&f, "anna@example.org");
	pthread_mutex_t *lock = _i ? &f.store->lock_rows : &f.store->lock_layout;
	struct logged_command command = { 0 };
	pthread_t delivery, split;

	ck_assert(!store_command_encode_split(f.store, STORE_BUCKETS / 2, 3, "note", 4, &command.bytes));
	ck_assert(!store_barrier(f.store));
	pthread_mutex_lock(lock);
	ck_assert(!pthread_create(&delivery, NULL, delivery_run, &anna));
	if (_i)
		AWAIT(progress().index_ms >= 20);
	else
		pthread_join(delivery, NULL);
	ck_assert(!pthread_create(&split, NULL, split_run, &command));
	AWAIT(progress().paused);
	ck_assert_uint_eq(progress().commit_ms, 0);
	pthread_mutex_unlock(lock);
	if (_i)
		pthread_join(delivery, NULL);
	pthread_join(split, NULL);
	ck_assert(!progress().paused);
	keel_buffer_free(&command.bytes);
}
END_TEST

static void waiter_done(struct store_waiter *waiter, int error)
{
	ck_assert_int_eq(error, 0);
	ck_assert_uint_ge(f.store->index.covered, f.store->next_lsn - 1);
	barriers_done++;
}

START_TEST(a_barrier_with_a_callback_waits_for_the_index)
{
	struct store_account anna = fixture_account(&f, "anna@example.org");
	struct store_waiter waiter = { .done = waiter_done };
	struct keel_completion committed;
	struct store_txn *txn;

	store_barrier_start(f.store, &waiter);
	ck_assert_uint_eq(barriers_done, 1);
	pthread_mutex_lock(&f.store->lock_rows);
	ck_assert(!store_txn_new(f.store, &txn) && !store_txn_subscribe(txn, &anna, "Sent", true));
	keel_completion_init(&committed);
	store_commit(f.store, &txn, keel_completion_end, &committed);
	ck_assert_int_eq(keel_completion_wait(&committed), 0);
	store_barrier_start(f.store, &waiter);
	AWAIT(progress().index_ms >= 20);
	ck_assert_uint_eq(barriers_done, 1);
	pthread_mutex_unlock(&f.store->lock_rows);
	AWAIT(barriers_done == 2);
}
END_TEST

int main(void)
{
	TCase *tc = tcase_create("progress");

	tcase_add_checked_fixture(tc, setup, teardown);
	tcase_add_test(tc, a_stalled_sync_counts);
	tcase_add_loop_test(tc, a_split_and_the_index_do_not_count, 0, 2);
	tcase_add_test(tc, a_barrier_with_a_callback_waits_for_the_index);
	return suite_run("store_progress", tc);
}
