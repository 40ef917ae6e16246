/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What reading costs, in octets: opening a store. OSNC_LONG=1: the store that is opened has 10 GB
 * (on /tmp), and the figures are printed.
 */
#include <check.h>
#include <fcntl.h>
#include <ftw.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "porcupined/store/state.h"
#include "tests/unit/store/image.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

#define ACCOUNTS 24u
#define MEAN 4700u /* octets of a message, the report's mean */
#define WINDOW 400u

static struct fixture f;

/* ---- filling: many transactions under way at once ---------------------------------------------------------- */

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t change = PTHREAD_COND_INITIALIZER;
static unsigned under_way, failures;

static void done(void *arg, int error)
{
	(void)arg;
	pthread_mutex_lock(&lock);
	under_way--;
	failures += error != 0;
	pthread_cond_signal(&change);
	pthread_mutex_unlock(&lock);
}

static void wait_below(unsigned n)
{
	pthread_mutex_lock(&lock);
	while (under_way >= n)
		pthread_cond_wait(&change, &lock);
	under_way += n > 1;
	pthread_mutex_unlock(&lock);
}

static void account_of(unsigned i, struct store_account *a)
{
	char address[64];

	snprintf(address, sizeof(address), "u%.*s@example.org", (int)i + 1, "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxx");
	ck_assert_int_eq(store_account_find(f.store, address, a), 0);
}

/* Messages of octets in all; every 5th has two recipients in different buckets. */
static void fill(uint64_t octets)
{
	struct store_account a[ACCOUNTS];
	static char text[3 * MEAN];
	char address[64];
	unsigned seed = 3;

	for (unsigned i = 0; i < ACCOUNTS; i++) {
		snprintf(address, sizeof(address), "u%.*s@example.org", (int)i + 1, "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxx");
		a[i] = fixture_account(&f, address);
	}
	for (size_t i = 0; i < sizeof(text); i++)
		text[i] = (char)('a' + (i * i >> 5) % 26);
	for (uint64_t sum = 0; sum < octets;) {
		struct store_delivery d[2] = { 0 };
		struct store_body *body;
		struct store_txn *txn;
		size_t n;

		seed = seed * 1103515245u + 12345u;
		n = 100 + (seed >> 8) % (2 * MEAN - 200);
		for (unsigned k = 0; k < 2; k++) {
			const struct store_account *to = &a[((seed >> 12) + k * 5) % ACCOUNTS];

			d[k] = (struct store_delivery){ .account = to->id,
							.bucket = to->bucket,
							.size = n,
							.return_path = "a@b.c",
							.delivered_to = to->address };
		}
		ck_assert_int_eq(store_body_new(f.store, &body), 0);
		ck_assert_int_eq(store_body_append(body, text + seed % MEAN, n), 0);
		ck_assert_int_eq(store_txn_new(f.store, &txn), 0);
		ck_assert_int_eq(store_txn_deliver(txn, &body, d, seed % 5 ? 1 : 2), 0);
		wait_below(WINDOW);
		store_commit(f.store, &txn, done, NULL);
		sum += n;
	}
	wait_below(1);
	ck_assert_uint_eq(failures, 0);
	ck_assert_int_eq(store_barrier(f.store), 0);
}

/* ---- opening ----------------------------------------------------------------------------------------------- */

struct bounds {
	uint64_t ends;    /* header pages, trailers and lists of replaced segments */
	uint64_t footers; /* what a rebuild reads: state three times, bodies and entries once */
	uint64_t octets;  /* of the log */
};

/* By pread of trailers only: the store may be large. */
static struct bounds bounds_of(struct store *store)
{
	struct bounds b = { 0 };
	struct segment_table *t = &store->segments;

	for (size_t i = 0; i < t->n; i++) {
		const struct footer_part *p = t->rows[i]->trailer.part;

		b.ends += SEGMENT_HEADER + FOOTER_TRAILER + (t->rows[i]->sealed ? p[FOOTER_REPLACED].length : 0);
		b.octets += t->rows[i]->size;
		if (t->rows[i]->sealed)
			b.footers += 3 * p[FOOTER_STATE].length + p[FOOTER_BODIES].length + p[FOOTER_ENTRIES].length;
	}
	return b;
}

static uint64_t open_octets(void)
{
	struct store_status status;

	fixture_open(&f);
	ck_assert_int_eq(store_get_status(f.store, &status), 0);
	return status.open_octets_read;
}

/* As after a while: nothing of the file is in the page cache. */
static int forget(const char *path, const struct stat *st, int flag, struct FTW *ftw)
{
	int fd = flag == FTW_F ? open(path, O_RDONLY | O_CLOEXEC) : -1;

	(void)st;
	(void)ftw;
	if (fd < 0)
		return 0;
	ck_assert_int_eq(fsync(fd), 0);
	ck_assert_int_eq(posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED), 0);
	return close(fd);
}

/* After a clean stop only the ends of segments are read; after the process was killed also the segment it was writing; after a reboot
 * without a stop the footers, and no body in either case. */
START_TEST(opening)
{
	bool longer = getenv("OSNC_LONG") != NULL;
	uint64_t octets = longer ? 10ull << 30 : 64u << 20, clean, killed, reboot;
	struct bounds b;
	int status;
	pid_t pid;

	fixture_make(&f);
	rmdir(f.path); /* a real disk: only there does readahead matter */
	strcpy(f.path, "/tmp/osnc-store-XXXXXX");
	ck_assert_ptr_nonnull(mkdtemp(f.path));
	if (longer)
		f.config.segment_size = 64u << 20;
	fixture_open(&f);
	fill(octets);
	fixture_close(&f);

	clean = open_octets();
	b = bounds_of(f.store);
	ck_assert_uint_gt(f.store->segments.n, 60);
	ck_assert_uint_le(clean, b.ends);
	fixture_close(&f);

	pid = fork();
	if (!pid) {
		struct store_account a;

		fixture_open(&f);
		account_of(0, &a);
		for (int i = 0; i < 20; i++)
			ck_assert_int_eq(fixture_deliver(&f, &a, 1, "the active segment has this\r\n", 29), 0);
		_exit(0);
	}
	waitpid(pid, &status, 0);
	ck_assert(WIFEXITED(status) && !WEXITSTATUS(status));
	ck_assert_int_eq(nftw(f.path, forget, 16, FTW_PHYS), 0);
	killed = open_octets();
	b = bounds_of(f.store);
	ck_assert_uint_le(
		killed, b.ends + (1u << 20)); /* one segment, no matter how large its file is: what was written to it */
	fixture_close(&f);

	image_lose_index(&f);
	reboot = open_octets();
	b = bounds_of(f.store);
	ck_assert_uint_le(reboot, b.ends + b.footers);
	ck_assert_uint_le(reboot * 10, b.octets); /* and that is little of it all */
	printf("store of %" PRIu64 " octets in %zu segments: opening read %" PRIu64 " after a clean stop, %" PRIu64
	       " after kill -9, %" PRIu64 " (%.1f %%) after a reboot\n",
	       b.octets, f.store->segments.n, clean, killed, reboot, 100.0 * (double)reboot / (double)b.octets);
	fixture_remove(&f);
}
END_TEST

int main(void)
{
	Suite *s = suite_create("store bytes");
	TCase *t = tcase_create("bytes");
	SRunner *r;
	int failed;

	keel_log_set_level(KEEL_LOG_ERROR);
	tcase_set_timeout(t, getenv("OSNC_LONG") ? 3600 : 120);
	tcase_add_test(t, opening);
	suite_add_tcase(s, t);
	r = srunner_create(s);
	srunner_run_all(r, CK_ENV);
	failed = srunner_ntests_failed(r);
	srunner_free(r);
	return failed != 0;
}
