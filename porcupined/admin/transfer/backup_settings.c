// SPDX-License-Identifier: GPL-2.0-or-later
/* The cluster's stored settings in a backup: a copy of the store's file, which cluster/member/ maintains. */
#include <errno.h>
#include <jansson.h>
#include <limits.h>
#include <stdio.h>
#include <sys/file.h>
#include <unistd.h>

#include "porcupined/admin/transfer/backup_directory.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/disk.h"

#define STORE_FILE "settings"
#define FILE_MAX (1u << 20)

static int copy_write(const struct backup_job *job, const struct keel_buffer *text)
{
	KEEL_AUTO_CLOSE int lock = -1;
	KEEL_AUTO_CLOSE int fd = -1;
	int err = backup_lock(job, LOCK_EX, &lock);

	if (err)
		return err;
	fd = backup_partial_create(job);
	if (fd < 0)
		return fd;
	err = keel_disk_write(fd, text->data, text->len);
	if (!err && fsync(fd))
		err = -errno;
	if (!err)
		err = keel_files_rename(job->files, PARTIAL, SETTINGS);
	if (err)
		keel_files_unlink(job->files, PARTIAL);
	return err ? err : keel_files_sync(job->files);
}

/* An earlier backup in the directory may come from a node that had stored values. */
static int copy_remove(const struct backup_job *job)
{
	KEEL_AUTO_CLOSE int fd = keel_files_open(job->files, SETTINGS);
	KEEL_AUTO_CLOSE int lock = -1;
	int err;

	if (fd == -ENOENT)
		return 0;
	err = backup_lock(job, LOCK_EX, &lock);
	if (!err)
		err = keel_files_unlink(job->files, SETTINGS);
	return err ? err : keel_files_sync(job->files);
}

static bool text_is_json(const struct keel_buffer *text)
{
	json_auto_t *parsed = json_loadb((const char *)text->data, text->len, 0, NULL);

	return parsed;
}

int backup_settings_write(const char *store_path, const struct backup_job *job, struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { .limit = FILE_MAX };
	char path[PATH_MAX];
	int err;

	snprintf(path, sizeof(path), "%s/" STORE_FILE, store_path);
	err = keel_disk_read(AT_FDCWD, path, &text);
	if (err == -ENOENT) {
		err = copy_remove(job);
		return err ? backup_fail(job, "remove", SETTINGS, err, error) : 0;
	}
	if (!err && !text_is_json(&text))
		err = -EBADMSG;
	if (err) {
		keel_buffer_printf(error, "the mail is saved, but not %s: %s", path,
				   err == -EBADMSG ? "it is damaged; repair or delete the file" : strerror(-err));
		return err;
	}
	err = copy_write(job, &text);
	return err ? backup_fail(job, "write", SETTINGS, err, error) : 0;
}

int backup_settings_restore(const char *store_path, const struct backup_job *job, struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { .limit = FILE_MAX };
	KEEL_AUTO_CLOSE int fd = keel_files_open(job->files, SETTINGS);
	char path[PATH_MAX];
	int err;

	if (fd == -ENOENT)
		return 0;
	snprintf(path, sizeof(path), "%s/" STORE_FILE, store_path);
	err = fd < 0 ? fd : keel_disk_read_fd(fd, &text);
	if (!err)
		err = keel_disk_replace(path, text.data, text.len, true);
	if (err)
		keel_buffer_printf(error,
				   "the mail is restored, but not the stored settings; cannot copy %s/" SETTINGS
				   " to %s: %s",
				   job->files->path, path, strerror(-err));
	return err;
}
