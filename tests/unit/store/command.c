// SPDX-License-Identifier: GPL-2.0-or-later
/* Stores that apply the same commands agree, however they are batched, configured, compacted, crashed or failed. */
#include <check.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "porcupined/store/state.h"
#include "tests/unit/store/disk.h"
#include "tests/unit/store/image.h"
#include "tests/unit/store/power.h"
#include "tests/unit/store/proposer.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

#define COMMANDS 500
#define CLOCK_OFFSET 16 /* in a command */

static struct fixture leader, replica;
static struct logged_command commands[COMMANDS];
static struct command_result results[COMMANDS];
static unsigned seed;
static struct store_proposer idle_proposer; /* makes a store a replica; nothing is proposed there */

static void log_make(int number)
{
	unsigned refused = 0;

	seed = (unsigned)number + 1;
	leader.config.compress = number % 2;
	leader.config.body_memory = 6000;
	replica.config.proposer = number % 2 ? &idle_proposer : NULL;
	fixture_open(&leader);
	proposer_run(&leader, seed, commands, COMMANDS);
	for (size_t i = 0; i < COMMANDS; i++)
		refused += commands[i].result.error != 0;
	ck_assert_msg(refused > 5 && refused < COMMANDS / 3, "%u refusals", refused);
}

static void setup(void)
{
	fixture_make(&leader);
	fixture_make(&replica);
	replica.config.segment_size = 24u << 10;
	replica.config.message_size = 100; /* no setting may change a result */
}

static void teardown(void)
{
	disk_heal();
	fixture_remove(&leader);
	fixture_remove(&replica);
	for (size_t i = 0; i < COMMANDS; i++)
		keel_buffer_free(&commands[i].bytes);
}

static void assert_result(size_t i)
{
	const struct command_result *want = &commands[i].result, *got = &results[i];

	ck_assert_msg(got->error == want->error, "command %zu: error %d, not %d", i, got->error, want->error);
	ck_assert_msg(!memcmp(got->outcomes, want->outcomes, sizeof(got->outcomes)) &&
			      !memcmp((const char *)got->reports, (const char *)want->reports, sizeof(got->reports)),
		      "command %zu: another result", i);
}

static void replica_apply(size_t first, size_t last)
{
	commands_apply(&replica, commands, first, last, results);
	for (size_t i = first; i < last; i++)
		assert_result(i);
}

static size_t replica_applied(void)
{
	uint64_t index = 0;

	ck_assert_int_eq(store_command_applied(replica.store, &index), 0);
	return index;
}

static bool replica_agrees(void)
{
	uint8_t want[STORE_DIGEST_SIZE], got[STORE_DIGEST_SIZE];

	ck_assert(!store_digest(leader.store, want) && !store_digest(replica.store, got));
	return !memcmp(want, got, sizeof(got));
}

static size_t step_end(size_t first, size_t most)
{
	const size_t last = first + 1 + (size_t)rand_r(&seed) % most;

	return last < COMMANDS ? last : COMMANDS;
}

START_TEST(one_large_batch)
{
	log_make(_i);
	replica.config.segment_size = 4u << 20;
	replica.config.reserve = UINT64_MAX / 2;
	fixture_open(&replica);
	replica_apply(0, COMMANDS / 2);
	ck_assert(!replica_agrees());
	replica_apply(COMMANDS / 2, COMMANDS);
	ck_assert(replica_agrees());
}
END_TEST

/* The result is that of the command's place in the log, although later commands are applied meanwhile. */
START_TEST(digest_at_one_index)
{
	uint8_t want[STORE_DIGEST_SIZE], got[STORE_DIGEST_SIZE];
	int r;

	log_make(0);
	keel_buffer_clear(&commands[COMMANDS / 2].bytes);
	ck_assert_int_eq(store_command_encode_digest(leader.store, 7, &commands[COMMANDS / 2].bytes), 0);
	fixture_remove(&leader);
	fixture_make(&leader);
	fixture_open(&leader);
	commands_apply(&leader, commands, 0, COMMANDS / 2, results);
	ck_assert(!store_digest(leader.store, want) && store_digest_find(leader.store, 7, got) == -ENOENT);
	fixture_open(&replica);
	commands_apply(&replica, commands, 0, COMMANDS, results);
	while ((r = store_digest_find(replica.store, 7, got)) == -EINPROGRESS)
		usleep(1000);
	ck_assert(!r && !results[COMMANDS / 2].error && !replica_agrees());
	ck_assert_mem_eq(got, want, sizeof(got));
}
END_TEST

START_TEST(compacted_and_rebuilt)
{
	log_make(_i);
	fixture_open(&replica);
	for (size_t first = 0, last; first < COMMANDS; first = last) {
		uint64_t freed;

		last = step_end(first, 40);
		replica_apply(first, last);
		ck_assert_int_eq(store_compact(replica.store, (unsigned)rand_r(&seed) % 60, NULL, NULL, &freed), 0);
		fixture_close(&replica);
		if (rand_r(&seed) % 2)
			image_lose_index(&replica);
		fixture_open(&replica);
	}
	ck_assert(replica_agrees());
	commands_apply(&replica, commands, 0, 1, results);
	ck_assert_int_eq(results[0].error, -EALREADY);
}
END_TEST

START_TEST(killed_and_replayed)
{
	unsigned kills = 0;
	int status;

	log_make(_i);
	fixture_close(&leader); /* no threads across fork() */
	do {
		const unsigned call = 20 + (unsigned)rand_r(&seed) % 80;
		const pid_t pid = fork();

		if (!pid) {
			fixture_open(&replica);
			disk_kill_at(call, call % 2);
			commands_apply(&replica, commands, replica_applied(), COMMANDS, results);
			_exit(0);
		}
		ck_assert(waitpid(pid, &status, 0) == pid && WIFEXITED(status));
		if (call % 3 == 0)
			image_lose_index(&replica);
	} while (WEXITSTATUS(status) == DISK_KILLED && ++kills < 10000);
	ck_assert(!WEXITSTATUS(status) && kills > 3);
	fixture_open(&leader);
	fixture_open(&replica);
	ck_assert(replica_agrees());
}
END_TEST

/* Applies the remaining commands, with syncs and compactions in between. *durable follows what a sync has promised. */
static void replica_run(size_t *durable)
{
	for (size_t first = replica_applied(), last; first < COMMANDS; first = last) {
		const unsigned dice = (unsigned)rand_r(&seed) % 8;
		uint64_t freed;

		last = step_end(first, 12);
		replica_apply(first, last);
		if (dice == 0) {
			ck_assert_int_eq(store_compact(replica.store, 0, NULL, NULL, &freed), 0);
		} else if (dice == 1) {
			ck_assert_int_eq(store_sync(replica.store), 0);
			*durable = last;
			while (*durable && commands[*durable - 1].result.error)
				--*durable;
		}
	}
}

/* Any unsynced sector may be lost. In half of the cuts the index survives, and is then ahead of the log. */
START_TEST(power_cut_and_replayed)
{
	size_t *durable = mmap(NULL, sizeof(*durable), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	unsigned cuts = 0, lost = 0;
	struct store_status state;
	int status;

	log_make(_i);
	fixture_close(&leader); /* no threads across fork() */
	replica.config.proposer = &idle_proposer;
	replica.config.segment_size = _i % 2 ? 48u << 10 : 256u << 10;
	do {
		const unsigned call = 1 + (unsigned)rand_r(&seed) % 60;
		const pid_t pid = fork();

		if (!pid) {
			power_watch(&replica);
			if (call % 5 == 0)
				disk_kill_at(call / 4, false);
			fixture_open(&replica);
			ck_assert(!store_get_status(replica.store, &state) && !state.quarantined);
			ck_assert_uint_eq(state.indexed_lsn, state.synced_lsn);
			ck_assert_uint_ge(replica_applied(), *durable);
			disk_kill_at(call, call % 2);
			replica_run(durable);
			_exit(0);
		}
		ck_assert(waitpid(pid, &status, 0) == pid && WIFEXITED(status));
		if (WEXITSTATUS(status) == DISK_KILLED)
			lost += power_cut(&replica, &seed);
		if (rand_r(&seed) % 2)
			image_lose_index(&replica);
	} while (WEXITSTATUS(status) == DISK_KILLED && ++cuts < 10000);
	ck_assert_msg(!WEXITSTATUS(status) && cuts > 3 && lost, "status %d, %u cuts, %u sectors lost",
		      WEXITSTATUS(status), cuts, lost);
	fixture_open(&leader);
	fixture_open(&replica);
	ck_assert(replica_agrees());
	munmap(durable, sizeof(*durable));
}
END_TEST

/* A failed write stops the replica; after a start it continues with the LSNs and UIDs of the others. */
START_TEST(failed_and_replayed)
{
	unsigned failures = 0;

	log_make(_i);
	fixture_open(&replica);
	for (size_t first = 0, last; first < COMMANDS;) {
		bool stopped = false;

		last = step_end(first, 100);
		disk_fail(DISK_ftruncate, EIO, 0, (int)(failures % 2));
		disk_fail(DISK_pwritev, failures % 3 ? EIO : ENOSPC, 5, 1);
		disk_fail_half(true);
		commands_apply(&replica, commands, first, last, results);
		disk_heal();
		for (size_t i = first; i < last; i++) {
			stopped |= results[i].error && !store_command_is_refusal(results[i].error);
			if (!stopped)
				assert_result(i);
			else
				ck_assert_int_ne(results[i].error, 0);
		}
		first = last;
		if (!stopped)
			continue;
		ck_assert_int_eq(store_writable(replica.store), -EROFS);
		failures++;
		fixture_close(&replica);
		fixture_open(&replica);
		first = replica_applied();
	}
	ck_assert(failures > 3 && replica_agrees());
}
END_TEST

/* Applies txn to both stores as command i, from a proposer whose clock stands at 1970. */
static void both_apply(size_t i, struct store_txn **txn)
{
	ck_assert_int_eq(store_command_encode_txn(*txn, &commands[i].bytes), 0);
	store_txn_free(txn);
	memset(commands[i].bytes.data + CLOCK_OFFSET, 0, sizeof(uint64_t));
	commands_apply(&leader, commands, i, i + 1, results);
	commands_apply(&replica, commands, i, i + 1, results);
	ck_assert_int_eq(results[i].error, 0);
}

/* The counter record that a compaction writes for INBOX must not change the UIDVALIDITY of a later mailbox. */
START_TEST(uidvalidity_ignores_compaction)
{
	struct store_account account = { .address = "anna@example.org" };
	struct store_mailbox mailbox = { .name = "Sent" };
	struct store_txn *txn;
	uint64_t freed;

	fixture_open(&leader);
	fixture_open(&replica);
	ck_assert(!store_txn_new(leader.store, &txn) && !store_txn_account(txn, &account));
	both_apply(0, &txn);
	ck_assert(!store_txn_new(leader.store, &txn) &&
		  !store_txn_expunge(txn, &account, &(struct store_message){ .mailbox = account.id, .lsn = 1 }));
	both_apply(1, &txn);
	fixture_close(&replica);
	fixture_open(&replica);
	ck_assert_int_eq(store_compact(replica.store, 0, NULL, NULL, &freed), 0);
	fixture_close(&replica);
	image_lose_index(&replica);
	fixture_open(&replica);
	ck_assert(!store_txn_new(leader.store, &txn) && !store_txn_mailbox(txn, &account, &mailbox));
	both_apply(2, &txn);
	ck_assert(replica_agrees());
}
END_TEST

/* A removed mailbox whose import lowered its UIDVALIDITY leaves the same mark in a rebuilt index. */
START_TEST(uidvalidity_ignores_rebuild)
{
	struct store_account account = { .address = "anna@example.org" };
	struct store_mailbox first = { .name = "Sent" }, second = first;
	struct store_txn *txn;

	fixture_open(&leader);
	fixture_open(&replica);
	ck_assert(!store_txn_new(leader.store, &txn) && !store_txn_account(txn, &account));
	both_apply(0, &txn);
	ck_assert(!store_txn_new(leader.store, &txn) && !store_txn_mailbox(txn, &account, &first));
	both_apply(1, &txn);
	ck_assert(!store_txn_new(leader.store, &txn) && !store_txn_mailbox_import(txn, &account, &first.id, 5, 1));
	both_apply(2, &txn);
	ck_assert(!store_txn_new(leader.store, &txn) && !store_txn_mailbox_remove(txn, &account, &first.id));
	both_apply(3, &txn);
	fixture_close(&replica);
	image_lose_index(&replica);
	fixture_open(&replica);
	ck_assert(!store_txn_new(leader.store, &txn) && !store_txn_mailbox(txn, &account, &second));
	both_apply(4, &txn);
	ck_assert(replica_agrees());
}
END_TEST

static void ignore_result(void *arg, int error)
{
}

/* Cut and corrupted commands are rejected or applied; either way the store's index can be built afterwards. */
START_TEST(malformed_commands)
{
	struct store_command_call call = { .done = ignore_result };
	unsigned rejected = 0;

	log_make(_i);
	replica.config.segment_size = 1u << 20;
	fixture_open(&replica);
	for (size_t i = 0; i < COMMANDS; i++) {
		struct keel_buffer *bytes = &commands[i].bytes;
		const uint8_t version = bytes->data[0];
		int r;

		call.index = i + 1;
		ck_assert_uint_eq(store_command_version(bytes->data, bytes->len), version);
		ck_assert(version == 1 || version == 2 || version == 4 ||
			  (version == COMMAND_VERSION_FRAMES && leader.config.compress));
		ck_assert_int_eq(store_command_apply(replica.store, &call, bytes->data,
						     (size_t)rand_r(&seed) % bytes->len),
				 -EPROTO);
		bytes->data[0] = CLUSTER_VERSION_LATEST + 1;
		ck_assert_int_eq(store_command_apply(replica.store, &call, bytes->data, bytes->len), -EPROTONOSUPPORT);
		bytes->data[0] = version;
		if (i > 20)
			bytes->data[2 + (size_t)rand_r(&seed) % (bytes->len - 2)] ^= 1 << rand_r(&seed) % 8;
		r = store_command_apply(replica.store, &call, bytes->data, bytes->len);
		ck_assert(!r || r == -EPROTO);
		rejected += r != 0;
	}
	fixture_close(&replica);
	image_lose_index(&replica);
	fixture_open(&replica);
	ck_assert(rejected > 20 && replica_applied() > COMMANDS / 2);
}
END_TEST

int main(void)
{
	const int seeds = getenv("OSNC_LONG") ? 40 : 2;
	Suite *s = suite_create("store command");
	TCase *t = tcase_create("command");
	SRunner *r;
	int failed;

	if (!getenv("OSNC_VERBOSE"))
		keel_log_to_fd(open("/dev/null", O_WRONLY | O_CLOEXEC));
	tcase_add_checked_fixture(t, setup, teardown);
	tcase_set_timeout(t, 300);
	tcase_add_loop_test(t, one_large_batch, 0, seeds);
	tcase_add_loop_test(t, compacted_and_rebuilt, 0, seeds);
	tcase_add_test(t, digest_at_one_index);
	tcase_add_loop_test(t, killed_and_replayed, 0, seeds);
	tcase_add_loop_test(t, power_cut_and_replayed, 0, seeds);
	tcase_add_loop_test(t, failed_and_replayed, 0, seeds);
	tcase_add_test(t, uidvalidity_ignores_compaction);
	tcase_add_test(t, uidvalidity_ignores_rebuild);
	tcase_add_loop_test(t, malformed_commands, 0, seeds);
	suite_add_tcase(s, t);
	r = srunner_create(s);
	srunner_run_all(r, CK_ENV);
	failed = srunner_ntests_failed(r);
	srunner_free(r);
	return failed != 0;
}
