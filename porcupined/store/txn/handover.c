// SPDX-License-Identifier: GPL-2.0-or-later
/* Receiving hand-overs: the transaction, and the marks that refuse repeats. */
#include "porcupined/store/txn/handover.h"

#include <errno.h>
#include <stdlib.h>

#include "porcupined/store/index/apply.h"
#include "porcupined/store/state.h"
#include "tools/lib/keel/cleanup.h"

#define HANDOVER_CHUNK (64u << 10)
#define HANDOVER_RESERVE (32u << 20)

#define MARK_UNUSED 1

/* The hand-overs of one transaction to one bucket. */
struct bucket_span {
	uint64_t mark; /* 0: not read yet */
	uint64_t first, last;
	uint16_t slot; /* the last one that the transaction takes */
};

/* Sets a mark to 'value'; the commit fails if it has reached 'limit'. */
struct mark_change {
	struct store_id id;
	uint64_t limit, value;
};

/* What the marks leave of a transaction's deliveries. */
struct selection {
	struct store *store;
	uint16_t source;
	bool defers;
	struct bucket_span *spans; /* of the buckets low to high, during selection_fill() */
	uint16_t low, high;
	struct keel_buffer fresh;   /* struct store_delivery */
	struct keel_buffer changes; /* struct mark_change */
};

/* Marks only rise, so an index that lags can miss a repeat but never invent one. */
static int mark_read(struct store *store, struct store_id id, uint64_t *mark)
{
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

static int mark_append(struct store_txn *txn, const struct mark_change *change)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer payload = { 0 };
	const int r = record_put_counter(&payload, &(struct record_counter){ 1, 1, change->value });
	const struct txn_record row = { .record = { .type = RECORD_COUNTER,
						    .bucket = store_hidden_bucket(&change->id),
						    .length = (uint32_t)payload.len,
						    .account = change->id,
						    .object = change->id },
					.guard = TXN_GUARD_MARK,
					.expected = change->limit };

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

static void selection_exit(struct selection *selection)
{
	keel_buffer_free(&selection->fresh);
	keel_buffer_free(&selection->changes);
}

static int selection_change(struct selection *selection, struct store_id id, uint64_t limit, uint64_t value)
{
	return keel_buffer_append(&selection->changes, &(struct mark_change){ id, limit, value },
				  sizeof(struct mark_change));
}

/* Takes the next slot that is unused, or whose hand-over has arrived. */
static int selection_defer(struct selection *selection, const struct store_delivery *delivery, struct bucket_span *span)
{
	while (span->slot < STORE_DEFERRED_MAX) {
		const struct store_id id = store_mark_id(selection->source, delivery->bucket, ++span->slot);
		uint64_t value;
		const int r = mark_read(selection->store, id, &value);

		if (r)
			return r;
		if (value % 2)
			return selection_change(selection, id, value + 1, store_mark_deferred(delivery->origin.lsn));
	}
	return -EMLINK;
}

/* A delivery that the mark covers is a repeat, unless a slot has it. One transaction has raised the two together. */
static int selection_add_covered(struct selection *selection, const struct store_delivery *delivery)
{
	const uint64_t deferred = store_mark_deferred(delivery->origin.lsn);
	uint64_t value = 0;

	for (uint16_t slot = 1; value != MARK_UNUSED && slot <= STORE_DEFERRED_MAX; slot++) {
		const struct store_id id = store_mark_id(selection->source, delivery->bucket, slot);
		const int r = mark_read(selection->store, id, &value);

		if (r)
			return r;
		if (value != deferred)
			continue;
		keel_buffer_append(&selection->fresh, delivery, sizeof(*delivery));
		return selection_change(selection, id, deferred + 1, deferred + 1);
	}
	return 0;
}

static int selection_add(struct selection *selection, const struct store_delivery *delivery)
{
	struct bucket_span *span = &selection->spans[delivery->bucket - selection->low];

	if (!span->mark) {
		const int r =
			mark_read(selection->store, store_mark_id(selection->source, delivery->bucket, 0), &span->mark);

		if (r)
			return r;
	}
	if (delivery->origin.lsn <= span->mark && selection->defers)
		return 0;
	if (delivery->origin.lsn <= span->mark)
		return selection_add_covered(selection, delivery);
	if (!span->first)
		span->first = delivery->origin.lsn;
	span->last = delivery->origin.lsn;
	if (selection->defers)
		return selection_defer(selection, delivery, span);
	return keel_buffer_append(&selection->fresh, delivery, sizeof(*delivery));
}

static int selection_fill(struct selection *selection, const struct store_delivery *deliveries, size_t n)
{
	int r = 0;

	selection->low = UINT16_MAX;
	for (size_t i = 0; i < n; i++) {
		if (deliveries[i].mailbox || (i && deliveries[i].origin.lsn <= deliveries[i - 1].origin.lsn))
			return -EINVAL;
		if (deliveries[i].bucket < selection->low)
			selection->low = deliveries[i].bucket;
		if (deliveries[i].bucket > selection->high)
			selection->high = deliveries[i].bucket;
	}
	if (!n || n > STORE_HANDOVERS_MAX || selection->high >= STORE_BUCKETS || selection->source >= STORE_BUCKETS)
		return -EINVAL;
	selection->spans = calloc(selection->high - selection->low + 1u, sizeof(*selection->spans));
	if (!selection->spans)
		return -ENOMEM;
	for (size_t i = 0; !r && i < n; i++)
		r = selection_add(selection, &deliveries[i]);
	for (uint16_t bucket = selection->low; !r && bucket <= selection->high; bucket++) {
		const struct bucket_span *span = &selection->spans[bucket - selection->low];

		if (span->first)
			r = selection_change(selection, store_mark_id(selection->source, bucket, 0), span->first,
					     span->last);
	}
	free(keel_take(selection->spans));
	return r ? r : selection->fresh.failed;
}

static int marks_append(struct store_txn *txn, const struct selection *selection)
{
	const struct mark_change *changes = (const void *)selection->changes.data;
	int r = 0;

	for (size_t i = 0; !r && i < selection->changes.len / sizeof(*changes); i++)
		r = mark_append(txn, &changes[i]);
	return r;
}

int store_txn_handover(struct store_txn *txn, struct store_body **body, uint16_t source,
		       const struct store_delivery *deliveries, size_t n)
{
	KEEL_CLEANUP(store_body_free) struct store_body *spool = keel_take(*body);
	KEEL_CLEANUP(selection_exit) struct selection selection = { .store = txn->store, .source = source };
	int r;

	if (txn->records.len)
		return -EINVAL;
	if (spool && spool->failed)
		return spool->failed;
	r = selection_fill(&selection, deliveries, n);
	if (!r)
		r = deliveries_append(txn, &spool, (const void *)selection.fresh.data,
				      selection.fresh.len / sizeof(*deliveries));
	return r ? r : marks_append(txn, &selection);
}

int store_txn_handover_defer(struct store_txn *txn, uint16_t source, const struct store_delivery *deliveries, size_t n)
{
	KEEL_CLEANUP(selection_exit)
	struct selection selection = { .store = txn->store, .source = source, .defers = true };
	const int r = selection_fill(&selection, deliveries, n);

	txn->defers = true;
	return r ? r : marks_append(txn, &selection);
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
