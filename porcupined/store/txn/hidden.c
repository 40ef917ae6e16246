// SPDX-License-Identifier: GPL-2.0-or-later
/* Reading hidden accounts. The ids of one kind have a common prefix, so their rows are adjacent. */
#include <errno.h>

#include "porcupined/store/state.h"
#include "porcupined/store/txn/handover.h"

#define KIND_PREFIX (STORE_HIDDEN_MAGIC_SIZE + 1)

typedef int (*row_visit_fn)(struct index *ix, MDB_txn *txn, const MDB_val *key, const MDB_val *value, void *arg);

/* Visits the rows from that key on, for as long as they share its first 'prefix' bytes. */
static int rows_walk(struct store *store, enum index_table table, const void *from, size_t len, size_t prefix,
		     row_visit_fn visit, void *arg)
{
	struct index *ix = &store->index;
	MDB_val key = { len, (void *)from }, value;
	MDB_txn *txn = index_read(ix);
	MDB_cursor *cursor;
	int code, r = 0;

	if (!txn)
		return -EAGAIN;
	code = mdb_cursor_open(txn, ix->dbi[table], &cursor);
	if (!code) {
		code = index_cursor_get(cursor, &key, &value, MDB_SET_RANGE);
		while (!code && key.mv_size >= prefix && !memcmp(key.mv_data, from, prefix) &&
		       !(r = visit(ix, txn, &key, &value, arg)))
			code = index_cursor_get(cursor, &key, &value, MDB_NEXT);
		mdb_cursor_close(cursor);
	}
	index_read_end(ix, &txn);
	return r ? r : code == MDB_NOTFOUND ? 0 : index_error(code);
}

struct entry_visitor {
	int (*each)(const struct store_hidden_entry *entry, void *arg);
	void *arg;
};

static int entry_visit(struct index *ix, MDB_txn *txn, const MDB_val *key, const MDB_val *value, void *arg)
{
	const struct entry_visitor *visitor = arg;
	struct index_body body = { 0 };
	struct index_entry_texts texts;
	struct index_entry_key at;
	struct index_entry row;
	int r;

	if (key->mv_size != sizeof(at))
		return -EIO;
	memcpy(&at, key->mv_data, sizeof(at));
	r = index_entry_get(ix, txn, &at, &row, &texts);
	if (r)
		return r;
	r = index_get(ix, txn, INDEX_BODY, &row.body, sizeof(row.body), &body, sizeof(body), NULL, NULL);
	if (r && r != -ENOENT)
		return r;
	return visitor->each(
		&(struct store_hidden_entry){ index_message(&at.mailbox, __builtin_bswap64(at.lsn_be), &row),
					      texts.delivered_to.at, texts.delivered_to.len, texts.uidl.at,
					      texts.uidl.len, body.refs },
		visitor->arg);
}

int store_each_hidden(struct store *store, enum store_hidden kind, uint16_t bucket, uint64_t lsn,
		      int (*each)(const struct store_hidden_entry *entry, void *arg), void *arg)
{
	const struct store_id id = store_hidden_id(kind, bucket);
	const struct index_entry_key from = index_entry_key(&id, lsn + 1);

	return rows_walk(store, INDEX_ENTRY, &from, sizeof(from), KIND_PREFIX, entry_visit,
			 &(struct entry_visitor){ each, arg });
}

static int usage_visit(struct index *ix, MDB_txn *txn, const MDB_val *key, const MDB_val *value, void *arg)
{
	struct store_usage *sum = arg;
	struct index_mailbox row;

	if (value->mv_size < sizeof(row))
		return -EIO;
	memcpy(&row, value->mv_data, sizeof(row));
	sum->messages += row.messages;
	sum->octets += row.octets;
	return 0;
}

int store_hidden_usage(struct store *store, enum store_hidden kind, struct store_usage *out)
{
	const struct store_id from = store_hidden_id(kind, 0);
	struct store_usage sum = { 0 };
	const int r = rows_walk(store, INDEX_MAILBOX, &from, sizeof(from), KIND_PREFIX, usage_visit, &sum);

	if (!r)
		*out = sum;
	return r;
}

uint64_t hidden_count_bookkeeping(struct store *store, uint64_t max)
{
	struct store_usage outbox = { 0 }, holds = { 0 }, references = { 0 }, kept = { 0 };
	uint64_t sum;

	store_hidden_usage(store, STORE_OUTBOX, &outbox);
	store_hidden_usage(store, STORE_HOLDS, &holds);
	store_hidden_usage(store, STORE_REFERENCES, &references);
	store_hidden_usage(store, STORE_KEPT, &kept);
	sum = outbox.messages + holds.messages + references.messages + kept.messages;
	return sum < max ? sum : max;
}

uint64_t store_visible_lsn(struct store *store)
{
	return __atomic_load_n(&store->index.covered, __ATOMIC_ACQUIRE);
}

struct span {
	uint64_t last;
	size_t n, max;
	struct keel_buffer *messages; /* optional */
};

static int span_visit(struct index *ix, MDB_txn *txn, const MDB_val *key, const MDB_val *value, void *arg)
{
	struct span *span = arg;
	struct store_message message;
	struct index_entry_key at;
	struct index_entry row;

	if (key->mv_size != sizeof(at) || value->mv_size < sizeof(row))
		return -EIO;
	memcpy(&at, key->mv_data, sizeof(at));
	if (__builtin_bswap64(at.lsn_be) > span->last || span->n == span->max)
		return 1;
	span->n++;
	if (!span->messages)
		return 0;
	memcpy(&row, value->mv_data, sizeof(row));
	message = index_message(&at.mailbox, __builtin_bswap64(at.lsn_be), &row);
	return keel_buffer_append(span->messages, &message, sizeof(message));
}

int store_mailbox_page(struct store *store, const struct store_id *mailbox, uint64_t first, uint64_t last, size_t max,
		       struct keel_buffer *out)
{
	const struct index_entry_key from = index_entry_key(mailbox, first);
	const int r = rows_walk(store, INDEX_ENTRY, &from, sizeof(from), sizeof(*mailbox), span_visit,
				&(struct span){ .last = last, .max = max, .messages = out });

	return r < 0 ? r : 0;
}

int store_mailbox_count_between(struct store *store, const struct store_id *mailbox, uint64_t first, uint64_t last,
				size_t *n)
{
	const struct index_entry_key from = index_entry_key(mailbox, first);
	struct span count = { .last = last, .max = SIZE_MAX };
	int r = store_visible_lsn(store) < last ? -EBUSY : 0;

	if (!r)
		r = rows_walk(store, INDEX_ENTRY, &from, sizeof(from), sizeof(*mailbox), span_visit, &count);
	if (r < 0)
		return r;
	*n = count.n;
	return 0;
}

int store_body_sharers(struct store *store, const struct store_id *body, size_t *n)
{
	MDB_txn *txn = index_read(&store->index);
	struct index_body row = { 0 };
	int r;

	if (!txn)
		return -EAGAIN;
	r = index_get(&store->index, txn, INDEX_BODY, body, sizeof(*body), &row, sizeof(row), NULL, NULL);
	index_read_end(&store->index, &txn);
	if (r && r != -ENOENT)
		return r;
	*n = row.refs;
	return 0;
}
