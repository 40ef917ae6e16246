// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/transfer/backup.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <unistd.h>

#include "porcupined/store/snapshot.h"
#include "tools/lib/keel/cleanup.h"

#define DESCRIPTION "BACKUP"
#define DESCRIPTION_SIZE_MAX (256u << 20)
#define SEGMENTS "segments"
#define LOCK "lock"
#define PARTIAL "partial.tmp" /* the file being written */
#define NAME_SIZE 80

const char *const backup_names[] = { DESCRIPTION, LOCK, PARTIAL, SEGMENTS, (SEGMENTS "/*"), NULL };

/* The name identifies the content, so a new backup never overwrites a file of the previous one with other bytes. */
static void segment_name(const struct store_snapshot_segment *segment, char name[NAME_SIZE])
{
	snprintf(name, NAME_SIZE, SEGMENTS "/%016" PRIx64 "-%016" PRIx64 "-%" PRIx64 ".seg", segment->id, segment->salt,
		 segment->size);
}

static int segment_compare(const void *a, const void *b)
{
	const struct store_snapshot_segment *x = a, *y = b;

	return x->id < y->id ? -1 : x->id > y->id;
}

static const struct store_snapshot_segment *segment_find(const struct store_snapshot *snapshot, uint64_t id)
{
	const struct store_snapshot_segment key = { .id = id };

	return snapshot->n ? bsearch(&key, snapshot->segments, snapshot->n, sizeof(key), segment_compare) : NULL;
}

static int backup_fail(const struct backup_job *job, const char *operation, const char *name, int r,
		       struct keel_buffer *error)
{
	if (r == -ECANCELED)
		keel_buffer_puts(error, "cancelled");
	else
		keel_buffer_printf(error, "cannot %s %s%s%s: %s", operation, job->files->path, *name ? "/" : "", name,
				   r == -EBADMSG           ? "the file is damaged"
				   : r == -EPROTONOSUPPORT ? "a newer release wrote it"
				   : r == -ELOOP ? "the path has an untrusted symbolic link; name its target instead"
				   : r == -EWOULDBLOCK ? "another backup or restore is using the directory"
						       : strerror(-r));
	return r;
}

/* Locks the directory for as long as *fd is open. A file system without flock(2) goes without. */
static int backup_lock(const struct backup_job *job, int operation, int *fd)
{
	*fd = operation == LOCK_EX ? keel_files_create(job->files, LOCK) : -EEXIST;
	if (*fd == -EEXIST)
		*fd = keel_files_open(job->files, LOCK);
	if (*fd < 0)
		return operation == LOCK_EX ? *fd : 0;
	return flock(*fd, operation | LOCK_NB) && errno == EWOULDBLOCK ? -EWOULDBLOCK : 0;
}

static int description_read(const struct backup_job *job, struct store_snapshot *snapshot)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { .limit = DESCRIPTION_SIZE_MAX };
	KEEL_AUTO_CLOSE int fd = keel_files_open(job->files, DESCRIPTION);
	char chunk[16384];
	ssize_t n;

	if (fd < 0)
		return fd;
	while ((n = read(fd, chunk, sizeof(chunk))) > 0)
		if (keel_buffer_append(&text, chunk, (size_t)n))
			return text.failed;
	return n < 0 ? -errno : store_snapshot_decode(&text, snapshot);
}

static int partial_create(const struct backup_job *job)
{
	keel_files_unlink(job->files, PARTIAL);
	return keel_files_create(job->files, PARTIAL);
}

static int description_write(const struct backup_job *job, const struct store_snapshot *snapshot)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	KEEL_AUTO_CLOSE int fd = partial_create(job);
	int r = fd < 0 ? fd : store_snapshot_encode(snapshot, &text);

	for (size_t at = 0; !r && at < text.len;) {
		const ssize_t n = write(fd, text.data + at, text.len - at);

		if (n <= 0)
			return n ? -errno : -EIO;
		at += (size_t)n;
	}
	/* The segments' names must be durable before the description that lists them. */
	if (!r)
		r = fsync(fd) ? -errno : keel_files_sync(job->files);
	if (!r)
		r = keel_files_rename(job->files, PARTIAL, DESCRIPTION);
	return r ? r : keel_files_sync(job->files);
}

/* Returns 1 if the previous backup has the segment, 0 if it must be copied, or -ECANCELED. */
static int segment_reuse(struct backup_job *job, const struct store_snapshot *previous,
			 struct store_snapshot_segment *segment, struct store_snapshot_progress *progress)
{
	const struct store_snapshot_segment *known = segment_find(previous, segment->id);
	struct keel_file_status status;
	char name[NAME_SIZE];
	int r;

	if (!known || known->salt != segment->salt || known->size != segment->size || known->end != segment->end)
		return 0;
	segment_name(segment, name);
	r = keel_files_stat(job->files, name, &status);
	if (!r && (status.type != KEEL_FILE_REGULAR || status.size != segment->size))
		r = -EBADMSG;
	if (!r && job->verify) {
		KEEL_AUTO_CLOSE int fd = keel_files_open(job->files, name);

		r = fd < 0 ? fd : store_snapshot_verify(known, fd, progress);
	}
	if (r == -ECANCELED)
		return r;
	job->damaged_segments += r != 0;
	segment->crc = known->crc;
	return !r;
}

/* The previous backup may hold the only intact copy of a damaged segment's records, so damage sets job->kept. */
static int segment_inspect(struct backup_job *job, const struct store_snapshot *snapshot,
			   const struct store_snapshot *previous, const struct store_snapshot_segment *segment,
			   struct keel_buffer *error)
{
	const int r = store_snapshot_check(snapshot, segment, job->findings);

	if (r == -EBADMSG) {
		job->damaged_source_segments++;
		job->kept = previous->n != 0;
		return 0;
	}
	if (r)
		keel_buffer_printf(error, "cannot check segment %016" PRIx64 ": %s", segment->id, strerror(-r));
	return r;
}

static int segment_copy(struct backup_job *job, const struct store_snapshot *snapshot,
			struct store_snapshot_segment *segment, struct store_snapshot_progress *progress,
			struct keel_buffer *error)
{
	KEEL_AUTO_CLOSE int fd = partial_create(job);
	char name[NAME_SIZE];
	int r = fd < 0 ? fd : store_snapshot_copy(snapshot, segment, fd, progress);

	segment_name(segment, name);
	if (!r)
		r = keel_files_rename(job->files, PARTIAL, name);
	if (r) {
		keel_files_unlink(job->files, PARTIAL);
		return backup_fail(job, "copy a segment to", name, r, error);
	}
	job->copied_segments++;
	job->copied_size += segment->size;
	return 0;
}

/* Removes the segment files that the snapshot does not use. Files with other names are not the backup's. */
static int segments_prune(const struct backup_job *job, const struct store_snapshot *snapshot)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer names = { 0 };
	int r = keel_files_list(job->files, SEGMENTS, &names);

	for (size_t at = 0; !r && at < names.len; at += strlen((const char *)names.data + at) + 1) {
		const char *file = (const char *)names.data + at;
		const struct store_snapshot_segment *used;
		struct store_snapshot_segment found = { 0 };
		char name[NAME_SIZE], *end;

		found.id = strtoull(file, &end, 16);
		if (*end == '-')
			found.salt = strtoull(end + 1, &end, 16);
		if (*end == '-')
			found.size = strtoull(end + 1, &end, 16);
		segment_name(&found, name);
		used = segment_find(snapshot, found.id);
		if (!strcmp(name + sizeof(SEGMENTS), file) &&
		    (!used || used->salt != found.salt || used->size != found.size))
			r = keel_files_unlink(job->files, name);
	}
	return r;
}

static int backup_prepare(const struct backup_job *job, int *lock, struct store_snapshot *previous,
			  struct keel_buffer *error)
{
	int r = keel_files_mkdir(job->files, "");

	if (r && r != -EEXIST)
		return backup_fail(job, "create", "", r, error);
	r = backup_lock(job, LOCK_EX, lock);
	if (r)
		return backup_fail(job, "lock", "", r, error);
	r = description_read(job, previous);
	if (r && r != -ENOENT) {
		backup_fail(job, "read", DESCRIPTION, r, error);
		keel_buffer_puts(error, "; choose another directory");
		return r;
	}
	r = keel_files_mkdir(job->files, SEGMENTS);
	return r && r != -EEXIST ? backup_fail(job, "create", SEGMENTS, r, error) : 0;
}

static void job_describe(struct backup_job *job, const struct store_snapshot *snapshot)
{
	job->time = snapshot->time;
	job->segments = snapshot->n;
	job->size = snapshot->size;
}

int backup_write(struct store *store, struct backup_job *job, struct keel_buffer *error)
{
	KEEL_CLEANUP(store_snapshot_free) struct store_snapshot snapshot = { 0 }, previous = { 0 };
	struct store_snapshot_progress progress = { .report = job->progress, .arg = job->arg };
	KEEL_AUTO_CLOSE int lock = -1;
	/* The lock comes first, so that an older snapshot never replaces a newer one. */
	int r = backup_prepare(job, &lock, &previous, error);

	if (!r)
		r = store_snapshot_take(store, &snapshot);
	if (r)
		return r;
	if (previous.time && memcmp(&previous.uuid, &snapshot.uuid, sizeof(snapshot.uuid)) != 0) {
		keel_buffer_printf(error, "%s holds the backup of another store; choose another directory",
				   job->files->path);
		return -EEXIST;
	}
	progress.total = snapshot.size;
	for (size_t i = 0; i < snapshot.n; i++) {
		const uint64_t done = progress.done;

		r = segment_reuse(job, &previous, &snapshot.segments[i], &progress);
		if (r < 0)
			return backup_fail(job, "verify", "", r, error);
		progress.done = done;
		if (r) {
			progress.done += snapshot.segments[i].size;
			continue;
		}
		r = segment_inspect(job, &snapshot, &previous, &snapshot.segments[i], error);
		if (job->kept) {
			job_describe(job, &previous);
			return 0;
		}
		if (!r)
			r = segment_copy(job, &snapshot, &snapshot.segments[i], &progress, error);
		if (r)
			return r;
	}
	r = description_write(job, &snapshot);
	if (r)
		return backup_fail(job, "write", DESCRIPTION, r, error);
	job_describe(job, &snapshot);
	r = segments_prune(job, &snapshot);
	return r ? backup_fail(job, "remove obsolete files from", SEGMENTS, r, error) : 0;
}

static int segment_restore(struct backup_job *job, struct store_install *install,
			   const struct store_snapshot_segment *segment, struct store_snapshot_progress *progress,
			   struct keel_buffer *error)
{
	KEEL_AUTO_CLOSE int fd = -1;
	char name[NAME_SIZE];
	int r;

	segment_name(segment, name);
	fd = keel_files_open(job->files, name);
	r = fd < 0 ? fd : store_install_add(install, segment, fd, progress);
	if (r != -EBADMSG && r != -ENOENT)
		return r ? backup_fail(job, "restore", name, r, error) : 0;
	job->damaged_segments++;
	if (job->force)
		return 0;
	backup_fail(job, "restore", name, r, error);
	keel_buffer_puts(error, "; the store is unchanged (--force restores what is intact)");
	return r;
}

int backup_restore(struct store *store, const char *store_path, struct backup_job *job, struct keel_buffer *error)
{
	KEEL_CLEANUP(store_snapshot_free) struct store_snapshot snapshot = { 0 };
	KEEL_CLEANUP(store_install_free) struct store_install *install = NULL;
	struct store_snapshot_progress progress = { .report = job->progress, .arg = job->arg };
	KEEL_AUTO_CLOSE int lock = -1;
	int r = backup_lock(job, LOCK_SH, &lock);

	if (r)
		return backup_fail(job, "lock", "", r, error);
	r = description_read(job, &snapshot);
	if (r == -ENOENT) {
		keel_buffer_printf(error, "%s is not a backup: it has no file " DESCRIPTION, job->files->path);
		return r;
	}
	if (r)
		return backup_fail(job, "read", DESCRIPTION, r, error);
	r = store_install_begin(store, store_path, &snapshot, error, &install);
	progress.total = snapshot.size;
	for (size_t i = 0; !r && i < snapshot.n; i++)
		r = segment_restore(job, install, &snapshot.segments[i], &progress, error);
	if (r)
		return r;
	job_describe(job, &snapshot);
	r = store_install_commit(install, true);
	return r ? backup_fail(job, "commit the restore of", "", r, error) : 0;
}
