// SPDX-License-Identifier: GPL-2.0-or-later
/* Splits: the two halves, on replicas that are compacted, rebuilt, copied, killed or failed differently. */
#include <check.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "porcupined/store/backup/snapshot.h"
#include "porcupined/store/state.h"
#include "tests/unit/store/disk.h"
#include "tests/unit/store/image.h"
#include "tests/unit/store/proposer.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

#define BEFORE 200 /* commands before the split */
#define COMMANDS (BEFORE + 2)
#define BIG 100000
#define NOTE "a note"

struct halves {
	struct fixture parent, child;
};

static struct halves leader, replica;
static struct logged_command commands[COMMANDS];
static struct command_result results[COMMANDS];
static struct store_proposer idle_proposer;
static struct keel_buffer error, wire;
static size_t wire_at;

static void halves_make(struct halves *h)
{
	fixture_make(&h->parent);
	h->parent.config.split_path = h->parent.path;
	h->parent.config.partial = true;
	h->child = h->parent;
	ck_assert_int_lt(snprintf(h->child.path, sizeof(h->child.path), "%s/0000000000000003.new", h->parent.path),
			 sizeof(h->child.path));
	h->child.config.create = false;
}

static void halves_remove(struct halves *h)
{
	fixture_close(&h->child);
	fixture_remove(&h->parent);
}

static void replica_make(void)
{
	halves_make(&replica);
	replica.parent.config.segment_size = replica.child.config.segment_size = 24u << 10;
	replica.parent.config.proposer = replica.child.config.proposer = &idle_proposer;
}

static void setup(void)
{
	halves_make(&leader);
	replica_make();
	fixture_open(&leader.parent);
}

static void teardown(void)
{
	disk_heal();
	halves_remove(&leader);
	halves_remove(&replica);
	for (size_t i = 0; i < COMMANDS; i++)
		keel_buffer_free(&commands[i].bytes);
	keel_buffer_free(&error);
	keel_buffer_free(&wire);
}

static int command_run(struct fixture *f, size_t i)
{
	commands_apply(f, commands, i, i + 1, results);
	return results[i].error;
}

/* Makes command i a split, and applies it. */
static int split(struct fixture *f, size_t i, uint16_t at)
{
	keel_buffer_clear(&commands[i].bytes);
	ck_assert_int_eq(store_command_encode_split(f->store, at, 3, NOTE, strlen(NOTE), &commands[i].bytes), 0);
	return command_run(f, i);
}

static void reopen(struct fixture *f, bool rebuild)
{
	fixture_close(f);
	if (rebuild)
		image_lose_index(f);
	fixture_open(f);
}

static void compact(struct fixture *f, unsigned min_dead)
{
	uint64_t freed;

	ck_assert_int_eq(store_compact(f->store, min_dead, NULL, NULL, &freed), 0);
}

static void assert_range(struct fixture *f, unsigned first, unsigned last)
{
	ck_assert_uint_eq(store_range(f->store).first, first);
	ck_assert_uint_eq(store_range(f->store).last, last);
}

static void assert_same(struct fixture *one, struct fixture *other)
{
	uint8_t want[STORE_DIGEST_SIZE], got[STORE_DIGEST_SIZE];
	struct store_scrub found;

	ck_assert(!store_digest(one->store, want) && !store_digest(other->store, got));
	ck_assert_mem_eq(want, got, sizeof(got));
	assert_range(other, store_range(one->store).first, store_range(one->store).last);
	ck_assert_int_eq(store_scrub(other->store, NULL, NULL, &error, &found), 0);
	ck_assert_str_eq(keel_buffer_text(&error), "");
}

static int wire_write(void *arg, void *data, size_t n)
{
	return keel_buffer_append(&wire, data, n);
}

static int wire_read(void *arg, void *data, size_t n)
{
	memcpy(data, wire.data + wire_at, n);
	wire_at += n;
	return 0;
}

/* Erases a store, and replaces it by a copy of another. */
static void copy(struct fixture *from, struct fixture *to)
{
	KEEL_CLEANUP(store_snapshot_free) struct store_snapshot snapshot = { 0 };
	char received[PATH_MAX];

	snprintf(received, sizeof(received), "%s/received", leader.parent.path);
	keel_buffer_clear(&wire);
	wire_at = 0;
	ck_assert_int_eq(store_erase(to->path), -EBUSY);
	fixture_close(to);
	ck_assert(!store_erase(to->path) && !store_erase(to->path));
	rmdir(to->path); /* fails for a parent */
	ck_assert(!store_snapshot_take(from->store, &snapshot) &&
		  !store_snapshot_send(&snapshot, &(struct store_stream){ wire_write }));
	ck_assert(!store_snapshot_receive(received, &(struct store_stream){ .read = wire_read }, &error));
	ck_assert_int_eq(store_snapshot_adopt(to->path, received, &error), 0);
	fixture_open(to);
}

/* Their buckets are 13 * 37 and 27 * 37. They share the first message, which lies in the first one's bucket. */
static void mail_make(struct store_account accounts[2])
{
	static const char big[BIG];

	accounts[0] = fixture_account(&leader.parent, "a@example.org");
	accounts[1] = fixture_account(&leader.parent, "a-longer-name-b@example.org");
	ck_assert_int_eq(fixture_deliver(&leader.parent, accounts, 2, "shared", 6), 0);
	for (int i = 0; i < 2; i++)
		ck_assert_int_eq(fixture_deliver(&leader.parent, &accounts[i], 1, big, BIG), 0);
}

static void assert_holds(struct fixture *f, const struct store_account *own, const struct store_account *other)
{
	struct store_account found;
	size_t len, total;
	KEEL_AUTO_FREE char *text = fixture_read(f, own, 0, &len, &total);

	ck_assert(!strcmp(text, "shared") && total == 2 && !fixture_count(f, other));
	ck_assert_int_eq(store_account_find(f->store, other->address, &found), -ENOENT);
}

static uint64_t files_bytes(struct fixture *f)
{
	KEEL_CLEANUP(store_snapshot_free) struct store_snapshot snapshot = { 0 };

	ck_assert_int_eq(store_snapshot_take(f->store, &snapshot), 0);
	return snapshot.size;
}

static void watch_tell(struct store_watch *watch, enum store_event event, const struct store_message *message)
{
	ck_abort_msg("event %d", event);
}

START_TEST(halves_keep_their_own_mail)
{
	struct fixture *const halves[] = { &leader.parent, &leader.child };
	struct store_watch watch = { .tell = watch_tell };
	struct store_account accounts[2];
	char path[PATH_MAX], note[16] = "";
	KEEL_AUTO_CLOSE int fd = -1;

	mail_make(accounts);
	watch.mailbox = accounts[1].id;
	store_watch(leader.parent.store, &watch);
	ck_assert(split(&leader.parent, 0, 0) == -EREMOTE && split(&leader.parent, 1, STORE_BUCKETS) == -EREMOTE);
	ck_assert(!split(&leader.parent, 2, 700) && split(&leader.parent, 3, 700) == -EREMOTE);
	store_unwatch(leader.parent.store, &watch);
	snprintf(path, sizeof(path), "%s/" STORE_SPLIT_FILE, leader.child.path);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	ck_assert(read(fd, note, sizeof(note)) > 0 && !strcmp(note, NOTE));
	fixture_open(&leader.child);
	for (int round = 0; round < 4; round++) {
		assert_range(&leader.parent, 0, 699);
		assert_range(&leader.child, 700, STORE_BUCKETS - 1);
		for (int i = 0; i < 2; i++) {
			assert_holds(halves[i], &accounts[i], &accounts[!i]);
			ck_assert_int_eq(fixture_deliver(halves[i], accounts, 2, "both", 4), -EREMOTE);
			ck_assert_int_eq(files_bytes(halves[i]) / BIG, round > 1 ? 1 : 2);
			ck_assert_int_eq(store_bytes(halves[i]->store) / BIG, 1);
			if (round == 1)
				compact(halves[i], 40);
			else
				reopen(halves[i], round);
		}
	}
	ck_assert_int_eq(store_domain_find(leader.parent.store, "example.org") +
				 store_domain_find(leader.child.store, "example.org"),
			 -ENOENT);
	for (int i = 0; i < 2; i++) {
		fixture_close(halves[i]);
		halves[i]->config.partial = false;
		ck_assert_int_eq(store_open(halves[i]->path, &halves[i]->config, &error, &halves[i]->store), -EREMOTE);
	}
}
END_TEST

/* Recovery seals a segment with a damaged trailer again, which must not change the other half's file. */
START_TEST(shared_segments_are_not_written)
{
	struct store_account accounts[2];
	struct image images[4];
	struct stat before, after;
	size_t n;

	mail_make(accounts);
	ck_assert_int_eq(split(&leader.parent, 0, 700), 0);
	n = image_load(&leader.child, images, KEEL_COUNT(images));
	images[0].data[images[0].n - 1] ^= 1;
	image_store(&images[0]);
	ck_assert(!stat(images[0].path, &before) && before.st_nlink == 2);
	reopen(&leader.parent, true);
	ck_assert(!stat(images[0].path, &after) && after.st_nlink == 1 && after.st_ino == before.st_ino);
	ck_assert_mem_eq(&before.st_mtim, &after.st_mtim, sizeof(after.st_mtim));
	image_free(images, n);
	fixture_open(&leader.child);
	assert_holds(&leader.parent, &accounts[0], &accounts[1]);
	assert_holds(&leader.child, &accounts[1], &accounts[0]);
}
END_TEST

START_TEST(copies_leave_the_other_half_out)
{
	static const char big[BIG];
	struct fixture *const halves[] = { &leader.parent, &leader.child };
	struct store_account accounts[2];
	struct store_snapshot snapshot;

	leader.parent.config.background_compaction = leader.child.config.background_compaction = true;
	reopen(&leader.parent, false);
	mail_make(accounts);
	for (int i = 0; i < 8; i++)
		ck_assert_int_eq(fixture_deliver(&leader.parent, &accounts[!_i], 1, big, BIG), 0);
	ck_assert_int_eq(split(&leader.parent, 0, 700), 0);
	fixture_open(&leader.child);
	ck_assert(!store_snapshot_take(halves[_i]->store, &snapshot) && snapshot.size / BIG == 1);
	store_snapshot_free(&snapshot);
}
END_TEST

START_TEST(idle_halves_are_small)
{
	struct store_account accounts[2];
	struct store_status status;

	mail_make(accounts);
	ck_assert_int_eq(split(&leader.parent, 0, 700), 0);
	leader.child.config.segment_size = 64u << 20;
	fixture_open(&leader.child);
	ck_assert_int_eq(fixture_deliver(&leader.child, &accounts[1], 1, "text", 4), 0);
	ck_assert(!store_get_status(leader.child.store, &status) && status.octets < 3u << 20);
}
END_TEST

static void *compaction_main(void *stop)
{
	while (!atomic_load((atomic_bool *)stop))
		compact(&replica.parent, 0);
	return NULL;
}

START_TEST(replicas_agree)
{
	unsigned seed = (unsigned)_i + 1;
	atomic_bool stop = false;
	pthread_t thread;

	proposer_run(&leader.parent, seed, commands, BEFORE);
	ck_assert_int_eq(split(&leader.parent, BEFORE, 1 + _i % 2), 0);
	fixture_open(&leader.child);
	fixture_open(&replica.parent);
	ck_assert_int_eq(pthread_create(&thread, NULL, compaction_main, &stop), 0);
	commands_apply(&replica.parent, commands, 0, BEFORE + 1, results);
	stop = true;
	ck_assert(!pthread_join(thread, NULL) && !results[BEFORE].error);
	fixture_open(&replica.child);
	for (int round = 0; round < 4; round++) {
		assert_same(&leader.parent, &replica.parent);
		assert_same(&leader.child, &replica.child);
		if (round == 0) {
			compact(&replica.child, 0);
			reopen(&replica.parent, true);
			reopen(&replica.child, true);
		} else if (round == 1) {
			copy(&leader.parent, &replica.parent);
			copy(&leader.child, &replica.child);
		} else if (round == 2) { /* a half splits again */
			leader.child.config.split_path = leader.child.path;
			replica.child.config.split_path = replica.child.path;
			reopen(&leader.child, false);
			reopen(&replica.child, false);
			ck_assert(!split(&leader.child, BEFORE + 1, 2000) && !command_run(&replica.child, BEFORE + 1));
			compact(&replica.child, 0);
			reopen(&replica.child, true);
		}
	}
	assert_range(&replica.child, 1 + _i % 2, 1999);
}
END_TEST

static uint64_t bytes_read(struct fixture *f)
{
	return f->store->segments.octets_read;
}

/* Only a compaction that waits for a split reports no total. */
static int wait_refuse(uint64_t done, uint64_t total, void *arg)
{
	return !total;
}

/* The halves are extracted early, follow the commands in steps, and end as a rebuild of the index does. */
START_TEST(prepared_halves_follow_the_commands)
{
	const size_t steps[] = { (size_t)_i * 37 % (BEFORE / 2), BEFORE / 2, BEFORE - (size_t)_i % 4 * 10 };
	const uint16_t at = 1 + _i % 2;
	size_t applied = 0;

	proposer_run(&leader.parent, (unsigned)_i + 1000, commands, BEFORE);
	ck_assert_int_eq(split(&leader.parent, BEFORE, at), 0);
	reopen(&leader.parent, true);
	reopen(&leader.child, true);
	fixture_open(&replica.parent);
	ck_assert(!store_split_is_prepared(replica.parent.store));
	ck_assert_int_eq(store_split_prepare(replica.parent.store, 9, 3, NULL), 0); /* one that never comes */
	for (size_t i = 0; i < KEEL_COUNT(steps); i++) {
		commands_apply(&replica.parent, commands, applied, steps[i], results);
		applied = steps[i];
		keeper_drain(replica.parent.store);
		ck_assert_int_eq(store_split_prepare(replica.parent.store, at, 3, NULL), 0);
		ck_assert(store_split_is_prepared(replica.parent.store));
	}
	ck_assert_int_eq(store_compact(replica.parent.store, 0, wait_refuse, NULL, &(uint64_t){ 0 }), -ECANCELED);
	commands_apply(&replica.parent, commands, applied, BEFORE + 1, results);
	ck_assert_int_eq(results[BEFORE].error, 0);
	ck_assert_int_eq(store_split_prepare(replica.parent.store, at, 3, NULL), -EREMOTE);
	fixture_open(&replica.child);
	for (int round = 0; round < 2; round++) {
		assert_same(&leader.parent, &replica.parent);
		assert_same(&leader.child, &replica.child);
		compact(&replica.parent, 0);
		compact(&replica.child, 0);
		reopen(&replica.parent, true);
		reopen(&replica.child, true);
	}
}
END_TEST

/* After the preparation one half gets a copy of the other's message, which then deletes its own. */
START_TEST(a_body_changes_sides)
{
	struct fixture *const halves[] = { &leader.parent, &leader.child };
	struct store_account accounts[2];
	KEEL_AUTO_FREE struct store_message *list = NULL;
	KEEL_AUTO_FREE char *text = NULL;
	struct store_account reader;
	struct store_txn *txn;
	size_t n, len;

	mail_make(accounts);
	ck_assert_int_eq(store_mailbox_list(leader.parent.store, &accounts[!_i].id, &list, &n), 0);
	ck_assert_int_eq(store_split_prepare(leader.parent.store, 700, 3, NULL), 0);
	ck_assert_int_eq(store_txn_new(leader.parent.store, &txn), 0);
	ck_assert_int_eq(store_txn_copy(txn, &accounts[_i], &list[1], &accounts[_i].id, 0), 0);
	ck_assert_int_eq(store_txn_expunge(txn, &accounts[!_i], &list[1]), 0);
	ck_assert_int_eq(store_commit_wait(leader.parent.store, &txn), 0);
	ck_assert_int_eq(split(&leader.parent, 0, 700), 0);
	fixture_open(&leader.child);
	compact(halves[_i], 0);
	reader = accounts[_i];
	memcpy(reader.address, accounts[!_i].address, sizeof(reader.address)); /* a copy keeps its Delivered-To */
	text = fixture_read(halves[_i], &reader, 2, &len, &n);
	ck_assert(text && len == BIG && n == 3 && fixture_count(halves[!_i], &accounts[!_i]) == 1);
}
END_TEST

/* Neither half reads a footer of the old mail, and a reader of the whole index can finish. */
START_TEST(a_prepared_split_does_not_read_the_mail)
{
	struct store_account accounts[2];
	struct index_account row;
	struct store *store;
	uint64_t before;
	MDB_txn *rows;

	mail_make(accounts);
	for (int i = 0; i < 200; i++)
		ck_assert_int_eq(fixture_deliver(&leader.parent, accounts, 2, "text", 4), 0);
	reopen(&leader.parent, false);
	store = leader.parent.store;
	ck_assert_int_eq(store_split_prepare(store, 700, 3, NULL), 0);
	rows = index_read(&store->index);
	before = bytes_read(&leader.parent);
	ck_assert_int_eq(split(&leader.parent, 0, 700), 0);
	ck_assert_uint_eq(bytes_read(&leader.parent), before);
	fixture_open(&leader.child);
	ck_assert_uint_le(bytes_read(&leader.child),
			  leader.child.store->segments.n * (SEGMENT_HEADER + FOOTER_TRAILER));
	ck_assert(fixture_count(&leader.parent, &accounts[0]) == 202 && !fixture_count(&leader.parent, &accounts[1]));
	ck_assert(fixture_count(&leader.child, &accounts[1]) == 202 && !fixture_count(&leader.child, &accounts[0]));
	index_retired_close(&store->index);
	ck_assert(!index_get(&store->index, rows, INDEX_ACCOUNT, accounts[1].address, strlen(accounts[1].address), &row,
			     sizeof(row), NULL, NULL));
	index_read_end(&store->index, &rows);
	index_retired_close(&store->index);
	ck_assert_ptr_null(store->index.retired);
}
END_TEST

static _Atomic unsigned syncs;

/* Only those under the split's lock hold up the accounts; the keeper's do not. */
static void sync_count(int fd)
{
	syncs += leader.parent.store->lock_split.__data.__owner == gettid();
}

/* Two of them give the store its feature bit, at its first split. */
START_TEST(a_prepared_split_needs_few_syncs)
{
	struct store_account accounts[2];

	mail_make(accounts);
	reopen(&leader.parent, false);
	ck_assert_int_eq(store_need(leader.parent.store, FEATURE_MAILBOXES | FEATURE_EXTENSIONS), 0); /* as a replica */
	ck_assert_int_eq(store_split_prepare(leader.parent.store, 700, 3, NULL), 0);
	disk_on_sync(sync_count);
	ck_assert_int_eq(split(&leader.parent, 0, 700), 0);
	disk_on_sync(NULL);
	ck_assert_uint_eq(syncs, 10);
}
END_TEST

START_TEST(a_late_feature_reaches_the_new_store)
{
	struct store_account accounts[2];

	mail_make(accounts);
	ck_assert_int_eq(store_split_prepare(leader.parent.store, 700, 3, NULL), 0);
	ck_assert_int_eq(store_need(leader.parent.store, FEATURE_PROPERTIES), 0);
	ck_assert_int_eq(split(&leader.parent, 0, 700), 0);
	fixture_open(&leader.child);
	ck_assert(leader.child.store->incompat & FEATURE_PROPERTIES);
}
END_TEST

static void assert_split_completes(void)
{
	uint64_t applied;

	fixture_open(&replica.parent);
	ck_assert_int_eq(store_command_applied(replica.parent.store, &applied), 0);
	ck_assert_int_eq(applied == BEFORE / 4 + 1, !store_range_is_whole(store_range(replica.parent.store)));
	commands_apply(&replica.parent, commands, applied, BEFORE / 4 + 1, results);
	fixture_open(&replica.child);
	assert_same(&leader.parent, &replica.parent);
	assert_same(&leader.child, &replica.child);
	halves_remove(&replica);
	replica_make();
}

static void short_log_make(void)
{
	proposer_run(&leader.parent, 7, commands, BEFORE / 4);
	ck_assert_int_eq(split(&leader.parent, BEFORE / 4, 1), 0);
	fixture_open(&leader.child);
}

static void replica_prepare(void)
{
	replica.parent.config.segment_size = 1u << 20;
	fixture_open(&replica.parent);
	commands_apply(&replica.parent, commands, 0, BEFORE / 4, results);
}

START_TEST(split_survives_kills)
{
	int status = 0;
	unsigned call;

	short_log_make();
	for (call = 1; call == 1 || WEXITSTATUS(status) == DISK_KILLED; call++) {
		/* A thread of these stores could hold a lock, which the new process would never get. */
		fixture_close(&leader.parent);
		fixture_close(&leader.child);
		if (!fork()) {
			replica_prepare();
			disk_kill_at(call, _i);
			_exit(command_run(&replica.parent, BEFORE / 4) ? 1 : 0);
		}
		ck_assert(wait(&status) > 0 && WIFEXITED(status));
		fixture_open(&leader.parent);
		fixture_open(&leader.child);
		assert_split_completes();
	}
	ck_assert(WEXITSTATUS(status) == 0 && call > 30);
}
END_TEST

/* ENOENT would pass for a refusal, if it were not turned into a local error. */
START_TEST(split_survives_errors)
{
	static const enum disk_call calls[] = { DISK_pwrite, DISK_fdatasync, DISK_fsync, DISK_renameat };
	bool failed = true;

	short_log_make();
	for (unsigned skip = 0; failed; skip++) {
		replica_prepare();
		disk_fail(calls[_i], ENOENT, skip, 1);
		ck_assert(!store_command_is_refusal(command_run(&replica.parent, BEFORE / 4)));
		failed = disk_failed(calls[_i]);
		disk_heal();
		fixture_close(&replica.parent);
		assert_split_completes();
	}
}
END_TEST

int main(void)
{
	Suite *s = suite_create("store split");
	TCase *t = tcase_create("split");
	SRunner *r;
	int failed;

	if (!getenv("OSNC_VERBOSE"))
		keel_log_to_fd(open("/dev/null", O_WRONLY | O_CLOEXEC));
	tcase_add_checked_fixture(t, setup, teardown);
	tcase_set_timeout(t, 300);
	tcase_add_test(t, halves_keep_their_own_mail);
	tcase_add_test(t, shared_segments_are_not_written);
	tcase_add_loop_test(t, copies_leave_the_other_half_out, 0, 2);
	tcase_add_test(t, idle_halves_are_small);
	tcase_add_loop_test(t, replicas_agree, 0, getenv("OSNC_LONG") ? 100 : 2);
	tcase_add_loop_test(t, prepared_halves_follow_the_commands, 0, getenv("OSNC_LONG") ? 100 : 2);
	tcase_add_loop_test(t, a_body_changes_sides, 0, 2);
	tcase_add_test(t, a_prepared_split_does_not_read_the_mail);
	tcase_add_test(t, a_prepared_split_needs_few_syncs);
	tcase_add_test(t, a_late_feature_reaches_the_new_store);
	tcase_add_loop_test(t, split_survives_kills, 0, 2);
	tcase_add_loop_test(t, split_survives_errors, 0, 4);
	suite_add_tcase(s, t);
	r = srunner_create(s);
	srunner_run_all(r, CK_ENV);
	failed = srunner_ntests_failed(r);
	srunner_free(r);
	return failed != 0;
}
