// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/admin/transfer/backup.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/param.h>
#include <unistd.h>

#include "porcupined/admin/transfer/backup_directory.h"
#include "porcupined/admin/transfer/backup_rotation.h"
#include "tools/lib/keel/assert.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/container.h"
#include "tools/lib/keel/disk.h"

static int partial_create(const struct backup_job *job)
{
	keel_files_unlink(job->files, PARTIAL);
	return keel_files_create(job->files, PARTIAL);
}

static int description_write(const struct backup_job *job, const struct store_snapshot_set *set)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	KEEL_AUTO_CLOSE int fd = partial_create(job);
	int r = fd < 0 ? fd : store_snapshot_set_encode(set, &text);

	if (!r)
		r = keel_disk_write(fd, text.data, text.len);
	/* The segments' names must be durable before the description that lists them. */
	if (!r)
		r = fsync(fd) ? -errno : keel_files_sync(job->files);
	if (!r)
		r = keel_files_rename(job->files, PARTIAL, DESCRIPTION);
	return r ? r : keel_files_sync(job->files);
}

static bool segment_is_due(const struct store_snapshot_set *previous, const struct store_snapshot_segment *segment,
			   uint64_t now)
{
	uint64_t size = 0;

	for (size_t i = 0; i < previous->n; i++)
		size += previous->parts[i].size;
	return backup_rotation_selects(segment->salt, size, previous->parts[0].time, now);
}

static int segment_verify(struct backup_job *job, const char *name, const struct store_snapshot_segment *segment,
			  struct store_snapshot_progress *progress)
{
	KEEL_AUTO_CLOSE int fd = keel_files_open(job->files, name);

	if (fd < 0)
		return fd;
	/* The page cache would hide a bad block. */
	posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
	job->verified_size += segment->size;
	return store_snapshot_verify(segment, fd, progress);
}

/* Returns 1 if the previous backup has the segment, 0 if it must be copied, or -ECANCELED. */
static int segment_reuse(struct backup_job *job, const struct store_snapshot_set *previous,
			 struct store_snapshot_segment *segment, struct store_snapshot_progress *progress)
{
	const struct store_snapshot_segment *known = backup_segment_find(previous, previous->n, segment);
	struct keel_file_status status;
	char name[NAME_SIZE];
	int r;

	if (!known || known->end != segment->end)
		return 0;
	backup_segment_name(segment, name);
	r = keel_files_stat(job->files, name, &status);
	if (!r && (status.type != KEEL_FILE_REGULAR || status.size != segment->size))
		r = -EBADMSG;
	if (!r && (job->verify || segment_is_due(previous, known, job->time)))
		r = segment_verify(job, name, known, progress);
	if (r == -ECANCELED)
		return r;
	job->damaged_segments += r != 0;
	segment->crc = known->crc;
	return !r;
}

/* The previous backup may hold the only intact copy of a damaged segment's records, so damage sets job->kept. */
static int segment_inspect(struct backup_job *job, const struct store_snapshot *snapshot,
			   const struct store_snapshot_set *previous, const struct store_snapshot_segment *segment,
			   struct keel_buffer *error)
{
	const int r = store_snapshot_check(snapshot, segment, job->findings);

	if (r == -EBADMSG) {
		job->damaged_source_segments++;
		job->kept = previous->n && previous->parts[0].n;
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

	backup_segment_name(segment, name);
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
static int segments_prune(const struct backup_job *job, const struct store_snapshot_set *set)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer names = { 0 };
	int r = keel_files_list(job->files, SEGMENTS, &names);

	for (size_t at = 0; !r && at < names.len; at += strlen((const char *)names.data + at) + 1) {
		const char *file = (const char *)names.data + at;
		struct store_snapshot_segment found = { 0 };
		char name[NAME_SIZE], *end;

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

static int backup_prepare(const struct backup_job *job, int *lock, struct store_snapshot_set *previous,
			  struct keel_buffer *error)
{
	int r = keel_files_mkdir(job->files, "");

	if (r && r != -EEXIST)
		return backup_fail(job, "create", "", r, error);
	r = backup_lock(job, LOCK_EX, lock);
	if (r)
		return backup_fail(job, "lock", "", r, error);
	r = backup_description_read(job, previous);
	if (r && r != -ENOENT) {
		backup_fail(job, "read", DESCRIPTION, r, error);
		keel_buffer_puts(error, "; choose another directory");
		return r;
	}
	r = keel_files_mkdir(job->files, SEGMENTS);
	return r && r != -EEXIST ? backup_fail(job, "create", SEGMENTS, r, error) : 0;
}

struct backup_run {
	struct backup_job *job;
	struct store_snapshot_set previous, set;
	struct store_snapshot_progress progress;
};

static void run_free(struct backup_run *run)
{
	store_snapshot_set_free(&run->previous);
	store_snapshot_set_free(&run->set);
}

static int segment_save(struct backup_run *run, const struct store_snapshot *snapshot,
			struct store_snapshot_segment *segment, struct keel_buffer *error)
{
	const struct store_snapshot_segment *shared = backup_segment_find(&run->set, run->set.n, segment);
	const uint64_t done = run->progress.done;
	int r = shared ? 1 : segment_reuse(run->job, &run->previous, segment, &run->progress);

	if (r < 0)
		return backup_fail(run->job, "verify", "", r, error);
	if (shared)
		segment->crc = shared->crc;
	run->progress.done = done + (r ? segment->size : 0);
	if (r)
		return 0;
	r = segment_inspect(run->job, snapshot, &run->previous, segment, error);
	return r || run->job->kept ? r : segment_copy(run->job, snapshot, segment, &run->progress, error);
}

/* Saves the store's buckets below 'end'. */
static int part_save(struct backup_run *run, struct store *store, unsigned end, struct keel_buffer *error)
{
	KEEL_CLEANUP(store_snapshot_free) struct store_snapshot snapshot = { 0 };
	int r = store_snapshot_take(store, &snapshot);

	if (r)
		return r;
	if (run->previous.n && memcmp(&run->previous.parts[0].uuid, &snapshot.uuid, sizeof(snapshot.uuid)) != 0) {
		keel_buffer_printf(error, "%s holds the backup of another store; choose another directory",
				   run->job->files->path);
		return -EEXIST;
	}
	if (!run->set.n)
		run->job->time = snapshot.time;
	/* A replica without a majority may not have seen a split whose other half is saved already. */
	if (store_range_has(snapshot.range, (uint16_t)store_snapshot_set_end(&run->set)))
		snapshot.range.first = (uint16_t)store_snapshot_set_end(&run->set);
	if (snapshot.range.last >= end)
		snapshot.range.last = (uint16_t)(end - 1);
	/* The later shards are taken to be like the earlier ones. */
	run->progress.total = (run->progress.done + snapshot.size) * STORE_BUCKETS / (snapshot.range.last + 1u);
	for (size_t i = 0; !r && !run->job->kept && i < snapshot.n; i++)
		r = segment_save(run, &snapshot, &snapshot.segments[i], error);
	if (!r && !run->job->kept)
		r = store_snapshot_set_add(&run->set, &snapshot);
	if (r == -ERANGE)
		keel_buffer_puts(error, "a shard has split during the backup; repeat the command");
	return r;
}

static int run_finish(struct backup_run *run, struct keel_buffer *error)
{
	struct backup_job *job = run->job;
	int r;

	backup_describe(job, job->kept ? &run->previous : &run->set);
	if (job->kept)
		return 0;
	r = description_write(job, &run->set);
	if (r)
		return backup_fail(job, "write", DESCRIPTION, r, error);
	r = segments_prune(job, &run->set);
	return r ? backup_fail(job, "remove obsolete files from", SEGMENTS, r, error) : 0;
}

/* Adds an empty shard with the store's identity, for the buckets that the set lacks below 'end'. */
static int gap_add(struct backup_run *run, struct store *store, unsigned end)
{
	KEEL_CLEANUP(store_snapshot_free) struct store_snapshot empty = { 0 };
	const unsigned first = store_snapshot_set_end(&run->set);
	int r;

	keel_assert(first < end);
	r = store_snapshot_take(store, &empty);
	if (r)
		return r;
	empty.range = (struct store_range){ (uint16_t)first, (uint16_t)(end - 1) };
	empty.n = 0;
	empty.size = 0;
	return store_snapshot_set_add(&run->set, &empty);
}

/*
 * Returns the store for a bucket, or NULL, and the first bucket for which the answer may differ. A store that has missed
 * a split overlaps the newer store that came of it.
 */
static struct store *store_choose(struct store *const *stores, size_t count, unsigned bucket, unsigned *end)
{
	struct store *chosen = NULL;

	*end = STORE_BUCKETS;
	for (size_t i = 0; i < count; i++) {
		const struct store_range range = store_range(stores[i]);

		if (range.first > bucket)
			*end = MIN(*end, range.first);
		else if (range.last >= bucket && (!chosen || range.first > store_range(chosen).first))
			chosen = stores[i];
	}
	return chosen;
}

/* Saves the stores as a cluster whose other shards are empty. */
static int stores_save(struct backup_run *run, struct store *const *stores, size_t count, struct keel_buffer *error)
{
	int r = 0;

	keel_assert(count);
	while (!r && !run->job->kept && store_snapshot_set_end(&run->set) < STORE_BUCKETS) {
		unsigned end;
		struct store *store = store_choose(stores, count, store_snapshot_set_end(&run->set), &end);

		if (store)
			r = part_save(run, store, end, error);
		else
			r = gap_add(run, stores[0], end);
	}
	return r;
}

static int shards_save(struct backup_run *run, struct backup_source *source, struct keel_buffer *error)
{
	int r = 0;

	while (!r && !run->job->kept && store_snapshot_set_end(&run->set) < STORE_BUCKETS) {
		struct store *store;

		r = source->get(source, (uint16_t)store_snapshot_set_end(&run->set), &store, error);
		if (r)
			return r;
		r = part_save(run, store, STORE_BUCKETS, error);
		if (source->put)
			source->put(source);
	}
	return r;
}

int backup_write_part(struct store *store, struct backup_job *job, struct keel_buffer *error)
{
	KEEL_CLEANUP(run_free) struct backup_run run = { job, .progress = { job->progress, job->arg } };
	KEEL_AUTO_CLOSE int lock = -1;
	int r = backup_prepare(job, &lock, &run.previous, error);

	if (!r)
		r = stores_save(&run, &store, 1, error);
	return r ? r : run_finish(&run, error);
}

int backup_write_shards(struct backup_source *source, struct backup_job *job, struct keel_buffer *error)
{
	KEEL_CLEANUP(run_free) struct backup_run run = { job, .progress = { job->progress, job->arg } };
	KEEL_AUTO_CLOSE int lock = -1;
	/* The lock comes first, so that an older snapshot never replaces a newer one. */
	int r = backup_prepare(job, &lock, &run.previous, error);

	if (r)
		return r;
	if (source->stores && run.previous.n) {
		keel_buffer_printf(error,
				   "cannot replace the backup in %s: this node was removed from its cluster, and may "
				   "lack mail; choose a new directory",
				   job->files->path);
		return -EEXIST;
	}
	if (source->stores)
		r = stores_save(&run, source->stores, source->store_count, error);
	else
		r = shards_save(&run, source, error);
	return r ? r : run_finish(&run, error);
}

struct lone_source {
	struct backup_source source;
	struct store *store;
};

static int lone_get(struct backup_source *source, uint16_t bucket, struct store **store, struct keel_buffer *error)
{
	*store = KEEL_CONTAINER_OF(source, struct lone_source, source)->store;
	if (store_range_is_whole(store_range(*store)))
		return 0;
	keel_buffer_puts(error, "the store holds only one shard of a cluster's mail");
	return -EREMOTE;
}

int backup_write(struct store *store, struct backup_job *job, struct keel_buffer *error)
{
	struct lone_source lone = { { lone_get }, store };

	return backup_write_shards(&lone.source, job, error);
}
