// SPDX-License-Identifier: GPL-2.0-or-later
/* The cache: what has a name is whole, and there is never more than may be. */
#include "jvm-broker/broker/cache.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tests/unit/keel/suite.h"

static char folder[32], command[64];
static struct cache *cache;
static struct keel_buffer error;

/* What is done to the disk, in its order: a file or folder flushed, a file renamed */
static struct keel_buffer steps;

int __real_fsync(int fd);
int __real_renameat(int from, const char *old, int to, const char *new);
int __wrap_fsync(int fd);
int __wrap_renameat(int from, const char *old, int to, const char *new);

int __wrap_fsync(int fd)
{
	struct stat st;

	keel_buffer_puts(&steps, !fstat(fd, &st) && S_ISDIR(st.st_mode) ? "folder " : "file ");
	return __real_fsync(fd);
}

int __wrap_renameat(int from, const char *old, int to, const char *new)
{
	keel_buffer_puts(&steps, "rename ");
	return __real_renameat(from, old, to, new);
}

static void open_it(uint64_t most)
{
	ck_assert_int_eq(cache_open(folder, most, &cache, &error), 0);
}

static void setup(void)
{
	strcpy(folder, "/tmp/cache.XXXXXX");
	ck_assert_ptr_nonnull(mkdtemp(folder));
	keel_buffer_init(&error, 0);
	open_it(1 << 20);
}

static void teardown(void)
{
	cache_free(&cache);
	snprintf(command, sizeof(command), "rm -r %s", folder);
	ck_assert_int_eq(system(command), 0);
	keel_buffer_free(&error);
}

static void keep(uint8_t which, const void *octets, size_t len)
{
	const uint8_t key[DIGEST_SHA256_LEN] = { which };
	struct cached object;

	ck_assert_int_eq(cache_keep(cache, key, octets, len, "{\"a\":1}", &object), 0);
	cached_close(&object);
}

static int look(uint8_t which, struct cached *object)
{
	const uint8_t key[DIGEST_SHA256_LEN] = { which };

	return cache_find(cache, key, object);
}

START_TEST(keeps_octets_and_report)
{
	struct cached object;
	struct keel_buffer report;
	char octets[8] = "", sha1[2 * DIGEST_MOST + 1];

	ck_assert_int_eq(look(1, &object), -ENOENT);
	keep(1, "abc", 3);
	/* also for the next process */
	cache_free(&cache);
	open_it(1 << 20);
	ck_assert_int_eq(look(1, &object), 0);
	ck_assert_uint_eq(object.size, 3);
	ck_assert_int_eq(pread(object.fd, octets, object.size, 0), 3);
	ck_assert_str_eq(octets, "abc");
	digest_text_of(&object.digests, DIGEST_SHA1, sha1); /* FIPS 180-4, its example */
	ck_assert_str_eq(sha1, "a9993e364706816aba3e25717850c26c9cd0d89d");
	keel_buffer_init(&report, 0);
	ck_assert_int_eq(cached_report(&object, &report), 0);
	ck_assert_str_eq(keel_buffer_text(&report), "{\"a\":1}");
	keel_buffer_free(&report);
	cached_close(&object);
	ck_assert_uint_eq(cache_flush(cache), 1);
	ck_assert_int_eq(look(1, &object), -ENOENT);
}
END_TEST

/* After a power cut a name leads to all of an object, and an object that was served has its name. */
START_TEST(flushes_before_it_names)
{
	keel_buffer_init(&steps, 0);
	keep(1, "abc", 3);
	ck_assert_str_eq(keel_buffer_text(&steps), "file rename folder folder ");
	keel_buffer_free(&steps);
}
END_TEST

START_TEST(what_was_used_last_stays)
{
	static char large[300000];
	uint64_t n, octets;
	struct cached object;

	for (uint8_t i = 0; i < 3; i++) {
		char path[128];
		const struct timespec then[2] = { { 1000 + i, 0 }, { 1000 + i, 0 } };

		keep(i, large, sizeof(large));
		snprintf(path, sizeof(path), "%s/objects/%02x/%062x", folder, i, 0);
		ck_assert_int_eq(utimensat(AT_FDCWD, path, then, 0), 0);
	}
	ck_assert_int_eq(look(0, &object), 0); /* marks it */
	keep(3, large, sizeof(large));
	cache_count(cache, &n, &octets);
	ck_assert_uint_le(octets, 1 << 20);
	ck_assert_uint_eq(n, 3);
	ck_assert_int_eq(look(1, &object), -ENOENT);
	ck_assert_int_eq(look(2, &object), 0);
	cached_close(&object);
	ck_assert_int_eq(look(0, &object), 0);
	cached_close(&object);
}
END_TEST

/* A disk that lied about what it had written: some of it */
START_TEST(a_part_is_no_object)
{
	char path[128];
	struct cached object;
	struct stat st;

	keep(7, "abcdefgh", 8);
	snprintf(path, sizeof(path), "%s/objects/07/%062x", folder, 0);
	ck_assert_int_eq(stat(path, &st), 0);
	for (off_t len = 0; len < st.st_size; len += 13) {
		keep(7, "abcdefgh", 8);
		ck_assert_int_eq(truncate(path, len), 0);
		ck_assert_int_eq(look(7, &object), -ENOENT);
		ck_assert_int_ne(access(path, F_OK), 0);
	}
}
END_TEST

START_TEST(recalls_a_name_without_a_date)
{
	struct cache_name name = { .validator = "Eabc", .asked = 5, .modified = 7 }, got;

	ck_assert_int_eq(cache_remember(cache, "a/b.jar", &name), 0);
	snprintf(command, sizeof(command), "truncate -s 304 %s/names/*/*", folder); /* the size in 0.5.0 */
	ck_assert_int_eq(system(command), 0);
	name.modified = 0;
	ck_assert_int_eq(cache_recall(cache, "a/b.jar", &got), 0);
	ck_assert_mem_eq(&got, &name, sizeof(got));
}
END_TEST

START_TEST(remembers_names)
{
	struct cache_name name = { .validator = "Eabc", .input = { 9 }, .asked = 5 }, got;
	int fd;

	ck_assert_int_eq(cache_recall(cache, "a/b.jar", &got), -ENOENT);
	ck_assert_int_eq(cache_remember(cache, "a/b.jar", &name), 0);
	ck_assert_int_eq(cache_recall(cache, "a/b.jar", &got), 0);
	ck_assert_mem_eq(&got, &name, sizeof(got));
	ck_assert_int_eq(cache_recall(cache, "a/c.jar", &got), -ENOENT);
	ck_assert_int_eq(cache_spool(cache, &fd), 0);
	ck_assert_int_eq(write(fd, "x", 1), 1);
	close(fd);
	snprintf(command, sizeof(command), "test -z \"$(ls %s/new)\"", folder);
	ck_assert_int_eq(system(command), 0);
}
END_TEST

START_TEST(says_where_it_cannot_be)
{
	struct cache *none;

	ck_assert_int_eq(cache_open("/proc/no/cache", 1 << 20, &none, &error), -ENOENT);
	ck_assert_ptr_nonnull(strstr(keel_buffer_text(&error), "/proc/no/cache"));
}
END_TEST

int main(void)
{
	TCase *tc = tcase_create("all");

	tcase_add_checked_fixture(tc, setup, teardown);
	tcase_add_test(tc, keeps_octets_and_report);
	tcase_add_test(tc, flushes_before_it_names);
	tcase_add_test(tc, what_was_used_last_stays);
	tcase_add_test(tc, a_part_is_no_object);
	tcase_add_test(tc, remembers_names);
	tcase_add_test(tc, recalls_a_name_without_a_date);
	tcase_add_test(tc, says_where_it_cannot_be);
	return suite_run("cache", tc);
}
