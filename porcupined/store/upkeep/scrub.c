/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Scrub: every octet of every segment against its checksums, footers against records, the index against both. */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "porcupined/store/log/segment_repair.h"
#include "porcupined/store/replica/command.h"
#include "porcupined/store/state.h"
#include "porcupined/store/upkeep/repair.h"

struct scrubbing {
	struct store *store;
	struct keel_buffer *report;
	struct store_scrub sum;
	store_progress_fn progress;
	void *arg;
	uint64_t total;
};

static uint64_t scrub_durable_end(struct store *store, const struct segment *s)
{
	uint64_t end;

	pthread_mutex_lock(&store->segments.lock);
	end = s->durable_end;
	pthread_mutex_unlock(&store->segments.lock);
	return end;
}

static int scrub_segment(struct scrubbing *w, struct segment *s)
{
	struct segment_repair repair = { .report = w->report, .digests = true };
	const uint64_t end = scrub_durable_end(w->store, s);

	if (!end)
		return 0;
	if (s->sealed && s->trailer.part[FOOTER_BAD].length)
		keel_buffer_printf(w->report, SEGMENT_GIVEN_UP, s->id);
	repair_segment(w->store, s, &repair);
	w->sum.segments++;
	w->sum.records += repair.records;
	w->sum.octets += end - SEGMENT_HEADER;
	w->sum.bad_records += repair.found;
	w->sum.repaired += repair.repaired;
	w->sum.unrepaired += repair.found - repair.repaired;
	w->sum.lost += repair.damage.lost;
	return w->progress && w->progress(w->sum.octets, w->total, w->arg) ? -ECANCELED : 0;
}

static void scrub_documents(struct scrubbing *w)
{
	const unsigned found = repair_documents(w->store);

	if (found)
		keel_buffer_puts(w->report, "STORE or " MANIFEST_FILE " is damaged; repaired\n");
	w->sum.bad_records += found;
	w->sum.repaired += found;
}

/* Reports segments that were missing at the start, and files that were removed from under the running store. */
static void scrub_presence(struct scrubbing *w, const uint64_t *ids, size_t n)
{
	size_t n_missing;
	const uint64_t *missing = store_missing_segments(w->store, &n_missing);

	for (size_t i = 0; i < n_missing; i++)
		keel_buffer_printf(w->report, "segment %016" PRIx64 ": file is missing or truncated\n", missing[i]);
	w->sum.missing_segments = n_missing;
	for (size_t i = 0; i < n; i++) {
		if (!segment_is_unlinked(&w->store->segments, ids[i]))
			continue;
		keel_buffer_printf(w->report, "segment %016" PRIx64 ": file was removed while the store was open\n",
				   ids[i]);
		w->sum.missing_segments++;
		segment_suspect(&w->store->segments, ids[i]);
	}
}

/* Mailboxes count what their entries are: sum is over all of them. */
static int scrub_mailboxes(struct scrubbing *w, MDB_txn *txn, struct index_mailbox *sum)
{
	struct index *ix = &w->store->index;
	MDB_cursor *cursor;
	MDB_val k, v;
	int code = mdb_cursor_open(txn, ix->dbi[INDEX_MAILBOX], &cursor);

	if (code)
		return code;
	while (!(code = index_cursor_get(cursor, &k, &v, MDB_NEXT))) {
		struct index_mailbox box;

		memcpy(&box, v.mv_data, sizeof(box));
		sum->messages -= box.messages;
		sum->octets -= box.octets;
		sum->unseen -= box.unseen;
		sum->deleted -= box.deleted;
	}
	mdb_cursor_close(cursor);
	if (sum->messages || sum->octets || sum->unseen || sum->deleted) {
		keel_buffer_puts(w->report, "index: the counters of mailboxes differ from their contents\n");
		w->sum.index_errors++;
	}
	return code;
}

/* Every entry has its body, every body's row points at its record, references and mailboxes are counted right. */
static int scrub_index(struct scrubbing *w)
{
	struct index *ix = &w->store->index;
	MDB_txn *txn = index_read(ix);
	MDB_cursor *cursor;
	MDB_val k, v;
	uint64_t references = 0, counted = 0;
	struct index_mailbox sum = { 0 };
	int code;

	if (!txn)
		return -EAGAIN;
	code = mdb_cursor_open(txn, ix->dbi[INDEX_ENTRY], &cursor);
	while (!code && !(code = index_cursor_get(cursor, &k, &v, MDB_NEXT))) {
		struct index_entry entry;
		struct index_body body;

		memcpy(&entry, v.mv_data, sizeof(entry));
		sum.messages++;
		sum.octets += entry.size;
		sum.unseen += !(entry.flags & STORE_SEEN);
		sum.deleted += !!(entry.flags & STORE_DELETED);
		if (index_get(ix, txn, INDEX_BODY, &entry.body, sizeof(entry.body), &body, sizeof(body), NULL, NULL)) {
			keel_buffer_puts(w->report, "index: an entry's body is missing: its record was damaged\n");
			w->sum.missing++;
		} else {
			references++;
		}
	}
	if (code == MDB_NOTFOUND) {
		mdb_cursor_close(cursor);
		code = mdb_cursor_open(txn, ix->dbi[INDEX_BODY], &cursor);
	}
	while (!code && !(code = index_cursor_get(cursor, &k, &v, MDB_NEXT))) {
		uint8_t header[RECORD_HEADER];
		struct index_body body;
		struct segment *s;
		struct record r;

		memcpy(&body, v.mv_data, sizeof(body));
		counted += body.refs;
		s = segment_pin(&w->store->segments, body.segment);
		if (!s || segment_read(&w->store->segments, s, body.offset, header, sizeof(header)) ||
		    record_decode(header, s->salt, &r) || r.lsn != body.lsn ||
		    memcmp(&r.object, k.mv_data, sizeof(r.object))) {
			keel_buffer_printf(w->report,
					   "index: body row points at no such record (segment %016" PRIx64
					   " offset %" PRIu64 ")\n",
					   body.segment, body.offset);
			w->sum.index_errors++;
		}
		if (s)
			segment_unpin(&w->store->segments, s);
	}
	if (code == MDB_NOTFOUND) {
		mdb_cursor_close(cursor);
		code = scrub_mailboxes(w, txn, &sum);
	}
	index_read_end(ix, &txn);
	if (counted != references) {
		keel_buffer_printf(w->report,
				   "index: bodies count %" PRIu64 " references, but entries have %" PRIu64 "\n",
				   counted, references);
		w->sum.index_errors++;
	}
	return code == MDB_NOTFOUND ? 0 : index_error(code);
}

int store_scrub(struct store *store, store_progress_fn progress, void *arg, struct keel_buffer *report,
		struct store_scrub *out)
{
	struct scrubbing w = { .store = store, .report = report, .progress = progress, .arg = arg };
	uint64_t *ids = NULL;
	size_t n = 0;
	int r = store_barrier(store);

	if (r)
		return r;
	store_sync(store);                        /* only durable records are read; after a failure there are fewer */
	pthread_mutex_lock(&store->lock_compact); /* segments stay where they are */
	r = segment_ids(&store->segments, &ids, &n);
	if (!r)
		scrub_presence(&w, ids, n);
	for (size_t i = 0; !r && i < n; i++) {
		struct segment *s = segment_pin(&store->segments, ids[i]);

		if (!s)
			continue;
		w.total += scrub_durable_end(store, s);
		segment_unpin(&store->segments, s);
	}
	for (size_t i = 0; !r && i < n; i++) {
		struct segment *s = segment_pin(&store->segments, ids[i]);

		if (!s)
			continue;
		r = scrub_segment(&w, s);
		segment_unpin(&store->segments, s);
	}
	if (!r) {
		scrub_documents(&w);
		r = scrub_index(&w);
	}
	if (!r && w.sum.lost)
		r = store_lost_report(store, report);
	if (w.sum.index_errors)
		index_distrust(&store->index);
	pthread_mutex_unlock(&store->lock_compact);
	free(ids);
	if (r)
		return r;
	*out = w.sum;
	return report->failed == -EMSGSIZE ? 0 : report->failed; /* what found no room is counted all the same */
}
