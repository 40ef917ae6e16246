// SPDX-License-Identifier: GPL-2.0-or-later
/* Brings the indexes of a split's halves up to date with the records that were written after they were extracted. */
#include <errno.h>
#include <stdlib.h>

#include "porcupined/store/index/apply.h"
#include "porcupined/store/replica/split_halves.h"
#include "porcupined/store/upkeep/repair.h"
#include "tools/lib/keel/cleanup.h"

/* One segment's records. A transaction never spans segments. */
struct follower {
	struct split_halves *halves;
	uint64_t segment;
	MDB_txn *txns[SPLIT_HALVES];
	struct keel_buffer sections[FOOTER_DIRECTORY];
	struct keel_buffer rows; /* struct footer_row, by LSN; their payloads are in the sections */
	uint64_t total, dead[SPLIT_HALVES];
};

uint64_t split_follow_next(struct store *store, uint64_t covered)
{
	struct segment_table *table = &store->segments;
	uint64_t id = 0;

	pthread_mutex_lock(&table->lock);
	for (size_t i = table->n; !id && i-- > 0;) {
		const struct segment *s = table->rows[i];

		if (s->sealed && s->trailer.records && s->trailer.min_lsn <= covered + 1 &&
		    covered < s->trailer.max_lsn)
			id = s->id;
	}
	pthread_mutex_unlock(&table->lock);
	return id;
}

static int row_compare(const void *a, const void *b)
{
	const uint64_t x = ((const struct footer_row *)a)->record.lsn, y = ((const struct footer_row *)b)->record.lsn;

	return x < y ? -1 : x > y;
}

static int rows_load(struct follower *follower, struct store *store, struct segment *s)
{
	int r = 0;

	for (int section = 0; !r && section < FOOTER_DIRECTORY; section++) {
		struct keel_buffer *part = &follower->sections[section];

		r = salvage_rows(store, s, section, part);
		for (const uint8_t *at = part->data; !r && part->len && at < part->data + part->len;) {
			struct footer_row row;

			r = footer_row_next(&at, part->data + part->len, s->salt, &row);
			if (!r && row.record.lsn > follower->halves->covered)
				r = keel_buffer_append(&follower->rows, &row, sizeof(row));
		}
	}
	if (r)
		return r;
	/* The LSNs of commands have no gaps, so a record is damaged. */
	if (follower->rows.len / sizeof(struct footer_row) != s->trailer.max_lsn - follower->halves->covered)
		return -EIO;
	qsort(follower->rows.data, follower->rows.len / sizeof(struct footer_row), sizeof(struct footer_row),
	      row_compare);
	return 0;
}

static int body_get(struct follower *follower, unsigned half, const struct store_id *id, struct index_body *row)
{
	return index_get(&follower->halves->indexes[half], follower->txns[half], INDEX_BODY, id, sizeof(*id), row,
			 sizeof(*row), NULL, NULL);
}

/* An entry may refer to a body that only the other half has needed so far. */
static int body_share(struct follower *follower, unsigned half, const struct footer_row *row)
{
	struct record_entry entry;
	struct index_body body;
	int r = record_get_entry(row->payload, row->record.length, &entry);

	if (!r)
		r = body_get(follower, half, &entry.body, &body);
	if (r != -ENOENT)
		return r;
	r = body_get(follower, !half, &entry.body, &body);
	if (r)
		return r == -ENOENT ? 0 : r;
	body.refs = 0;
	return index_put(&follower->halves->indexes[half], follower->txns[half], INDEX_BODY, &entry.body,
			 sizeof(entry.body), &body, sizeof(body), NULL, 0);
}

static int row_apply(struct follower *follower, unsigned half, const struct footer_row *row)
{
	int r = 0;

	if (range_excludes(follower->halves->ranges[half], &row->record)) {
		follower->dead[half] += record_space(row->record.length);
		return 0;
	}
	if (row->record.type == RECORD_ENTRY)
		r = body_share(follower, half, row);
	return r ? r
		 : index_apply(&follower->halves->indexes[half], follower->txns[half], &row->record, follower->segment,
			       row->offset, row->payload);
}

/* Both halves get every new body, since its entries follow it. */
static int body_drop_unused(struct follower *follower, unsigned half, const struct record *record)
{
	struct index_body body;
	const int r = body_get(follower, half, &record->object, &body);

	if (r || body.refs)
		return r == -ENOENT ? 0 : r;
	follower->dead[half] += record_space(body.length);
	return index_delete(&follower->halves->indexes[half], follower->txns[half], INDEX_BODY, &record->object,
			    sizeof(record->object));
}

static int half_finish(struct follower *follower, unsigned half, uint64_t covered)
{
	const struct footer_row *rows = (const void *)follower->rows.data;
	struct index *ix = &follower->halves->indexes[half];
	int r = 0;

	for (size_t i = 0; !r && i < follower->rows.len / sizeof(*rows); i++)
		if (rows[i].record.type == RECORD_BODY)
			r = body_drop_unused(follower, half, &rows[i].record);
	if (!r)
		r = index_count_segment(ix, follower->txns[half], follower->segment, follower->total,
					follower->dead[half]);
	return r ? r : index_commit(ix, &follower->txns[half], covered);
}

/* The halves advance together, so that a body of the whole store is always in one of them. */
static int rows_apply(struct follower *follower, uint64_t covered)
{
	const struct footer_row *rows = (const void *)follower->rows.data;
	int r = 0;

	for (unsigned half = 0; !r && half < SPLIT_HALVES; half++)
		r = index_begin(&follower->halves->indexes[half], &follower->txns[half]);
	for (size_t i = 0; !r && i < follower->rows.len / sizeof(*rows); i++) {
		follower->total += record_space(rows[i].record.length);
		for (unsigned half = 0; !r && half < SPLIT_HALVES; half++)
			r = row_apply(follower, half, &rows[i]);
	}
	for (unsigned half = 0; !r && half < SPLIT_HALVES; half++)
		r = half_finish(follower, half, covered);
	for (unsigned half = 0; half < SPLIT_HALVES; half++)
		index_abort(&follower->txns[half]);
	return r;
}

static int segment_follow(struct store *store, struct split_halves *halves, uint64_t id)
{
	struct follower follower = { .halves = halves, .segment = id };
	struct segment *s = segment_pin(&store->segments, id);
	int r;

	if (!s)
		return -errno;
	r = rows_load(&follower, store, s);
	if (r == -EIO && s->damaged && !store_repair(store)) {
		for (int section = 0; section < FOOTER_DIRECTORY; section++)
			keel_buffer_clear(&follower.sections[section]);
		keel_buffer_clear(&follower.rows);
		r = rows_load(&follower, store, s);
	}
	if (!r)
		r = rows_apply(&follower, s->trailer.max_lsn);
	if (!r)
		halves->covered = s->trailer.max_lsn;
	segment_unpin(&store->segments, s);
	for (int section = 0; section < FOOTER_DIRECTORY; section++)
		keel_buffer_free(&follower.sections[section]);
	keel_buffer_free(&follower.rows);
	return r;
}

int split_follow(struct store *store, struct split_halves *halves)
{
	int r = 0;

	for (uint64_t id; !r && (id = split_follow_next(store, halves->covered));)
		r = segment_follow(store, halves, id);
	return r;
}
