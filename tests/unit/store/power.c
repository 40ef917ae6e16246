// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/unit/store/power.h"

#include <check.h>
#include <fcntl.h>
#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "porcupined/store/log/document.h"
#include "tests/unit/store/disk.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/disk.h"

#define SECTOR 512u
#define SUFFIX 4 /* .seg or .tmp */

/* The copy of log/ID.seg is log/ID.synced, a name that the store ignores. */
static void copy_name(const char *segment, const char *suffix, char out[PATH_MAX])
{
	snprintf(out, PATH_MAX, "%.*s%s", (int)strlen(segment) - SUFFIX, segment, suffix);
}

/* Through stdio, whose calls disk.c does not count. */
static void file_write(const char *path, const void *data, size_t n)
{
	FILE *file = fopen(path, "we");

	if (!file || (n && fwrite(data, 1, n, file) != n) || fclose(file))
		abort();
}

static void segment_keep(const char *path)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer content = { 0 };
	char partial[PATH_MAX], copy[PATH_MAX];

	if (keel_disk_read(AT_FDCWD, path, &content))
		return;
	copy_name(path, ".partial", partial);
	copy_name(path, ".synced", copy);
	file_write(partial, content.data, content.len);
	if (rename(partial, copy))
		abort();
}

static void descriptor_synced(int fd)
{
	char link[32], path[PATH_MAX] = "";

	snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
	if (readlink(link, path, sizeof(path) - 1) > 0 && strstr(path, "/log/0"))
		segment_keep(path);
}

static void files_find(const struct fixture *f, const char *suffix, glob_t *found)
{
	char pattern[PATH_MAX];

	snprintf(pattern, sizeof(pattern), "%s/log/*%s", f->path, suffix);
	*found = (glob_t){ 0 };
	glob(pattern, 0, NULL, found);
}

void power_watch(const struct fixture *f)
{
	glob_t found;

	files_find(f, ".seg", &found);
	for (size_t i = 0; i < found.gl_pathc; i++)
		segment_keep(found.gl_pathv[i]);
	globfree(&found);
	disk_on_sync(descriptor_synced);
}

static void content_extend(struct keel_buffer *content, size_t size)
{
	while (content->len < size)
		keel_buffer_putc(content, 0);
}

static unsigned segment_cut(const char *path, unsigned percent, unsigned *seed)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer now = { 0 }, synced = { 0 };
	char copy[PATH_MAX];
	unsigned lost = 0;
	size_t size;

	copy_name(path, ".synced", copy);
	if (keel_disk_read(AT_FDCWD, copy, &synced)) {
		ck_assert_int_eq(unlink(path), 0); /* its creation had not ended */
		return 0;
	}
	ck_assert_int_eq(keel_disk_read(AT_FDCWD, path, &now), 0);
	size = rand_r(seed) % 2 ? now.len : synced.len;
	keel_buffer_append(&now, synced.data + (now.len < size ? now.len : 0), now.len < size ? size - now.len : 0);
	content_extend(&synced, size);
	for (size_t at = 0; at < size; at += SECTOR) {
		const size_t n = size - at < SECTOR ? size - at : SECTOR;

		if (memcmp(now.data + at, synced.data + at, n) != 0 && (unsigned)rand_r(seed) % 100 < percent) {
			memcpy(now.data + at, synced.data + at, n);
			lost++;
		}
	}
	file_write(path, now.data, size);
	return lost;
}

unsigned power_cut(const struct fixture *f, unsigned *seed)
{
	static const unsigned percents[] = { 2, 10, 50, 100 };
	const unsigned percent = percents[(size_t)rand_r(seed) % KEEL_COUNT(percents)];
	unsigned lost = 0;
	glob_t found;

	files_find(f, ".seg", &found);
	for (size_t i = 0; i < found.gl_pathc; i++)
		lost += segment_cut(found.gl_pathv[i], percent, seed);
	globfree(&found);
	files_find(f, ".synced", &found);
	for (size_t i = 0; i < found.gl_pathc; i++)
		ck_assert_int_eq(unlink(found.gl_pathv[i]), 0);
	globfree(&found);
	return lost;
}
