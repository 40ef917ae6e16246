// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/node/tally_file.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "porcupined/node/tally.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/clock.h"
#include "tools/lib/keel/cursor.h"
#include "tools/lib/keel/disk.h"
#include "tools/lib/keel/log.h"

#define FILE_VERSION 1
#define FILE_SIZE_MAX (16 << 20)
#define HEADER_SIZE 8
#define RECORD_SIZE 16

static const struct saved_kind {
	enum tally_kind kind;
	const char *name, *read_error, *save_error;
} saved_kinds[] = {
	{ .kind = TALLY_KNOWN_CLIENT,
	  .name = "known-clients",
	  .read_error = "cannot read the known clients",
	  .save_error = "cannot save the known clients" },
	{ .kind = TALLY_CORRESPONDENT,
	  .name = "correspondents",
	  .read_error = "cannot read the correspondents",
	  .save_error = "cannot save the correspondents" },
};

static int records_apply(struct tally *tally, enum tally_kind kind, const struct keel_buffer *file)
{
	const uint64_t now = (uint64_t)time(NULL);
	struct keel_cursor in;

	if (file->len % RECORD_SIZE != HEADER_SIZE)
		return -EBADMSG;
	keel_cursor_init(&in, file->data, file->len);
	if (keel_cursor_le64(&in) != FILE_VERSION)
		return -EBADMSG;
	while (keel_cursor_left(&in)) {
		const uint64_t key = keel_cursor_le64(&in);
		const uint64_t expiry = keel_cursor_le64(&in);

		if (expiry > now && expiry - now <= TALLY_LEVEL_MAX / TALLY_SECOND)
			tally_raise(tally, kind, key, (expiry - now) * TALLY_SECOND,
				    keel_clock_ms(CLOCK_MONOTONIC_COARSE));
	}
	return 0;
}

static void file_load(struct tally *tally, const struct saved_kind *saved, const char *store_path)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer file;
	char path[PATH_MAX];
	int ret;

	keel_buffer_init(&file, FILE_SIZE_MAX);
	snprintf(path, sizeof(path), "%s/%s", store_path, saved->name);
	ret = keel_disk_read(AT_FDCWD, path, &file);
	if (!ret)
		ret = records_apply(tally, saved->kind, &file);
	if (ret && ret != -ENOENT)
		keel_log(KEEL_LOG_WARNING, saved->read_error, "path", path, "error", strerror(-ret), NULL);
}

static void record_append(void *file, uint64_t key, uint64_t level)
{
	/* A record is appended whole or not at all. */
	if (keel_buffer_reserve(file, RECORD_SIZE))
		return;
	keel_buffer_le64(file, key);
	keel_buffer_le64(file, (uint64_t)time(NULL) + level / TALLY_SECOND);
}

static void file_save(struct tally *tally, const struct saved_kind *saved, const char *store_path)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer file;
	char path[PATH_MAX];
	int ret;

	keel_buffer_init(&file, FILE_SIZE_MAX);
	keel_buffer_le64(&file, FILE_VERSION);
	tally_visit(tally, saved->kind, record_append, &file, keel_clock_ms(CLOCK_MONOTONIC_COARSE));
	/* A kind that is not in use leaves no file in the store. */
	if (file.len <= HEADER_SIZE)
		return;
	snprintf(path, sizeof(path), "%s/%s", store_path, saved->name);
	ret = keel_disk_replace(path, file.data, file.len, true);
	if (ret)
		keel_log(KEEL_LOG_WARNING, saved->save_error, "path", path, "error", strerror(-ret), NULL);
}

void tally_files_load(struct tally *tally, const char *store_path)
{
	for (size_t i = 0; i < KEEL_COUNT(saved_kinds); i++)
		file_load(tally, &saved_kinds[i], store_path);
}

void tally_files_save(struct tally *tally, const char *store_path)
{
	for (size_t i = 0; i < KEEL_COUNT(saved_kinds); i++)
		file_save(tally, &saved_kinds[i], store_path);
}
