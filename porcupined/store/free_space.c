// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/store/free_space.h"

#include <inttypes.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <time.h>

#include "porcupined/store/state.h"

#define MIB (UINT64_C(1) << 20)
#define POOL_TOLERANCE (4 * MIB) /* for writes between two measurements of one pool */
#define DAY_SECONDS 86400
#define WEEK_DAYS 7

static uint64_t available_get(const struct statfs *fs)
{
	return (uint64_t)fs->f_bavail * (uint64_t)fs->f_frsize;
}

static bool space_is_shared(int fd, const char *store_path)
{
	struct statfs target_fs, store_fs;
	struct stat target, store;
	uint64_t one, other;

	if (fstat(fd, &target) || stat(store_path, &store) || target.st_dev == store.st_dev)
		return true;
	if (fstatfs(fd, &target_fs) || statfs(store_path, &store_fs))
		return true;
	/* Btrfs subvolumes and ZFS datasets have device numbers of their own, but the free space of their pool. */
	one = available_get(&target_fs);
	other = available_get(&store_fs);
	return target_fs.f_type == store_fs.f_type && MAX(one, other) - MIN(one, other) < POOL_TOLERANCE;
}

void free_space_init(struct free_space *space, int fd, const struct store_margin *margin)
{
	*space = (struct free_space){ .fd = fd };
	if (!margin->path || space_is_shared(fd, margin->path))
		space->margin = *margin;
}

static uint64_t space_available(const struct free_space *space)
{
	struct statfs fs;

	/* Some FUSE file systems report a size of 0. */
	if (fstatfs(space->fd, &fs) || !fs.f_blocks)
		return UINT64_MAX;
	return available_get(&fs);
}

static uint64_t margin_bytes(const struct store_margin *margin)
{
	return margin->reserve + margin->day_max;
}

/* Lowers day_max to the measured amount, once, if the bytes do not fit otherwise. */
static void margin_refine(struct store_margin *margin, uint64_t available, uint64_t bytes)
{
	uint64_t day;

	if (!margin->day_measure || available >= bytes + margin_bytes(margin))
		return;
	day = margin->day_measure(margin->arg);
	margin->day_max = MIN(margin->day_max, day);
	margin->day_measure = NULL;
}

uint64_t free_space_missing(struct free_space *space, uint64_t bytes)
{
	const uint64_t available = space_available(space);
	uint64_t needed;

	if (!bytes)
		return 0;
	margin_refine(&space->margin, available, bytes);
	needed = bytes + margin_bytes(&space->margin);
	return needed - MIN(needed, available);
}

uint64_t free_space_spare(struct free_space *space)
{
	const uint64_t available = space_available(space);

	if (available == UINT64_MAX)
		return available;
	/* Without a measurement, the result is then at least half of the exact one. */
	margin_refine(&space->margin, available, space->margin.day_max);
	return available - MIN(available, margin_bytes(&space->margin));
}

void free_space_explain(const struct free_space *space, uint64_t missing, bool is_estimate, struct keel_buffer *error)
{
	const uint64_t kept = margin_bytes(&space->margin);

	keel_buffer_printf(error, "its file system lacks %s%" PRIu64 " MiB", is_estimate ? "about " : "",
			   howmany(missing, MIB));
	if (kept)
		keel_buffer_printf(error, ", since %" PRIu64 " MiB must stay free for new mail", howmany(kept, MIB));
}

/* The messages that share a body each count a part of it. */
static uint64_t entry_stored_bytes(struct index *index, MDB_txn *txn, const struct index_entry *entry)
{
	struct index_body body;

	/* Another shard may hold the body. */
	if (index_get(index, txn, INDEX_BODY, &entry->body, sizeof(entry->body), &body, sizeof(body), NULL, NULL))
		return entry->size;
	return record_space(body.length) / MAX(body.refs, 1);
}

static void days_add(struct index *index, MDB_txn *txn, uint64_t days[WEEK_DAYS])
{
	const uint64_t now = (uint64_t)time(NULL);
	struct index_entry entry;
	MDB_cursor *cursor;
	MDB_val key, value;

	if (mdb_cursor_open(txn, index->dbi[INDEX_ENTRY], &cursor))
		return;
	while (!index_cursor_get(cursor, &key, &value, MDB_NEXT) && value.mv_size >= sizeof(entry)) {
		uint64_t day;

		memcpy(&entry, value.mv_data, sizeof(entry));
		/* A date in the future is a client's mistake, and wraps around to a large age. */
		day = (now - entry.date) / DAY_SECONDS;
		if (day < WEEK_DAYS)
			days[day] += entry_stored_bytes(index, txn, &entry);
	}
	mdb_cursor_close(cursor);
}

/* An index that cannot be read is a problem of its own, and must not prevent a backup. */
uint64_t store_day_bytes(struct store *store)
{
	MDB_txn *txn = index_read(&store->index);
	uint64_t days[WEEK_DAYS] = { 0 }, most = 0;

	if (!txn)
		return 0;
	days_add(&store->index, txn, days);
	index_read_end(&store->index, &txn);
	for (size_t day = 0; day < WEEK_DAYS; day++)
		most = MAX(most, days[day]);
	return most;
}
