// SPDX-License-Identifier: GPL-2.0-or-later
/* Copies that continue after an interruption: each byte travels once, and no stale or damaged file is taken. */
#include <check.h>
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "porcupined/store/backup/snapshot.h"
#include "porcupined/store/replica/command.h"
#include "tests/unit/store/fixture.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

#define MESSAGE 200000
#define CHUNK (1u << 20)

struct end {
	int fd;
	size_t budget; /* of bytes that it still reads */
	struct store_stream stream;
};

static struct fixture source, copy;
static struct store_account account;
static struct keel_buffer error;
static char received[PATH_MAX];
static uint64_t size, moved;

static int end_write(void *arg, void *data, size_t n)
{
	return send(((struct end *)arg)->fd, data, n, MSG_NOSIGNAL) == (ssize_t)n ? 0 : -EPIPE;
}

static int end_read(void *arg, void *data, size_t n)
{
	struct end *end = arg;

	if (n > end->budget)
		return -ECONNRESET;
	end->budget -= n;
	return recv(end->fd, data, n, MSG_WAITALL) == (ssize_t)n ? 0 : -ECONNRESET;
}

static void *sender_main(void *arg)
{
	KEEL_CLEANUP(store_snapshot_free) struct store_snapshot snapshot = { 0 };
	struct end *end = arg;

	if (!store_snapshot_take(source.store, &snapshot)) {
		size = snapshot.size;
		store_snapshot_send(&snapshot, &end->stream);
	}
	close(end->fd);
	return NULL;
}

/* The connection breaks before the receiver has read more than that many bytes. */
static int transfer(size_t budget)
{
	struct end ends[2];
	pthread_t thread;
	int fds[2], result;

	ck_assert_int_eq(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, fds), 0);
	for (int i = 0; i < 2; i++)
		ends[i] = (struct end){ fds[i], i ? budget : SIZE_MAX, { end_write, end_read, &ends[i], true } };
	ck_assert_int_eq(pthread_create(&thread, NULL, sender_main, &ends[0]), 0);
	result = store_snapshot_receive(received, &ends[1].stream, &error);
	close(fds[1]);
	ck_assert_int_eq(pthread_join(thread, NULL), 0);
	moved += ends[1].stream.moved;
	return result;
}

static void mail_add(unsigned count)
{
	static char text[MESSAGE];
	static unsigned seed;

	for (unsigned i = 0; i < count; i++) {
		for (size_t k = 0; k < MESSAGE; k++)
			text[k] = (char)rand_r(&seed);
		ck_assert_int_eq(fixture_deliver(&source, &account, 1, text, MESSAGE), 0);
	}
}

static void setup(void)
{
	fixture_make(&source);
	fixture_make(&copy);
	source.config.segment_size = 3 * CHUNK;
	fixture_open(&source);
	account = fixture_account(&source, "a@example.org");
	mail_add(40);
	snprintf(received, sizeof(received), "%s/received", source.path);
	moved = 0;
}

static void teardown(void)
{
	fixture_remove(&source);
	fixture_remove(&copy);
	keel_buffer_free(&error);
}

static void assert_copied(void)
{
	uint8_t want[STORE_DIGEST_SIZE], got[STORE_DIGEST_SIZE];
	struct store_scrub found;

	ck_assert_int_eq(store_snapshot_adopt(copy.path, received, &error), 0);
	fixture_open(&copy);
	ck_assert(!store_digest(source.store, want) && !store_digest(copy.store, got));
	ck_assert_mem_eq(want, got, sizeof(got));
	keel_buffer_clear(&error);
	ck_assert_int_eq(store_scrub(copy.store, NULL, NULL, &error, &found), 0);
	ck_assert_str_eq(keel_buffer_text(&error), "");
}

START_TEST(each_byte_travels_once)
{
	unsigned interruptions = 0;

	while (transfer(CHUNK + CHUNK / 2)) {
		ck_assert_int_ne(store_snapshot_adopt(copy.path, received, &error), 0);
		ck_assert_uint_eq(store_snapshot_received(received), moved);
		ck_assert_uint_lt(++interruptions, 30);
		mail_add(1);
		if (interruptions == 3) {
			fixture_close(&source);
			fixture_open(&source);
		}
	}
	ck_assert_uint_ge(interruptions, 5);
	ck_assert_uint_eq(moved, size);
	mail_add(20); /* a further round, after a complete one */
	ck_assert_int_eq(transfer(SIZE_MAX), 0);
	ck_assert_uint_eq(moved, size);
	assert_copied();
}
END_TEST

/* As after a power cut. */
START_TEST(a_damaged_part_is_copied_again)
{
	char pattern[PATH_MAX + 16];
	glob_t parts;
	int fd;

	ck_assert_int_eq(transfer(CHUNK + CHUNK / 2), -ECONNRESET);
	snprintf(pattern, sizeof(pattern), "%s/log/*.part", received);
	ck_assert(!glob(pattern, 0, NULL, &parts) && parts.gl_pathc == 1);
	fd = open(parts.gl_pathv[0], O_WRONLY | O_CLOEXEC);
	ck_assert(pwrite(fd, "damage", 6, CHUNK / 2) == 6 && !close(fd));
	globfree(&parts);
	ck_assert_int_eq(transfer(SIZE_MAX), -EBADMSG);
	ck_assert_int_eq(transfer(SIZE_MAX), 0);
	assert_copied();
}
END_TEST

/* Compaction replaces the segments; another store has others under the same names. */
START_TEST(files_of_another_snapshot_are_dropped)
{
	uint64_t freed;

	ck_assert_int_eq(transfer(SIZE_MAX), 0);
	if (_i) {
		ck_assert_int_eq(store_compact(source.store, 0, NULL, NULL, &freed), 0);
	} else {
		fixture_close(&source);
		ck_assert_int_eq(store_erase(source.path), 0);
		fixture_open(&source);
		account = fixture_account(&source, "a@example.org");
		mail_add(40);
	}
	ck_assert_int_eq(transfer(SIZE_MAX), 0);
	ck_assert_uint_eq(store_snapshot_received(received), size);
	assert_copied();
}
END_TEST

int main(void)
{
	Suite *s = suite_create("store resume");
	TCase *t = tcase_create("resume");
	SRunner *r;
	int failed;

	if (!getenv("OSNC_VERBOSE"))
		keel_log_to_fd(open("/dev/null", O_WRONLY | O_CLOEXEC));
	tcase_add_checked_fixture(t, setup, teardown);
	tcase_set_timeout(t, 300);
	tcase_add_test(t, each_byte_travels_once);
	tcase_add_test(t, a_damaged_part_is_copied_again);
	tcase_add_loop_test(t, files_of_another_snapshot_are_dropped, 0, 2);
	suite_add_tcase(s, t);
	r = srunner_create(s);
	srunner_run_all(r, CK_ENV);
	failed = srunner_ntests_failed(r);
	srunner_free(r);
	return failed != 0;
}
