// SPDX-License-Identifier: GPL-2.0-or-later
/* On the commit thread: rewrites a transaction whose entries have filings. */
#include "porcupined/store/txn/filing.h"

#include <errno.h>
#include <stdlib.h>

#include "porcupined/store/log/keywords.h"
#include "porcupined/store/state.h"
#include "tools/lib/keel/cleanup.h"

/* Fills one element for each record; those of other types, and of hidden accounts, stay zero. */
static int entries_place(struct filer *filer, struct filer_entry *entries)
{
	size_t n;
	const struct txn_record *rows = txn_records(filer->txn, &n);
	int r = 0;

	for (size_t i = 0; !r && i < n; i++) {
		const struct record *record = &rows[i].record;
		struct filer_entry *entry = &entries[i];
		struct filing filing;

		if (record->type != RECORD_ENTRY || store_id_is_hidden(&record->account) ||
		    (rows[i].guard != TXN_GUARD_FILING && rows[i].guard != TXN_GUARD_NONE))
			continue;
		if (record_get_entry(filer->txn->small.data + rows[i].at + RECORD_HEADER, record->length,
				     &entry->entry))
			return -EINVAL;
		entry->record = record;
		keywords_decode(&entry->entry.keywords, &entry->keywords);
		entry->filed = rows[i].guard == TXN_GUARD_FILING;
		if (!entry->filed)
			continue;
		filing = filing_take(&entry->entry.delivered_to);
		r = filer_place(filer, &filing, entry);
	}
	return r;
}

static int entry_compare_places(const struct filer_entry *a, const struct filer_entry *b)
{
	const int order = memcmp(&a->entry.mailbox, &b->entry.mailbox, sizeof(a->entry.mailbox));

	return order ? order : memcmp(&a->entry.body, &b->entry.body, sizeof(a->entry.body));
}

/* Within one place, the filed entries come last. */
static int entry_compare(const void *a, const void *b)
{
	const struct filer_entry *x = *(struct filer_entry *const *)a, *y = *(struct filer_entry *const *)b;
	const int order = entry_compare_places(x, y);

	return order ? order : x->filed != y->filed ? x->filed - y->filed : x < y ? -1 : 1;
}

/* A filed entry that repeats a message in a mailbox leaves its flags and keywords to the first. */
static int entries_unite(struct filer_entry *entries, size_t n)
{
	struct filer_entry **sorted = (struct filer_entry **)malloc(n * sizeof(void *));
	size_t count = 0;

	if (!sorted)
		return -ENOMEM;
	for (size_t i = 0; i < n; i++)
		if (entries[i].record)
			sorted[count++] = &entries[i];
	qsort((void *)sorted, count, sizeof(void *), entry_compare);
	for (size_t first = 0, i = 1; i < count; i++) {
		if (entry_compare_places(sorted[first], sorted[i]))
			first = i;
		if (first == i || !sorted[i]->filed)
			continue;
		sorted[i]->repeated = true;
		sorted[first]->entry.flags |= sorted[i]->entry.flags;
		for (size_t k = 0; k < sizeof(entries->keywords.bits); k++)
			sorted[first]->keywords.bits[k] |= sorted[i]->keywords.bits[k];
	}
	free((void *)sorted);
	return 0;
}

static int entry_append(struct store_txn *out, struct txn_record row, struct filer_entry *entry)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer payload = { 0 };
	int r = entry->fresh ? uid_create(out->store, &row.record.account, &entry->entry.mailbox) : 0;

	entry->entry.keywords = keywords_encode(&entry->keywords);
	out->extended |= entry->entry.keywords.len != 0;
	if (!r)
		r = record_put_entry(&payload, &entry->entry);
	row.guard = TXN_GUARD_NONE;
	row.record.length = (uint32_t)payload.len;
	return r ? r : txn_record_append(out, &row, payload.data);
}

/* New records precede the first entry: a hold must stay next to its outbox entry, and a body's entries together. */
static int records_rewrite(const struct filer *filer, struct filer_entry *entries, struct store_txn *out)
{
	const struct store_txn *txn = filer->txn;
	uint16_t skipped = 0;
	bool first = true;
	size_t n;
	const struct txn_record *rows = txn_records(txn, &n);
	int r = 0;

	if (txn->body) {
		r = keel_buffer_append(&out->records, rows, sizeof(*rows));
		out->space = record_space(rows->record.length);
	}
	for (size_t i = txn->body ? 1 : 0; !r && i < n; i++) {
		struct txn_record row = rows[i];

		if (first && row.record.type == RECORD_ENTRY) {
			r = txn_records_append(out, filer->made, 0);
			first = false;
		}
		skipped += entries[i].repeated;
		if (r || entries[i].repeated)
			continue;
		row.skipped = skipped;
		skipped = 0;
		r = entries[i].record ? entry_append(out, row, &entries[i])
				      : txn_record_copy(out, &row, txn->small.data + row.at + RECORD_HEADER);
	}
	return r;
}

static void buffers_swap(struct keel_buffer *a, struct keel_buffer *b)
{
	const struct keel_buffer was = *a;

	*a = *b;
	*b = was;
}

static int filing_try(struct store_txn *txn, MDB_txn *rows, bool alone)
{
	const size_t n = txn->records.len / sizeof(struct txn_record);
	KEEL_CLEANUP(filer_exit) struct filer filer = { txn, rows, alone };
	struct filer_entry *entries = calloc(n, sizeof(*entries));
	KEEL_CLEANUP(store_txn_free) struct store_txn *out = NULL;
	int r = entries ? store_txn_new(txn->store, &filer.made) : -ENOMEM;

	if (!r)
		r = entries_place(&filer, entries);
	if (!r)
		r = entries_unite(entries, n);
	if (!r)
		r = store_txn_new(txn->store, &out);
	if (!r)
		r = records_rewrite(&filer, entries, out);
	free(entries);
	if (r)
		return r;
	buffers_swap(&txn->records, &out->records);
	buffers_swap(&txn->small, &out->small);
	txn->space = out->space;
	txn->extended |= out->extended;
	txn->renames |= out->renames;
	txn->guarded |= out->renames; /* the next command may need a mailbox that this one creates */
	txn->filed = false;
	if (txn->report)
		memset(txn->report, 0, txn->report_room * sizeof(*txn->report));
	return 0;
}

int filing_resolve(struct store *store, struct store_txn *txn, bool alone)
{
	MDB_txn *rows;
	int r = 0;

	if (txn->command && txn->command <= store->last_command)
		return -EALREADY;
	if (__atomic_load_n(&store->index.covered, __ATOMIC_ACQUIRE) < store->renamed_lsn)
		r = alone ? store_barrier(store) : FILER_NOT_ALONE;
	rows = r ? NULL : index_read(&store->index);
	if (!rows)
		return r ? r : -EAGAIN;
	r = filing_try(txn, rows, alone);
	index_read_end(&store->index, &rows);
	return r;
}
