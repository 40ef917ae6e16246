// SPDX-License-Identifier: GPL-2.0-or-later
/* The journal on a real directory and on the simulator's disk. */
#include <check.h>
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <limits.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "porcupined/cluster/journal/format.h"
#include "tests/sim/disk.h"

#define ID UINT64_C(0x1122334455667788)
#define ENTRY_BYTES 100

static char path[PATH_MAX];
static char error[JOURNAL_ERROR_SIZE];
static struct journal_disk *directory;
static struct sim_disk memory;
static struct journal_options options;
static struct journal *journal;

static void fixture_setup(void)
{
	const char *tmp = getenv("TMPDIR");

	snprintf(path, sizeof(path), "%s/journal.XXXXXX", tmp ? tmp : "/tmp");
	ck_assert_ptr_nonnull(mkdtemp(path));
	ck_assert_int_eq(journal_directory_open(&directory, path), 0);
	sim_disk_init(&memory, 1);
	options = (struct journal_options){ .disk = &memory.disk, .create_id = ID, .segment_bytes = 400 };
}

static int file_remove(const char *name, const struct stat *status, int type, struct FTW *walk)
{
	return remove(name);
}

static void fixture_teardown(void)
{
	journal_close(journal);
	journal = NULL;
	journal_directory_close(directory);
	sim_disk_erase(&memory);
	nftw(path, file_remove, 4, FTW_DEPTH);
}

static int journal_reopen(void)
{
	journal_close(journal);
	return journal_open(&journal, &options, error);
}

static struct journal_group *group(uint64_t id)
{
	return journal_group_find(journal, id);
}

static void group_add(uint64_t id)
{
	struct journal_state state = { .replica = id * 10, .first = 1 };

	ck_assert_int_eq(journal_group_add(journal, id, &state), 0);
}

static uint64_t group_last(uint64_t id)
{
	return journal_group_state(group(id))->last;
}

static void entry_append(uint64_t id, uint64_t index, uint64_t term)
{
	uint8_t data[ENTRY_BYTES];
	struct journal_entry entry = { term, data, sizeof(data), 1 };

	memset(data, (int)(id + index * 3 + term * 7), sizeof(data));
	ck_assert_int_eq(journal_entry_append(group(id), index, &entry), 0);
}

static bool entry_intact(uint64_t id, uint64_t index, uint64_t term)
{
	struct keel_buffer data = { 0 };
	struct journal_entry entry;
	bool intact = journal_entry_peek(group(id), index, &entry) && entry.term == term && entry.type == 1 &&
		      journal_entry_read(group(id), index, &data) == 0 && data.len == ENTRY_BYTES;

	for (size_t i = 0; intact && i < data.len; i++)
		intact = data.data[i] == (uint8_t)(id + index * 3 + term * 7);
	keel_buffer_free(&data);
	return intact;
}

static void group_compact(uint64_t id, uint64_t index)
{
	struct journal_state state = *journal_group_state(group(id));

	state.snapshot_index = index;
	state.snapshot_term = 1;
	state.first = index + 1;
	ck_assert_int_eq(journal_group_update(group(id), &state), 0);
}

/* Group 1 with entries 1..count, one commit each. */
static void journal_fill(unsigned count)
{
	ck_assert_int_eq(journal_reopen(), 0);
	group_add(1);
	for (unsigned index = 1; index <= count; index++) {
		entry_append(1, index, 1);
		ck_assert_int_eq(journal_commit(journal), 0);
	}
}

static void open_expect(int result, const char *text)
{
	ck_assert_int_eq(journal_reopen(), result);
	ck_assert_msg(strstr(error, text), "'%s' does not contain '%s'", error, text);
}

START_TEST(state_and_entries_survive_in_a_directory)
{
	struct journal_state state;

	options.disk = directory;
	journal_fill(10);
	group_add(2);
	group_add(3);
	entry_append(2, 1, 4);
	entry_append(1, 8, 2);
	state = *journal_group_state(group(2));
	state.term = 9;
	state.vote = 21;
	state.metadata_len = JOURNAL_METADATA_MAX;
	memset(state.metadata, 'm', sizeof(state.metadata));
	ck_assert_int_eq(journal_group_update(group(2), &state), 0);
	ck_assert_int_eq(journal_group_remove(group(3)), 0);
	ck_assert_int_eq(journal_commit(journal), 0);
	entry_append(1, 9, 2); /* never committed */

	options.create_id = 0;
	ck_assert_int_eq(journal_reopen(), 0);
	ck_assert_uint_gt(journal_segment_count(journal), 2);
	ck_assert_uint_eq(group_last(1), 8);
	ck_assert(entry_intact(1, 1, 1) && entry_intact(1, 7, 1) && entry_intact(1, 8, 2) && entry_intact(2, 1, 4));
	ck_assert_uint_eq(journal_group_state(group(2))->term, 9);
	ck_assert_uint_eq(journal_group_state(group(2))->vote, 21);
	ck_assert_mem_eq(journal_group_state(group(2))->metadata, state.metadata, JOURNAL_METADATA_MAX);
	ck_assert_ptr_null(group(3));
}
END_TEST

START_TEST(directory_is_locked_and_ignores_other_files)
{
	int fd = open(path, O_RDONLY);
	struct journal_disk *second;

	ck_assert_int_eq(journal_directory_open(&second, path), -EBUSY);
	ck_assert_int_eq(close(openat(fd, "new.tmp", O_CREAT | O_WRONLY, 0600)), 0);
	ck_assert_int_eq(close(openat(fd, "0000000007.journal~", O_CREAT | O_WRONLY, 0600)), 0);
	options.disk = directory;
	options.create_id = 0;
	open_expect(-ENOENT, "no segments");
	options.create_id = ID;
	journal_fill(10);
	group_compact(1, 10);
	ck_assert_int_eq(journal_commit(journal), 0);
	ck_assert_int_eq(faccessat(fd, "0000000001.journal", F_OK, 0), -1);
	ck_assert_int_eq(journal_reopen(), 0);
	ck_assert_uint_eq(journal_segment_count(journal), 1);
	close(fd);
}
END_TEST

START_TEST(small_batches_do_not_change_the_size_of_the_file)
{
	uint64_t before, after;

	options.disk = directory;
	options.segment_bytes = 0;
	journal_fill(1);
	ck_assert_int_eq(directory->size(directory, 1, &before), 0);
	entry_append(1, 2, 1);
	ck_assert_int_eq(journal_commit(journal), 0);
	ck_assert_int_eq(directory->size(directory, 1, &after), 0);
	ck_assert_uint_eq(after, before);
	ck_assert_int_eq(journal_reopen(), 0);
	ck_assert_uint_eq(group_last(1), 2);
	ck_assert(entry_intact(1, 2, 1));
}
END_TEST

static void *commit_thread(void *result)
{
	*(int *)result = journal_commit_write(journal);
	return NULL;
}

START_TEST(changes_and_reads_continue_during_a_write)
{
	options.disk = directory;
	journal_fill(1);
	for (unsigned index = 2; index < 30; index += 2) {
		uint64_t ticket;
		pthread_t thread;
		int result;

		entry_append(1, index, 1);
		ticket = journal_ticket(journal);
		ck_assert(journal_commit_begin(journal));
		ck_assert_int_eq(pthread_create(&thread, NULL, commit_thread, &result), 0);
		entry_append(1, index + 1, 1);
		ck_assert(!journal_commit_begin(journal) && journal_commit(journal) == -EBUSY);
		ck_assert(entry_intact(1, 1, 1) && entry_intact(1, index, 1) && entry_intact(1, index + 1, 1));
		pthread_join(thread, NULL);
		ck_assert_uint_lt(journal_durable(journal), ticket);
		journal_commit_end(journal, result);
		ck_assert_uint_eq(journal_durable(journal), ticket);
		ck_assert_uint_eq(journal_ticket(journal), ticket + 1);
	}
}
END_TEST

START_TEST(one_sync_serves_all_groups)
{
	options.segment_bytes = 0;
	ck_assert_int_eq(journal_reopen(), 0);
	memory.syncs = 0;
	for (uint64_t id = 1; id <= 50; id++) {
		group_add(id);
		entry_append(id, 1, 1);
	}
	ck_assert_int_eq(journal_commit(journal), 0);
	ck_assert_int_eq(journal_commit(journal), 0);
	ck_assert_uint_eq(memory.syncs, 1);
}
END_TEST

START_TEST(invalid_changes_are_refused)
{
	struct journal_entry entry = { 1, "", 0, 1 };
	struct journal_state state;

	journal_fill(5);
	group_compact(1, 2);
	state = *journal_group_state(group(1));
	ck_assert_int_eq(journal_group_add(journal, 1, &state), -EEXIST);
	ck_assert_int_eq(journal_group_add(journal, 2, &state), -EINVAL);
	ck_assert_int_eq(journal_entry_append(group(1), 2, &entry), -EINVAL);
	ck_assert_int_eq(journal_entry_append(group(1), 7, &entry), -EINVAL);
	entry.len = JOURNAL_ENTRY_MAX + 1;
	ck_assert_int_eq(journal_entry_append(group(1), 6, &entry), -EMSGSIZE);
	state.last++;
	ck_assert_int_eq(journal_group_update(group(1), &state), -EINVAL);
	state.last--;
	state.first--;
	ck_assert_int_eq(journal_group_update(group(1), &state), -EINVAL);
	ck_assert_int_eq(journal_commit(journal), 0);
}
END_TEST

START_TEST(idle_group_keeps_segments_until_it_is_compacted)
{
	journal_fill(1);
	group_add(2);
	for (unsigned index = 1; index <= 20; index++) {
		entry_append(2, index, 1);
		group_compact(2, index);
		ck_assert_int_eq(journal_commit(journal), 0);
	}
	ck_assert_uint_gt(journal_segment_count(journal), 5);
	ck_assert_ptr_eq(journal_group_oldest(journal), group(1));
	group_compact(1, 1);
	ck_assert_uint_eq(memory.removals, 0);
	ck_assert_int_eq(journal_commit(journal), 0);
	ck_assert_uint_eq(journal_segment_count(journal), 1);
	ck_assert_ptr_null(journal_group_oldest(journal));
	ck_assert_int_eq(journal_reopen(), 0);
	ck_assert(group_last(1) == 1 && group_last(2) == 20 && journal_group_state(group(1))->replica == 10);
}
END_TEST

START_TEST(every_prefix_of_the_last_batch_is_a_torn_tail)
{
	struct keel_buffer whole = { 0 };
	struct keel_buffer *file;
	size_t durable;

	options.segment_bytes = 0;
	journal_fill(2);
	file = &sim_disk_file(&memory, 1)->cache;
	durable = file->len;
	entry_append(1, 3, 1);
	ck_assert_int_eq(journal_commit(journal), 0);
	keel_buffer_append(&whole, file->data, file->len);
	for (size_t len = durable; len < whole.len; len++) {
		keel_buffer_clear(file);
		keel_buffer_append(file, whole.data, len);
		ck_assert_int_eq(journal_reopen(), 0);
		ck_assert(group_last(1) == 2 && file->len == durable);
	}
	keel_buffer_free(&whole);
}
END_TEST

/* Mail is untrusted: a torn entry that contains a copy of a batch must not look like damage. */
START_TEST(copy_of_a_batch_inside_a_torn_entry_is_ignored)
{
	struct journal_entry entry = { .term = 1 };
	struct keel_buffer *file;

	options.segment_bytes = 0;
	journal_fill(2);
	file = &sim_disk_file(&memory, 1)->cache;
	entry.data = file->data;
	entry.len = file->len;
	ck_assert_int_eq(journal_entry_append(group(1), 3, &entry), 0);
	ck_assert_int_eq(journal_commit(journal), 0);
	file->len--;
	ck_assert_int_eq(journal_reopen(), 0);
	ck_assert_uint_eq(group_last(1), 2);
}
END_TEST

START_TEST(every_damaged_byte_is_reported)
{
	/* The seal of a segment is redundant while the successor exists; recovery writes it again. */
	const size_t seal = JOURNAL_BATCH_HEADER_SIZE + 9;
	uint32_t count;

	journal_fill(6);
	ck_assert_int_eq(journal_confirm(journal), 0);
	ck_assert_int_eq(journal_commit(journal), 0);
	count = journal_segment_count(journal);
	ck_assert_uint_ge(count, 3);
	for (uint32_t segment = 1; segment <= count; segment++) {
		struct keel_buffer *file = &sim_disk_file(&memory, segment)->cache;
		size_t end = file->len - (segment < count ? seal : JOURNAL_BATCH_HEADER_SIZE);
		char expected[40];

		snprintf(expected, sizeof(expected), "segment %u is damaged", segment);
		for (size_t at = 0; at < end; at++) {
			file->data[at] ^= 0x10;
			open_expect(-EBADMSG, expected);
			file->data[at] ^= 0x10;
		}
	}
	ck_assert_int_eq(journal_reopen(), 0);
	ck_assert_uint_eq(group_last(1), 6);
}
END_TEST

START_TEST(every_missing_segment_is_reported)
{
	uint32_t count;

	journal_fill(8);
	count = journal_segment_count(journal);
	for (uint32_t segment = 1; segment <= count; segment++) {
		struct sim_file *file = sim_disk_file(&memory, segment);
		char expected[40];

		snprintf(expected, sizeof(expected), "segment %u is missing", segment);
		file->linked = false;
		open_expect(-EBADMSG, expected);
		file->linked = true;
	}
	ck_assert_int_eq(journal_reopen(), 0);
}
END_TEST

START_TEST(seal_that_a_crash_prevented_is_written_by_recovery)
{
	uint32_t count;

	journal_fill(8);
	count = journal_segment_count(journal);
	sim_disk_file(&memory, count - 1)->cache.len -= 5;
	ck_assert_int_eq(journal_reopen(), 0);
	sim_disk_file(&memory, count)->linked = false;
	open_expect(-EBADMSG, "is missing");
}
END_TEST

static void header_replace(uint32_t segment, struct journal_header header)
{
	struct keel_buffer encoded = { 0 };

	journal_header_encode(&encoded, &header);
	memcpy(sim_disk_file(&memory, segment)->cache.data, encoded.data, encoded.len);
	keel_buffer_free(&encoded);
}

START_TEST(foreign_segments_are_named)
{
	journal_fill(8);
	header_replace(2, (struct journal_header){ JOURNAL_VERSION + 1, 2, ID });
	open_expect(-EPROTONOSUPPORT, "segment 2 has format version 2");
	header_replace(2, (struct journal_header){ JOURNAL_VERSION, 2, ID + 1 });
	open_expect(-EBADMSG, "different journals");
	header_replace(2, (struct journal_header){ JOURNAL_VERSION, 3, ID });
	open_expect(-EBADMSG, "segment 2 is a renamed segment 3");
}
END_TEST

START_TEST(damage_after_opening_is_not_returned_as_data)
{
	struct keel_buffer data = { 0 };
	struct keel_buffer *file;

	options.segment_bytes = 0;
	journal_fill(1);
	ck_assert_int_eq(journal_reopen(), 0);
	file = &sim_disk_file(&memory, 1)->cache;
	file->data[file->len - 1] ^= 1;
	ck_assert_int_eq(journal_entry_read(group(1), 1, &data), -EBADMSG);
	ck_assert_uint_eq(data.len, 0);
	keel_buffer_free(&data);
}
END_TEST

/* Appends, compacts and commits until an operation of the disk fails. Returns the last committed index. */
static uint64_t workload_run(void)
{
	uint64_t index;

	for (index = group_last(1) + 1; index < 40; index++) {
		entry_append(1, index, 1);
		if (index % 9 == 0)
			group_compact(1, index - 2);
		if (journal_commit(journal)) {
			ck_assert_int_lt(journal_confirm(journal), 0);
			ck_assert(!journal_commit_begin(journal));
			break;
		}
	}
	return index - 1;
}

/* Whatever a restart has seen counts as durable, even after a failed sync, so a later power cut must keep it. */
START_TEST(each_failing_operation_loses_nothing)
{
	for (unsigned variant = 0; variant < 12; variant++) {
		uint64_t committed;

		sim_disk_erase(&memory);
		journal_fill(1);
		memory.fail_countdown = _i;
		committed = workload_run();
		ck_assert_uint_eq(memory.fail_countdown, 0);
		if (variant % 2) {
			ck_assert_msg(journal_reopen() == 0, "%s", error);
			ck_assert_uint_ge(group_last(1), committed);
			committed = group_last(1);
		}
		sim_disk_cut_power(&memory);
		ck_assert_msg(journal_reopen() == 0, "%s", error);
		ck_assert_uint_ge(group_last(1), committed);
		for (uint64_t index = journal_group_state(group(1))->first; index <= group_last(1); index++)
			ck_assert(entry_intact(1, index, 1));
	}
}
END_TEST

/* Version 1, byte for byte. A change that fails here needs a new version and a migration. */
START_TEST(format_is_stable)
{
	static const char expected[] =
		"504f52434a524e4c01000000010000008877665544332211000000006853791db74a421a0000000000000000c7703d37"
		"b74a421ab3000000284263edb7e920060107000000000000000500000000000000030000000000000006000000000000"
		"00020000000000000001000000000000000300000000000000020000000000000002006d640207000000000000000300"
		"000000000000030000000000000001040000006d61696c01080000000000000050000000000000000000000000000000"
		"000000000000000000000000000000000000000000000000010000000000000000000000000000000000030800000000"
		"000000b74a421a0900000090aa2a65c5a939e7040000000000000000504f52434a524e4c010000000200000088776655"
		"44332211f3000000cc89e4abb74a421a45000000458fd85b17ca36b80107000000000000000500000000000000030000"
		"00000000000600000000000000020000000000000001000000000000000300000000000000030000000000000002006d"
		"64";
	struct journal_state state = { 5, 3, 6, 2, 1, 3, 2, 2, { 'm', 'd' } };
	struct journal_entry entry = { 3, "mail", 4, 1 };
	struct keel_buffer hex = { 0 };
	const struct keel_buffer *file;

	options.segment_bytes = 100;
	ck_assert_int_eq(journal_reopen(), 0);
	ck_assert_int_eq(journal_group_add(journal, 7, &state) || journal_entry_append(group(7), 3, &entry), 0);
	group_add(8);
	ck_assert_int_eq(journal_group_remove(group(8)) || journal_commit(journal), 0);
	ck_assert_int_eq(journal_confirm(journal) || journal_commit(journal), 0);
	for (uint32_t segment = 1; segment <= 2; segment++) {
		file = &sim_disk_file(&memory, segment)->cache;
		for (size_t at = 0; at < file->len; at++)
			keel_buffer_printf(&hex, "%02x", file->data[at]);
	}
	ck_assert_str_eq(keel_buffer_text(&hex), expected);
	keel_buffer_free(&hex);
}
END_TEST

START_TEST(second_end_of_a_commit_aborts)
{
	ck_assert_int_eq(journal_reopen(), 0);
	journal_commit_end(journal, 0);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("journal");
	TCase *tc = tcase_create("journal");
	SRunner *runner;
	int failed;

	tcase_add_checked_fixture(tc, fixture_setup, fixture_teardown);
	tcase_add_test(tc, state_and_entries_survive_in_a_directory);
	tcase_add_test(tc, directory_is_locked_and_ignores_other_files);
	tcase_add_test(tc, small_batches_do_not_change_the_size_of_the_file);
	tcase_add_test(tc, changes_and_reads_continue_during_a_write);
	tcase_add_test(tc, one_sync_serves_all_groups);
	tcase_add_test(tc, invalid_changes_are_refused);
	tcase_add_test(tc, idle_group_keeps_segments_until_it_is_compacted);
	tcase_add_test(tc, every_prefix_of_the_last_batch_is_a_torn_tail);
	tcase_add_test(tc, copy_of_a_batch_inside_a_torn_entry_is_ignored);
	tcase_add_test(tc, every_damaged_byte_is_reported);
	tcase_add_test(tc, every_missing_segment_is_reported);
	tcase_add_test(tc, seal_that_a_crash_prevented_is_written_by_recovery);
	tcase_add_test(tc, foreign_segments_are_named);
	tcase_add_test(tc, damage_after_opening_is_not_returned_as_data);
	tcase_add_loop_test(tc, each_failing_operation_loses_nothing, 1, 36);
	tcase_add_test(tc, format_is_stable);
	tcase_add_test_raise_signal(tc, second_end_of_a_commit_aborts, SIGABRT);
	suite_add_tcase(suite, tc);
	runner = srunner_create(suite);
	srunner_run_all(runner, CK_NORMAL);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed ? EXIT_FAILURE : EXIT_SUCCESS;
}
