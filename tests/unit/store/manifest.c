// SPDX-License-Identifier: GPL-2.0-or-later
/* Files of a store that are missing, truncated or overwritten: each is reported, and no other mail is lost. */
#include <check.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "porcupined/store/state.h"
#include "tests/unit/store/image.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

#define MESSAGES 60
#define PATH_SIZE 160

static struct fixture f;
static struct image images[64];
static size_t n_images;
static struct image *oldest, *newest; /* by LSN: ids follow another order if the keeper made a spare early */
static struct store_account anna;

static const char *path_of(const char *name, char path[PATH_SIZE])
{
	snprintf(path, PATH_SIZE, "%s/%s", f.path, name);
	return path;
}
#define PATH(name) path_of(name, (char[PATH_SIZE]){ 0 })

static int deliver(void)
{
	char text[3000];

	memset(text, 'x', sizeof(text));
	return fixture_deliver(&f, &anna, 1, text, sizeof(text));
}

static void setup(void)
{
	fixture_make(&f);
	f.config.segment_size = 48u << 10;
	fixture_open(&f);
	anna = fixture_account(&f, "anna@example.org");
	for (int i = 0; i < MESSAGES; i++)
		ck_assert_int_eq(deliver(), 0);
	fixture_close(&f);
	n_images = image_load(&f, images, KEEL_COUNT(images));
	ck_assert_uint_ge(n_images, 4);
	oldest = newest = images;
	for (size_t i = 1; i < n_images; i++) {
		if (images[i].trailer.min_lsn < oldest->trailer.min_lsn)
			oldest = &images[i];
		if (images[i].trailer.min_lsn > newest->trailer.min_lsn)
			newest = &images[i];
	}
}

static void teardown(void)
{
	image_free(images, n_images);
	fixture_remove(&f);
}

static struct store_scrub scrub(void)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer report = { 0 };
	struct store_scrub sum;

	ck_assert_int_eq(store_scrub(f.store, NULL, NULL, &report, &sum), 0);
	return sum;
}

static void assert_whole(size_t messages)
{
	const struct store_scrub sum = scrub();

	ck_assert_uint_eq(sum.missing_segments + sum.bad_records + sum.missing + sum.index_errors, 0);
	ck_assert_int_eq(store_writable(f.store), 0);
	ck_assert_uint_eq(fixture_count(&f, &anna), messages);
}

static uint32_t uidvalidity(void)
{
	struct store_mailbox inbox;

	ck_assert_int_eq(store_mailbox_status(f.store, &anna.id, &anna.id, &inbox), 0);
	return inbox.uidvalidity;
}

static void compact(int expected)
{
	uint64_t freed;

	ck_assert_int_eq(store_compact(f.store, 0, NULL, NULL, &freed), expected);
}

/* Bits of _i: the last segment, not the first; truncated, not absent; the index is lost too. */
START_TEST(a_missing_segment_can_come_back)
{
	const struct image *victim = _i & 1 ? newest : oldest;
	const uint64_t *missing;
	size_t n;

	ck_assert_int_eq(_i & 2 ? truncate(victim->path, SEGMENT_HEADER + 3000) : unlink(victim->path), 0);
	if (_i & 4)
		image_lose_index(&f);
	for (int start = 0; start < 2; start++) {
		fixture_open(&f);
		missing = store_missing_segments(f.store, &n);
		ck_assert(n == 1 && missing[0] == victim->trailer.segment);
		ck_assert_uint_eq(scrub().missing_segments, 1);
		ck_assert_uint_eq(fixture_count(&f, &anna), MESSAGES - image_count(victim, 1, RECORD_ENTRY));
		ck_assert_int_eq(deliver(), -EROFS);
		ck_assert_int_eq(store_domain_find(f.store, "other.example"), -ENODATA);
		compact(-ENODATA);
		fixture_close(&f);
	}
	image_store(victim);
	fixture_open(&f);
	assert_whole(MESSAGES);
	ck_assert_uint_eq(uidvalidity(), (uint32_t)anna.created);
}
END_TEST

static int find_recovered(const struct store_account *account, void *arg)
{
	*(struct store_account *)arg = *account;
	return strstr(account->address, "@recovered.invalid") != NULL;
}

/* The account's record goes with the first segment. _i: accepted by command; by quarantine; no manifest to notice. */
START_TEST(an_accepted_loss_takes_no_other_mail)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	const size_t left = MESSAGES - image_count(oldest, 1, RECORD_ENTRY);
	struct store_account recovered;
	char name[64];

	snprintf(name, sizeof(name), "%s%s", _i == 1 ? "quarantine" : "aside", strrchr(oldest->path, '/'));
	ck_assert_int_eq(mkdir(PATH(_i == 1 ? "quarantine" : "aside"), 0700), 0);
	ck_assert_int_eq(rename(oldest->path, PATH(name)), 0);
	if (_i == 0) {
		fixture_open(&f);
		ck_assert_int_eq(store_accept_loss(f.store), 0);
		fixture_close(&f);
	} else if (_i == 2) {
		ck_assert_int_eq(unlink(PATH(MANIFEST_FILE)), 0);
		image_lose_index(&f);
	}
	for (int start = 0; start < 2; start++) {
		fixture_open(&f);
		ck_assert_int_eq(store_each_account(f.store, find_recovered, &recovered), 1);
		ck_assert(!memcmp(&recovered.id, &anna.id, sizeof(anna.id)) && !recovered.hash[0]);
		if (_i != 2)
			ck_assert_uint_gt(uidvalidity(), 1); /* the placeholder's own */
		compact(0);
		assert_whole(left);
		fixture_close(&f);
		image_lose_index(&f);
	}
	if (_i == 2)
		return;
	image_store(oldest);
	ck_assert_int_eq(store_open(f.path, &f.config, &error, &f.store), -EBADMSG);
	ck_assert_ptr_nonnull(strstr(keel_buffer_text(&error), "loss was accepted"));
}
END_TEST

START_TEST(a_loss_renews_uidvalidity_once)
{
	uint32_t renewed;

	ck_assert_int_eq(unlink(newest->path), 0);
	fixture_open(&f);
	ck_assert_int_eq(store_accept_loss(f.store), 0);
	fixture_close(&f);
	fixture_open(&f);
	renewed = uidvalidity();
	ck_assert_uint_gt(renewed, (uint32_t)anna.created);
	ck_assert_int_eq(deliver(), 0);
	fixture_close(&f);
	image_lose_index(&f);
	fixture_open(&f);
	ck_assert_uint_eq(uidvalidity(), renewed);
}
END_TEST

/* Mail committed behind its account's removal must not revive the account once the tombstone is gone. */
START_TEST(late_mail_revives_no_account)
{
	struct store_account found;
	struct store_txn *txn;
	uint64_t freed;

	fixture_open(&f);
	ck_assert_int_eq(deliver(), 0);
	ck_assert_int_eq(store_txn_new(f.store, &txn), 0);
	ck_assert_int_eq(store_txn_account_remove(txn, &anna), 0);
	ck_assert_int_eq(store_commit_wait(f.store, &txn), 0);
	f.store->config.segment_size = 1u << 20;
	for (int i = 0; i < 40; i++)
		ck_assert_int_eq(deliver(), 0);
	keeper_drain(f.store);
	ck_assert_int_eq(store_compact(f.store, 0, NULL, NULL, &freed), 0);
	fixture_close(&f);
	image_free(images, n_images);
	n_images = image_load(&f, images, KEEL_COUNT(images));
	ck_assert_uint_eq(image_count(images, n_images, RECORD_ACCOUNT_REMOVED), 0);
	ck_assert_uint_gt(image_count(images, n_images, RECORD_ENTRY), 0);
	image_lose_index(&f);
	fixture_open(&f);
	ck_assert_int_eq(store_each_account(f.store, find_recovered, &found), 0);
}
END_TEST

static void file_overwrite(const char *path, off_t offset, size_t n)
{
	KEEL_AUTO_CLOSE int fd = open(path, O_WRONLY | O_CLOEXEC);
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer junk = { 0 };

	ck_assert_int_eq(keel_buffer_reserve(&junk, n), 0);
	memset(junk.data, 0x5a, n);
	ck_assert_int_eq(pwrite(fd, junk.data, n, offset), (ssize_t)n);
}

START_TEST(a_damaged_manifest_is_recreated)
{
	file_overwrite(PATH(MANIFEST_FILE), 50, 1);
	fixture_open(&f);
	assert_whole(MESSAGES);
	fixture_close(&f);
	ck_assert_int_eq(unlink(images[1].path), 0);
	fixture_open(&f);
	ck_assert_int_eq(store_writable(f.store), -EROFS);
}
END_TEST

START_TEST(scrub_notices_a_removed_file)
{
	fixture_open(&f);
	ck_assert_int_eq(unlink(images[1].path), 0);
	ck_assert_uint_eq(scrub().missing_segments, 1);
}
END_TEST

/* _i: the body is damaged; the last record is. */
START_TEST(scrub_reads_the_active_segment)
{
	char name[64];

	fixture_open(&f);
	ck_assert_int_eq(deliver(), 0);
	assert_whole(MESSAGES + 1);
	snprintf(name, sizeof(name), "log/%016llx.seg", (unsigned long long)f.store->active->id);
	file_overwrite(PATH(name), _i ? (off_t)f.store->active_at - 40 : SEGMENT_HEADER + 500, 1);
	ck_assert_uint_eq(scrub().bad_records, 1);
}
END_TEST

/* Bits of _i: truncated, not overwritten; after a kill, not after a clean stop. */
START_TEST(a_damaged_index_is_rebuilt)
{
	const pid_t pid = fork();
	struct stat st;
	int status;

	if (!pid) {
		fixture_open(&f);
		ck_assert_int_eq(deliver(), 0);
		if (!(_i & 2))
			fixture_close(&f);
		_exit(0);
	}
	ck_assert(waitpid(pid, &status, 0) == pid && !status);
	usleep(30000); /* change times have the resolution of a scheduler tick */
	ck_assert_int_eq(stat(PATH("index/data.mdb"), &st), 0);
	if (_i & 1)
		ck_assert_int_eq(truncate(PATH("index/data.mdb"), 16384), 0);
	else
		file_overwrite(PATH("index/data.mdb"), 8192, (size_t)st.st_size - 8192);
	fixture_open(&f);
	assert_whole(MESSAGES + 1);
}
END_TEST

int main(void)
{
	Suite *s = suite_create("store manifest");
	TCase *t = tcase_create("manifest");
	SRunner *r;
	int failed;

	if (!getenv("OSNC_VERBOSE"))
		keel_log_to_fd(open("/dev/null", O_WRONLY | O_CLOEXEC));
	tcase_add_checked_fixture(t, setup, teardown);
	tcase_set_timeout(t, 120);
	tcase_add_loop_test(t, a_missing_segment_can_come_back, 0, 8);
	tcase_add_loop_test(t, an_accepted_loss_takes_no_other_mail, 0, 3);
	tcase_add_test(t, a_loss_renews_uidvalidity_once);
	tcase_add_test(t, late_mail_revives_no_account);
	tcase_add_test(t, a_damaged_manifest_is_recreated);
	tcase_add_test(t, scrub_notices_a_removed_file);
	tcase_add_loop_test(t, scrub_reads_the_active_segment, 0, 2);
	tcase_add_loop_test(t, a_damaged_index_is_rebuilt, 0, 4);
	suite_add_tcase(s, t);
	r = srunner_create(s);
	srunner_run_all(r, CK_ENV);
	failed = srunner_ntests_failed(r);
	srunner_free(r);
	return failed != 0;
}
