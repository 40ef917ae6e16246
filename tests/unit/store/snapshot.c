// SPDX-License-Identifier: GPL-2.0-or-later
/* Snapshots, backups and restores, interrupted at every disk call. */
#include "porcupined/store/backup/snapshot.h"

#include <check.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "porcupined/store/log/manifest.h"
#include "porcupined/admin/transfer/backup.h"
#include "tests/unit/store/disk.h"
#include "tests/unit/store/fixture.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

#define BACKED_UP 20

static struct fixture f, copy;
static struct store_account anna;

static int deliver(size_t n)
{
	char text[3000];
	int r = 0;

	memset(text, 'x', sizeof(text));
	for (size_t i = 0; !r && i < n; i++)
		r = fixture_deliver(&f, &anna, 1, text, sizeof(text));
	return r;
}

/* Backs f up to copy if restore_to is NULL. */
static int job_run(const char *restore_to)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	KEEL_CLEANUP(keel_files_exit) struct keel_files files;
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer findings = { 0 };
	struct backup_job job = { .files = &files, .findings = &findings };

	keel_files_init(&files, copy.path, restore_to ? KEEL_FILES_READ : KEEL_FILES_UPDATE, -1);
	return restore_to ? backup_restore(NULL, restore_to, &job, &error) : backup_write(f.store, &job, &error);
}

static void setup(void)
{
	fixture_make(&f);
	fixture_make(&copy);
	f.config.segment_size = 48u << 10;
	fixture_open(&f);
	anna = fixture_account(&f, "anna@example.org");
	ck_assert_int_eq(deliver(BACKED_UP), 0);
	ck_assert_int_eq(job_run(NULL), 0);
}

static void teardown(void)
{
	disk_heal();
	fixture_remove(&f);
	fixture_remove(&copy);
}

static size_t count_whole(struct fixture *store)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer report = { 0 };
	struct store_scrub sum;

	ck_assert_int_eq(store_scrub(store->store, NULL, NULL, &report, &sum), 0);
	ck_assert_msg(!report.len, "%s", keel_buffer_text(&report));
	return fixture_count(store, &anna);
}

/* Drops the restored store's request for new UIDVALIDITYs, and with it the wait for the clock. */
static void renewal_cancel(const struct fixture *store)
{
	char path[128];

	snprintf(path, sizeof(path), "%s/restore/" MANIFEST_FILE, store->path);
	ck_assert_int_eq(unlink(path), 0);
}

static size_t count_in_backup(void)
{
	struct fixture restored;
	size_t n;

	fixture_make(&restored);
	ck_assert_int_eq(job_run(restored.path), 0);
	renewal_cancel(&restored);
	fixture_open(&restored);
	n = count_whole(&restored);
	fixture_remove(&restored);
	return n;
}

/* Runs work in a child that is killed at its call-th disk call. Returns true if it was. */
static bool is_killed(void (*work)(unsigned call), unsigned call)
{
	const pid_t pid = fork();
	int status;

	if (!pid) {
		work(call);
		_exit(0);
	}
	ck_assert(waitpid(pid, &status, 0) == pid && WIFEXITED(status));
	ck_assert(!WEXITSTATUS(status) || WEXITSTATUS(status) == DISK_KILLED);
	return WEXITSTATUS(status);
}

static void backup_until(unsigned call)
{
	fixture_open(&f);
	disk_kill_at(call, true);
	_exit(job_run(NULL) != 0);
}

START_TEST(an_interrupted_backup_leaves_the_previous_one)
{
	unsigned call = 1;
	uint64_t freed;

	ck_assert_int_eq(deliver(BACKED_UP), 0);
	ck_assert_int_eq(store_compact(f.store, 0, NULL, NULL, &freed), 0);
	fixture_close(&f);
	for (; is_killed(backup_until, call); call++) {
		const size_t n = count_in_backup();

		ck_assert_msg(n == BACKED_UP || n == 2 * BACKED_UP, "%zu messages after call %u", n, call);
	}
	ck_assert_uint_gt(call, 8);
	ck_assert_uint_eq(count_in_backup(), 2 * BACKED_UP);
}
END_TEST

/* The steps of a restore, but without new UIDVALIDITYs. */
static void install_until(unsigned call)
{
	struct store_snapshot_progress progress = { 0 };
	struct keel_buffer error = { 0 };
	struct store_install *install;
	struct store_snapshot snapshot;

	fixture_open(&f);
	ck_assert_int_eq(store_snapshot_take(f.store, &snapshot), 0);
	ck_assert_int_eq(deliver(1), 0);
	disk_kill_at(call, true);
	ck_assert_int_eq(store_install_begin(f.store, NULL, &snapshot, &error, &install), 0);
	for (size_t i = 0; i < snapshot.n; i++) {
		KEEL_AUTO_CLOSE int fd = open(copy.path, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);

		ck_assert_int_eq(store_snapshot_copy(&snapshot, &snapshot.segments[i], fd, &progress), 0);
		ck_assert_int_eq(store_install_add(install, &snapshot.segments[i], fd, &progress), 0);
	}
	ck_assert_int_eq(store_install_commit(install, false), 0);
	ck_assert_int_eq(deliver(1), -EROFS);
	store_install_free(&install);
	store_snapshot_free(&snapshot);
	fixture_close(&f);
	fixture_open(&f);
}

START_TEST(an_interrupted_install_leaves_one_whole_store)
{
	unsigned kept = 0, installed = 0;
	bool killed = true;
	size_t before = BACKED_UP;

	for (unsigned call = 1; killed; call++) {
		uint64_t freed;
		size_t n;

		fixture_close(&f);
		killed = is_killed(install_until, call);
		fixture_open(&f);
		n = count_whole(&f);
		ck_assert_msg(n == before || (killed && n == before + 1), "%zu, not %zu, after call %u", n, before,
			      call);
		kept += n != before;
		installed += n == before;
		before = n;
		ck_assert_int_eq(store_compact(f.store, 0, NULL, NULL, &freed), 0);
	}
	ck_assert(kept > 5 && installed > 15);
}
END_TEST

START_TEST(a_snapshot_pauses_compaction)
{
	struct store_snapshot snapshot;
	uint64_t freed;

	ck_assert_int_eq(store_snapshot_take(f.store, &snapshot), 0);
	ck_assert_int_eq(store_compact(f.store, 0, NULL, NULL, &freed), -EBUSY);
	store_snapshot_free(&snapshot);
	ck_assert_int_eq(store_compact(f.store, 0, NULL, NULL, &freed), 0);
}
END_TEST

/* A failing disk is when a backup matters most. The refused message is in the file, and must not be in the backup. */
START_TEST(a_read_only_store_can_be_backed_up)
{
	ck_assert_int_eq(deliver(1), 0);
	disk_fail(DISK_ftruncate, EIO, 0, -1);
	disk_fail(DISK_fdatasync, EIO, 0, -1);
	ck_assert_int_eq(deliver(1), -EIO);
	disk_heal();
	ck_assert_int_eq(store_writable(f.store), -EROFS);
	ck_assert_int_eq(job_run(NULL), 0);
	ck_assert_uint_eq(count_in_backup(), BACKED_UP + 1);
}
END_TEST

START_TEST(every_bit_of_a_description_is_checked)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 }, changed = { 0 };
	struct store_snapshot taken, decoded;

	ck_assert_int_eq(store_snapshot_take(f.store, &taken), 0);
	ck_assert_int_eq(store_snapshot_encode(&taken, &text), 0);
	for (size_t bit = 0; bit < text.len * 8; bit++) {
		keel_buffer_clear(&changed);
		ck_assert_int_eq(keel_buffer_append(&changed, text.data, text.len), 0);
		changed.data[bit / 8] ^= 1 << bit % 8;
		ck_assert_int_eq(store_snapshot_decode(&changed, &decoded), -EBADMSG);
	}
	keel_buffer_clear(&text);
	taken.incompat |= 1u << 30;
	ck_assert_int_eq(store_snapshot_encode(&taken, &text), 0);
	ck_assert_int_eq(store_snapshot_decode(&text, &decoded), -EPROTONOSUPPORT);
	store_snapshot_free(&taken);
}
END_TEST

int main(void)
{
	Suite *s = suite_create("store snapshot");
	TCase *t = tcase_create("snapshot");
	SRunner *r;
	int failed;

	if (!getenv("OSNC_VERBOSE"))
		keel_log_to_fd(open("/dev/null", O_WRONLY | O_CLOEXEC));
	tcase_add_checked_fixture(t, setup, teardown);
	tcase_set_timeout(t, 300);
	tcase_add_test(t, an_interrupted_backup_leaves_the_previous_one);
	tcase_add_test(t, an_interrupted_install_leaves_one_whole_store);
	tcase_add_test(t, a_snapshot_pauses_compaction);
	tcase_add_test(t, a_read_only_store_can_be_backed_up);
	tcase_add_test(t, every_bit_of_a_description_is_checked);
	suite_add_tcase(s, t);
	r = srunner_create(s);
	srunner_run_all(r, CK_ENV);
	failed = srunner_ntests_failed(r);
	srunner_free(r);
	return failed != 0;
}
