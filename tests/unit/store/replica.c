// SPDX-License-Identifier: GPL-2.0-or-later
/* A store with a proposer: its changes, its syncs, its snapshots, and its way back to a lone store. */
#include <check.h>
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "porcupined/store/replica/command.h"
#include "porcupined/store/backup/snapshot.h"
#include "porcupined/store/state.h"
#include "porcupined/admin/transfer/backup.h"
#include "tests/unit/store/disk.h"
#include "tests/unit/store/image.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/clock.h"
#include "tools/lib/keel/log.h"

#define ORIGIN 0x0102030405060708u
#define MANY (STORE_COMMAND_MESSAGES_MAX + 3)

static struct fixture first, second;
static struct store_account anna;
static struct keel_buffer error, wire;
static size_t wire_at;
static char received[PATH_MAX];
static struct {
	uint64_t index;
	unsigned flags;
	uint64_t fail_from; /* index from which there is no majority; 0 = never */
} group;

/* A cluster of one. */
static void propose(struct store_proposer *proposer, struct keel_buffer *command, unsigned flags,
		    const struct store_command_call *call)
{
	struct store_command_call indexed = *call;

	indexed.index = ++group.index;
	group.flags = flags;
	if (group.fail_from && group.index >= group.fail_from)
		call->done(call->arg, -EAGAIN);
	else
		ck_assert_int_eq(store_command_apply(first.store, &indexed, command->data, command->len), 0);
	keel_buffer_free(command);
}

static struct store_proposer proposer = { propose };

static void reopen(struct fixture *f, bool replica)
{
	fixture_close(f);
	f->config.proposer = replica ? &proposer : NULL;
	f->config.origin = ORIGIN;
	fixture_open(f);
}

static int deliver(struct fixture *f, const char *text)
{
	return fixture_deliver(f, &anna, 1, text, strlen(text));
}

/* A lone store with one message becomes a replica. */
static void setup(void)
{
	fixture_make(&first);
	fixture_make(&second);
	fixture_open(&first);
	anna = fixture_account(&first, "anna@example.org");
	ck_assert_int_eq(deliver(&first, "lone"), 0);
	reopen(&first, true);
	snprintf(received, sizeof(received), "%s/received", second.path);
	memset(&group, 0, sizeof(group));
}

static void teardown(void)
{
	disk_heal();
	fixture_remove(&first);
	fixture_remove(&second);
	keel_buffer_free(&error);
	keel_buffer_free(&wire);
}

static struct store_message *inbox_list(struct fixture *f, size_t expected)
{
	struct store_message *list;
	size_t n;

	ck_assert_int_eq(store_mailbox_list(f->store, &anna.id, &list, &n), 0);
	ck_assert_uint_eq(n, expected);
	return list;
}

static uint32_t inbox_uidvalidity(struct fixture *f)
{
	struct store_mailbox inbox;

	ck_assert_int_eq(store_mailbox_status(f->store, &anna.id, &anna.id, &inbox), 0);
	return inbox.uidvalidity;
}

static void assert_open_fails(struct fixture *f, int expected, const char *text)
{
	keel_buffer_clear(&error);
	f->config.proposer = &proposer;
	ck_assert_int_eq(store_open(f->path, &f->config, &error, &f->store), expected);
	ck_assert_ptr_nonnull(strstr(keel_buffer_text(&error), text));
}

static int wire_write(void *arg, void *data, size_t n)
{
	return keel_buffer_append(&wire, data, n);
}

static int wire_read(void *arg, void *data, size_t n)
{
	if (wire.len - wire_at < n)
		return -ECONNRESET;
	memcpy(data, wire.data + wire_at, n);
	wire_at += n;
	return 0;
}

static void snapshot_send(void)
{
	KEEL_CLEANUP(store_snapshot_free) struct store_snapshot snapshot = { 0 };

	ck_assert(!store_snapshot_take(first.store, &snapshot) &&
		  !store_snapshot_send(&snapshot, &(struct store_stream){ wire_write }));
}

static int snapshot_receive(void)
{
	wire_at = 0;
	return store_snapshot_receive(received, &(struct store_stream){ .read = wire_read }, &error);
}

START_TEST(commits_are_proposed)
{
	KEEL_AUTO_FREE struct store_message *list = NULL;
	struct store_account duplicate = { .address = "anna@example.org" };
	struct store_txn *txn;

	ck_assert(!deliver(&first, "replicated") && group.index == 1 && group.flags == STORE_PROPOSAL_MESSAGE);
	list = inbox_list(&first, 2);
	ck_assert_mem_eq(list[1].id.octet + 8, "\1\2\3\4\5\6\7\10", 8);
	ck_assert(!store_txn_new(first.store, &txn) && !store_txn_account(txn, &duplicate));
	ck_assert_int_eq(store_commit_wait(first.store, &txn), -EEXIST);
	ck_assert_uint_eq(group.flags, STORE_PROPOSAL_DIRECTORY);
	group.fail_from = 1;
	ck_assert_int_eq(deliver(&first, "refused"), -EAGAIN);
	ck_assert_uint_eq(fixture_count(&first, &anna), 2);
}
END_TEST

START_TEST(reserve_refuses_bodies_only)
{
	first.config.reserve = UINT64_MAX / 2;
	reopen(&first, true);
	while (!store_writable(first.store))
		usleep(20000);
	ck_assert(deliver(&first, "refused") == -ENOSPC && !group.index);
	fixture_expunge(&first, &anna, 0);
	ck_assert_uint_eq(fixture_count(&first, &anna), 0);
}
END_TEST

/* Every outcome, in two batches. Leaves in list what the caller sees. */
static void flags_exercise(struct fixture *f, struct store_message *list, uint8_t *outcomes)
{
	const struct store_keyword_set keywords = { .bits[9] = 1 };
	struct store_message some[] = { list[1], list[MANY - 1] };

	ck_assert(!store_change_keywords(f->store, &anna, some, 1, STORE_ADD, STORE_DELETED, &keywords, UINT64_MAX,
					 outcomes));
	ck_assert(!store_change_flags(f->store, &anna, some + 1, 1, STORE_ADD, STORE_SEEN, UINT64_MAX, outcomes));
	fixture_expunge(f, &anna, 2);
	ck_assert(!store_change_keywords(f->store, &anna, list, MANY, STORE_ADD, STORE_DELETED, &keywords,
					 some[0].modseq, outcomes));
	ck_assert(outcomes[0] == STORE_CHANGED && outcomes[1] == STORE_UNCHANGED && outcomes[2] == STORE_GONE);
	ck_assert(outcomes[MANY - 2] == STORE_CHANGED && outcomes[MANY - 1] == STORE_MODIFIED);
	ck_assert_int_eq(store_expunge_flagged(f->store, &anna, list, MANY, STORE_DELETED), 0);
	ck_assert_uint_eq(fixture_count(f, &anna), 1);
}

START_TEST(flags_change_as_on_a_lone_store)
{
	const struct store_account recipients[] = { anna, anna };
	KEEL_AUTO_FREE struct store_message *got = NULL, *want = NULL;
	static uint8_t outcomes[2][MANY];

	for (size_t n = 1; n < MANY; n += 2)
		ck_assert_int_eq(fixture_deliver(&first, recipients, 2, "text", 4), 0);
	snapshot_send();
	ck_assert(!snapshot_receive() && !store_snapshot_adopt(second.path, received, &error));
	ck_assert_int_eq(store_replica_leave(second.path, false, &error), 0);
	fixture_open(&second);
	got = inbox_list(&first, MANY);
	want = inbox_list(&second, MANY);
	flags_exercise(&first, got, outcomes[0]);
	flags_exercise(&second, want, outcomes[1]);
	ck_assert_mem_eq(outcomes[0], outcomes[1], MANY);
	ck_assert_mem_eq(got, want, MANY * sizeof(*got));

	/* Only a failure of the first batch is without effect. */
	group.fail_from = group.index + 2;
	ck_assert_int_eq(store_expunge_flagged(first.store, &anna, got, MANY, 0), -ETIMEDOUT);
	ck_assert_int_eq(store_expunge_flagged(first.store, &anna, got, MANY, 0), -EAGAIN);
}
END_TEST

START_TEST(read_only_without_proposer)
{
	const uint32_t uidvalidity = inbox_uidvalidity(&first);

	ck_assert_int_eq(deliver(&first, "replicated"), 0);
	reopen(&first, false);
	ck_assert(fixture_count(&first, &anna) == 2 && deliver(&first, "refused") == -EROFS);
	ck_assert_ptr_nonnull(strstr(store_strerror(first.store, -EROFS), "replica"));
	fixture_close(&first);
	ck_assert_int_eq(store_replica_leave(first.path, true, &error), 0);
	reopen(&first, _i);
	ck_assert(!deliver(&first, "again") && inbox_uidvalidity(&first) > uidvalidity);
	ck_assert_uint_eq(group.index, 1 + (unsigned)_i);
}
END_TEST

START_TEST(syncs_on_demand)
{
	struct store_status status;
	uint64_t applied;

	ck_assert(!deliver(&first, "synced") && !store_sync(first.store));
	for (int i = 0; i < 20; i++)
		ck_assert_int_eq(deliver(&first, "unsynced"), 0);
	ck_assert(!store_get_status(first.store, &status) && status.next_lsn - 1 - status.synced_lsn == 20 * 3);
	disk_fail(DISK_fdatasync, EIO, 0, -1);
	ck_assert_int_eq(store_sync(first.store), -EIO);
	disk_heal();
	ck_assert(store_sync(first.store) == -EIO && deliver(&first, "refused") == -EROFS);
	reopen(&first, true);
	ck_assert(!store_command_applied(first.store, &applied) && applied == 1 && fixture_count(&first, &anna) == 2);
}
END_TEST

START_TEST(damaged_streams_are_refused)
{
	size_t whole;

	ck_assert_int_eq(deliver(&first, "replicated"), 0);
	snapshot_send();
	whole = wire.len;
	for (size_t at = 4; at < whole; at += 397) {
		wire.data[at] ^= 1;
		ck_assert_int_eq(snapshot_receive(), -EBADMSG);
		wire.data[at] ^= 1;
		wire.len = at;
		ck_assert_int_eq(snapshot_receive(), -ECONNRESET);
		wire.len = whole;
		ck_assert_int_eq(store_snapshot_adopt(second.path, received, &error), -ENOENT);
	}
	ck_assert(!snapshot_receive() && !snapshot_receive() && !store_snapshot_discard(received));
	ck_assert(access(received, F_OK) && !store_snapshot_discard(received));
}
END_TEST

/* A kill at every disk call of the switch leaves the new store, and nothing of the previous one. */
START_TEST(adoption_survives_kills)
{
	uint8_t want[STORE_DIGEST_SIZE], got[STORE_DIGEST_SIZE];
	char pattern[PATH_MAX];
	int status = 0;
	glob_t found;

	ck_assert_int_eq(deliver(&first, "replicated"), 0);
	snapshot_send();
	ck_assert_int_eq(store_digest(first.store, want), 0);
	fixture_close(&first);
	fixture_open(&second);
	fixture_account(&second, "previous@example.org");
	snprintf(pattern, sizeof(pattern), "%s/re*", second.path);
	for (unsigned call = 1; call == 1 || WEXITSTATUS(status) == DISK_KILLED; call++) {
		fixture_close(&second);
		ck_assert(!snapshot_receive() && !store_snapshot_adopt(second.path, received, &error));
		if (!fork()) {
			disk_kill_at(call, false);
			reopen(&second, true);
			_exit(0);
		}
		ck_assert(wait(&status) > 0 && WIFEXITED(status));
		reopen(&second, false);
		ck_assert(!store_digest(second.store, got) && store_writable(second.store) == -EROFS);
		ck_assert_mem_eq(got, want, sizeof(got));
		ck_assert_int_eq(glob(pattern, 0, NULL, &found), GLOB_NOMATCH);
	}
	ck_assert_int_eq(WEXITSTATUS(status), 0);
}
END_TEST

START_TEST(backup_restores_as_a_lone_store)
{
	KEEL_CLEANUP(keel_files_exit) struct keel_files files = { .root = -1 };
	struct backup_job job = { .files = &files, .findings = &wire };
	char member[PATH_MAX];

	snprintf(member, sizeof(member), "%s/cluster", first.path);
	ck_assert(!mkdir(member, 0700) && !deliver(&first, "replicated"));
	keel_files_init(&files, received, KEEL_FILES_UPDATE, -1);
	ck_assert_int_eq(backup_write(first.store, &job, &error), 0);
	ck_assert_int_eq(backup_restore(first.store, NULL, &job, &error), -EPERM);
	ck_assert(strstr(keel_buffer_text(&error), "cluster init") && store_accept_loss(first.store) == -EPERM);
	ck_assert_int_eq(backup_restore(NULL, second.path, &job, &error), 0);
	fixture_open(&second);
	/* A failed write does not stop a lone store. */
	disk_fail(DISK_pwritev, EIO, 0, 1);
	ck_assert_int_eq(deliver(&second, "failed"), -EIO);
	ck_assert(!deliver(&second, "lone") && fixture_count(&second, &anna) == 3 && group.index == 1);
}
END_TEST

/* A replica that has lost a synced record never takes part again; as a lone store, it can start a new cluster. */
START_TEST(lost_records_end_a_replica)
{
	KEEL_AUTO_FREE struct store_message *list = NULL;
	struct fixture staged = { 0 };
	struct image images[8];
	struct store_txn *txn;
	size_t n;

	ck_assert(!deliver(&first, "to be damaged") && !store_sync(first.store) && !deliver(&first, "later"));
	snapshot_send(); /* its last segment has no footer */
	fixture_close(&first);
	ck_assert(!snapshot_receive() && !store_snapshot_adopt(first.path, received, &error));
	ck_assert_int_lt(snprintf(staged.path, sizeof(staged.path), "%s/restore", first.path), sizeof(staged.path));
	n = image_load(&staged, images, KEEL_COUNT(images));
	images[n - 1].data[image_find(&images[n - 1], "to be damaged") - 8] ^= 1; /* its header */
	image_store(&images[n - 1]);
	image_free(images, n);
	reopen(&first, false);
	fixture_close(&first);
	assert_open_fails(&first, -EBADMSG, "join again");
	ck_assert_int_eq(store_replica_leave(first.path, false, &error), 0);
	reopen(&first, true);

	/* Now every replica lacks that body. Its copy is refused, and stops none of them. */
	list = inbox_list(&first, 3);
	ck_assert(!store_txn_new(first.store, &txn) && !store_txn_copy(txn, &anna, &list[1], &anna.id, 0));
	ck_assert(store_commit_wait(first.store, &txn) == -EBADMSG && store_command_is_refusal(-EBADMSG));
	ck_assert_int_eq(deliver(&first, "goes on"), 0);
	fixture_close(&first);
	n = image_load(&first, images, KEEL_COUNT(images));
	ck_assert_int_eq(unlink(images[0].path), 0);
	image_free(images, n);
	assert_open_fails(&first, -ENODATA, "put them back");
}
END_TEST

static _Atomic unsigned lazy_done;

static void lazy_applied(void *arg, int error)
{
	ck_assert_int_eq(error, 0);
	lazy_done++;
}

static void propose_lazily(struct store_proposer *self, struct keel_buffer *command, unsigned flags,
			   const struct store_command_call *call)
{
	struct store_command_call lazy = *call;

	lazy.lazy = true;
	propose(self, command, flags, &lazy);
}

START_TEST(a_lazy_command_waits_for_its_timer_a_hurry_or_another_command)
{
	struct store_txn *txn;
	uint64_t began;

	/* A run that is still under way would take the command at once. */
	reopen(&first, true);
	proposer.propose = propose_lazily;
	began = keel_clock_ms(CLOCK_MONOTONIC);
	ck_assert(!store_txn_new(first.store, &txn) && !store_txn_subscribe(txn, &anna, "Sent", true));
	store_commit(first.store, &txn, lazy_applied, NULL);
	proposer.propose = propose;
	if (_i == 1)
		store_command_hurry(first.store);
	if (_i == 2)
		ck_assert_int_eq(deliver(&first, "prompt"), 0);
	pthread_mutex_lock(&first.store->lock_commit);
	ck_assert(!_i || !first.store->lazy_space);
	pthread_mutex_unlock(&first.store->lock_commit);
	while (!lazy_done)
		usleep(1000);
	if (!_i)
		ck_assert_uint_ge(keel_clock_ms(CLOCK_MONOTONIC) - began, STORE_LAZY_MS / 2);
}
END_TEST

int main(void)
{
	Suite *s = suite_create("store replica");
	TCase *t = tcase_create("replica");
	SRunner *r;
	int failed;

	if (!getenv("OSNC_VERBOSE"))
		keel_log_to_fd(open("/dev/null", O_WRONLY | O_CLOEXEC));
	tcase_add_checked_fixture(t, setup, teardown);
	tcase_set_timeout(t, 300);
	tcase_add_test(t, commits_are_proposed);
	tcase_add_test(t, reserve_refuses_bodies_only);
	tcase_add_test(t, flags_change_as_on_a_lone_store);
	tcase_add_loop_test(t, read_only_without_proposer, 0, 2);
	tcase_add_test(t, syncs_on_demand);
	tcase_add_loop_test(t, a_lazy_command_waits_for_its_timer_a_hurry_or_another_command, 0, 3);
	tcase_add_test(t, damaged_streams_are_refused);
	tcase_add_test(t, adoption_survives_kills);
	tcase_add_test(t, backup_restores_as_a_lone_store);
	tcase_add_test(t, lost_records_end_a_replica);
	suite_add_tcase(s, t);
	r = srunner_create(s);
	srunner_run_all(r, CK_ENV);
	failed = srunner_ntests_failed(r);
	srunner_free(r);
	return failed != 0;
}
