/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What a lost write does to an index: a row is gone, and all others are intact. */
#ifndef TESTS_UNIT_STORE_STALE_H
#define TESTS_UNIT_STORE_STALE_H

#include <check.h>

#include "porcupined/store/state.h"

static inline void stale_row_hide(struct store *store, enum index_table table, unsigned place)
{
	struct index *ix = &store->index;
	MDB_cursor *cursor;
	MDB_val key, value;
	MDB_txn *txn;

	ck_assert_int_eq(store_barrier(store), 0);
	pthread_mutex_lock(&store->lock_rows);
	ck_assert(!index_begin(ix, &txn) && !mdb_cursor_open(txn, ix->dbi[table], &cursor));
	for (unsigned i = 0; i <= place; i++)
		ck_assert_int_eq(mdb_cursor_get(cursor, &key, &value, MDB_NEXT), 0);
	ck_assert(!mdb_cursor_del(cursor, 0) && !index_commit(ix, &txn, ix->covered));
	pthread_mutex_unlock(&store->lock_rows);
}

#endif
