// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/admin/transfer/backup_space.h"

#include <errno.h>
#include <sys/param.h>

#include "tools/lib/keel/cleanup.h"

#define MIB (UINT64_C(1) << 20)
#define JOURNAL_HEADROOM (4 * MIB) /* a member defers mail this far above store.reserve */

/* The store allocates whole segments above its reserve, and erases deleted mail early when the next has no space. */
uint64_t backup_reserve(uint64_t store_reserve, uint64_t segment_size)
{
	return store_reserve + 2 * MAX(segment_size, JOURNAL_HEADROOM);
}

void backup_space_init(struct backup_space *space, const struct backup_job *job, int fd)
{
	*space = (struct backup_space){ .path = job->files->path };
	free_space_init(&space->disk, fd, &job->margin);
}

int backup_space_require(struct backup_space *space, uint64_t bytes, uint64_t estimate, struct keel_buffer *error)
{
	const uint64_t missing = free_space_missing(&space->disk, bytes);

	if (!missing)
		return 0;
	space->has_refused = true;
	keel_buffer_printf(error, "cannot back up to %s: ", space->path);
	free_space_explain(&space->disk, missing + estimate, estimate != 0, error);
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
	bool copies_all; /* the previous backup's files do not count */
	struct store_snapshot_set seen;
	uint64_t bytes;
	unsigned buckets;
};

static int survey_add(struct store *store, void *arg)
{
	KEEL_CLEANUP(store_snapshot_free) struct store_snapshot snapshot = { 0 };
	struct survey *survey = arg;
	const struct store_snapshot_set *previous = survey->previous;
	const struct store_snapshot_set none = { 0 };
	const unsigned end = store_snapshot_set_end(&survey->seen);
	const int r = store_snapshot_take(store, &snapshot);

	if (r)
		return r;
	if (previous->n && memcmp(&previous->parts[0].uuid, &snapshot.uuid, sizeof(snapshot.uuid)) != 0)
		return -EEXIST;
	if (snapshot.range.last < end)
		return 0;
	survey->bytes += backup_space_needed(&snapshot, survey->copies_all ? &none : previous, &survey->seen);
	survey->buckets += snapshot.range.last + 1u - MAX(end, snapshot.range.first);
	snapshot.range.first = (uint16_t)end; /* a set has no gaps */
	return store_snapshot_set_add(&survey->seen, &snapshot);
}

int backup_space_survey(struct backup_space *space, struct backup_source *source,
			const struct store_snapshot_set *previous, struct keel_buffer *error)
{
	struct survey survey = { .previous = previous };

	/* The backup itself meets any failure again, and explains it. */
	if (source->each_local)
		source->each_local(source, survey_add, &survey);
	store_snapshot_set_free(&survey.seen);
	return backup_space_require(space, survey.bytes, backup_space_estimate(survey.bytes, survey.buckets), error);
}

int backup_source_each_local(struct backup_source *source, int (*each)(struct store *store, void *arg), void *arg)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer ignored = { 0 };
	struct store *store;
	int r;

	if (source->each_local)
		return source->each_local(source, each, arg);
	r = source->get(source, 0, &store, &ignored);
	if (r)
		return r;
	r = each(store, arg);
	if (source->put)
		source->put(source);
	return r;
}

bool backup_space_fits_in_place(struct backup_space *space, struct backup_source *source,
				const struct store_snapshot_set *previous)
{
	struct survey survey = { .previous = previous, .copies_all = true };
	struct backup_job earlier = { 0 };
	const int r = backup_source_each_local(source, survey_add, &survey);
	const size_t shards = survey.seen.n;
	uint64_t bytes = survey.bytes + backup_space_estimate(survey.bytes, survey.buckets);

	store_snapshot_set_free(&survey.seen);
	if (r || !shards)
		return false;
	/* A fetched shard passes through the store's directory. */
	if (survey.buckets < STORE_BUCKETS && space->disk.margin.reserve)
		bytes += survey.bytes / shards;
	backup_describe(&earlier, previous);
	return free_space_missing(&space->disk, bytes) <= earlier.size;
}
