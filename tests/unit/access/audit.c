// SPDX-License-Identifier: GPL-2.0-or-later
/* Nothing of an audit file can be changed, removed or put in unnoticed; a crash costs the line that it cut. */
#include <check.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "daemons/policyd/audit/audit.h"

static char folder[] = "/tmp/osnc-audit-XXXXXX", path[64], key[64], public_key[64], archives[4][80];
static struct keel_buffer error;

static void setup(void)
{
	ck_assert_ptr_nonnull(mkdtemp(folder));
	snprintf(path, sizeof(path), "%s/audit", folder);
	snprintf(key, sizeof(key), "%s/key", folder);
	snprintf(public_key, sizeof(public_key), "%s/key.pub", folder);
	for (int i = 0; i < 4; i++)
		snprintf(archives[i], sizeof(archives[i]), "%s.%d", path, i + 1);
	keel_buffer_init(&error, 0);
}

static void teardown(void)
{
	for (int i = 0; i < 4; i++)
		unlink(archives[i]);
	unlink(path);
	unlink(key);
	unlink(public_key);
	rmdir(folder);
	keel_buffer_free(&error);
}

static void write_some(int n)
{
	struct audit *audit;

	ck_assert_int_eq(audit_open(path, key, 3, &audit, &error), 0);
	for (int i = 0; i < n; i++)
		ck_assert_int_eq(audit_write(audit, json_pack("{s:s, s:i}", "event", "test", "value", i)), 0);
	audit_close(&audit);
}

static char text[65536];

static size_t read_text(void)
{
	const int fd = open(path, O_RDONLY | O_CLOEXEC);
	const ssize_t n = read(fd, text, sizeof(text) - 1);

	close(fd);
	ck_assert_int_gt(n, 0);
	text[n] = '\0';
	return (size_t)n;
}

static void write_text(const char *from, size_t n)
{
	const int fd = open(path, O_WRONLY | O_TRUNC | O_CLOEXEC);

	ck_assert_int_eq(write(fd, from, n), (ssize_t)n);
	close(fd);
}

static int verify(struct audit_report *report)
{
	json_auto_t *files = audit_files(path);

	keel_buffer_clear(&error);
	return audit_verify(files, public_key, report, &error);
}

START_TEST(goes_on_after_each_end)
{
	struct audit_report report;
	struct stat st;

	write_some(4);
	write_some(5);
	ck_assert_msg(verify(&report) == 0, "%s", keel_buffer_text(&error));
	ck_assert_uint_eq(report.records, 9);
	ck_assert_uint_ge(report.checkpoints, 3);
	ck_assert_uint_eq(report.unsigned_records, 0);
	ck_assert_int_eq(stat(key, &st), 0);
	ck_assert_uint_eq(st.st_mode & 0777, 0600);
}
END_TEST

START_TEST(a_lost_key_leaves_its_public_half)
{
	struct audit_report report;
	struct audit *audit;
	json_auto_t *files = NULL;
	char kept[96];

	write_some(1);
	ck_assert_int_eq(unlink(key), 0);
	ck_assert_int_eq(audit_open(path, key, 3, &audit, &error), 0);
	snprintf(kept, sizeof(kept), "%s.%lu", public_key, audit_records(audit));
	files = audit_files(path);
	ck_assert_msg(audit_verify(files, kept, &report, &error) == 0, "%s", keel_buffer_text(&error));
	ck_assert_uint_eq(report.checkpoints, 1);
	ck_assert_int_eq(verify(&report), -EBADMSG);
	audit_close(&audit);
	unlink(kept);
}
END_TEST

START_TEST(every_octet_counts)
{
	struct audit_report report;
	size_t n;

	write_some(4);
	n = read_text();
	for (size_t i = 0; i < n; i++) {
		text[i] ^= 1;
		write_text(text, n);
		ck_assert_msg(verify(&report) == -EBADMSG, "octet %zu was changed", i);
		text[i] ^= 1;
	}
	write_text(text, n);
	ck_assert_int_eq(verify(&report), 0);
}
END_TEST

START_TEST(no_line_can_go)
{
	struct audit_report report;
	char *second, *third;
	size_t n;

	write_some(4);
	n = read_text();
	second = strchr(text, '\n') + 1;
	third = strchr(second, '\n') + 1;
	write_text(second, n - (size_t)(second - text));
	ck_assert_int_eq(verify(&report), -EBADMSG);
	memmove(second, third, n - (size_t)(third - text) + 1);
	write_text(text, strlen(text));
	ck_assert_int_eq(verify(&report), -EBADMSG);
	ck_assert_ptr_nonnull(strstr(keel_buffer_text(&error), ":2: "));
}
END_TEST

START_TEST(a_cut_line_is_dropped)
{
	struct audit_report report;

	write_some(4);
	write_text(text, read_text() - 10);
	ck_assert_int_eq(verify(&report), -EBADMSG);
	write_some(1);
	ck_assert_msg(verify(&report) == 0, "%s", keel_buffer_text(&error));
	ck_assert_uint_eq(report.records, 5);
}
END_TEST

START_TEST(another_key_is_noticed)
{
	struct audit_report report;

	write_some(2);
	unlink(key);
	unlink(public_key);
	write_some(2);
	ck_assert_int_eq(verify(&report), -EBADMSG);
	ck_assert_ptr_nonnull(strstr(keel_buffer_text(&error), "the signature does not match the key"));
}
END_TEST

START_TEST(a_full_disk_leaves_no_half_line)
{
	struct audit_report report;
	struct rlimit before, full;
	struct audit *audit;
	int ret;

	write_some(1);
	ck_assert_int_eq(audit_open(path, key, 3, &audit, &error), 0);
	getrlimit(RLIMIT_FSIZE, &before);
	full = (struct rlimit){ read_text() + 10, before.rlim_max };
	signal(SIGXFSZ, SIG_IGN);
	setrlimit(RLIMIT_FSIZE, &full);
	ret = audit_write(audit, json_pack("{s:s}", "event", "test"));
	setrlimit(RLIMIT_FSIZE, &before);
	ck_assert_int_eq(ret, -EFBIG);
	audit_close(&audit);
	ck_assert_int_eq(verify(&report), 0);
}
END_TEST

START_TEST(a_long_tail_of_zeros_costs_no_record)
{
	struct audit *audit;
	struct stat st;

	write_some(1);
	ck_assert_int_eq(truncate(path, 100000), 0);
	ck_assert_int_eq(audit_open(path, key, 3, &audit, &error), -EBADMSG);
	ck_assert_int_eq(stat(path, &st), 0);
	ck_assert_int_eq(st.st_size, 100000);
}
END_TEST

START_TEST(one_writer_at_a_time)
{
	struct audit *first, *second;

	ck_assert_int_eq(audit_open(path, key, 3, &first, &error), 0);
	ck_assert_int_eq(audit_open(path, key, 3, &second, &error), -EBUSY);
	audit_close(&first);
}
END_TEST

static void write_to(struct audit *audit, int n)
{
	for (int i = 0; i < n; i++)
		ck_assert_int_eq(audit_write(audit, json_pack("{s:s}", "event", "test")), 0);
}

START_TEST(rotation_keeps_the_chain)
{
	struct audit_report report;
	struct audit *audit;

	ck_assert_int_eq(audit_open(path, key, 3, &audit, &error), 0);
	audit_set_rotation(audit, 2000, 3);
	write_to(audit, 12);
	ck_assert_msg(verify(&report) == 0, "%s", keel_buffer_text(&error));
	ck_assert_int_eq(access(archives[0], F_OK), 0);
	ck_assert_uint_eq(report.first, 1);
	write_to(audit, 100);
	ck_assert_msg(verify(&report) == 0, "%s", keel_buffer_text(&error));
	ck_assert_uint_gt(report.first, 1);
	ck_assert_uint_eq(report.first - 1 + report.records + report.checkpoints, audit_records(audit));
	ck_assert_uint_lt(read_text(), 2500);
	audit_close(&audit);
	ck_assert_int_eq(access(archives[3], F_OK), -1);
	ck_assert_int_eq(rename(archives[2], archives[1]), 0);
	ck_assert_int_eq(verify(&report), -EBADMSG);
	ck_assert_ptr_nonnull(strstr(keel_buffer_text(&error), "records are missing between"));
}
END_TEST

/* The public key has 113 bytes, and the private one 119. */
START_TEST(a_full_disk_leaves_no_half_key)
{
	struct rlimit limit, before;
	struct audit *audit;
	int ret;

	signal(SIGXFSZ, SIG_IGN);
	getrlimit(RLIMIT_FSIZE, &before);
	limit = (struct rlimit){ _i ? 115 : 10, before.rlim_max };
	setrlimit(RLIMIT_FSIZE, &limit);
	ret = audit_open(path, key, 3, &audit, &error);
	setrlimit(RLIMIT_FSIZE, &before);
	ck_assert_int_lt(ret, 0);
	ck_assert_int_eq(audit_open(path, key, 3, &audit, &error), 0);
	audit_close(&audit);
}
END_TEST

START_TEST(keep_may_be_lowered)
{
	struct audit_report report;
	struct audit *audit;

	ck_assert_int_eq(audit_open(path, key, 3, &audit, &error), 0);
	audit_set_rotation(audit, 2000, 4);
	write_to(audit, 60);
	ck_assert_int_eq(access(archives[3], F_OK), 0);
	audit_set_rotation(audit, 2000, 2);
	write_to(audit, 20);
	audit_close(&audit);
	ck_assert_msg(verify(&report) == 0, "%s", keel_buffer_text(&error));
	ck_assert_int_eq(access(archives[2], F_OK), -1);
}
END_TEST

START_TEST(an_empty_file_does_not_hide_its_archives)
{
	struct audit_report report;
	struct audit *audit;

	ck_assert_int_eq(audit_open(path, key, 3, &audit, &error), 0);
	write_to(audit, 2);
	audit_close(&audit);
	ck_assert_int_eq(rename(path, archives[0]), 0);
	ck_assert_int_eq(mknod(path, S_IFREG | 0600, 0), 0);
	ck_assert_msg(verify(&report) == 0, "%s", keel_buffer_text(&error));
	ck_assert_uint_eq(report.records, 2);
}
END_TEST

/* Renamed while open, renamed while closed, and copied and truncated. */
START_TEST(another_program_may_rotate)
{
	struct audit_report report;
	struct audit *audit;
	size_t size;

	ck_assert_int_eq(audit_open(path, key, 3, &audit, &error), 0);
	write_to(audit, 2);
	if (_i == 1)
		audit_close(&audit);
	size = read_text();
	if (_i == 2) {
		FILE *copy = fopen(archives[0], "we");

		ck_assert_uint_eq(fwrite(text, 1, size, copy), size);
		fclose(copy);
		ck_assert_int_eq(truncate(path, 0), 0);
	} else {
		ck_assert_int_eq(rename(path, archives[0]), 0);
	}
	if (_i == 0)
		ck_assert_int_eq(audit_follow(audit), 0);
	if (_i == 1)
		ck_assert_int_eq(audit_open(path, key, 3, &audit, &error), 0);
	write_to(audit, 2);
	audit_close(&audit);
	ck_assert_msg(verify(&report) == 0, "%s", keel_buffer_text(&error));
	ck_assert_uint_eq(report.first, 1);
	ck_assert_uint_eq(report.records, 5);
	read_text();
	ck_assert_ptr_nonnull(strstr(text, _i == 2 ? "truncated" : "rotated"));
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("audit");
	TCase *all = tcase_create("chain");
	SRunner *runner = srunner_create(suite);
	int failed;

	tcase_add_checked_fixture(all, setup, teardown);
	tcase_set_timeout(all, 120);
	tcase_add_test(all, goes_on_after_each_end);
	tcase_add_test(all, a_lost_key_leaves_its_public_half);
	tcase_add_test(all, every_octet_counts);
	tcase_add_test(all, no_line_can_go);
	tcase_add_test(all, a_cut_line_is_dropped);
	tcase_add_test(all, another_key_is_noticed);
	tcase_add_test(all, a_full_disk_leaves_no_half_line);
	tcase_add_test(all, a_long_tail_of_zeros_costs_no_record);
	tcase_add_test(all, one_writer_at_a_time);
	tcase_add_test(all, rotation_keeps_the_chain);
	tcase_add_loop_test(all, a_full_disk_leaves_no_half_key, 0, 2);
	tcase_add_test(all, keep_may_be_lowered);
	tcase_add_test(all, an_empty_file_does_not_hide_its_archives);
	tcase_add_loop_test(all, another_program_may_rotate, 0, 3);
	suite_add_tcase(suite, all);
	srunner_run_all(runner, CK_NORMAL);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed != 0;
}
