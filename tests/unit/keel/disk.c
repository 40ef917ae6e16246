// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/lib/keel/disk.h"

#include <errno.h>
#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tests/unit/keel/suite.h"
#include "tools/lib/keel/cleanup.h"

/* The system calls are wrapped. Their order is recorded: w write, f and d fsync of a file and a directory, r rename. */
static char calls[64];
static char failing;               /* this call fails with EIO */
static bool halting;               /* every other transfer is interrupted, and the others move one byte */
static bool stalled;               /* write() returns 0 */
static const char *protected_path; /* remove() refuses it */

static bool call_fails(char call)
{
	if (strlen(calls) < sizeof(calls) - 1)
		calls[strlen(calls)] = call;
	errno = EIO;
	return call == failing;
}

static bool transfer_interrupted(size_t *len)
{
	static unsigned count;

	if (!halting)
		return false;
	*len = 1;
	errno = EINTR;
	return count++ % 2 == 0;
}

#define WRAP(result, name, ...)            \
	result __real_##name(__VA_ARGS__); \
	result __wrap_##name(__VA_ARGS__); \
	result __wrap_##name(__VA_ARGS__)

WRAP(ssize_t, write, int fd, const void *data, size_t len)
{
	if (stalled)
		return 0;
	if (call_fails('w') || transfer_interrupted(&len))
		return -1;
	return __real_write(fd, data, len);
}

WRAP(ssize_t, pwrite, int fd, const void *data, size_t len, off_t offset)
{
	if (transfer_interrupted(&len))
		return -1;
	return __real_pwrite(fd, data, len, offset);
}

WRAP(ssize_t, read, int fd, void *data, size_t len)
{
	if (transfer_interrupted(&len))
		return -1;
	return __real_read(fd, data, len);
}

WRAP(int, fsync, int fd)
{
	struct stat status;

	if (fstat(fd, &status))
		return -1;
	return call_fails(S_ISDIR(status.st_mode) ? 'd' : 'f') ? -1 : 0;
}

WRAP(int, renameat, int from_dir, const char *from, int to_dir, const char *to)
{
	if (call_fails('r'))
		return -1;
	return __real_renameat(from_dir, from, to_dir, to);
}

WRAP(int, remove, const char *path)
{
	errno = EPERM;
	if (protected_path && !strcmp(path, protected_path))
		return -1;
	return __real_remove(path);
}

static char root[PATH_MAX];
static int dir;

static void setup(void)
{
	snprintf(root, sizeof(root), "%s/keel-disk-XXXXXX", getenv("TMPDIR") ?: "/tmp");
	ck_assert_ptr_nonnull(mkdtemp(root));
	ck_assert_int_eq(chdir(root), 0);
	dir = open(".", O_RDONLY | O_DIRECTORY);
	ck_assert_int_eq(keel_disk_replace("file", "old", 3, false), 0);
	ck_assert_str_eq(calls, "wr");
	memset(calls, 0, sizeof(calls));
}

static void teardown(void)
{
	ck_assert_int_eq(keel_disk_remove(root), 0);
}

static void content_check(const char *path, const char *want)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };

	ck_assert_int_eq(keel_disk_read(dir, path, &text), 0);
	ck_assert_str_eq(keel_buffer_text(&text), want);
}

static size_t paths_count(const char *pattern)
{
	glob_t found = { 0 };
	size_t n;

	glob(pattern, 0, NULL, &found);
	n = found.gl_pathc;
	globfree(&found);
	return n;
}

START_TEST(transfers_continue_after_signals_and_short_counts)
{
	KEEL_AUTO_CLOSE int fd = open("file", O_WRONLY);

	halting = true;
	ck_assert_int_eq(keel_disk_write(fd, "abcdef", 6), 0);
	ck_assert_int_eq(keel_disk_pwrite(fd, "XYZ", 3, 2), 0);
	content_check("file", "abXYZf");
}
END_TEST

START_TEST(write_reports_failures)
{
	KEEL_AUTO_CLOSE int fd = open("file", O_WRONLY);

	ck_assert_int_eq(keel_disk_write(dir, "x", 1), -EBADF);
	ck_assert_int_eq(keel_disk_pwrite(fd, "x", 1, -1), -EINVAL);
	stalled = true;
	ck_assert_int_eq(keel_disk_write(fd, "x", 1), -EIO);
}
END_TEST

START_TEST(read_appends_up_to_the_limit)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { .limit = 6 };

	ck_assert_int_eq(keel_disk_read(AT_FDCWD, "absent", &text), -ENOENT);
	ck_assert_int_eq(keel_disk_read(AT_FDCWD, ".", &text), -EISDIR);
	ck_assert_int_eq(keel_disk_read(AT_FDCWD, "file", &text), 0);
	ck_assert_int_eq(keel_disk_read(AT_FDCWD, "file", &text), 0);
	ck_assert_str_eq(keel_buffer_text(&text), "oldold");
	ck_assert_int_eq(keel_disk_read(AT_FDCWD, "/dev/zero", &text), -EMSGSIZE);
}
END_TEST

static const struct {
	char failing;
	const char *calls, *content;
} replacements[] = {
	{ 0, "wfrd", "new" }, { 'w', "w", "old" }, { 'f', "wf", "old" }, { 'r', "wfr", "old" }, { 'd', "wfrd", "new" },
};

START_TEST(replace_is_atomic_and_leaves_no_temporary_file)
{
	struct stat status;

	failing = replacements[_i].failing;
	ck_assert_int_eq(keel_disk_replace("file", "new", 3, true), failing ? -EIO : 0);
	ck_assert_str_eq(calls, replacements[_i].calls);
	content_check("file", replacements[_i].content);
	ck_assert_uint_eq(paths_count("*"), 1);
	ck_assert_int_eq(stat("file", &status), 0);
	ck_assert_uint_eq(status.st_mode & 0777, 0600);
}
END_TEST

START_TEST(replace_in_is_atomic_and_reuses_its_temporary_file)
{
	failing = replacements[_i].failing;
	ck_assert_int_eq(keel_disk_replace_in(dir, "file", "new", 3), failing ? -EIO : 0);
	ck_assert_str_eq(calls, replacements[_i].calls);
	content_check("file", replacements[_i].content);
	failing = 0;
	ck_assert_int_eq(keel_disk_replace_in(dir, "file", "x", 1), 0);
	content_check("file", "x");
	ck_assert_uint_eq(paths_count("*"), 1);
}
END_TEST

START_TEST(temporary_name_is_never_cut)
{
	char name[NAME_MAX + 1] = "";

	memset(name, 'n', NAME_MAX);
	ck_assert_int_eq(keel_disk_replace_in(dir, name, "x", 1), -ENAMETOOLONG);
}
END_TEST

START_TEST(only_directories_are_synced)
{
	ck_assert_int_eq(keel_disk_sync_directory(dir, ".."), 0);
	ck_assert_int_eq(keel_disk_sync_directory(dir, "file"), -ENOTDIR);
	ck_assert_str_eq(calls, "d");
}
END_TEST

START_TEST(remove_does_not_follow_links)
{
	char path[64] = "tree";

	for (int depth = 0; depth < 10; depth++) {
		ck_assert_int_eq(mkdir(path, 0700), 0);
		memcpy(path + strlen(path), "/d", 3);
	}
	ck_assert_int_eq(symlink(root, path), 0);
	ck_assert_int_eq(keel_disk_remove("tree"), 0);
	ck_assert_uint_eq(paths_count("*"), 1);
	ck_assert_int_eq(keel_disk_remove("tree"), 0);
	ck_assert_int_eq(keel_disk_remove("file"), 0);
	ck_assert_uint_eq(paths_count("*"), 0);
}
END_TEST

START_TEST(remove_continues_and_returns_the_first_error)
{
	static const char *const paths[] = { "tree/a", "tree/b" };

	ck_assert_int_eq(mkdir("tree", 0700), 0);
	for (int i = 0; i < 2; i++)
		ck_assert_int_eq(mkdir(paths[i], 0700), 0);
	protected_path = paths[_i];
	ck_assert_int_eq(keel_disk_remove("tree"), -EPERM);
	ck_assert_uint_eq(paths_count("tree/*"), 1);
	protected_path = NULL;
}
END_TEST

int main(void)
{
	TCase *tc = tcase_create("disk");

	tcase_add_checked_fixture(tc, setup, teardown);
	tcase_add_test(tc, transfers_continue_after_signals_and_short_counts);
	tcase_add_test(tc, write_reports_failures);
	tcase_add_test(tc, read_appends_up_to_the_limit);
	tcase_add_loop_test(tc, replace_is_atomic_and_leaves_no_temporary_file, 0, KEEL_COUNT(replacements));
	tcase_add_loop_test(tc, replace_in_is_atomic_and_reuses_its_temporary_file, 0, KEEL_COUNT(replacements));
	tcase_add_test(tc, temporary_name_is_never_cut);
	tcase_add_test(tc, only_directories_are_synced);
	tcase_add_test(tc, remove_does_not_follow_links);
	tcase_add_loop_test(tc, remove_continues_and_returns_the_first_error, 0, 2);
	return suite_run("keel_disk", tc);
}
