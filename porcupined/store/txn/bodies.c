// SPDX-License-Identifier: GPL-2.0-or-later
/* Several messages in one transaction. The first body is the transaction's own; the others lie among its records. */
#include <errno.h>
#include <unistd.h>

#include "porcupined/store/state.h"
#include "tools/lib/keel/cleanup.h"

#define BODIES_CHUNK (64u << 10)

/* Reads from what follows the table: the file, then the memory. */
static int body_read_rest(const struct store_body *body, uint64_t at, size_t n, struct keel_buffer *out)
{
	const uint64_t end = at + n, spilled = end < body->spilled ? end : body->spilled;
	const int r = keel_buffer_reserve(out, n);

	if (r)
		return r;
	while (at < spilled) {
		const ssize_t got = pread(body->spill, out->data + out->len, spilled - at, (off_t)at);

		if (got <= 0)
			return got ? -errno : -EIO;
		at += (uint64_t)got;
		out->len += (size_t)got;
	}
	return at == end ? 0
			 : keel_buffer_append(out, body->memory.data + RECORD_HEADER + (at - body->spilled), end - at);
}

int body_read(const struct store_body *body, uint64_t at, size_t n, struct keel_buffer *out)
{
	const struct keel_buffer *table = &body->table;
	size_t in_table;
	int r;

	if (at >= table->len)
		return body_read_rest(body, at - table->len, n, out);
	in_table = n < table->len - at ? n : table->len - at;
	r = keel_buffer_reserve(out, n);
	if (!r)
		r = keel_buffer_append(out, table->data + at, in_table);
	return r ? r : body_read_rest(body, 0, n - in_table, out);
}

bool txn_has_frames(const struct store_txn *txn)
{
	size_t n;
	const struct txn_record *rows = txn_records(txn, &n);

	for (size_t i = 0; i < n; i++)
		if (rows[i].record.flags & RECORD_FRAMES)
			return true;
	return false;
}

void store_body_next(struct store_body *body)
{
	body->message_start = body->size;
}

void store_body_exempt(struct store_body *body)
{
	body->exempt = true;
}

int txn_body_append(struct store_txn *txn, const struct txn_record *row, const void *payload)
{
	const int r = txn_record_append(txn, row, payload);
	struct txn_record *rows;
	size_t n;

	if (r)
		return r;
	rows = txn_records(txn, &n);
	rows[n - 1].record = row->record;
	return 0;
}

int txn_record_copy(struct store_txn *txn, const struct txn_record *row, const void *payload)
{
	return (row->record.type == RECORD_BODY ? txn_body_append : txn_record_append)(txn, row, payload);
}

int txn_records_append(struct store_txn *txn, const struct store_txn *other, size_t first)
{
	size_t n;
	const struct txn_record *rows = txn_records(other, &n);
	int r = 0;

	for (size_t i = first; !r && i < n; i++)
		r = txn_record_copy(txn, &rows[i], other->small.data + rows[i].at + RECORD_HEADER);
	return r;
}

int txn_message_append(struct store_txn *txn, struct store_body **body, const struct store_id *id,
		       const struct store_delivery *deliveries, size_t n)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer payload = { 0 };
	KEEL_CLEANUP(store_txn_free) struct store_txn *one = NULL;
	const struct txn_record *rows;
	int r;

	if (!txn->body)
		return txn_deliver_as(txn, body, id, deliveries, n);
	r = store_txn_new(txn->store, &one);
	if (!r)
		r = txn_deliver_as(one, body, id, deliveries, n);
	if (r)
		return r;
	rows = txn_records(one, &n);
	r = body_read(one->body, 0, rows->record.length, &payload);
	if (!r)
		r = txn_body_append(txn, rows, payload.data);
	return r ? r : txn_records_append(txn, one, 1);
}

void txn_mark_body_ends(struct store_txn *txn)
{
	size_t n;
	struct txn_record *rows = txn_records(txn, &n);

	for (size_t i = 0; i + 1 < n; i++)
		if (rows[i].record.type == RECORD_ENTRY && rows[i + 1].record.type != RECORD_ENTRY)
			rows[i].record.flags |= RECORD_BODY_END;
}

static int own_message_append(struct store_txn *txn, const struct store_delivery *delivery)
{
	KEEL_CLEANUP(store_body_free) struct store_body *body = NULL;
	int r = store_body_new(txn->store, &body);

	if (r)
		return r;
	store_body_exempt(body);
	r = store_body_append(body, delivery->message, delivery->message_len);
	return r ? r : txn_message_append(txn, &body, NULL, delivery, 1);
}

static int bodies_deliver_mixed(struct store_txn *txn, struct store_body **body,
				const struct store_delivery *deliveries, size_t n)
{
	KEEL_CLEANUP(store_body_free) struct store_body *shared = keel_take(*body);
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer sharers = { 0 };
	int r = txn->records.len ? -EINVAL : 0;

	for (size_t i = 0; !r && i < n; i++)
		if (!deliveries[i].message)
			r = keel_buffer_append(&sharers, &deliveries[i], sizeof(*deliveries));
	if (!r && sharers.len)
		r = txn_deliver_as(txn, &shared, NULL, (const void *)sharers.data, sharers.len / sizeof(*deliveries));
	for (size_t i = 0; !r && i < n; i++)
		if (deliveries[i].message)
			r = own_message_append(txn, &deliveries[i]);
	txn->filtering = true;
	return r;
}

int store_txn_deliver(struct store_txn *txn, struct store_body **body, const struct store_delivery *deliveries,
		      size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (deliveries[i].message)
			return bodies_deliver_mixed(txn, body, deliveries, n);
	return txn_deliver_as(txn, body, NULL, deliveries, n);
}

int store_body_read(const struct store_body *body, uint64_t offset, void *out, size_t n)
{
	struct keel_buffer given = { .data = out, .cap = n, .limit = n };

	if (body->failed)
		return -EIO;
	if (offset > body->size || n > body->size - offset)
		return -EINVAL;
	return n && body_read(body, offset, n, &given) ? -EIO : 0;
}

/* Adds the delivery of the message that starts at that offset of the spool to an empty transaction. */
static int bodies_deliver_one(struct store_txn *txn, const struct store_body *spool, uint64_t at, uint64_t len,
			      const struct store_delivery *delivery)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer chunk = { 0 };
	KEEL_CLEANUP(store_body_free) struct store_body *body = NULL;
	int r = at > spool->size || len > spool->size - at ? -EINVAL : store_body_new(txn->store, &body);

	if (!r)
		store_body_exempt(body);
	for (uint64_t done = 0; !r && done < len; done += chunk.len) {
		const uint64_t left = len - done;

		keel_buffer_clear(&chunk);
		r = body_read(spool, at + done, left < BODIES_CHUNK ? left : BODIES_CHUNK, &chunk);
		if (!r)
			r = store_body_append(body, chunk.data, chunk.len);
	}
	return r ? r : store_txn_deliver(txn, &body, delivery, 1);
}

static int bodies_deliver_further(struct store_txn *txn, const struct store_body *spool, uint64_t at, uint64_t len,
				  const struct store_delivery *delivery)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer payload = { 0 };
	KEEL_CLEANUP(store_txn_free) struct store_txn *one = NULL;
	struct txn_record *rows;
	size_t n;
	int r = store_txn_new(txn->store, &one);

	if (!r)
		r = bodies_deliver_one(one, spool, at, len, delivery);
	if (r)
		return r;
	rows = txn_records(one, &n);
	/* Also for INBOX: the index frees only the last body of a transaction whose account is gone. */
	rows[1].guard = TXN_GUARD_PLACE;
	txn->extended |= one->extended;
	txn->modern |= one->modern;
	r = body_read(one->body, 0, rows[0].record.length, &payload);
	if (!r)
		r = txn_body_append(txn, &rows[0], payload.data);
	return r ? r : txn_record_append(txn, &rows[1], one->small.data + rows[1].at + RECORD_HEADER);
}

int store_txn_deliver_each(struct store_txn *txn, struct store_body **body, const struct store_delivery *deliveries,
			   size_t n)
{
	KEEL_CLEANUP(store_body_free) struct store_body *spool = keel_take(*body);
	uint64_t at = 0;
	int r = n ? spool->failed : -EINVAL;

	for (size_t i = 0; !r && i < n; at += deliveries[i++].size)
		r = (i ? bodies_deliver_further : bodies_deliver_one)(txn, spool, at, deliveries[i].size,
								      &deliveries[i]);
	return r;
}

/* Finds the body of the entry that the origin names. Returns false if the delivery must get a body of its own. */
static bool source_find(struct store *store, const struct store_delivery *delivery, struct store_id *body)
{
	struct store_message source;

	if (!delivery->origin.lsn ||
	    store_message_find(store, &delivery->origin.reference, delivery->origin.lsn, &source))
		return false;
	*body = source.body;
	return true;
}

/* Adds an entry for a stored body. As for a copy, the commit fails with -ENOENT if the source is gone by then. */
static int bodies_deliver_shared(struct store_txn *txn, const struct store_id *body,
				 const struct store_delivery *delivery)
{
	KEEL_CLEANUP(store_body_free) struct store_body *empty = NULL;
	KEEL_CLEANUP(store_txn_free) struct store_txn *one = NULL;
	struct txn_record *entry;
	size_t n;
	int r = store_txn_new(txn->store, &one);

	if (!r)
		r = store_body_new(txn->store, &empty);
	if (!r)
		r = txn_deliver_as(one, &empty, body, delivery, 1);
	if (r)
		return r;
	entry = txn_records(one, &n) + 1;
	entry->guard = TXN_GUARD_COPY;
	entry->source = delivery->origin.reference;
	entry->expected = delivery->origin.lsn;
	txn->extended |= one->extended;
	txn->modern = true;
	return txn_record_append(txn, entry, one->small.data + entry->at + RECORD_HEADER);
}

/*
 * An origin with an LSN names an entry with the same bytes, in the mailbox origin.reference; the two then share a body.
 * A transaction that has bodies must begin with one, so -ENOENT also results if only a later delivery needs a body.
 */
int store_txn_deliver_placed(struct store_txn *txn, struct store_body **body, const struct store_delivery *deliveries,
			     size_t n)
{
	KEEL_CLEANUP(store_body_free) struct store_body *spool = keel_take(*body);
	int r = n ? spool->failed : -EINVAL;

	for (size_t i = 0; !r && i < n; i++) {
		const struct store_origin *origin = &deliveries[i].origin;
		struct store_id shared;

		if (source_find(txn->store, &deliveries[i], &shared))
			r = bodies_deliver_shared(txn, &shared, &deliveries[i]);
		else if (!i)
			r = bodies_deliver_one(txn, spool, origin->start, origin->length, deliveries);
		else if (txn->body)
			r = bodies_deliver_further(txn, spool, origin->start, origin->length, &deliveries[i]);
		else
			r = -ENOENT;
	}
	return r;
}
