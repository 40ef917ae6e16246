// SPDX-License-Identifier: GPL-2.0-or-later
/* Splits on a disk that has no room for a second copy of the mail. */
#include <check.h>
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "porcupined/store/backup/snapshot.h"
#include "porcupined/store/upkeep/compact.h"
#include "tests/unit/store/proposer.h"
#include "tools/lib/keel/log.h"

#define STORES 4
#define ROUNDS 40
#define MESSAGE 20000
#define RESERVE (1400u << 10)

static struct fixture stores[STORES];
static struct store_account accounts[STORES];
static _Atomic uint64_t capacity, peak; /* of the segments; 0: no limit */

static uint64_t disk_used(void)
{
	char pattern[128];
	uint64_t bytes = 0;
	glob_t files;

	snprintf(pattern, sizeof(pattern), "%s/{.,*.new}/log/*", stores[0].path);
	if (glob(pattern, GLOB_BRACE, NULL, &files))
		return 0;
	for (size_t i = 0; i < files.gl_pathc; i++) {
		struct stat st;

		if (!stat(files.gl_pathv[i], &st) && st.st_nlink)
			bytes += (uint64_t)st.st_size / st.st_nlink;
	}
	globfree(&files);
	return bytes;
}

int __real_fstatvfs(int fd, struct statvfs *out);
int __wrap_fstatvfs(int fd, struct statvfs *out);
int __wrap_fstatvfs(int fd, struct statvfs *out)
{
	const uint64_t limit = capacity, used = limit ? disk_used() : 0;

	if (!limit)
		return __real_fstatvfs(fd, out);
	*out = (struct statvfs){ .f_frsize = 1, .f_bavail = limit > used ? limit - used : 0 };
	return 0;
}

int __real_segment_publish(struct segment_table *table, struct segment *segment);
int __wrap_segment_publish(struct segment_table *table, struct segment *segment);
int __wrap_segment_publish(struct segment_table *table, struct segment *segment)
{
	const uint64_t used = disk_used();

	if (used > peak)
		peak = used;
	return __real_segment_publish(table, segment);
}

static void setup(void)
{
	static const char *const addresses[] = { "a@example.org", "bb@example.org", "ccc@example.org",
						 "dddd@example.org" };
	static char text[MESSAGE];
	unsigned seed = 1;

	fixture_make(&stores[0]);
	stores[0].config.split_path = stores[0].path;
	stores[0].config.partial = stores[0].config.background_compaction = true;
	stores[0].config.segment_size = 128u << 10;
	stores[0].config.reserve = RESERVE;
	fixture_open(&stores[0]);
	for (unsigned i = 0; i < STORES; i++)
		accounts[i] = fixture_account(&stores[0], addresses[i]);
	for (unsigned i = 0; i < ROUNDS * STORES; i++) {
		for (size_t k = 0; k < MESSAGE; k++)
			text[k] = (char)rand_r(&seed);
		ck_assert_int_eq(fixture_deliver(&stores[0], &accounts[i % STORES], 1, text, MESSAGE), 0);
	}
}

static void teardown(void)
{
	capacity = 0;
	for (unsigned i = 1; i < STORES; i++)
		fixture_close(&stores[i]);
	fixture_remove(&stores[0]);
}

/* Gives each account a store. They compact only when the test asks, as during a series of splits. */
static void stores_split(void)
{
	struct logged_command commands[STORES] = { 0 };
	struct command_result results[STORES];

	compact_hold();
	for (unsigned i = STORES - 1, n = 0; i; i--, n++) {
		ck_assert(
			!store_command_encode_split(stores[0].store, accounts[i].bucket, i, "", 0, &commands[n].bytes));
		commands_apply(&stores[0], commands, n, n + 1, results);
		ck_assert_int_eq(results[n].error, 0);
		keel_buffer_free(&commands[n].bytes);
		stores[i].config = stores[0].config;
		ck_assert_int_lt(snprintf(stores[i].path, sizeof(stores[i].path), "%.30s/%016x.new", stores[0].path, i),
				 sizeof(stores[i].path));
		fixture_open(&stores[i]);
	}
}

/* _i: only the reserve is left. Each store works for as long as it may, before the next one gets its turn. */
START_TEST(shared_segments_are_freed_in_steps)
{
	unsigned waiting = STORES;
	uint64_t before;

	stores_split();
	before = disk_used();
	capacity = before + RESERVE + (_i ? 0 : before / 3);
	for (unsigned round = 0; waiting; round++) {
		ck_assert_uint_lt(round, 200);
		waiting = 0;
		for (unsigned i = 0; i < STORES; i++) {
			for (unsigned turn = 0; turn < 3; turn++)
				store_snapshot_prepare(stores[i].store, NULL, NULL);
			waiting += stores[i].store->compaction_due;
		}
	}
	ck_assert_uint_le(peak, capacity - (_i ? RESERVE / 2 : RESERVE));
	ck_assert_uint_le(disk_used(), before + before / 10);
	for (unsigned i = 0; i < STORES; i++) {
		struct store_snapshot snapshot;

		ck_assert(!store_snapshot_take(stores[i].store, &snapshot) && snapshot.size < before / 3);
		store_snapshot_free(&snapshot);
		ck_assert_uint_eq(fixture_count(&stores[i], &accounts[i]), ROUNDS);
	}
}
END_TEST

/* It would otherwise carry the mail of all stores. */
START_TEST(a_copy_waits_for_the_last_step)
{
	stores_split();
	capacity = disk_used() * 5 / 4;
	ck_assert_int_eq(store_snapshot_prepare(stores[1].store, NULL, NULL), -EBUSY);
}
END_TEST

START_TEST(a_shared_file_does_not_count_as_freed)
{
	uint64_t freed;

	stores_split();
	ck_assert_int_eq(store_compact(stores[1].store, 20, NULL, NULL, &freed), 0);
	ck_assert_uint_eq(freed, 0);
}
END_TEST

/* A flag marks the first environment. _i: a reader still uses it. */
START_TEST(the_index_is_reopened_after_the_compaction)
{
	struct index *ix;
	unsigned flags;
	MDB_txn *rows;

	stores_split();
	ix = &stores[1].store->index;
	rows = _i ? index_read(ix) : NULL;
	ck_assert_int_eq(mdb_env_set_flags(ix->env, MDB_NOMETASYNC, 1), 0);
	while (store_snapshot_prepare(stores[1].store, NULL, NULL))
		;
	ck_assert(!mdb_env_get_flags(ix->env, &flags) && !!(flags & MDB_NOMETASYNC) == _i);
	if (rows)
		index_read_end(ix, &rows);
	ck_assert_int_eq(fixture_deliver(&stores[1], &accounts[1], 1, "text", 4), 0);
	ck_assert(fixture_count(&stores[1], &accounts[1]) == ROUNDS + 1 && !ix->distrusted);
}
END_TEST

START_TEST(a_preparation_needs_room_for_the_index)
{
	struct store *store = stores[0].store;

	capacity = disk_used() + RESERVE / 2;
	ck_assert_int_eq(store_split_prepare(store, 500, 3, NULL), -ENOSPC);
	ck_assert(store_split_shortage(store) && !store->splitting);
	capacity = 0;
	ck_assert_int_eq(store_split_prepare(store, 500, 3, NULL), 0);
}
END_TEST

int main(void)
{
	Suite *s = suite_create("store ration");
	TCase *t = tcase_create("ration");
	SRunner *r;
	int failed;

	if (!getenv("OSNC_VERBOSE"))
		keel_log_to_fd(open("/dev/null", O_WRONLY | O_CLOEXEC));
	tcase_add_checked_fixture(t, setup, teardown);
	tcase_set_timeout(t, 300);
	tcase_add_loop_test(t, shared_segments_are_freed_in_steps, 0, 2);
	tcase_add_test(t, a_copy_waits_for_the_last_step);
	tcase_add_test(t, a_shared_file_does_not_count_as_freed);
	tcase_add_loop_test(t, the_index_is_reopened_after_the_compaction, 0, 2);
	tcase_add_test(t, a_preparation_needs_room_for_the_index);
	suite_add_tcase(s, t);
	r = srunner_create(s);
	srunner_run_all(r, CK_ENV);
	failed = srunner_ntests_failed(r);
	srunner_free(r);
	return failed != 0;
}
