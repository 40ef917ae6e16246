/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * An index from nothing but footers. They come segment by segment, not in the order of LSNs, so removals are gathered first and
 * what they removed is passed over.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "porcupined/store/index/apply.h"
#include "porcupined/store/state.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/clock.h"
#include "tools/lib/keel/heap.h"
#include "tools/lib/keel/log.h"

#define ROWS_PER_COMMIT 50000u

enum pass { PASS_REMOVALS, PASS_OBJECTS, PASS_COUNTERS, PASS_BODIES, PASS_ENTRIES, PASS_CHANGES, PASSES };

struct rebuild {
	struct store *store;
	MDB_txn *txn;
	unsigned rows;
	struct store_range range;    /* known after the first pass */
	uint64_t excluded;           /* bytes of other buckets' records in the current section */
	bool changes;                /* there is something for PASS_CHANGES */
	struct store_id owner;       /* the account that rebuild_rescue_owner() checked last */
	struct keel_buffer expunged; /* 64-bit LSNs of entries, sorted after the first pass */
	struct keel_buffer removed;  /* struct store_id of accounts and mailboxes, sorted */
};

static int compare_lsn(const void *a, const void *b)
{
	uint64_t x, y;

	memcpy(&x, a, sizeof(x));
	memcpy(&y, b, sizeof(y));
	return x < y ? -1 : x > y;
}

static int compare_id(const void *a, const void *b)
{
	return memcmp(a, b, sizeof(struct store_id));
}

static bool is_expunged(const struct rebuild *b, uint64_t lsn)
{
	return b->expunged.len &&
	       bsearch(&lsn, b->expunged.data, b->expunged.len / sizeof(lsn), sizeof(lsn), compare_lsn);
}

static bool is_removed(const struct rebuild *b, const struct store_id *id)
{
	return b->removed.len && bsearch(id, b->removed.data, b->removed.len / sizeof(*id), sizeof(*id), compare_id);
}

static bool in_pass(enum pass pass, uint8_t type)
{
	switch (type) {
	case RECORD_ACCOUNT:
	case RECORD_MAILBOX:
	case RECORD_DOMAIN:
	case RECORD_ALIAS:
	case RECORD_APPLIED:
	case RECORD_RANGE:
		return pass == PASS_OBJECTS;
	case RECORD_COUNTER:
	case RECORD_EXPUNGE: /* its entry is not there: only MODSEQ rises */
	case RECORD_DOMAIN_REMOVED:
	case RECORD_ALIAS_REMOVED:
	case RECORD_MAILBOX_REMOVED: /* the same: only its UIDVALIDITY stays used up */
	case RECORD_SUBSCRIPTION:    /* of an account that is there */
	case RECORD_KEYWORD:
	case RECORD_ATTRIBUTE:
	case RECORD_PROPERTY:
		return pass == PASS_COUNTERS;
	case RECORD_BODY:
		return pass == PASS_BODIES;
	case RECORD_ENTRY:
		return pass == PASS_ENTRIES;
	case RECORD_FLAGS:
	case RECORD_SUBSCRIPTION_REMOVED:
	case RECORD_PROPERTY_REMOVED:
		return pass == PASS_CHANGES;
	default:
		return false;
	}
}

/* A range only narrows, so the latest is the intersection of all. */
static int rebuild_narrow(struct rebuild *b, const struct footer_row *row)
{
	struct store_range range;
	const int r = range_decode(row->payload, row->record.length, &range);

	if (!r && range.first > b->range.first)
		b->range.first = range.first;
	if (!r && range.last < b->range.last)
		b->range.last = range.last;
	return r;
}

/* Bounds the memory of a start. */
static int rebuild_checkpoint(struct rebuild *b)
{
	const int r = index_commit(&b->store->index, &b->txn, 0);

	return r ? r : index_begin(&b->store->index, &b->txn);
}

static int note_removal(struct rebuild *b, const struct footer_row *row)
{
	struct record_expunge e;

	if (row->record.type == RECORD_RANGE)
		return rebuild_narrow(b, row);
	b->changes |= in_pass(PASS_CHANGES, row->record.type);
	if (row->record.type == RECORD_ACCOUNT_REMOVED || row->record.type == RECORD_MAILBOX_REMOVED)
		return keel_buffer_append(&b->removed, &row->record.object, sizeof(row->record.object));
	if (row->record.type != RECORD_EXPUNGE)
		return 0;
	if (record_get_expunge(row->payload, row->record.length, &e))
		return -EBADMSG;
	return keel_buffer_append(&b->expunged, &e.target, sizeof(e.target));
}

/* Is it a mailbox that was removed, or something in one? */
static bool in_removed_mailbox(const struct rebuild *b, const struct footer_row *row)
{
	struct store_id mailbox;

	switch (row->record.type) {
	case RECORD_MAILBOX:
	case RECORD_COUNTER:
		return is_removed(b, &row->record.object);
	case RECORD_ENTRY:
		if (row->record.length < RECORD_ENTRY_MAILBOX + sizeof(mailbox))
			return false;
		memcpy(&mailbox, row->payload + RECORD_ENTRY_MAILBOX, sizeof(mailbox));
		return is_removed(b, &mailbox);
	default:
		return false;
	}
}

/*
 * An account with records but without a removal still exists, even if its own record is lost; otherwise compaction
 * would erase its mail. An entry without a UID proves nothing: it was committed after its account's removal. Release
 * 0.1.0 gave such an entry a UID; once the removal is compacted away, it looks like mail of a lost account and is kept.
 */
static int rebuild_rescue_owner(struct rebuild *b, const struct footer_row *row)
{
	const struct record *record = &row->record;
	struct record_entry entry;
	int r;

	if (!memcmp(&b->owner, &record->account, sizeof(b->owner)) || store_id_is_hidden(&record->account))
		return 0;
	if (record->type == RECORD_ENTRY) {
		if (record_get_entry(row->payload, record->length, &entry) || !entry.uid || is_expunged(b, record->lsn))
			return 0;
	} else if (record->type != RECORD_COUNTER && record->type != RECORD_KEYWORD) {
		return 0;
	}
	b->owner = record->account;
	r = index_rescue_account(&b->store->index, b->txn, record);
	if (r > 0)
		keel_log(KEEL_LOG_ERROR, "store: account record is lost; its mail is kept under recovered.invalid",
			 NULL);
	return r > 0 ? 0 : r;
}

/* The removal states the mailbox's last UIDVALIDITY, but an import may have replaced a greater one. */
static int rebuild_note_removed(struct rebuild *b, const struct footer_row *row)
{
	struct record_mailbox mailbox;

	if (row->record.type != RECORD_MAILBOX || record_get_mailbox(row->payload, row->record.length, &mailbox))
		return 0;
	return mailbox_gone(&b->store->index, b->txn, &row->record.account, mailbox.uidvalidity);
}

static int apply(struct rebuild *b, enum pass pass, uint64_t segment, const struct footer_row *row)
{
	struct index *ix = &b->store->index;
	int r;

	if (pass == PASS_REMOVALS)
		return note_removal(b, row);
	if (range_excludes(b->range, &row->record)) {
		if (pass == PASS_OBJECTS || pass == PASS_ENTRIES)
			b->excluded += record_space(row->record.length);
		return 0;
	}
	if (!in_pass(pass, row->record.type))
		return 0;
	/* A shared body carries its first recipient's account, but lives on for the others. */
	if (pass != PASS_BODIES && is_removed(b, &row->record.account))
		return 0;
	if (in_removed_mailbox(b, row))
		return rebuild_note_removed(b, row);
	if (++b->rows % ROWS_PER_COMMIT == 0) {
		r = rebuild_checkpoint(b);
		if (r)
			return r;
	}
	r = rebuild_rescue_owner(b, row);
	if (r)
		return r;
	if (pass == PASS_ENTRIES && is_expunged(b, row->record.lsn))
		return index_apply_ghost(ix, b->txn, &row->record, row->payload);
	return index_apply(ix, b->txn, &row->record, segment, row->offset, row->payload);
}

static int run_section(struct rebuild *b, enum pass pass, struct segment *s, enum footer_section section)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer part;
	const uint8_t *at, *end;
	int r;

	keel_buffer_init(&part, 0);
	r = salvage_rows(b->store, s, section, &part);
	at = part.data;
	end = at + part.len;
	while (!r && at < end) {
		struct footer_row row;

		r = footer_row_next(&at, end, s->salt, &row);
		if (!r)
			r = apply(b, pass, s->id, &row);
	}
	if (!r && b->excluded)
		r = index_count_segment(&b->store->index, b->txn, s->id, 0, b->excluded);
	b->excluded = 0;
	return r;
}

static int run_pass(struct rebuild *b, enum pass pass, const uint64_t *ids, size_t n)
{
	static const enum footer_section section_of[PASSES] = { FOOTER_STATE,  FOOTER_STATE,   FOOTER_STATE,
								FOOTER_BODIES, FOOTER_ENTRIES, FOOTER_STATE };
	int r = 0;

	for (size_t i = 0; !r && i < n; i++) {
		struct segment *s = segment_pin(&b->store->segments, ids[i]);

		if (!s)
			return -errno;
		r = run_section(b, pass, s, section_of[pass]);
		if (!r && pass == PASS_BODIES)
			r = index_count_segment(&b->store->index, b->txn, s->id, s->trailer.data_end - SEGMENT_HEADER,
						0);
		if (r == -EBADMSG)
			keel_log(KEEL_LOG_ERROR, "store: damaged footer", "segment", KEEL_N(s->id), NULL);
		segment_unpin(&b->store->segments, s);
	}
	return r;
}

int recover_index(struct store *store)
{
	struct rebuild b = { .store = store, .range = RANGE_WHOLE };
	uint64_t *ids, orphans = 0, began = keel_clock_ns(CLOCK_MONOTONIC);
	size_t n;
	int r = segment_ids(&store->segments, &ids, &n);

	if (r)
		return r;
	keel_buffer_init(&b.expunged, 0);
	keel_buffer_init(&b.removed, 0);
	store->index.any_order = true;
	r = index_begin(&store->index, &b.txn);
	if (!r)
		r = index_clear(&store->index, b.txn);
	if (!r)
		r = rebuild_checkpoint(&b);
	for (enum pass pass = 0; !r && pass < PASSES; pass++) {
		if (pass == PASS_CHANGES && !b.changes)
			break;
		r = run_pass(&b, pass, ids, n);
		if (pass == PASS_REMOVALS && b.expunged.len)
			qsort(b.expunged.data, b.expunged.len / 8, 8, compare_lsn);
		if (pass == PASS_REMOVALS && b.removed.len)
			qsort(b.removed.data, b.removed.len / sizeof(struct store_id), sizeof(struct store_id),
			      compare_id);
	}
	if (!r)
		r = rebuild_checkpoint(&b);
	if (!r)
		r = index_drop_orphans(&store->index, b.txn, &orphans);
	if (!r)
		r = index_commit(&store->index, &b.txn, store->next_lsn - 1);
	index_abort(&b.txn);
	store->index.any_order = false;
	keel_buffer_free(&b.expunged);
	keel_buffer_free(&b.removed);
	free(ids);
	if (!r && n) {
		r = index_remap(&store->index);
		keel_heap_trim();
	}
	if (!r && n)
		keel_log(KEEL_LOG_NOTICE, "store: index rebuilt", "segments", KEEL_N(n), "rows", KEEL_N(b.rows),
			 "unreferenced-bodies", KEEL_N(orphans), "ms",
			 KEEL_N((keel_clock_ns(CLOCK_MONOTONIC) - began) / 1000000), NULL);
	return r;
}
