/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The index rows of properties. All functions return 0 or -errno. */
#ifndef PORCUPINED_STORE_INDEX_PROPERTY_H
#define PORCUPINED_STORE_INDEX_PROPERTY_H

#include "porcupined/store/index/index.h"

/* The value follows. */
struct property_row {
	uint64_t lsn, expires;
	uint64_t segment; /* of its record; only for the count of dead bytes */
	uint64_t bucket;
};

/* A row, with texts that are borrowed from the index's transaction. */
struct property_found {
	struct store_id account;
	struct record_text key;
	struct property_row row;
	const uint8_t *value;
	size_t len;
};

/* A nonzero result ends the walk, which returns it. */
typedef int (*property_visit_fn)(const struct property_found *found, void *arg);

static inline bool property_is_expired(const struct property_row *row, uint64_t now)
{
	return row->expires && row->expires <= now;
}

/* Completes found from its account and key. */
int property_get(struct index *ix, MDB_txn *txn, struct property_found *found);
/* Visits the account's properties whose keys begin with prefix, in order of keys. */
int property_walk(struct index *ix, MDB_txn *txn, const struct store_id *account, const struct record_text *prefix,
		  property_visit_fn visit, void *arg);
/* Visits the properties that expire, the earliest first: of one account, or of all if that is NULL. */
int property_walk_expiring(struct index *ix, MDB_txn *txn, const struct store_id *account, property_visit_fn visit,
			   void *arg);
int property_count_expiring(struct index *ix, MDB_txn *txn, const struct store_id *account, uint64_t *n);

/* Applies a property or its removal: the greatest LSN wins. */
int property_apply(struct index *ix, MDB_txn *txn, const struct record *record, uint64_t segment,
		   const uint8_t *payload);
int property_drop_all(struct index *ix, MDB_txn *txn, const struct store_id *account);
/* Finds the row that a record has written. -ENOENT: the record is dead. */
int property_get_written(struct index *ix, MDB_txn *txn, const struct record *record, const uint8_t *payload,
			 struct property_found *found);
/* Compaction has moved the record to that segment. -ENOENT: it is dead. */
int property_move(struct index *ix, MDB_txn *txn, const struct record *record, const uint8_t *payload, uint64_t to);

#endif
