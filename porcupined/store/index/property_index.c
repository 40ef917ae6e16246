// SPDX-License-Identifier: GPL-2.0-or-later
/* A property has one row. If it expires, two more list it by that time: among its account's, and among all. */
#include <errno.h>

#include "porcupined/store/index/apply.h"
#include "porcupined/store/index/display_name_index.h"
#include "porcupined/store/index/naming_index.h"
#include "porcupined/store/index/property.h"

#define ID_SIZE sizeof(struct store_id)
#define TIME_SIZE sizeof(uint64_t)

struct row_key {
	size_t len;
	uint8_t bytes[ID_SIZE + TIME_SIZE + STORE_PROPERTY_KEY_MAX];
};

static void row_key_build(struct row_key *key, enum index_table table, const struct property_found *found)
{
	const uint64_t expires = htobe64(found->row.expires);
	uint8_t *at = key->bytes;

	if (table == INDEX_DUE)
		at = mempcpy(at, &expires, TIME_SIZE);
	at = mempcpy(at, &found->account, ID_SIZE);
	if (table == INDEX_EXPIRY)
		at = mempcpy(at, &expires, TIME_SIZE);
	at = mempcpy(at, found->key.at, found->key.len);
	key->len = (size_t)(at - key->bytes);
}

int property_get(struct index *ix, MDB_txn *txn, struct property_found *found)
{
	struct row_key key;

	row_key_build(&key, INDEX_PROPERTY, found);
	return index_get(ix, txn, INDEX_PROPERTY, key.bytes, key.len, &found->row, sizeof(found->row), &found->value,
			 &found->len);
}

/* ---- walks ---- */

static int row_visit(struct index *ix, MDB_txn *txn, enum index_table table, const MDB_val *key,
		     property_visit_fn visit, void *arg)
{
	const size_t head = table == INDEX_PROPERTY ? ID_SIZE : ID_SIZE + TIME_SIZE;
	const char *bytes = key->mv_data;
	struct property_found found = { 0 };
	int r;

	if (table == INDEX_EXPIRY && key->mv_size == ID_SIZE)
		return 0; /* the count */
	if (key->mv_size <= head || key->mv_size - head >= STORE_PROPERTY_KEY_MAX)
		return -EIO;
	memcpy(&found.account, bytes + (table == INDEX_DUE ? TIME_SIZE : 0), ID_SIZE);
	found.key = (struct record_text){ bytes + head, (uint16_t)(key->mv_size - head) };
	r = property_get(ix, txn, &found);
	return r == -ENOENT ? -EIO : r ? r : visit(&found, arg);
}

static int rows_walk(struct index *ix, MDB_txn *txn, enum index_table table, const void *prefix, size_t n,
		     property_visit_fn visit, void *arg)
{
	MDB_val key = { n, (void *)prefix }, value;
	MDB_cursor *cursor;
	int r = 0, code = mdb_cursor_open(txn, ix->dbi[table], &cursor);

	if (code)
		return index_error(code);
	code = index_cursor_get(cursor, &key, &value, n ? MDB_SET_RANGE : MDB_FIRST);
	while (!code && key.mv_size >= n && !memcmp(key.mv_data, prefix, n) &&
	       !(r = row_visit(ix, txn, table, &key, visit, arg)))
		code = index_cursor_get(cursor, &key, &value, MDB_NEXT);
	mdb_cursor_close(cursor);
	return r ? r : code == MDB_NOTFOUND ? 0 : index_error(code);
}

int property_walk(struct index *ix, MDB_txn *txn, const struct store_id *account, const struct record_text *prefix,
		  property_visit_fn visit, void *arg)
{
	struct row_key key;

	row_key_build(&key, INDEX_PROPERTY, &(struct property_found){ *account, *prefix });
	return rows_walk(ix, txn, INDEX_PROPERTY, key.bytes, key.len, visit, arg);
}

int property_walk_expiring(struct index *ix, MDB_txn *txn, const struct store_id *account, property_visit_fn visit,
			   void *arg)
{
	return account ? rows_walk(ix, txn, INDEX_EXPIRY, account, ID_SIZE, visit, arg)
		       : rows_walk(ix, txn, INDEX_DUE, "", 0, visit, arg);
}

int property_count_expiring(struct index *ix, MDB_txn *txn, const struct store_id *account, uint64_t *n)
{
	int r;

	*n = 0;
	r = index_get(ix, txn, INDEX_EXPIRY, account, ID_SIZE, n, sizeof(*n), NULL, NULL);
	return r == -ENOENT ? 0 : r;
}

/* ---- changes ---- */

static int expiry_set(struct index *ix, MDB_txn *txn, const struct property_found *found, bool listed)
{
	uint64_t n;
	int r = property_count_expiring(ix, txn, &found->account, &n);

	for (enum index_table table = INDEX_EXPIRY; !r && table <= INDEX_DUE; table++) {
		struct row_key key;

		row_key_build(&key, table, found);
		r = listed ? index_put(ix, txn, table, key.bytes, key.len, "", 0, NULL, 0)
			   : index_delete(ix, txn, table, key.bytes, key.len);
	}
	if (r)
		return r;
	n = listed ? n + 1 : n - 1;
	return n ? index_put(ix, txn, INDEX_EXPIRY, &found->account, ID_SIZE, &n, sizeof(n), NULL, 0)
		 : index_delete(ix, txn, INDEX_EXPIRY, &found->account, ID_SIZE);
}

/* Outside a rebuild, a segment without a row has been replaced, or is not counted yet. */
static int dead_count(struct index *ix, MDB_txn *txn, uint64_t segment, uint64_t bytes)
{
	const int r = ix->any_order ? 0
				    : index_get(ix, txn, INDEX_SEGMENT, &segment, sizeof(segment), NULL, 0, NULL, NULL);

	return r == -ENOENT ? 0 : r ? r : index_count_segment(ix, txn, segment, 0, bytes);
}

/* Only one of the two kinds of rows has any for a key, so no write precedes the reading of a borrowed value. */
static int derived_write(struct index *ix, MDB_txn *txn, const struct property_found *found, bool is_present)
{
	const int r = naming_index_property(ix, txn, found, is_present);

	return r ? r : display_index_property(ix, txn, found, is_present);
}

/* The key must not be borrowed from the index. */
static int property_drop(struct index *ix, MDB_txn *txn, const struct property_found *found)
{
	struct row_key key;
	int r = derived_write(ix, txn, found, false);

	if (!r && found->row.expires)
		r = expiry_set(ix, txn, found, false);
	row_key_build(&key, INDEX_PROPERTY, found);
	if (!r)
		r = index_delete(ix, txn, INDEX_PROPERTY, key.bytes, key.len);
	return r ? r
		 : dead_count(ix, txn, found->row.segment,
			      record_space((uint32_t)(RECORD_PROPERTY_HEAD + found->key.len + found->len)));
}

int property_apply(struct index *ix, MDB_txn *txn, const struct record *record, uint64_t segment,
		   const uint8_t *payload)
{
	struct property_found found = { record->account };
	struct record_property property;
	struct index_mailbox inbox;
	struct row_key key;
	int r = record_get_property(payload, record->length, &property);

	if (!r)
		r = mailbox_get(ix, txn, &record->account, &record->account, &inbox);
	if (r)
		return r == -ENOENT ? 0 : r;
	found.key = property.key;
	r = property_get(ix, txn, &found);
	if (!r && found.row.lsn >= record->lsn)
		return record->type == RECORD_PROPERTY ? dead_count(ix, txn, segment, record_space(record->length)) : 0;
	r = !r ? property_drop(ix, txn, &found) : r == -ENOENT ? 0 : r;
	if (r || record->type == RECORD_PROPERTY_REMOVED)
		return r;
	found.row = (struct property_row){ record->lsn, property.expires, segment, record->bucket };
	row_key_build(&key, INDEX_PROPERTY, &found);
	r = index_put(ix, txn, INDEX_PROPERTY, key.bytes, key.len, &found.row, sizeof(found.row), property.value,
		      property.len);
	found.value = property.value;
	found.len = property.len;
	if (!r)
		r = derived_write(ix, txn, &found, true);
	return r || !property.expires ? r : expiry_set(ix, txn, &found, true);
}

struct property_copy {
	struct property_found found;
	char key[STORE_PROPERTY_KEY_MAX];
};

static int property_copy_first(const struct property_found *found, void *arg)
{
	struct property_copy *copy = arg;

	copy->found = *found;
	copy->found.key.at = memcpy(copy->key, found->key.at, found->key.len);
	return 1;
}

int property_drop_all(struct index *ix, MDB_txn *txn, const struct store_id *account)
{
	const struct record_text all = { "", 0 };
	struct property_copy first = { .found.key = all };
	int r;

	while ((r = property_walk(ix, txn, account, &all, property_copy_first, &first)) > 0) {
		r = property_drop(ix, txn, &first.found);
		if (r)
			break;
	}
	return r;
}

int property_get_written(struct index *ix, MDB_txn *txn, const struct record *record, const uint8_t *payload,
			 struct property_found *found)
{
	struct record_property property;
	int r = record_get_property(payload, record->length, &property);

	if (r)
		return r;
	*found = (struct property_found){ record->account, property.key };
	r = property_get(ix, txn, found);
	return r || found->row.lsn == record->lsn ? r : -ENOENT;
}

int property_move(struct index *ix, MDB_txn *txn, const struct record *record, const uint8_t *payload, uint64_t to)
{
	struct property_found found;
	struct row_key key;
	const int r = property_get_written(ix, txn, record, payload, &found);

	if (r)
		return r;
	found.row.segment = to;
	row_key_build(&key, INDEX_PROPERTY, &found);
	return index_update(ix, txn, INDEX_PROPERTY, key.bytes, key.len, &found.row, sizeof(found.row));
}
