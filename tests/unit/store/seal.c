// SPDX-License-Identifier: GPL-2.0-or-later
/* A segment of small records has a footer of many megabytes, which must not reach the disk in one sync. */
#include <check.h>
#include <errno.h>
#include <fcntl.h>

#include "porcupined/store/log/segment.h"
#include "tests/unit/store/fixture.h"
#include "tools/lib/keel/cleanup.h"

#define ROWS 100000u
#define MIB (1u << 20)

static struct fixture fixture;
static struct segment_table table;
static struct segment *segment;
static struct footer_draft draft;
static uint64_t started_bytes;
static int wait_error;

int __wrap_sync_file_range(int fd, off_t from, off_t n, unsigned flags);

int __wrap_sync_file_range(int fd, off_t from, off_t n, unsigned flags)
{
	if (flags == SYNC_FILE_RANGE_WRITE) {
		started_bytes += (uint64_t)n;
		return 0;
	}
	errno = wait_error;
	return wait_error ? -1 : 0;
}

static void setup(void)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };

	fixture_make(&fixture);
	ck_assert_int_eq(segment_table_open(&table, fixture.path, &(struct store_id){ 0 }, false, &error), 0);
	ck_assert_int_eq(segment_create(&table, 0, 0, 0, false, &segment), 0);
	footer_draft_init(&draft, segment->id);
	for (unsigned i = 1; i <= ROWS; i++) {
		const struct record record = { .type = RECORD_BODY, .lsn = i };

		ck_assert_int_eq(footer_draft_add(&draft, segment->salt, &record, SEGMENT_HEADER, NULL), 0);
	}
	draft.trailer.data_end = SEGMENT_HEADER;
	started_bytes = 0;
	wait_error = 0;
}

static void teardown(void)
{
	footer_draft_free(&draft);
	segment_unpin(&table, segment);
	segment_table_close(&table);
	fixture_remove(&fixture);
}

START_TEST(large_footer_is_written_back_in_steps)
{
	ck_assert_int_eq(segment_seal(&table, segment, &draft), 0);
	ck_assert_uint_gt(segment->size, 8 * MIB);
	ck_assert_uint_le(segment->size - started_bytes, MIB + SEGMENT_HEADER + FOOTER_TRAILER);
	for (enum footer_section part = 0; part < FOOTER_DIRECTORY; part++) {
		KEEL_CLEANUP(keel_buffer_free) struct keel_buffer rows = { 0 };

		ck_assert_int_eq(segment_load(&table, segment, part, &rows), 0);
	}
}
END_TEST

/* The kernel reports a write error once, so the sync that follows would succeed. */
START_TEST(failed_write_back_leaves_the_segment_unsealed)
{
	wait_error = EIO;
	ck_assert_int_eq(segment_seal(&table, segment, &draft), -EIO);
	ck_assert(!segment->sealed);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("seal");
	TCase *cases = tcase_create("seal");
	SRunner *runner = srunner_create(suite);
	int failed;

	tcase_add_checked_fixture(cases, setup, teardown);
	tcase_set_timeout(cases, 60);
	tcase_add_test(cases, large_footer_is_written_back_in_steps);
	tcase_add_test(cases, failed_write_back_leaves_the_segment_unsealed);
	suite_add_tcase(suite, cases);
	srunner_run_all(runner, CK_ENV);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed ? 1 : 0;
}
