// SPDX-License-Identifier: GPL-2.0-or-later
/* The logical digest: every index row in key order, without the fields that say where a record is stored. */
#include <errno.h>
#include <stddef.h>

#include "porcupined/store/index/property.h"
#include "porcupined/store/replica/command.h"
#include "porcupined/store/state.h"
#include "tools/lib/keel/cleanup.h"

static const enum index_table tables[] = { INDEX_ACCOUNT, INDEX_DOMAIN,       INDEX_ALIAS,     INDEX_MAILBOX,
					   INDEX_NAME,    INDEX_SUBSCRIPTION, INDEX_KEYWORD,   INDEX_ENTRY,
					   INDEX_BODY,    INDEX_APPLIED,      INDEX_ATTRIBUTE, INDEX_PROPERTY };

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
	if (!out->failed && table == INDEX_PROPERTY && value->mv_size >= sizeof(struct property_row))
		memset(out->data + at + offsetof(struct property_row, segment), 0, sizeof(uint64_t));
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
	while (!r && !(r = index_error(index_cursor_get(cursor, &key, &value, MDB_NEXT)))) {
		keel_buffer_clear(&row);
		keel_buffer_le32(&row, (uint32_t)key.mv_size);
		keel_buffer_le32(&row, (uint32_t)value.mv_size);
		keel_buffer_append(&row, key.mv_data, key.mv_size);
		if (row_append(table, &value, &row))
			r = row.failed ? row.failed : EVP_DigestUpdate(hash, row.data, row.len) ? 0 : -EIO;
	}
	mdb_cursor_close(cursor);
	/* The last table needs no end, and the replicas of all releases must compute the same digest. */
	if (r == -ENOENT && table == INDEX_PROPERTY)
		return 0;
	/* No key is empty, so a length of 0 ends a table. */
	return r != -ENOENT ? r : EVP_DigestUpdate(hash, &(uint32_t){ 0 }, sizeof(uint32_t)) ? 0 : -EIO;
}

/* Ends the transaction, which may be NULL. */
static int rows_hash(struct index *ix, MDB_txn *txn, uint8_t digest[STORE_DIGEST_SIZE])
{
	EVP_MD_CTX *hash;
	int r;

	if (!txn)
		return -EAGAIN;
	hash = EVP_MD_CTX_new();
	r = hash && EVP_DigestInit_ex(hash, EVP_sha256(), NULL) ? 0 : -ENOMEM;
	for (size_t i = 0; !r && i < KEEL_COUNT(tables); i++)
		r = table_hash(ix, txn, tables[i], hash);
	if (!r && !EVP_DigestFinal_ex(hash, digest, NULL))
		r = -EIO;
	EVP_MD_CTX_free(hash);
	index_read_end(ix, &txn);
	return r;
}

int store_digest(struct store *store, uint8_t digest[STORE_DIGEST_SIZE])
{
	const int r = store_barrier(store);

	return r ? r : rows_hash(&store->index, index_read(&store->index), digest);
}

/* ---- digests at one place in the log of commands ---- */

void digest_capture(struct store *store, uint64_t token)
{
	pthread_mutex_lock(&store->lock_keeper);
	if (store->digests_taken - store->digests_done < DIGESTS)
		store->digests[store->digests_taken++ % DIGESTS] = (struct digest_slot){
			.token = token, .rows = index_read(&store->index), .error = -EINPROGRESS
		};
	pthread_mutex_unlock(&store->lock_keeper);
	keel_work_queue(&store->keeper);
}

bool digest_compute_next(struct store *store)
{
	struct digest_slot *slot = &store->digests[store->digests_done % DIGESTS];
	int r;

	if (store->digests_done == store->digests_taken)
		return false;
	pthread_mutex_unlock(&store->lock_keeper);
	r = rows_hash(&store->index, keel_take(slot->rows), slot->value);
	pthread_mutex_lock(&store->lock_keeper);
	slot->error = r;
	store->digests_done++;
	return true;
}

int store_digest_find(struct store *store, uint64_t token, uint8_t digest[STORE_DIGEST_SIZE])
{
	int r = -ENOENT;

	pthread_mutex_lock(&store->lock_keeper);
	for (size_t i = 0; token && i < DIGESTS; i++) {
		if (store->digests[i].token != token)
			continue;
		r = store->digests[i].error;
		if (!r)
			memcpy(digest, store->digests[i].value, STORE_DIGEST_SIZE);
	}
	pthread_mutex_unlock(&store->lock_keeper);
	return r;
}
