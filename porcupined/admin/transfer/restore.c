// SPDX-License-Identifier: GPL-2.0-or-later
/* Restoring a backup. A store's segments are copied as they are; those of a cluster's shards are merged. */
#include <errno.h>
#include <sys/file.h>

#include "porcupined/admin/transfer/backup_directory.h"
#include "tools/lib/keel/assert.h"
#include "tools/lib/keel/cleanup.h"

struct restore {
	struct backup_job *job;
	struct store_install *install;
	struct store_snapshot_progress progress;
	struct keel_buffer *error;
	char name[NAME_SIZE]; /* of the file that was opened last */
};

static int segment_open(const struct store_snapshot_segment *segment, void *arg)
{
	struct restore *restore = arg;

	backup_segment_name(segment, restore->name);
	return keel_files_open(restore->job->files, restore->name);
}

static int segment_damaged(const struct store_snapshot_segment *segment, int r, void *arg)
{
	struct restore *restore = arg;

	restore->job->damaged_segments++;
	if (restore->job->force)
		return 0;
	backup_fail(restore->job, "restore", restore->name, r, restore->error);
	keel_buffer_puts(restore->error, "; the store is unchanged (--force restores what is intact)");
	return r;
}

static int restore_copy(struct restore *restore, const struct store_snapshot *snapshot)
{
	int r = 0;

	restore->progress.total = snapshot->size;
	for (size_t i = 0; !r && i < snapshot->n; i++) {
		const struct store_snapshot_segment *segment = &snapshot->segments[i];
		KEEL_AUTO_CLOSE int fd = segment_open(segment, restore);

		r = fd < 0 ? fd : store_install_add(restore->install, segment, fd, &restore->progress);
		if (r == -EBADMSG || r == -ENOENT)
			r = segment_damaged(segment, r, restore);
	}
	return r;
}

static int restore_merge(struct restore *restore, const struct store_snapshot_set *set)
{
	const struct store_merge merge = { .set = set,
					   .queue_address = restore->job->queue_address,
					   .open = segment_open,
					   .damaged = segment_damaged,
					   .force = restore->job->force,
					   .arg = restore,
					   .progress = &restore->progress };

	for (size_t i = 0; i < set->n; i++)
		restore->progress.total += 2 * set->parts[i].size;
	return store_install_merge(restore->install, &merge);
}

static int backup_open(struct backup_job *job, int *lock, struct store_snapshot_set *set, struct keel_buffer *error)
{
	int r = backup_lock(job, LOCK_SH, lock);

	if (r)
		return backup_fail(job, "lock", "", r, error);
	r = backup_description_read(job, set);
	if (r == -ENOENT) {
		keel_buffer_printf(error, "%s is not a backup: it has no file " DESCRIPTION, job->files->path);
		return r;
	}
	if (r)
		return backup_fail(job, "read", DESCRIPTION, r, error);
	backup_describe(job, set);
	return 0;
}

int backup_restore(struct store *store, const char *store_path, struct backup_job *job, struct keel_buffer *error)
{
	KEEL_CLEANUP(store_snapshot_set_free) struct store_snapshot_set set = { 0 };
	struct restore restore = { .job = job, .progress = { job->progress, job->arg }, .error = error };
	struct store_snapshot identity;
	KEEL_AUTO_CLOSE int lock = -1;
	int r = backup_open(job, &lock, &set, error);

	if (r)
		return r;
	keel_assert(set.parts);
	identity = store_snapshot_set_is_plain(&set) ? set.parts[0] : store_merge_identity(&set, job->size);
	r = store_install_begin(store, store_path, &identity, error, &restore.install);
	if (r)
		return r;
	r = store_snapshot_set_is_plain(&set) ? restore_copy(&restore, &identity) : restore_merge(&restore, &set);
	if (r && !error->len)
		backup_fail(job, "restore", restore.name, r, error);
	if (!r && (r = store_install_commit(restore.install, true)))
		backup_fail(job, "commit the restore of", "", r, error);
	store_install_free(&restore.install);
	return r;
}

/* ---- reading accounts ---- */

static int reader_open(const struct store_snapshot_segment *segment, void *arg)
{
	const struct backup_reader *reader = arg;
	char name[NAME_SIZE];
	int fd;

	backup_segment_name(segment, name);
	fd = keel_files_open(reader->job->files, name);
	return fd >= 0 || fd == -ENOENT ? fd : backup_fail(reader->job, "open", name, fd, reader->error);
}

static int reader_damaged(const struct store_snapshot_segment *segment, int r, void *arg)
{
	const struct backup_reader *reader = arg;
	char name[NAME_SIZE];

	reader->job->damaged_segments++;
	if (reader->job->force)
		return 0;
	backup_segment_name(segment, name);
	backup_fail(reader->job, "read", name, r, reader->error);
	keel_buffer_puts(reader->error, "; --force restores what is intact");
	return -EIO;
}

int backup_reader_init(struct backup_reader *reader, struct backup_job *job, struct keel_buffer *error)
{
	const struct store_saved_source source = { &reader->set, reader_open, reader_damaged, reader };
	int r;

	*reader = (struct backup_reader){ .job = job, .error = error, .lock = -1 };
	r = backup_open(job, &reader->lock, &reader->set, error);
	reader->has_settings = !keel_files_stat(job->files, SETTINGS, &(struct keel_file_status){ 0 });
	return r ? r : store_saved_new(&source, &reader->saved);
}

void backup_reader_exit(struct backup_reader *reader)
{
	store_saved_free(&reader->saved);
	store_snapshot_set_free(&reader->set);
	keel_close_at(&reader->lock);
}
