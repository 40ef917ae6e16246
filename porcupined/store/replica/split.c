// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Applying a split. Both halves keep all segments, and each gets one more that states its range. The parent's is
 * published last: until then the command is not applied, and a replay creates the child again. The halves' indexes
 * are ready by then; see split_halves.c.
 */
#include <errno.h>
#include <stdio.h>
#include <unistd.h>

#include "porcupined/mail/value/crc32c.h"
#include "porcupined/store/replica/command.h"
#include "porcupined/store/replica/split_halves.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/clock.h"
#include "tools/lib/keel/disk.h"
#include "tools/lib/keel/log.h"

#define SPLIT_RECORDS 2 /* the command's index and the range */

struct split {
	struct store *store;
	const struct store_txn *txn;
	uint64_t clock; /* of the first record */
};

static int split_record_write(const struct split *split, const struct segment *segment, struct footer_draft *draft,
			      uint8_t type, const void *payload, uint32_t length)
{
	const uint16_t place = (uint16_t)draft->trailer.records;
	const struct record record = { .type = type,
				       .flags = place == SPLIT_RECORDS - 1 ? RECORD_TXN_END : 0,
				       .txn_index = place,
				       .length = length,
				       .raw = length,
				       .payload_crc = crc32c(0, payload, length),
				       .lsn = split->store->next_lsn + place,
				       .synced = split->store->next_lsn - 1,
				       .hlc = split->clock + place,
				       .origin = split->txn->origin };
	const uint64_t at = draft->trailer.data_end;
	uint8_t bytes[RECORD_HEADER + sizeof(uint64_t)] = { 0 };
	int r;

	record_encode(&record, segment->salt, bytes);
	memcpy(bytes + RECORD_HEADER, payload, length);
	draft->trailer.data_end += sizeof(bytes);
	r = segment_write(segment, bytes, sizeof(bytes), at);
	return r ? r : footer_draft_add(draft, segment->salt, &record, at, payload);
}

/* Atomically adds a sealed segment with the split's records. On success it is pinned. */
static int split_segment_add(const struct split *split, struct segment_table *table, struct store_range range,
			     struct segment **out)
{
	const uint16_t payload[] = { range.first, range.last };
	struct footer_draft draft;
	struct segment *segment;
	int r = segment_create(table, 0, 0, 0, true, &segment);

	if (r)
		return r;
	footer_draft_init(&draft, segment->id);
	draft.trailer.data_end = SEGMENT_HEADER;
	r = split_record_write(split, segment, &draft, RECORD_APPLIED, &split->txn->command, sizeof(uint64_t));
	if (!r)
		r = split_record_write(split, segment, &draft, RECORD_RANGE, payload, sizeof(payload));
	if (!r)
		r = segment_seal(table, segment, &draft);
	footer_draft_free(&draft);
	if (!r)
		r = segment_publish(table, segment);
	if (r) {
		segment_retire(table, segment->id);
		segment_unpin(table, segment);
		return r;
	}
	*out = segment;
	return 0;
}

/* Gives a half's index the split's records. Only a rebuild may meet a range otherwise. */
static int split_index_add(const struct split *split, unsigned half, const struct segment *segment)
{
	struct split_halves *halves = split->store->halves;
	const uint16_t range[] = { halves->ranges[half].first, halves->ranges[half].last };
	const uint64_t applied_lsn = split->store->next_lsn, range_lsn = applied_lsn + 1;
	struct index *ix = &halves->indexes[half];
	MDB_txn *txn = NULL;
	int r = index_begin(ix, &txn);

	if (!r)
		r = index_put(ix, txn, INDEX_APPLIED, INDEX_APPLIED_KEY, sizeof(INDEX_APPLIED_KEY), &applied_lsn,
			      sizeof(applied_lsn), &split->txn->command, sizeof(uint64_t));
	if (!r)
		r = index_put(ix, txn, INDEX_APPLIED, INDEX_RANGE_KEY, sizeof(INDEX_RANGE_KEY), &range_lsn,
			      sizeof(range_lsn), range, sizeof(range));
	if (!r)
		r = index_count_segment(ix, txn, segment->id, segment->trailer.data_end - SEGMENT_HEADER, 0);
	if (!r)
		r = index_commit(ix, &txn, range_lsn);
	index_abort(&txn);
	return r;
}

/* ---- the child ---- */

static int child_log_fill(const struct split *split, struct keel_buffer *listed)
{
	struct store *store = split->store;
	struct segment_table table = { .dir = directory_make(store->halves->dir, "log"),
				       .uuid = store->uuid,
				       .lock = PTHREAD_MUTEX_INITIALIZER };
	struct segment *segment;
	int r = table.dir < 0 ? table.dir : split_halves_link(store, listed);

	pthread_mutex_lock(&store->segments.lock);
	table.next_id = store->segments.next_id;
	pthread_mutex_unlock(&store->segments.lock);
	if (!r)
		r = split_segment_add(split, &table, store->halves->ranges[SPLIT_UPPER], &segment);
	if (!r)
		r = keel_buffer_append(listed, &(struct manifest_entry){ segment->id, segment->trailer.data_end },
				       sizeof(struct manifest_entry));
	if (!r)
		r = split_index_add(split, SPLIT_UPPER, segment);
	segment_table_close(&table);
	return r;
}

/* The directory counts only after its rename, so the file needs no temporary name. */
static int child_note_write(int dir, const struct txn_split *split)
{
	KEEL_AUTO_CLOSE int fd = openat(dir, STORE_SPLIT_FILE, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	int r;

	if (fd < 0)
		return -errno;
	r = keel_disk_write(fd, split->note, split->note_len);
	if (r)
		return r;
	return fsync(fd) ? -errno : 0;
}

/* The new segment's publication syncs log/, and the manifest's syncs the store's directory. */
static int child_create(const struct split *split)
{
	struct store *store = split->store;
	struct split_halves *halves = store->halves;
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer listed = { 0 };
	int r = child_log_fill(split, &listed);

	if (store->index.distrusted)
		index_distrust(&halves->indexes[SPLIT_UPPER]);
	/* A clean close would sync and checksum the file. The open trusts it as it does after a kill. */
	index_close(&halves->indexes[SPLIT_UPPER], false);
	if (!r)
		r = split_halves_identify(store);
	if (!r)
		r = child_note_write(halves->dir, split->txn->split);
	if (!r)
		r = manifest_write(halves->dir, (const void *)listed.data, listed.len / sizeof(struct manifest_entry),
				   NULL, false);
	if (r)
		return r;
	if (renameat(halves->parent, halves->staged, halves->parent, halves->name))
		return -errno;
	return fsync(halves->parent) ? -errno : 0;
}

/* ---- the parent ---- */

/* The index thread is idle: the command's barrier has waited for it. */
static int parent_index_replace(const struct split *split, const struct segment *segment)
{
	struct store *store = split->store;
	struct index *lower = &store->halves->indexes[SPLIT_LOWER];
	int r = split_index_add(split, SPLIT_LOWER, segment);

	if (!r)
		r = index_remap(lower);
	if (r)
		return r;
	pthread_mutex_lock(&store->lock_rows);
	r = index_replace(&store->index, lower);
	pthread_mutex_unlock(&store->lock_rows);
	return r;
}

static int parent_narrow(const struct split *split)
{
	struct store *store = split->store;
	const struct store_range range = store->halves->ranges[SPLIT_LOWER];
	struct segment *segment;
	int r = store_need(store, FEATURE_RANGE);

	if (!r)
		r = split_segment_add(split, &store->segments, range, &segment);
	if (r)
		return r;
	range_set(store, range);
	/* Once the index shows the command as applied, a snapshot must have this segment. */
	manifest_extend(store, segment, segment->trailer.data_end);
	r = parent_index_replace(split, segment);
	store->next_lsn += SPLIT_RECORDS;
	store->log_clock = split->clock + SPLIT_RECORDS - 1;
	store->synced_lsn = store->next_lsn - 1;
	segment_unpin(&store->segments, segment);
	keeper_wake(store); /* it writes the manifest, which may lag */
	keeper_shrink(store);
	if (r)
		return r;
	uid_free(&store->uids);
	pthread_mutex_lock(&store->lock_index);
	store->promised_lsn = store->queued_lsn = store->indexed_lsn = store->next_lsn - 1;
	pthread_mutex_unlock(&store->lock_index);
	return 0;
}

int split_apply(struct store *store, const struct store_txn *txn)
{
	const struct split split = { store, txn, txn->clock > store->log_clock ? txn->clock : store->log_clock + 1 };
	const uint64_t began = keel_clock_ms(CLOCK_MONOTONIC);
	int r;

	keeper_drain(store);
	pthread_mutex_lock(&store->lock_split);
	/* Unless the split was prepared, as in a replay, this builds the halves while the store waits. */
	r = split_halves_update(store, txn->split->at, txn->split->group, NULL);
	if (!r && store->halves->covered != store->next_lsn - 1)
		r = -EIO;
	if (!r)
		r = child_create(&split);
	if (!r)
		r = parent_narrow(&split);
	if (!r)
		compact_schedule(store);
	split_discard(store);
	pthread_mutex_unlock(&store->lock_split);
	if (!r)
		keel_log(KEEL_LOG_INFO, "store: split applied", "bucket", KEEL_N(txn->split->at), "ms",
			 KEEL_N(keel_clock_ms(CLOCK_MONOTONIC) - began), NULL);
	return r;
}
