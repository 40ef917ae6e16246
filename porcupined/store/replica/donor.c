// SPDX-License-Identifier: GPL-2.0-or-later
/* Answers the requests of other replicas. It takes no lock that a repair holds, so two stores can repair each other. */
#include "porcupined/store/replica/donor.h"

#include <errno.h>
#include <stdlib.h>

#include "porcupined/mail/value/hidden.h"
#include "porcupined/store/log/scan.h"
#include "porcupined/store/state.h"
#include "porcupined/store/txn/handover.h"
#include "tools/lib/keel/cleanup.h"

#define PART_MAX (256u << 10) /* shares the link with heartbeats; a row may add 512 KiB */

/* The records of a range of LSNs. */
struct search {
	struct store *store;
	uint64_t first, count;
	struct search_row {
		struct record record; /* lsn is 0 until it is found */
		uint64_t segment, offset;
		size_t payload; /* offset in 'payloads' */
	} * rows;
	struct keel_buffer payloads;
};

static void search_exit(struct search *search)
{
	keel_buffer_free(&search->payloads);
}

static void search_note(struct search *search, const struct segment *segment, const struct footer_row *row)
{
	const struct record *record = &row->record;
	const uint64_t place = record->lsn - search->first;

	if (record->lsn < search->first || place >= search->count || segment_record_is_filler(record))
		return;
	/* Compaction writes counters of its own, under the LSNs of records that it drops. */
	if (record->type == RECORD_COUNTER && !segment_is_consecutive(segment))
		return;
	search->rows[place] = (struct search_row){ *record, segment->id, row->offset, search->payloads.len };
	if (record->type != RECORD_BODY)
		keel_buffer_append(&search->payloads, row->payload, record->length);
}

static int search_footer(struct search *search, const struct segment *segment)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer rows = { 0 };
	int ret = 0;

	for (int section = 0; !ret && section < FOOTER_DIRECTORY; section++)
		ret = segment_load(&search->store->segments, segment, section, &rows);
	for (const uint8_t *at = rows.data; !ret && rows.len && at < rows.data + rows.len;) {
		struct footer_row row;

		ret = footer_row_next(&at, rows.data + rows.len, segment->salt, &row);
		if (!ret)
			search_note(search, segment, &row);
	}
	return ret;
}

static int search_records(struct search *search, const struct segment *segment, uint64_t end)
{
	KEEL_AUTO_FREE uint8_t *data = malloc(end);
	KEEL_CLEANUP(scan_free) struct scan scan;
	const struct scan_record *records;
	size_t n;
	int ret;

	scan_init(&scan);
	if (!data)
		return -ENOMEM;
	segment_read_readable(segment->fd, data, end, 0);
	ret = scan_segment(&scan, data, end, SEGMENT_HEADER, segment->salt, 0);
	records = scan_records(&scan, &n);
	for (const struct scan_record *found = records; !ret && found < records + n; found++)
		search_note(search, segment,
			    &(struct footer_row){ found->record, found->offset, data + found->offset + RECORD_HEADER });
	return ret;
}

static int search_segment(struct search *search, const struct segment *pinned)
{
	struct store *store = search->store;
	const struct segment segment = segment_copy_of(&store->segments, pinned);
	uint64_t end = segment.durable_end;

	if (segment.sealed) {
		if (segment.trailer.max_lsn < search->first || segment.trailer.min_lsn >= search->first + search->count)
			return 0;
		if (!search_footer(search, &segment))
			return 0;
		segment_suspect(&store->segments, segment.id);
	} else if (search->rows[0].record.lsn) {
		return 0; /* the peer requests the rest again */
	}
	/* A replica writes only committed commands, so its unsynced records are valid too. */
	pthread_mutex_lock(&store->segments.lock);
	if (store->written.segment == segment.id)
		end = store->written.end;
	pthread_mutex_unlock(&store->segments.lock);
	return end ? search_records(search, &segment, end) : 0;
}

static enum store_answer search_run(struct search *search)
{
	struct segment_table *table = &search->store->segments;
	const uint64_t compactions = store_metric.compactions;
	const bool lags = search->store->proposer && store_visible_lsn(search->store) < search->first;
	KEEL_AUTO_FREE uint64_t *ids = NULL;
	size_t n = 0;
	int ret;

	ret = segment_ids(table, &ids, &n);
	for (size_t i = 0; !ret && i < n; i++) {
		struct segment *segment = segment_pin(table, ids[i]);

		if (!segment) {
			ret = errno == ENOENT || errno == EIO ? 0 : -errno;
			continue;
		}
		ret = search_segment(search, segment);
		segment_unpin(table, segment);
	}
	if (ret || search->payloads.failed)
		return STORE_ANSWER_UNKNOWN;
	if (search->rows[0].record.lsn)
		return STORE_ANSWER_FOUND;
	/* A compaction may have moved the record past the search. */
	return lags || compactions != store_metric.compactions ? STORE_ANSWER_UNKNOWN : STORE_ANSWER_ABSENT;
}

static enum store_answer rows_answer(struct store *store, const struct store_request *request, struct keel_buffer *data)
{
	KEEL_CLEANUP(search_exit) struct search search = { store, request->lsn, request->n };
	const size_t start = data->len;
	enum store_answer answer;

	if (request->n && request->n <= DONOR_ROWS_MAX)
		search.rows = calloc(request->n, sizeof(*search.rows));
	if (!search.rows)
		return STORE_ANSWER_UNKNOWN;
	answer = search_run(&search);
	for (size_t i = 0; answer == STORE_ANSWER_FOUND && i < search.count; i++) {
		const struct search_row *row = &search.rows[i];
		uint8_t header[RECORD_HEADER];

		if (!row->record.lsn || data->len - start >= PART_MAX)
			break;
		record_encode(&row->record, 0, header);
		keel_buffer_append(data, header, sizeof(header));
		if (row->record.type != RECORD_BODY)
			keel_buffer_append(data, search.payloads.data + row->payload, row->record.length);
	}
	free(search.rows);
	return data->failed ? STORE_ANSWER_UNKNOWN : answer;
}

static enum store_answer part_answer(struct store *store, const struct index_body *body, uint64_t from,
				     struct keel_buffer *data)
{
	struct segment *segment;
	size_t n;
	int ret;

	if (from >= body->length)
		return STORE_ANSWER_ABSENT;
	n = body->length - from < PART_MAX ? body->length - from : PART_MAX;
	segment = keel_buffer_reserve(data, n) ? NULL : segment_pin(&store->segments, body->segment);
	if (!segment)
		return STORE_ANSWER_UNKNOWN;
	ret = segment_read(&store->segments, segment, body->offset + RECORD_HEADER + from, data->data + data->len, n);
	segment_unpin(&store->segments, segment);
	if (ret == -EIO || ret == -EBADMSG) {
		segment_suspect(&store->segments, body->segment);
		return STORE_ANSWER_ABSENT;
	}
	if (ret)
		return STORE_ANSWER_UNKNOWN;
	data->len += n;
	return STORE_ANSWER_FOUND;
}

enum store_answer store_request_answer_indexed(struct store *store, const struct store_request *request,
					       struct keel_buffer *data)
{
	MDB_txn *txn = index_read(&store->index);
	struct index_body body;
	int ret;

	if (!txn)
		return STORE_ANSWER_UNKNOWN;
	ret = index_get(&store->index, txn, INDEX_BODY, &request->id, sizeof(request->id), &body, sizeof(body), NULL,
			NULL);
	index_read_end(&store->index, &txn);
	if (ret || body.lsn != request->lsn)
		return STORE_ANSWER_ABSENT;
	return part_answer(store, &body, request->n, data);
}

/* The index lacks a body that is deleted here, or that it has not reached yet. */
static enum store_answer body_answer(struct store *store, const struct store_request *request, struct keel_buffer *data)
{
	struct search_row row = { 0 };
	KEEL_CLEANUP(search_exit) struct search search = { store, request->lsn, 1, &row };
	enum store_answer answer = store_request_answer_indexed(store, request, data);
	struct index_body body;

	if (answer == STORE_ANSWER_FOUND)
		return answer;
	answer = search_run(&search);
	if (answer != STORE_ANSWER_FOUND)
		return answer;
	if (row.record.type != RECORD_BODY)
		return STORE_ANSWER_ABSENT;
	body = (struct index_body){ row.segment, row.offset, .length = row.record.length };
	return part_answer(store, &body, request->n, data);
}

enum store_answer store_request_answer(struct store *store, const struct store_request *request,
				       struct keel_buffer *data)
{
	if (request->kind == STORE_REQUEST_BODY)
		return body_answer(store, request, data);
	return rows_answer(store, request, data);
}
