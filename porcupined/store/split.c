// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Applying a split. Both halves keep all segments, and each gets one more that states its range. The parent's is
 * published last: until then the command is not applied, and a replay creates the child again.
 */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "porcupined/store/command.h"
#include "porcupined/store/crc32c.h"
#include "porcupined/store/document.h"
#include "porcupined/store/snapshot.h"
#include "porcupined/store/state.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/disk.h"

#define SPLIT_RECORDS 2 /* the command's index and the range */

struct split {
	struct store *store;
	const struct store_txn *txn;
	uint64_t clock; /* of the first record */
};

void layout_lock(struct store *store)
{
	pthread_mutex_lock(&store->lock_turn);
	pthread_mutex_lock(&store->lock_layout);
	pthread_mutex_unlock(&store->lock_turn);
}

void layout_unlock(struct store *store)
{
	pthread_mutex_unlock(&store->lock_layout);
}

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

/* ---- the child ---- */

static int child_link(struct segment_table *parent, struct segment_table *child, struct keel_buffer *listed)
{
	const struct manifest_entry *entries;
	int r = 0;

	pthread_mutex_lock(&parent->lock);
	for (size_t i = 0; !r && i < parent->n; i++) {
		const struct segment *s = parent->rows[i];
		const struct manifest_entry entry = { s->id, s->durable_end };

		/* The next start seals it, in place; only then can it be shared. */
		if (s->abandoned)
			r = -EIO;
		else if (s->sealed)
			r = keel_buffer_append(listed, &entry, sizeof(entry));
	}
	child->next_id = parent->next_id;
	pthread_mutex_unlock(&parent->lock);
	entries = (const void *)listed->data;
	for (size_t i = 0; !r && i < listed->len / sizeof(*entries); i++)
		r = segment_link(parent, entries[i].id, child->dir);
	return r;
}

static int child_log_fill(const struct split *split, int dir, struct keel_buffer *listed)
{
	const struct store_range range = { split->txn->split->at, store_range(split->store).last };
	struct segment_table table = { .dir = directory_make(dir, "log"),
				       .uuid = split->store->uuid,
				       .lock = PTHREAD_MUTEX_INITIALIZER };
	struct segment *segment;
	int r = table.dir < 0 ? table.dir : child_link(&split->store->segments, &table, listed);

	if (!r)
		r = split_segment_add(split, &table, range, &segment);
	if (!r)
		r = keel_buffer_append(listed, &(struct manifest_entry){ segment->id, segment->trailer.data_end },
				       sizeof(struct manifest_entry));
	segment_table_close(&table);
	return r;
}

static int child_fill(const struct split *split, int parent, const char *name)
{
	const struct store *store = split->store;
	const struct store_snapshot identity = { .uuid = store->uuid, .node = store->node, .compat = store->compat };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer listed = { 0 }, note = { 0 };
	KEEL_AUTO_CLOSE int dir = directory_make(parent, name);
	int r = dir < 0 ? dir : child_log_fill(split, dir, &listed);

	if (!r)
		r = keel_buffer_append(&note, split->txn->split->note, split->txn->split->note_len);
	if (!r)
		r = keel_disk_replace_in(dir, STORE_SPLIT_FILE, note.data, note.len);
	return r ? r : staging_finish(dir, &identity, &listed, store->incompat | FEATURE_RANGE, false);
}

/* GROUP.new is whole or absent at every instant. */
static int child_create(const struct split *split)
{
	const char *path = split->store->split_path;
	KEEL_AUTO_CLOSE int dir = path ? directory_make(AT_FDCWD, path) : -EIO;
	char staged[32], name[32];
	int r = dir < 0 ? dir : parent_sync(dir);

	snprintf(staged, sizeof(staged), "%016" PRIx64 ".tmp", split->txn->split->group);
	snprintf(name, sizeof(name), "%016" PRIx64 ".new", split->txn->split->group);
	if (!r)
		r = subdirectory_remove(path, staged);
	if (!r && !renameat(dir, name, dir, staged))
		r = fsync(dir) ? -errno : subdirectory_remove(path, staged);
	if (!r)
		r = child_fill(split, dir, staged);
	return r ? r : renameat(dir, staged, dir, name) || fsync(dir) ? -errno : 0;
}

/* ---- the parent ---- */

/* The index thread is idle: the command's barrier has waited for it. */
static int parent_reindex(struct store *store)
{
	int r;

	pthread_mutex_lock(&store->lock_rows);
	r = recover_index(store);
	pthread_mutex_unlock(&store->lock_rows);
	if (r || store->incompat & FEATURE_DIVERGED)
		return r ? r : -EIO;
	uid_free(&store->uids);
	pthread_mutex_lock(&store->lock_index);
	store->promised_lsn = store->queued_lsn = store->indexed_lsn = store->next_lsn - 1;
	pthread_mutex_unlock(&store->lock_index);
	return 0;
}

static int parent_narrow(const struct split *split)
{
	struct store *store = split->store;
	const struct store_range range = { store_range(store).first, split->txn->split->at - 1 };
	struct segment *segment;
	int r = store_need(store, FEATURE_RANGE);

	if (!r)
		r = split_segment_add(split, &store->segments, range, &segment);
	if (r)
		return r;
	range_set(store, range);
	store->next_lsn += SPLIT_RECORDS;
	store->log_clock = split->clock + SPLIT_RECORDS - 1;
	store->synced_lsn = store->next_lsn - 1;
	manifest_extend(store, segment, segment->trailer.data_end);
	segment_unpin(&store->segments, segment);
	manifest_flush(store); /* the records are durable even if this fails; the keeper retries */
	keeper_shrink(store);
	return parent_reindex(store);
}

int split_apply(struct store *store, const struct store_txn *txn)
{
	const struct split split = { store, txn, txn->clock > store->log_clock ? txn->clock : store->log_clock + 1 };
	int r;

	keeper_drain(store);
	layout_lock(store);
	/* After a stopped compaction some records exist twice, until the next start. */
	r = store->compaction_stopped ? -EIO : child_create(&split);
	if (!r)
		r = parent_narrow(&split);
	layout_unlock(store);
	if (!r)
		keeper_request_compaction(store);
	return r;
}
