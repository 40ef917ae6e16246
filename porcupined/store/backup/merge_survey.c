// SPDX-License-Identifier: GPL-2.0-or-later
#include <errno.h>
#include <stdlib.h>

#include "porcupined/store/backup/merge.h"

/* The value of a mark or of a slot; see store_mark_id(). */
struct merge_mark {
	uint64_t buckets; /* see mark_key() */
	uint64_t lsn;     /* in the source */
};

static uint64_t mark_key(uint16_t source, uint16_t bucket, uint16_t slot)
{
	return (uint64_t)source << 32 | (uint64_t)bucket << 16 | slot;
}

/* Every row begins with its key, a number or an id. */
static int number_compare(const void *a, const void *b)
{
	const uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

	return x < y ? -1 : x > y;
}

static int id_compare(const void *a, const void *b)
{
	return memcmp(a, b, sizeof(struct store_id));
}

static int mark_compare(const void *a, const void *b)
{
	const struct merge_mark *x = a, *y = b;
	const int order = number_compare(a, b);

	return order ? order : number_compare(&y->lsn, &x->lsn);
}

/* Sorts by order, and keeps the first of the rows with one key. */
static void rows_sort(struct keel_buffer *rows, size_t size, __compar_fn_t order, __compar_fn_t key)
{
	size_t kept = size;

	if (!rows->len)
		return;
	qsort(rows->data, rows->len / size, size, order);
	for (size_t at = size; at < rows->len; at += size) {
		if (!key(rows->data + kept - size, rows->data + at))
			continue;
		memmove(rows->data + kept, rows->data + at, size);
		kept += size;
	}
	rows->len = kept;
}

static void *rows_find(const struct keel_buffer *rows, const void *key, size_t size, __compar_fn_t compare)
{
	return rows->len ? bsearch(key, rows->data, rows->len / size, size, compare) : NULL;
}

const struct merge_entry *merge_entry_find(const struct keel_buffer *rows, uint64_t lsn)
{
	return rows_find(rows, &lsn, sizeof(struct merge_entry), number_compare);
}

struct merge_body *merge_body_find(struct merge_survey *survey, const struct store_id *id)
{
	return rows_find(&survey->bodies, id, sizeof(struct merge_body), id_compare);
}

struct merge_recipient *merge_recipient_find(struct merge_survey *survey, const struct store_id *id)
{
	return rows_find(&survey->recipients, id, sizeof(struct merge_recipient), id_compare);
}

static int body_want(struct merge_survey *survey, const struct store_id *id)
{
	return keel_buffer_append(&survey->bodies, &(struct merge_body){ .id = *id }, sizeof(struct merge_body));
}

static int label_parse(const struct record_text *text, struct merge_entry *row)
{
	uint8_t bytes[MERGE_LABEL_LENGTH / 2];

	if (text->len < MERGE_LABEL_LENGTH)
		return -EBADMSG;
	for (size_t i = 0; i < sizeof(bytes); i++)
		bytes[i] = (uint8_t)strtoul((char[]){ text->at[2 * i], text->at[2 * i + 1], 0 }, NULL, 16);
	memcpy(&row->account, bytes, sizeof(row->account));
	row->account_bucket = (uint16_t)(bytes[16] << 8 | bytes[17]);
	return row->account_bucket < STORE_BUCKETS ? 0 : -EBADMSG;
}

static int entry_survey(struct merge_survey *survey, const struct record *record, const uint8_t *payload, uint64_t base)
{
	struct merge_entry row = { .lsn = base + record->lsn, .shard_lsn = record->lsn, .bucket = record->bucket };
	struct record_entry entry;
	int r = record_get_entry(payload, record->length, &entry);

	if (r || store_body_is_reference(&entry.body))
		return r;
	row.body = entry.body;
	if (store_id_has_kind(&record->account, STORE_HOLDS))
		return keel_buffer_append(&survey->holds, &row, sizeof(row));
	if (!store_id_has_kind(&record->account, STORE_OUTBOX))
		return body_want(survey, &entry.body);
	r = label_parse(&entry.delivered_to, &row);
	return r ? r : keel_buffer_append(&survey->outbox, &row, sizeof(row));
}

int merge_survey_add(struct merge_survey *survey, const struct record *record, const uint8_t *payload, uint64_t base,
		     const char *queue_address)
{
	struct record_account account;
	struct record_counter counter;
	struct record_expunge expunge;

	if (record->type == RECORD_ENTRY)
		return entry_survey(survey, record, payload, base);
	if (record->type == RECORD_EXPUNGE && store_id_is_hidden(&record->account) &&
	    !record_get_expunge(payload, record->length, &expunge))
		return keel_buffer_le64(&survey->expunged, base + expunge.target);
	if (record->type == RECORD_COUNTER && store_id_has_kind(&record->account, STORE_MARK) &&
	    !record_get_counter(payload, record->length, &counter)) {
		const struct merge_mark mark = { mark_key(store_mark_source(&record->account), record->bucket,
							  store_mark_slot(&record->account)),
						 counter.modseq };

		return keel_buffer_append(&survey->marks, &mark, sizeof(mark));
	}
	if (record->type == RECORD_ACCOUNT && queue_address && !record_get_account(payload, record->length, &account) &&
	    account.address.len == strlen(queue_address) &&
	    !memcmp(account.address.at, queue_address, account.address.len)) {
		survey->queue = record->account;
		survey->queue_bucket = record->bucket;
		survey->has_queue = true;
	}
	return 0;
}

static const struct merge_mark *mark_find(const struct merge_survey *survey, const struct merge_entry *row,
					  uint16_t slot)
{
	const uint64_t key = mark_key(row->bucket, row->account_bucket, slot);

	return rows_find(&survey->marks, &key, sizeof(struct merge_mark), number_compare);
}

static bool handover_has_arrived(const struct merge_survey *survey, const struct merge_entry *row)
{
	const struct merge_mark *mark = mark_find(survey, row, 0);

	if (!mark || mark->lsn < row->shard_lsn)
		return false;
	for (uint16_t slot = 1; (mark = mark_find(survey, row, slot)); slot++)
		if (mark->lsn == store_mark_deferred(row->shard_lsn))
			return false;
	return true;
}

static void entries_filter(struct merge_survey *survey, struct keel_buffer *rows)
{
	struct merge_entry *row = (void *)rows->data;
	const bool outbox = rows == &survey->outbox;
	size_t kept = 0;

	for (size_t i = 0; i < rows->len / sizeof(*row); i++) {
		if (rows_find(&survey->expunged, &row[i].lsn, sizeof(uint64_t), number_compare) ||
		    (outbox && handover_has_arrived(survey, &row[i])))
			continue;
		body_want(survey, &row[i].body);
		if (outbox)
			keel_buffer_append(&survey->recipients, &(struct merge_recipient){ .id = row[i].account },
					   sizeof(struct merge_recipient));
		row[kept++] = row[i];
	}
	rows->len = kept * sizeof(*row);
	rows_sort(rows, sizeof(*row), number_compare, number_compare);
}

int merge_survey_finish(struct merge_survey *survey)
{
	rows_sort(&survey->expunged, sizeof(uint64_t), number_compare, number_compare);
	rows_sort(&survey->marks, sizeof(struct merge_mark), mark_compare, number_compare);
	entries_filter(survey, &survey->holds);
	entries_filter(survey, &survey->outbox);
	rows_sort(&survey->bodies, sizeof(struct merge_body), id_compare, id_compare);
	rows_sort(&survey->recipients, sizeof(struct merge_recipient), id_compare, id_compare);
	return survey->bodies.failed ? survey->bodies.failed : survey->recipients.failed;
}

void merge_survey_free(struct merge_survey *survey)
{
	struct merge_recipient *recipients = (void *)survey->recipients.data;

	for (size_t i = 0; i < survey->recipients.len / sizeof(*recipients); i++) {
		keel_buffer_free(&recipients[i].mailboxes);
		free(recipients[i].keywords);
	}
	keel_buffer_free(&survey->holds);
	keel_buffer_free(&survey->outbox);
	keel_buffer_free(&survey->expunged);
	keel_buffer_free(&survey->marks);
	keel_buffer_free(&survey->bodies);
	keel_buffer_free(&survey->recipients);
}
