// SPDX-License-Identifier: GPL-2.0-or-later
/* Receiving hand-overs: the transaction, and the marks that refuse repeats. */
#include "porcupined/store/handover.h"

#include <errno.h>
#include <stdlib.h>

#include "porcupined/store/apply.h"
#include "porcupined/store/state.h"
#include "tools/lib/keel/cleanup.h"

#define HANDOVER_CHUNK (64u << 10)
#define HANDOVER_RESERVE (32u << 20)

/* The hand-overs of one transaction to one bucket. */
struct bucket_span {
	uint64_t mark; /* 0: not read yet */
	uint64_t first, last;
};

static struct store_id mark_id(uint16_t source, uint16_t bucket)
{
	struct store_id id = store_hidden_id(STORE_MARK, bucket);

	id.octet[11] = (uint8_t)(source >> 8);
	id.octet[12] = (uint8_t)source;
	return id;
}

/* Marks only rise, so an index that lags can miss a repeat but never invent one. */
static int mark_read(struct store *store, uint16_t source, uint16_t bucket, uint64_t *mark)
{
	const struct store_id id = mark_id(source, bucket);
	MDB_txn *txn = index_read(&store->index);
	struct index_mailbox row;
	int r;

	if (!txn)
		return -EAGAIN;
	r = mailbox_get(&store->index, txn, &id, &id, &row);
	index_read_end(&store->index, &txn);
	if (!r)
		*mark = row.modseq;
	return r;
}

static int mark_append(struct store_txn *txn, uint16_t source, uint16_t bucket, const struct bucket_span *span)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer payload = { 0 };
	const struct store_id id = mark_id(source, bucket);
	const int r = record_put_counter(&payload, &(struct record_counter){ 1, 1, span->last });
	const struct txn_record row = { .record = { .type = RECORD_COUNTER,
						    .bucket = bucket,
						    .length = (uint32_t)payload.len,
						    .account = id,
						    .object = id },
					.guard = TXN_GUARD_MARK,
					.expected = span->first };

	return r ? r : txn_record_append(txn, &row, payload.data);
}

/*
 * The entry in STORE_REFERENCES outlives the account's, and shows that the hold is to be released. The deliveries are of
 * one message to one account, and share the first one's hold; the others' are released.
 */
static int references_append(struct store_txn *txn, const struct store_delivery *deliveries, size_t n)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer entries = { 0 };
	const struct store_delivery kept = { .account = store_hidden_id(STORE_REFERENCES, deliveries->bucket),
					     .bucket = deliveries->bucket,
					     .size = deliveries->size,
					     .return_path = "",
					     .delivered_to = "" };
	int r;

	keel_buffer_append(&entries, &kept, sizeof(kept));
	r = keel_buffer_append(&entries, deliveries, n * sizeof(*deliveries));
	for (size_t i = 0; !r && i < n; i++) {
		KEEL_CLEANUP(store_body_free) struct store_body *empty = NULL;

		r = store_body_new(txn->store, &empty);
		if (!r)
			r = txn_message_append(txn, &empty, &deliveries[i].origin.reference, (const void *)entries.data,
					       i ? 1 : n + 1);
	}
	return r;
}

/* The deliveries share one message of *spool. The last message takes the spool if it is all of it. */
static int copy_append(struct store_txn *txn, struct store_body **spool, const struct store_delivery *deliveries,
		       size_t n, bool last)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer chunk = { 0 };
	KEEL_CLEANUP(store_body_free) struct store_body *body = NULL;
	const struct store_origin *origin = &deliveries->origin;
	int r;

	if (!*spool || origin->start > (*spool)->size || origin->length > (*spool)->size - origin->start)
		return -EINVAL;
	if (last && origin->length == (*spool)->size)
		return txn_message_append(txn, spool, NULL, deliveries, n);
	r = store_body_new(txn->store, &body);
	if (!r)
		store_body_exempt(body);
	for (uint64_t done = 0; !r && done < origin->length; done += chunk.len) {
		const uint64_t left = origin->length - done;

		keel_buffer_clear(&chunk);
		r = body_read(*spool, origin->start + done, left < HANDOVER_CHUNK ? left : HANDOVER_CHUNK, &chunk);
		if (!r)
			r = store_body_append(body, chunk.data, chunk.len);
	}
	return r ? r : txn_message_append(txn, &body, NULL, deliveries, n);
}

static bool origins_share_message(const struct store_origin *a, const struct store_origin *b)
{
	return !store_body_is_reference(&b->reference) && a->start == b->start && a->length == b->length;
}

static bool deliveries_share_reference(const struct store_delivery *a, const struct store_delivery *b)
{
	return store_body_is_reference(&b->origin.reference) && a->origin.start && a->origin.start == b->origin.start &&
	       !memcmp(&a->account, &b->account, sizeof(a->account));
}

static int deliveries_append(struct store_txn *txn, struct store_body **spool, const struct store_delivery *deliveries,
			     size_t n)
{
	int r = 0;

	for (size_t first = 0, end = 1; !r && first < n; first = end++) {
		if (store_body_is_reference(&deliveries[first].origin.reference)) {
			while (end < n && deliveries_share_reference(&deliveries[first], &deliveries[end]))
				end++;
			r = references_append(txn, &deliveries[first], end - first);
			continue;
		}
		while (end < n && origins_share_message(&deliveries[first].origin, &deliveries[end].origin))
			end++;
		r = copy_append(txn, spool, &deliveries[first], end - first, end == n);
	}
	return r;
}

/* Copies the deliveries that are no repeats to fresh, and fills the spans, which begin at bucket base. */
static int deliveries_filter(struct store *store, uint16_t source, const struct store_delivery *deliveries, size_t n,
			     struct bucket_span *spans, uint16_t base, struct keel_buffer *fresh)
{
	for (size_t i = 0; i < n; i++) {
		const struct store_delivery *delivery = &deliveries[i];
		struct bucket_span *span = &spans[delivery->bucket - base];
		const int r = span->mark ? 0 : mark_read(store, source, delivery->bucket, &span->mark);

		if (r)
			return r;
		if (delivery->mailbox || (i && delivery->origin.lsn <= deliveries[i - 1].origin.lsn))
			return -EINVAL;
		if (delivery->origin.lsn <= span->mark)
			continue;
		if (!span->first)
			span->first = delivery->origin.lsn;
		span->last = delivery->origin.lsn;
		keel_buffer_append(fresh, delivery, sizeof(*delivery));
	}
	return fresh->failed;
}

int store_txn_handover(struct store_txn *txn, struct store_body **body, uint16_t source,
		       const struct store_delivery *deliveries, size_t n)
{
	KEEL_CLEANUP(store_body_free) struct store_body *spool = keel_take(*body);
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer fresh = { 0 };
	uint16_t low = UINT16_MAX, high = 0;
	struct bucket_span *spans;
	int r;

	for (size_t i = 0; i < n; i++) {
		low = deliveries[i].bucket < low ? deliveries[i].bucket : low;
		high = deliveries[i].bucket > high ? deliveries[i].bucket : high;
	}
	if (!n || n > STORE_HANDOVERS_MAX || high >= STORE_BUCKETS || source >= STORE_BUCKETS || txn->records.len)
		return -EINVAL;
	spans = calloc(high - low + 1u, sizeof(*spans));
	r = !spans ? -ENOMEM : spool ? spool->failed : 0;
	if (!r)
		r = deliveries_filter(txn->store, source, deliveries, n, spans, low, &fresh);
	if (!r)
		r = deliveries_append(txn, &spool, (const void *)fresh.data, fresh.len / sizeof(*deliveries));
	for (uint16_t bucket = low; !r && bucket <= high; bucket++)
		if (spans[bucket - low].first)
			r = mark_append(txn, source, bucket, &spans[bucket - low]);
	free(spans);
	return r;
}

bool txn_may_use_reserve(const struct store_txn *txn)
{
	const uint64_t half = txn->store->config.reserve / 2;

	return txn->marked &&
	       keeper_room(txn->store) >= (half < HANDOVER_RESERVE ? half : HANDOVER_RESERVE) + 2 * txn->space;
}

/* ---- on the commit thread ---- */

static int marks_check(struct store *store, const struct txn_record *rows, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		uint64_t mark;
		int r;

		if (rows[i].guard != TXN_GUARD_MARK)
			continue;
		r = uid_modseq(store, &rows[i].record.account, &rows[i].record.object, &mark);
		if (r)
			return r;
		if (mark < rows[i].expected)
			continue;
		/* The next attempt reads the marks from the index. */
		r = store_barrier(store);
		return r ? r : -EEXIST;
	}
	return 0;
}

int hidden_check(struct store *store, struct store_txn *txn)
{
	size_t n;
	struct txn_record *rows = txn_records(txn, &n);
	int r = marks_check(store, rows, n);

	for (size_t i = 0; !r && i < n; i++) {
		struct record *record = &rows[i].record;
		struct record_counter counter;

		if (rows[i].guard != TXN_GUARD_MARK)
			continue;
		/* At once, for the next transaction of this batch. Numbering the record replaces the LSN. */
		r = record_get_counter(txn->small.data + rows[i].at + RECORD_HEADER, record->length, &counter);
		if (!r)
			r = uid_raise(store, &record->account, &record->object, UINT64_MAX, 0, counter.modseq);
	}
	return r;
}
