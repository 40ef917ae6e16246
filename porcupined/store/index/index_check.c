// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * A check may take hours, and LMDB reuses no page while a transaction can see it. So each part of a table has a
 * transaction of its own, and the writer corrects the sum of the rows that the check has passed.
 */
#include "porcupined/store/index/index_check.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>

#include "porcupined/store/index/life.h"
#include "porcupined/store/state.h"

#define PART_BYTES (256u << 10)

void store_index_watch(struct store *store, void (*damaged)(void *arg), void *arg)
{
	struct index *ix = &store->index;

	pthread_mutex_lock(&ix->lock_damage);
	ix->on_damage = damaged;
	ix->on_damage_arg = arg;
	if (ix->damaged)
		damaged(arg);
	pthread_mutex_unlock(&ix->lock_damage);
}

bool store_index_is_damaged(const struct store *store)
{
	return store->index.damaged;
}

/* Returns MDB_NOTFOUND at the end of the table. */
static int rows_add(MDB_cursor *cursor, struct index_scan *scan, uint64_t *bytes)
{
	MDB_val key = { scan->key_len, scan->key }, value;
	int code = index_cursor_get(cursor, &key, &value, scan->key_len ? MDB_SET_RANGE : MDB_FIRST);

	if (!code && key.mv_size == scan->key_len && !memcmp(key.mv_data, scan->key, key.mv_size))
		code = index_cursor_get(cursor, &key, &value, MDB_NEXT);
	for (*bytes = 0; !code && *bytes < PART_BYTES; code = index_cursor_get(cursor, &key, &value, MDB_NEXT)) {
		const MDB_val last = { scan->key_len, scan->key };

		if (last.mv_size && mdb_cmp(mdb_cursor_txn(cursor), mdb_cursor_dbi(cursor), &key, &last) <= 0)
			return MDB_CORRUPTED;
		memcpy(scan->key, key.mv_data, key.mv_size);
		scan->key_len = key.mv_size;
		scan->sum += index_row_checksum(&value);
		*bytes += key.mv_size + value.mv_size;
	}
	return code;
}

int index_table_verify(struct index *ix, MDB_txn *txn, enum index_table table, uint64_t sum)
{
	struct index_meta meta = { 0 };
	const int r = index_meta_get(ix, txn, &meta);

	if (r || sum == meta.sums[table])
		return r;
	index_damage(ix, "a table has missing or outdated rows");
	return -EIO;
}

/* Advances the scan. If 'verifies', it compares the sum at the end of a table, and moves to the next one. */
static int part_read(struct index *ix, struct index_scan *scan, uint64_t *bytes, bool verifies)
{
	MDB_txn *txn = index_read(ix);
	MDB_cursor *cursor;
	int r;

	if (!txn)
		return -EAGAIN;
	r = index_error(mdb_cursor_open(txn, ix->dbi[scan->table], &cursor));
	if (!r) {
		r = index_error(index_code_review(ix, rows_add(cursor, scan, bytes)));
		mdb_cursor_close(cursor);
	}
	if (r == -ENOENT && verifies) {
		r = index_table_verify(ix, txn, scan->table, scan->sum);
		*scan = (struct index_scan){ .table = scan->table + 1, .next = scan->next };
	}
	index_read_end(ix, &txn);
	return r;
}

static int part_check(struct store *store, struct index_scan *scan, uint64_t *bytes)
{
	struct index *ix = &store->index;
	struct index_scan ahead;
	int r;

	/* This reading brings the pages into memory, so that the writer does not wait for the disk. */
	pthread_mutex_lock(&store->lock_rows);
	ahead = *scan;
	pthread_mutex_unlock(&store->lock_rows);
	part_read(ix, &ahead, bytes, false);

	pthread_mutex_lock(&store->lock_rows);
	r = part_read(ix, scan, bytes, true);
	pthread_mutex_unlock(&store->lock_rows);
	return r;
}

static void scan_add(struct store *store, struct index_scan *scan)
{
	pthread_mutex_lock(&store->lock_rows);
	scan->next = store->index.scans;
	store->index.scans = scan;
	pthread_mutex_unlock(&store->lock_rows);
}

static void scan_remove(struct store *store, const struct index_scan *scan)
{
	struct index_scan **at = &store->index.scans;

	pthread_mutex_lock(&store->lock_rows);
	while (*at != scan)
		at = &(*at)->next;
	*at = scan->next;
	pthread_mutex_unlock(&store->lock_rows);
}

uint64_t store_index_size(const struct store *store)
{
	struct stat rows;

	return fstatat(store->index.dir, LIFE_ROWS, &rows, 0) ? 0 : (uint64_t)rows.st_size;
}

int store_index_check(struct store *store, int (*pace)(void *arg, uint64_t bytes), void *arg)
{
	struct index_scan scan = { .table = INDEX_META + 1 };
	int r = 0;

	scan_add(store, &scan);
	while (!r && scan.table < INDEX_TABLE_COUNT) {
		uint64_t bytes = 0;

		r = part_check(store, &scan, &bytes);
		if (!r && pace)
			r = pace(arg, bytes);
	}
	scan_remove(store, &scan);
	return store->index.damaged ? -EBADMSG : r;
}
