// SPDX-License-Identifier: GPL-2.0-or-later
/* The logical digest: every index row in key order, without the fields that say where a record is stored. */
#include <errno.h>
#include <stddef.h>

#include "porcupined/store/command.h"
#include "porcupined/store/state.h"
#include "tools/lib/keel/cleanup.h"

static const enum index_table tables[] = { INDEX_ACCOUNT, INDEX_DOMAIN,       INDEX_ALIAS,    INDEX_MAILBOX,
					   INDEX_NAME,    INDEX_SUBSCRIPTION, INDEX_KEYWORD,  INDEX_ENTRY,
					   INDEX_BODY,    INDEX_APPLIED,      INDEX_ATTRIBUTE };

_Static_assert(sizeof(struct index_account) == 48 && sizeof(struct index_mailbox) == 56 &&
		       sizeof(struct index_entry) == 88,
	       "rows that are hashed whole have no padding");

/* Appends the row's logical content. Returns false if the row is no part of the state. */
static bool row_append(enum index_table table, const MDB_val *value, struct keel_buffer *out)
{
	const size_t at = out->len;
	struct index_body body;

	if (table == INDEX_BODY && value->mv_size >= sizeof(body)) {
		memcpy(&body, value->mv_data, sizeof(body));
		keel_buffer_le64(out, body.lsn);
		keel_buffer_le32(out, body.length);
		keel_buffer_le32(out, body.crc);
		keel_buffer_le32(out, body.refs);
		return body.refs; /* a rebuild drops the others */
	}
	if (!keel_buffer_append(out, value->mv_data, value->mv_size) && table == INDEX_ENTRY &&
	    value->mv_size >= sizeof(struct index_entry))
		memset(out->data + at + offsetof(struct index_entry, flags_segment), 0, sizeof(uint64_t));
	return true;
}

static int table_hash(struct index *ix, MDB_txn *txn, enum index_table table, EVP_MD_CTX *hash)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer row = { 0 };
	MDB_cursor *cursor;
	MDB_val key, value;
	int r = index_error(mdb_cursor_open(txn, ix->dbi[table], &cursor));

	if (r)
		return r;
	while (!r && !(r = index_error(mdb_cursor_get(cursor, &key, &value, MDB_NEXT)))) {
		keel_buffer_clear(&row);
		keel_buffer_le32(&row, (uint32_t)key.mv_size);
		keel_buffer_le32(&row, (uint32_t)value.mv_size);
		keel_buffer_append(&row, key.mv_data, key.mv_size);
		if (row_append(table, &value, &row))
			r = row.failed ? row.failed : EVP_DigestUpdate(hash, row.data, row.len) ? 0 : -EIO;
	}
	mdb_cursor_close(cursor);
	/* No key is empty, so a length of 0 ends a table. */
	return r != -ENOENT ? r : EVP_DigestUpdate(hash, &(uint32_t){ 0 }, sizeof(uint32_t)) ? 0 : -EIO;
}

int store_digest(struct store *store, uint8_t digest[STORE_DIGEST_SIZE])
{
	int r = store_barrier(store);
	MDB_txn *txn = r ? NULL : index_read(&store->index);
	EVP_MD_CTX *hash;

	if (!txn)
		return r ? r : -EAGAIN;
	hash = EVP_MD_CTX_new();
	r = hash && EVP_DigestInit_ex(hash, EVP_sha256(), NULL) ? 0 : -ENOMEM;
	for (size_t i = 0; !r && i < KEEL_COUNT(tables); i++)
		r = table_hash(&store->index, txn, tables[i], hash);
	if (!r && !EVP_DigestFinal_ex(hash, digest, NULL))
		r = -EIO;
	EVP_MD_CTX_free(hash);
	index_read_end(&store->index, &txn);
	return r;
}
