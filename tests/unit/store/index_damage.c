// SPDX-License-Identifier: GPL-2.0-or-later
/* Damage to the index of an open store, which leaves the file's times as they were: answers are right, or refused. */
#include <check.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "porcupined/store/index/index_check.h"
#include "porcupined/store/index/life.h"
#include "porcupined/store/state.h"
#include "tests/unit/store/fixture.h"
#include "tests/unit/store/stale.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

#define ACCOUNTS 80
#define MESSAGES 150 /* of the first account */
#define PAGE 4096

enum fault { FLIP, ZERO, TRUNCATE, STALE };

static struct fixture f;
static struct store_account accounts[ACCOUNTS];
static struct keel_buffer earlier; /* the file, some transactions ago */
static unsigned reports;
static int rows = -1;

static void damage_count(void *arg)
{
	reports++;
}

static void rows_read(struct keel_buffer *out)
{
	keel_buffer_clear(out);
	ck_assert_int_eq(keel_disk_read(f.store->index.dir, LIFE_ROWS, out), 0);
}

static void setup(void)
{
	fixture_make(&f);
	fixture_open(&f);
	for (unsigned i = 0; i < ACCOUNTS; i++) {
		char address[40];

		snprintf(address, sizeof(address), "user%02u@example.org", i * 37 % ACCOUNTS);
		accounts[i] = fixture_account(&f, address);
		for (unsigned n = 0; i == ACCOUNTS / 2 && n < MESSAGES; n++)
			ck_assert_int_eq(fixture_deliver(&f, accounts, 1, "text\r\n", 6), 0);
		ck_assert_int_eq(store_barrier(f.store), 0);
		if (i == ACCOUNTS - 4)
			rows_read(&earlier);
	}
	reports = 0;
	store_index_watch(f.store, damage_count, NULL);
	rows = openat(f.store->index.dir, LIFE_ROWS, O_RDWR | O_CLOEXEC);
}

static void teardown(void)
{
	keel_close_at(&rows);
	keel_buffer_free(&earlier);
	fixture_remove(&f);
}

/* As a disk does it, unnoticed by the file system. */
static void rows_write(const void *data, size_t len, size_t at)
{
	f.store->index.signature = 0;
	ck_assert_int_eq(keel_disk_pwrite(rows, data, len, (off_t)at), 0);
	life_stamp(f.store->index.dir);
}

static void answers_check(void)
{
	KEEL_AUTO_FREE struct store_message *list = NULL;
	struct store_account found;
	size_t count = 0;
	int r;

	for (unsigned i = 0; i < ACCOUNTS; i++) {
		r = store_account_find(f.store, accounts[i].address, &found);
		ck_assert_msg(!r || (r != -ENOENT && store_index_is_damaged(f.store)), "%s: %d", accounts[i].address,
			      r);
		ck_assert(r || (!memcmp(&found.id, &accounts[i].id, sizeof(found.id)) &&
				!strcmp(found.hash, accounts[i].hash) && found.flags == accounts[i].flags));
	}
	ck_assert_int_ne(store_domain_find(f.store, "example.org"), -ENOENT);
	ck_assert_int_ne(store_account_find(f.store, "user80@example.org", &found), 0);
	r = store_mailbox_list(f.store, &accounts->id, &list, &count);
	ck_assert(!r || store_index_is_damaged(f.store));
	if (!r)
		ck_assert_uint_eq(count, MESSAGES);
}

static void fault_apply(enum fault fault, const struct keel_buffer *file, size_t at)
{
	static const uint8_t zeros[PAGE];

	if (fault == FLIP)
		rows_write(&(uint8_t){ file->data[at] ^ 1u << at % 8 }, 1, at);
	else if (fault == ZERO)
		rows_write(zeros, PAGE, at);
	else if (fault == STALE)
		rows_write(at < earlier.len ? earlier.data + at : zeros, PAGE, at);
	else
		ck_assert_int_eq(ftruncate(rows, (off_t)at), 0);
}

/* A truncation also stands for an unreadable page: both raise SIGBUS. */
START_TEST(every_place)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer file = { 0 };
	const enum fault fault = _i;
	unsigned found = 0;

	rows_read(&file);
	rows_write(file.data, 1, 0);
	for (size_t at = 0; at < file.len; at += fault == FLIP ? 29 : PAGE) {
		fault_apply(fault, &file, at);
		answers_check();
		found += store_index_is_damaged(f.store);
		ck_assert_uint_eq(reports, found);
		if (fault == FLIP)
			rows_write(file.data + at, 1, at);
		else
			rows_write(file.data, file.len, 0);
		f.store->index.damaged = false;
	}
	ck_assert_uint_gt(found, 3);
}
END_TEST

static size_t place_find(const char *text)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer file = { 0 };
	const uint8_t *at;

	rows_read(&file);
	at = memmem(file.data, file.len, text, strlen(text));
	return at ? (size_t)(at - file.data) : 0;
}

static void address_damage(void)
{
	for (size_t at; (at = place_find(accounts[7].address));)
		rows_write("t", 1, at);
}

START_TEST(an_open_rebuilds)
{
	struct store_account found;

	address_damage();
	ck_assert_int_eq(store_account_find(f.store, accounts[7].address, &found), -EIO);
	ck_assert_int_eq(store_account_find(f.store, accounts[8].address, &found), -EAGAIN);
	fixture_close(&f);
	fixture_open(&f);
	answers_check();
	ck_assert_int_eq(store_index_check(f.store, NULL, NULL), 0);
}
END_TEST

START_TEST(a_listing_misses_no_row)
{
	struct store_message *list;
	size_t count;

	stale_row_hide(f.store, INDEX_ENTRY, MESSAGES / 2);
	ck_assert_int_eq(store_mailbox_list(f.store, &accounts->id, &list, &count), -EIO);
	ck_assert_uint_eq(reports, 1);
}
END_TEST

START_TEST(the_check_finds_unread_rows)
{
	address_damage();
	ck_assert_int_eq(store_index_check(f.store, NULL, NULL), -EBADMSG);
	ck_assert_uint_eq(reports, 1);
}
END_TEST

static int rows_change(void *arg, uint64_t bytes)
{
	ck_assert_int_eq(store_index_check(f.store, NULL, NULL), 0);
	fixture_expunge(&f, accounts, 0);
	ck_assert_int_eq(fixture_deliver(&f, accounts, 8, "text\r\n", 6), 0);
	*(uint64_t *)arg += bytes;
	return store_barrier(f.store);
}

START_TEST(the_check_follows_the_writer)
{
	uint64_t bytes = 0;

	for (unsigned i = 0; i < 600; i++)
		ck_assert_int_eq(fixture_deliver(&f, accounts, 8, "text\r\n", 6), 0);
	ck_assert_int_eq(store_index_check(f.store, rows_change, &bytes), 0);
	ck_assert_uint_gt(bytes, 512 << 10); /* a table has had several parts */
}
END_TEST

START_TEST(another_writer_is_noticed)
{
	struct store_account found;

	ck_assert_int_eq(fchmod(rows, 0640), 0);
	usleep(20000);
	ck_assert_int_eq(store_account_find(f.store, accounts->address, &found), 0);
	ck_assert_int_eq(keel_disk_pwrite(rows, earlier.data, 1, 0), 0);
	usleep(20000);
	ck_assert_int_eq(store_account_find(f.store, accounts->address, &found), -EAGAIN);
}
END_TEST

START_TEST(a_crash_distrusts)
{
	pid_t child = fork();

	if (!child)
		abort();
	ck_assert_int_eq(waitpid(child, NULL, 0), child);
	ck_assert(!life_usable(f.store->index.dir, &f.store->uuid));
}
END_TEST

/* Five threads for each of 128 CPUs. */
START_TEST(readers_for_a_large_machine)
{
	MDB_txn *txns[5 * 128];

	for (size_t i = 0; i < KEEL_COUNT(txns); i++)
		ck_assert_ptr_nonnull(txns[i] = index_read(&f.store->index));
	for (size_t i = 0; i < KEEL_COUNT(txns); i++)
		index_read_end(&f.store->index, &txns[i]);
}
END_TEST

int main(void)
{
	Suite *s = suite_create("store index damage");
	TCase *t = tcase_create("index damage");
	SRunner *r;
	int failed;

	keel_log_set_level(KEEL_LOG_ERROR);
	tcase_add_checked_fixture(t, setup, teardown);
	tcase_set_timeout(t, 300);
	tcase_add_loop_test(t, every_place, FLIP, STALE + 1);
	tcase_add_test(t, an_open_rebuilds);
	tcase_add_test(t, a_listing_misses_no_row);
	tcase_add_test(t, the_check_finds_unread_rows);
	tcase_add_test(t, the_check_follows_the_writer);
	tcase_add_test(t, another_writer_is_noticed);
	tcase_add_test(t, a_crash_distrusts);
	tcase_add_test(t, readers_for_a_large_machine);
	suite_add_tcase(s, t);
	r = srunner_create(s);
	srunner_run_all(r, CK_ENV);
	failed = srunner_ntests_failed(r);
	srunner_free(r);
	return failed != 0;
}
