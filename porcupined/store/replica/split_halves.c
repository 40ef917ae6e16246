// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Preparing a split: everything that takes time in proportion to the mail. Nothing here is hard state; a start removes
 * it. Compaction pauses meanwhile, so that the halves' rows keep pointing at the right segments.
 */
#include "porcupined/store/replica/split_halves.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "porcupined/store/index/index_check.h"
#include "porcupined/store/index/index_extract.h"
#include "porcupined/store/upkeep/compact.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/clock.h"
#include "tools/lib/keel/log.h"

/* GROUP.new is whole or absent at every instant. One that is there stems from a split that a crash has interrupted. */
static int staging_create(struct store *store, struct split_halves *halves)
{
	const char *path = store->split_path;
	int r;

	halves->parent = path ? directory_make(AT_FDCWD, path) : -EIO;
	r = halves->parent < 0 ? halves->parent : parent_sync(halves->parent);
	if (!r)
		r = subdirectory_remove(path, halves->staged);
	if (!r && !renameat(halves->parent, halves->name, halves->parent, halves->staged))
		r = fsync(halves->parent) ? -errno : subdirectory_remove(path, halves->staged);
	if (r)
		return r;
	halves->dir = directory_make(halves->parent, halves->staged);
	if (halves->dir < 0)
		return halves->dir;
	halves->log = directory_make(halves->dir, "log");
	return halves->log < 0 ? halves->log : 0;
}

static int half_open(struct store *store, struct split_halves *halves, unsigned half)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer path = { 0 }, error = { 0 };
	bool fresh;
	int r;

	if (half == SPLIT_LOWER)
		keel_buffer_printf(&path, "%s/" STORE_SPLIT_INDEX, store->path);
	else
		keel_buffer_printf(&path, "%s/%s/index", store->split_path, halves->staged);
	r = path.failed ? path.failed : keel_disk_remove(keel_buffer_text(&path));
	return r ? r : index_open(&halves->indexes[half], keel_buffer_text(&path), &store->uuid, true, &error, &fresh);
}

static int halves_extract(struct store *store, struct split_halves *halves, const atomic_bool *cancelled)
{
	struct index_extract job = { .from = &store->index, .rows = index_read(&store->index), .cancelled = cancelled };
	int r;

	if (!job.rows)
		return -EAGAIN;
	r = index_get(job.from, job.rows, INDEX_META, "covered", 7, &job.covered, sizeof(job.covered), NULL, NULL);
	for (unsigned half = 0; !r && half < SPLIT_HALVES; half++) {
		job.to = &halves->indexes[half];
		job.range = halves->ranges[half];
		r = half_open(store, halves, half);
		if (!r)
			r = index_extract(&job);
	}
	index_read_end(job.from, &job.rows);
	halves->covered = job.covered;
	return r;
}

int split_halves_identify(struct store *store)
{
	const unsigned incompat = store->incompat | FEATURE_RANGE;
	struct split_halves *halves = store->halves;
	int r;

	if (halves->incompat == incompat)
		return 0;
	r = store_identity_write(halves->dir, &store->uuid, store->node, store->compat, incompat);
	if (!r)
		halves->incompat = incompat;
	return r;
}

int split_halves_link(struct store *store, struct keel_buffer *listed)
{
	struct segment_table *table = &store->segments;
	const struct manifest_entry *entries;
	int r = 0;

	pthread_mutex_lock(&table->lock);
	for (size_t i = 0; !r && i < table->n; i++) {
		const struct segment *s = table->rows[i];
		const struct manifest_entry entry = { s->id, s->durable_end };

		/* The next start seals it, in place; only then can it be shared. */
		if (s->abandoned)
			r = -EIO;
		else if (s->sealed)
			r = keel_buffer_append(listed, &entry, sizeof(entry));
		if (s->sealed && s->damaged)
			segment_mark(store->halves->log, s->id, true);
	}
	pthread_mutex_unlock(&table->lock);
	entries = (const void *)listed->data;
	for (size_t i = 0; !r && i < listed->len / sizeof(*entries); i++) {
		r = segment_link(table, entries[i].id, store->halves->log);
		if (r == -EEXIST)
			r = 0;
	}
	return r;
}

/* The new store's open reads the first and the last page of every segment. */
static int segments_prepare(struct store *store)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer listed = { 0 };
	const int r = split_halves_link(store, &listed);
	const struct manifest_entry *entries = (const void *)listed.data;

	for (size_t i = 0; !r && i < listed.len / sizeof(*entries); i++) {
		struct segment *s = segment_pin(&store->segments, entries[i].id);

		if (!s)
			return -errno;
		posix_fadvise(s->fd, 0, SEGMENT_HEADER, POSIX_FADV_WILLNEED);
		posix_fadvise(s->fd, (off_t)(s->size - SEGMENT_HEADER), SEGMENT_HEADER, POSIX_FADV_WILLNEED);
		segment_unpin(&store->segments, s);
	}
	if (r)
		return r;
	return fsync(store->halves->log) ? -errno : 0;
}

static int halves_build(struct store *store, uint16_t at, uint64_t group, const atomic_bool *cancelled)
{
	const uint64_t began = keel_clock_ms(CLOCK_MONOTONIC);
	const struct store_range range = store_range(store);
	struct split_halves *halves = malloc(sizeof(*halves));
	int r;

	if (!halves)
		return -ENOMEM;
	*halves = (struct split_halves){ .at = at,
					 .group = group,
					 .ranges = { { range.first, at - 1 }, { at, range.last } },
					 .parent = -1,
					 .dir = -1,
					 .log = -1 };
	snprintf(halves->staged, sizeof(halves->staged), "%016" PRIx64 ".tmp", group);
	snprintf(halves->name, sizeof(halves->name), "%016" PRIx64 ".new", group);
	store->halves = halves;
	store->splitting = true;
	/* A running compaction ends now, and no other starts. After a stopped one, some records exist twice. */
	pthread_mutex_lock(&store->lock_layout);
	r = store->compaction_stopped ? -EIO : 0;
	pthread_mutex_unlock(&store->lock_layout);
	if (!r)
		r = staging_create(store, halves);
	if (!r)
		r = halves_extract(store, halves, cancelled);
	if (!r)
		r = segments_prepare(store);
	if (!r)
		r = split_halves_identify(store);
	if (!r)
		keel_log(KEEL_LOG_INFO, "store: split prepared", "bucket", KEEL_N(at), "ms",
			 KEEL_N(keel_clock_ms(CLOCK_MONOTONIC) - began), NULL);
	return r;
}

int split_halves_update(struct store *store, uint16_t at, uint64_t group, const atomic_bool *cancelled)
{
	int r = 0;

	compact_hold();
	if (store->halves && (store->halves->at != at || store->halves->group != group))
		split_discard(store);
	if (!store->halves)
		r = halves_build(store, at, group, cancelled);
	if (!r)
		r = split_follow(store, store->halves);
	if (r)
		split_discard(store);
	else
		store->split_next_lsn = store->halves->covered + 1;
	compact_release();
	return r;
}

void split_discard(struct store *store)
{
	KEEL_AUTO_FREE struct split_halves *halves = keel_take(store->halves);

	store->split_next_lsn = 0;
	if (!halves)
		return;
	for (unsigned half = 0; half < SPLIT_HALVES; half++)
		index_close(&halves->indexes[half], false);
	subdirectory_remove(store->path, STORE_SPLIT_INDEX);
	if (halves->dir >= 0)
		subdirectory_remove(store->split_path, halves->staged);
	keel_close_at(&halves->log);
	keel_close_at(&halves->dir);
	keel_close_at(&halves->parent);
	store->splitting = false;
}

/* The halves are no larger than the index. A full node may use half of its reserve, since growth is its remedy. */
uint64_t store_split_shortage(struct store *store)
{
	const uint64_t room = keeper_room(store);
	const uint64_t needed = store->config.reserve / 2 + store_index_size(store);

	return needed > room ? needed - room : 0;
}

static int halves_prepare(struct store *store, uint16_t at, uint64_t group, const atomic_bool *cancelled)
{
	int r;

	/* An attempt that fills the disk would stop the journal. */
	if (!store->halves && store_split_shortage(store))
		return -ENOSPC;
	r = split_halves_update(store, at, group, cancelled);
	/* LMDB calls a short write EIO. */
	return r == -EIO && store_split_shortage(store) ? -ENOSPC : r;
}

int store_split_prepare(struct store *store, uint16_t at, uint64_t group, const atomic_bool *cancelled)
{
	int r = -EREMOTE;

	index_retired_close(&store->index);
	pthread_mutex_lock(&store->lock_split);
	if (store_range(store).first < at && at <= store_range(store).last)
		r = halves_prepare(store, at, group, cancelled);
	pthread_mutex_unlock(&store->lock_split);
	return r;
}

bool store_split_is_prepared(struct store *store)
{
	const uint64_t next = store->split_next_lsn;

	return next && !split_follow_next(store, next - 1);
}
