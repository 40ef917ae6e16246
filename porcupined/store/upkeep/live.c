/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What of a segment is alive: records that a compaction must carry over. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "porcupined/mail/value/crc32c.h"
#include "porcupined/store/index/property.h"
#include "porcupined/store/upkeep/compact.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

static bool in_run(const struct run *run, uint64_t id)
{
	for (size_t i = 0; i < run->n; i++)
		if (run->ids[i] == id)
			return true;
	return false;
}

/* May a segment outside the run hold a record with an LSN in first..last? */
static bool held_elsewhere(struct run *run, uint64_t first, uint64_t last)
{
	struct segment_table *t = &run->store->segments;
	bool held = false;

	pthread_mutex_lock(&t->lock);
	for (size_t i = 0; i < t->n && !held; i++) {
		const struct segment *s = t->rows[i];

		if (in_run(run, s->id))
			continue;
		/* Segments still being written are younger than anything sealed; abandoned ones are not. */
		held = s->abandoned ||
		       (s->sealed && s->trailer.records && s->trailer.min_lsn <= last && s->trailer.max_lsn >= first) ||
		       (s->sealed && s->trailer.part[FOOTER_BAD].length);
	}
	pthread_mutex_unlock(&t->lock);
	return held;
}

static int mailbox_row(struct run *run, MDB_txn *txn, const struct store_id *account, const struct store_id *mailbox,
		       struct index_mailbox *row)
{
	struct index_mailbox_key key = { *account, *mailbox };

	return index_get(&run->store->index, txn, INDEX_MAILBOX, &key, sizeof(key), row, sizeof(*row), NULL, NULL);
}

static int note_counter(struct run *run, const struct record *r, const struct store_id *mailbox)
{
	struct carry c = { .record = *r };

	c.record.object = *mailbox;
	return keel_buffer_append(&run->counted, &c, sizeof(c));
}

/* Of a put: the row that the index has is this record's. */
static int is_row(struct run *run, MDB_txn *txn, enum index_table table, const void *key, size_t n, uint64_t lsn)
{
	uint64_t got;
	int error = index_get(&run->store->index, txn, table, key, n, &got, sizeof(got), NULL, NULL);

	return error ? (error == -ENOENT ? 0 : error) : got == lsn;
}

/* What mailboxes other than INBOX brought. */
static int is_live_mailbox(struct run *run, MDB_txn *txn, const struct footer_row *row)
{
	const struct record *r = &row->record;
	struct index_keyword_key numbered;
	struct index_named_key named;
	struct index_mailbox box;
	struct index_entry entry;
	struct index_entry_key key;
	struct record_attribute attribute;
	struct record_keyword k;
	struct record_flags f;
	struct record_text text;
	int error;

	switch (r->type) {
	case RECORD_MAILBOX:
		error = mailbox_row(run, txn, &r->account, &r->object, &box);
		if (!error && box.lsn == r->lsn)
			return 1;
		/* Removed or renamed: its UIDVALIDITY stays used up. */
		return error && error != -ENOENT ? error : note_counter(run, r, &r->account);
	case RECORD_MAILBOX_REMOVED:
		error = note_counter(run, r, &r->account);
		return error ? error : held_elsewhere(run, 0, r->lsn - 1);
	case RECORD_FLAGS:
		if (record_get_flags(row->payload, r->length, &f))
			return -EBADMSG;
		key = index_entry_key(&f.mailbox, f.target);
		error = index_get(&run->store->index, txn, INDEX_ENTRY, &key, sizeof(key), &entry, sizeof(entry), NULL,
				  NULL);
		if (!error && entry.flags_lsn == r->lsn)
			return 1;
		return error && error != -ENOENT ? error : note_counter(run, r, &f.mailbox); /* its MODSEQ */
	case RECORD_KEYWORD:
		if (record_get_keyword(row->payload, r->length, &k))
			return -EBADMSG;
		numbered = (struct index_keyword_key){ r->account, k.index };
		return is_row(run, txn, INDEX_KEYWORD, &numbered, sizeof(numbered), r->lsn);
	case RECORD_ATTRIBUTE:
		if (record_get_attribute(row->payload, r->length, &attribute))
			return -EBADMSG;
		return is_row(run, txn, INDEX_ATTRIBUTE,
			      &(struct index_attribute_key){ r->account, r->object, attribute.kind },
			      sizeof(struct index_attribute_key), r->lsn);
	default: /* RECORD_SUBSCRIPTION */
		if (record_get_name(row->payload, r->length, &text))
			return -EBADMSG;
		error = index_named_key(&r->account, &text, &named);
		return error ? error : is_row(run, txn, INDEX_SUBSCRIPTION, &named, sizeof(named), r->lsn);
	}
}

/* 1 = carry it, 0 = drop it, -errno. */
static int is_live(struct run *run, MDB_txn *txn, uint64_t segment, const struct footer_row *row)
{
	struct index *ix = &run->store->index;
	const struct record *r = &row->record;
	struct index_account account;
	struct index_entry entry;
	struct index_entry_key key;
	struct index_body body;
	struct property_found property;
	struct record_account a;
	struct record_alias alias;
	struct record_entry e;
	struct record_expunge x;
	struct record_text text;
	int error;

	if (range_excludes(store_range(run->store), r))
		return 0;
	switch (r->type) {
	case RECORD_BODY:
		error = index_get(ix, txn, INDEX_BODY, &r->object, sizeof(r->object), &body, sizeof(body), NULL, NULL);
		return error ? (error == -ENOENT ? 0 : error) : body.segment == segment && body.offset == row->offset;
	case RECORD_ENTRY:
		if (record_get_entry(row->payload, r->length, &e))
			return -EBADMSG;
		key = index_entry_key(&e.mailbox, r->lsn);
		error = index_get(ix, txn, INDEX_ENTRY, &key, sizeof(key), &entry, sizeof(entry), NULL, NULL);
		if (error == -ENOENT)
			error = note_counter(run, r, &e.mailbox);
		else if (!error)
			return 1;
		return error;
	case RECORD_EXPUNGE:
		if (record_get_expunge(row->payload, r->length, &x))
			return -EBADMSG;
		error = note_counter(run, r, &x.mailbox); /* its MODSEQ */
		return error ? error : held_elsewhere(run, x.target, x.target);
	case RECORD_ACCOUNT:
		if (record_get_account(row->payload, r->length, &a))
			return -EBADMSG;
		error = index_get(ix, txn, INDEX_ACCOUNT, a.address.at, a.address.len, &account, sizeof(account), NULL,
				  NULL);
		return error ? (error == -ENOENT ? 0 : error) : account.lsn == r->lsn;
	case RECORD_ACCOUNT_REMOVED:
	case RECORD_DOMAIN_REMOVED:
	case RECORD_ALIAS_REMOVED:
	case RECORD_SUBSCRIPTION_REMOVED:
	case RECORD_PROPERTY_REMOVED:
		return held_elsewhere(run, 0, r->lsn - 1);
	case RECORD_PROPERTY:
		error = property_get_written(ix, txn, r, row->payload, &property);
		return error == -ENOENT ? 0 : error ? error : 1;
	case RECORD_MAILBOX:
	case RECORD_MAILBOX_REMOVED:
	case RECORD_FLAGS:
	case RECORD_SUBSCRIPTION:
	case RECORD_KEYWORD:
	case RECORD_ATTRIBUTE:
		return is_live_mailbox(run, txn, row);
	case RECORD_COUNTER:
		error = note_counter(run, r, &r->object);
		return error;
	case RECORD_DOMAIN:
		if (record_get_text(row->payload, r->length, &text))
			return -EBADMSG;
		return is_row(run, txn, INDEX_DOMAIN, text.at, text.len, r->lsn);
	case RECORD_ALIAS:
		if (record_get_alias(row->payload, r->length, &alias))
			return -EBADMSG;
		return is_row(run, txn, INDEX_ALIAS, alias.alias.at, alias.alias.len, r->lsn);
	case RECORD_APPLIED:
		return is_row(run, txn, INDEX_APPLIED, INDEX_APPLIED_KEY, sizeof(INDEX_APPLIED_KEY), r->lsn);
	case RECORD_RANGE:
		return is_row(run, txn, INDEX_APPLIED, INDEX_RANGE_KEY, sizeof(INDEX_RANGE_KEY), r->lsn);
	default:
		return 1; /* not understood: carried */
	}
}

/* The others are dead by the store's range, or by the segments that exist. */
static bool index_decides(const struct run *run, const struct record *r)
{
	switch (r->type) {
	case RECORD_EXPUNGE:
	case RECORD_ACCOUNT_REMOVED:
	case RECORD_DOMAIN_REMOVED:
	case RECORD_ALIAS_REMOVED:
	case RECORD_SUBSCRIPTION_REMOVED:
	case RECORD_PROPERTY_REMOVED:
	case RECORD_MAILBOX_REMOVED:
	case RECORD_COUNTER:
		return false;
	default:
		return !range_excludes(store_range(run->store), r);
	}
}

typedef int (*row_visit_fn)(struct run *run, MDB_txn *txn, uint64_t segment, const struct footer_row *row);

static int row_gather(struct run *run, MDB_txn *txn, uint64_t segment, const struct footer_row *row)
{
	const struct carry c = { row->record, segment, row->offset, run->payloads.len };
	const size_t counted = run->counted.len;
	const int live = is_live(run, txn, segment, row);

	if (live < 0)
		return live;
	if (!live && (!index_decides(run, &row->record) || compact_dead_has(run->dead, row->record.lsn)))
		return 0;
	/* A record that has died since the index was verified waits for the next pass, and needs no COUNTER yet. */
	if (!live)
		run->counted.len = counted;
	if (row->payload)
		keel_buffer_append(&run->payloads, row->payload, row->record.length);
	keel_buffer_append(&run->carries, &c, sizeof(c));
	return run->carries.failed ? run->carries.failed : run->payloads.failed;
}

/* Appends to run->payloads. */
static int row_survey(struct run *run, MDB_txn *txn, uint64_t segment, const struct footer_row *row)
{
	const int live = index_decides(run, &row->record) ? is_live(run, txn, segment, row) : 1;

	keel_buffer_clear(&run->counted);
	if (live)
		return live < 0 ? live : 0;
	return keel_buffer_append(&run->payloads, &row->record.lsn, sizeof(row->record.lsn));
}

static int section_walk(struct run *run, MDB_txn *txn, struct segment *s, enum footer_section section,
			row_visit_fn visit)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer part;
	const uint8_t *at, *end;
	int r;

	keel_buffer_init(&part, 0);
	r = segment_load(&run->store->segments, s, section, &part);
	if (r == -EIO)
		return -EBADMSG;
	at = part.data;
	end = at + part.len;
	while (!r && at < end) {
		struct footer_row row;

		r = footer_row_next(&at, end, s->salt, &row);
		if (!r)
			r = visit(run, txn, s->id, &row);
	}
	return r;
}

static int segment_walk(struct run *run, MDB_txn *txn, uint64_t id, row_visit_fn visit)
{
	struct segment *s = segment_pin(&run->store->segments, id);
	int r = 0;

	if (!s)
		return -errno;
	for (int section = 0; !r && section < FOOTER_DIRECTORY; section++)
		r = section_walk(run, txn, s, section, visit);
	if (r == -EBADMSG) {
		segment_suspect(&run->store->segments, id);
		keel_log(KEEL_LOG_ERROR, "store: damaged footer found by compaction; repairing its segment", "segment",
			 KEEL_N(id), NULL);
	}
	segment_unpin(&run->store->segments, s);
	return r;
}

int compact_survey(struct store *store, uint64_t segment, struct keel_buffer *lsns)
{
	struct run run = { .store = store, .payloads = *lsns };
	MDB_txn *txn = index_read(&store->index);
	int r;

	if (!txn)
		return -EAGAIN;
	r = segment_walk(&run, txn, segment, row_survey);
	index_read_end(&store->index, &txn);
	*lsns = run.payloads;
	keel_buffer_free(&run.counted);
	return r;
}

/* Returns 1, which ends the walk, for a dead record with a user's data. */
static int row_find_erasable(struct run *run, MDB_txn *txn, uint64_t segment, const struct footer_row *row)
{
	int live;

	switch (row->record.type) {
	case RECORD_APPLIED:
	case RECORD_ATTRIBUTE:
	case RECORD_COUNTER:
	case RECORD_EXPUNGE:
	case RECORD_FLAGS:
	case RECORD_RANGE:
		return 0;
	default:
		live = is_live(run, txn, segment, row);
		keel_buffer_clear(&run->counted);
		return live < 0 ? live : !live;
	}
}

bool compact_would_erase(struct store *store, uint64_t segment)
{
	struct run run = { .store = store };
	MDB_txn *txn = index_read(&store->index);
	int r;

	if (!txn)
		return true;
	r = segment_walk(&run, txn, segment, row_find_erasable);
	index_read_end(&store->index, &txn);
	keel_buffer_free(&run.counted);
	return r != 0;
}

static int compare_counted(const void *a, const void *b)
{
	const struct carry *x = a, *y = b;

	return memcmp(&x->record.object, &y->record.object, sizeof(x->record.object));
}

/* One COUNTER for each mailbox that lost a record which held its UID or MODSEQ up. */
static int add_counters(struct run *run, MDB_txn *txn)
{
	struct carry *rows = (struct carry *)(void *)run->counted.data;
	size_t n = run->counted.len / sizeof(*rows);

	if (n)
		qsort(rows, n, sizeof(*rows), compare_counted);
	for (size_t i = 0; i < n; i++) {
		struct carry c = rows[i];
		struct index_mailbox box;
		int r;

		if (i && !compare_counted(&rows[i - 1], &rows[i]))
			continue;
		r = mailbox_row(run, txn, &c.record.account, &c.record.object, &box);
		if (r == -ENOENT)
			continue;
		if (r)
			return r;
		struct record_counter counter = { .uidvalidity = box.uidvalidity,
						  .uidnext = box.uidnext,
						  .modseq = box.modseq };
		size_t from = run->payloads.len;
		uint32_t gone = 0;

		/* That of INBOX also holds up what mailboxes had that are gone. */
		if (!memcmp(&c.record.account, &c.record.object, sizeof(c.record.object)))
			r = index_get(&run->store->index, txn, INDEX_GONE, &c.record.account, sizeof(c.record.account),
				      &gone, sizeof(gone), NULL, NULL);
		if (r && r != -ENOENT)
			return r;
		if (gone > counter.uidvalidity)
			counter.uidvalidity = gone;
		r = record_put_counter(&run->payloads, &counter);
		if (r)
			return r;
		c.record.type = RECORD_COUNTER;
		c.record.flags = RECORD_TXN_END;
		c.record.txn_index = 0;
		c.record.length = c.record.raw = (uint32_t)(run->payloads.len - from);
		c.record.payload_crc = crc32c(0, run->payloads.data + from, c.record.length);
		c.payload = from;
		c.segment = 0;
		r = keel_buffer_append(&run->carries, &c, sizeof(c));
		if (r)
			return r;
	}
	return 0;
}

int compact_gather(struct run *run)
{
	MDB_txn *txn = index_read(&run->store->index);
	int r = 0;

	if (!txn)
		return -EAGAIN;
	for (size_t i = 0; !r && i < run->n; i++)
		r = segment_walk(run, txn, run->ids[i], row_gather);
	if (!r)
		r = add_counters(run, txn);
	index_read_end(&run->store->index, &txn);
	return r;
}
