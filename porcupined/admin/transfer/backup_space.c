// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/admin/transfer/backup_space.h"

#include <errno.h>
#include <inttypes.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/vfs.h>

#include "tools/lib/keel/cleanup.h"

#define MIB (UINT64_C(1) << 20)
#define JOURNAL_HEADROOM (4 * MIB) /* a member defers mail this far above store.reserve */
#define POOL_TOLERANCE (4 * MIB)   /* for writes between two measurements of one pool */

/* The store allocates whole segments above its reserve, and erases deleted mail early when the next has no space. */
uint64_t backup_reserve(uint64_t store_reserve, uint64_t segment_size)
{
	return store_reserve + 2 * MAX(segment_size, JOURNAL_HEADROOM);
}

static uint64_t available_get(const struct statfs *fs)
{
	return (uint64_t)fs->f_bavail * (uint64_t)fs->f_frsize;
}

static bool space_is_shared(int fd, const char *store_path)
{
	struct statfs backup_fs, store_fs;
	struct stat backup, store;
	uint64_t one, other;

	if (fstat(fd, &backup) || stat(store_path, &store) || backup.st_dev == store.st_dev)
		return true;
	if (fstatfs(fd, &backup_fs) || statfs(store_path, &store_fs))
		return true;
	/* Btrfs subvolumes and ZFS datasets have device numbers of their own, but the free space of their pool. */
	one = available_get(&backup_fs);
	other = available_get(&store_fs);
	return backup_fs.f_type == store_fs.f_type && MAX(one, other) - MIN(one, other) < POOL_TOLERANCE;
}

void backup_space_init(struct backup_space *space, const struct backup_job *job, int fd)
{
	*space = (struct backup_space){ .fd = fd, .path = job->files->path };
	if (job->reserve && space_is_shared(fd, job->store_path))
		space->reserve = job->reserve;
}

static uint64_t space_missing(const struct backup_space *space, uint64_t bytes)
{
	const uint64_t needed = bytes + space->reserve;
	struct statfs fs;

	/* Some FUSE file systems report a size of 0. */
	if (!bytes || fstatfs(space->fd, &fs) || !fs.f_blocks)
		return 0;
	return needed - MIN(needed, available_get(&fs));
}

bool backup_space_has(const struct backup_space *space, uint64_t bytes)
{
	return !space_missing(space, bytes);
}

int backup_space_require(const struct backup_space *space, uint64_t bytes, uint64_t estimate, struct keel_buffer *error)
{
	const uint64_t missing = space_missing(space, bytes);

	if (!missing)
		return 0;
	keel_buffer_printf(error, "cannot back up to %s: its file system lacks %s%" PRIu64 " MiB", space->path,
			   estimate ? "about " : "", howmany(missing + estimate, MIB));
	if (space->reserve)
		keel_buffer_printf(error, ", since %" PRIu64 " MiB must stay free for new mail",
				   howmany(space->reserve, MIB));
	keel_buffer_puts(error, "; add disk space, or use another file system");
	return -ENOSPC;
}

uint64_t backup_space_needed(const struct store_snapshot *snapshot, const struct store_snapshot_set *previous,
			     const struct store_snapshot_set *earlier)
{
	uint64_t bytes = 0;

	for (size_t i = 0; i < snapshot->n; i++) {
		const struct store_snapshot_segment *segment = &snapshot->segments[i];
		const struct store_snapshot_segment *known = backup_segment_find(previous, previous->n, segment);

		if (known && known->end == segment->end)
			continue;
		if (!backup_segment_find(earlier, earlier->n, segment))
			bytes += segment->size;
	}
	return bytes;
}

uint64_t backup_space_estimate(uint64_t bytes, unsigned buckets)
{
	return buckets ? bytes * (STORE_BUCKETS - buckets) / buckets : 0;
}

struct survey {
	const struct store_snapshot_set *previous;
	struct store_snapshot_set seen;
	uint64_t bytes;
	unsigned buckets;
};

static int survey_add(struct store *store, void *arg)
{
	KEEL_CLEANUP(store_snapshot_free) struct store_snapshot snapshot = { 0 };
	struct survey *survey = arg;
	const struct store_snapshot_set *previous = survey->previous;
	const unsigned end = store_snapshot_set_end(&survey->seen);
	const int r = store_snapshot_take(store, &snapshot);

	if (r)
		return r;
	if (previous->n && memcmp(&previous->parts[0].uuid, &snapshot.uuid, sizeof(snapshot.uuid)) != 0)
		return -EEXIST;
	if (snapshot.range.last < end)
		return 0;
	survey->bytes += backup_space_needed(&snapshot, previous, &survey->seen);
	survey->buckets += snapshot.range.last + 1u - MAX(end, snapshot.range.first);
	snapshot.range.first = (uint16_t)end; /* a set has no gaps */
	return store_snapshot_set_add(&survey->seen, &snapshot);
}

int backup_space_survey(const struct backup_space *space, struct backup_source *source,
			const struct store_snapshot_set *previous, struct keel_buffer *error)
{
	struct survey survey = { .previous = previous };

	/* The backup itself meets any failure again, and explains it. */
	if (source->each_local)
		source->each_local(source, survey_add, &survey);
	store_snapshot_set_free(&survey.seen);
	return backup_space_require(space, survey.bytes, backup_space_estimate(survey.bytes, survey.buckets), error);
}
