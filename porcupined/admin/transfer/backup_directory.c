// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/admin/transfer/backup_directory.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <unistd.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/disk.h"

const char *const backup_names[] = { DESCRIPTION, SETTINGS, LOCK, PARTIAL, UNFINISHED, SEGMENTS, (SEGMENTS "/*"), NULL };

/* The name identifies the content, so a new backup never overwrites a file of the previous one with other bytes. */
void backup_segment_name(const struct store_snapshot_segment *segment, char name[NAME_SIZE])
{
	snprintf(name, NAME_SIZE, SEGMENTS "/%016" PRIx64 "-%016" PRIx64 "-%" PRIx64 ".seg", segment->id, segment->salt,
		 segment->size);
}

static int segment_compare(const void *a, const void *b)
{
	const struct store_snapshot_segment *x = a, *y = b;

	if (x->id != y->id)
		return x->id < y->id ? -1 : 1;
	if (x->salt != y->salt)
		return x->salt < y->salt ? -1 : 1;
	return x->size < y->size ? -1 : x->size > y->size;
}

/* Finds a file in the first n parts. Shards that come from one split share files. */
const struct store_snapshot_segment *backup_segment_find(const struct store_snapshot_set *set, size_t n,
							 const struct store_snapshot_segment *key)
{
	const struct store_snapshot_segment *found = NULL;

	for (size_t i = 0; !found && i < n; i++)
		if (set->parts[i].n)
			found = bsearch(key, set->parts[i].segments, set->parts[i].n, sizeof(*key), segment_compare);
	return found;
}

int backup_fail(const struct backup_job *job, const char *operation, const char *name, int r, struct keel_buffer *error)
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
int backup_lock(const struct backup_job *job, int operation, int *fd)
{
	*fd = operation == LOCK_EX ? keel_files_create(job->files, LOCK) : -EEXIST;
	if (*fd == -EEXIST)
		*fd = keel_files_open(job->files, LOCK);
	if (*fd < 0)
		return operation == LOCK_EX ? *fd : 0;
	return flock(*fd, operation | LOCK_NB) && errno == EWOULDBLOCK ? -EWOULDBLOCK : 0;
}

int backup_lock_shared(struct keel_files *files, int *fd)
{
	return backup_lock(&(struct backup_job){ .files = files }, LOCK_SH, fd);
}

int backup_description_read(const struct backup_job *job, struct store_snapshot_set *set)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { .limit = DESCRIPTION_SIZE_MAX };
	KEEL_AUTO_CLOSE int fd = keel_files_open(job->files, DESCRIPTION);
	int r;

	if (fd < 0)
		return fd;
	r = keel_disk_read_fd(fd, &text);
	if (r)
		return r;
	return store_snapshot_set_decode(&text, set);
}

int backup_partial_create(const struct backup_job *job)
{
	keel_files_unlink(job->files, PARTIAL);
	return keel_files_create(job->files, PARTIAL);
}

int backup_description_stage(const struct backup_job *job, const struct store_snapshot_set *set)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	KEEL_AUTO_CLOSE int fd = backup_partial_create(job);
	int r = fd < 0 ? fd : store_snapshot_set_encode(set, &text);

	if (!r)
		r = keel_disk_write(fd, text.data, text.len);
	/* The segments' names must be durable before the description that lists them. */
	if (!r)
		r = fsync(fd) ? -errno : keel_files_sync(job->files);
	return r;
}

int backup_prune(const struct backup_job *job, const struct store_snapshot_set *set, const struct keel_buffer *spared)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer names = { 0 };
	int r = keel_files_list(job->files, SEGMENTS, &names);

	for (size_t at = 0; !r && at < names.len; at += strlen((const char *)names.data + at) + 1) {
		const char *file = (const char *)names.data + at;
		struct store_snapshot_segment found = { 0 };
		char name[NAME_SIZE], *end;

		if (spared && spared->len && memmem(spared->data, spared->len, file, strlen(file) + 1))
			continue;
		found.id = strtoull(file, &end, 16);
		if (*end == '-')
			found.salt = strtoull(end + 1, &end, 16);
		if (*end == '-')
			found.size = strtoull(end + 1, &end, 16);
		backup_segment_name(&found, name);
		if (!strcmp(name + sizeof(SEGMENTS), file) && !backup_segment_find(set, set->n, &found))
			r = keel_files_unlink(job->files, name);
	}
	return r;
}

void backup_describe(struct backup_job *job, const struct store_snapshot_set *set)
{
	job->time = set->parts[0].time;
	job->segments = job->size = 0;
	for (size_t part = 0; part < set->n; part++) {
		for (size_t i = 0; i < set->parts[part].n; i++) {
			const struct store_snapshot_segment *segment = &set->parts[part].segments[i];

			if (backup_segment_find(set, part, segment))
				continue;
			job->segments++;
			job->size += segment->size;
		}
	}
}
