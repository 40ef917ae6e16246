// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Merging the snapshots of all shards into the segments of one lone store. A first pass surveys the records. The second
 * copies each bucket's records from the shard that has it, with that shard's LSNs raised above the previous one's, and
 * undoes everything that ties shards together. The index is built from the result like any other.
 */
#include "porcupined/store/backup/merge.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "porcupined/mail/value/crc32c.h"
#include "porcupined/store/backup/snapshot.h"
#include "porcupined/store/log/keywords.h"
#include "porcupined/store/log/scan.h"
#include "porcupined/store/state.h"
#include "porcupined/store/txn/filing.h"
#include "tools/lib/keel/cleanup.h"

#define OUTPUT_SIZE (64u << 20)
#define OUTPUT_BUFFER (1u << 20)

/* A hand-over that has not arrived, followed by the payload of its entry. */
struct waiting {
	struct record record;
	const struct merge_entry *entry;
};

struct merger {
	const struct store_merge *merge;
	struct merge_survey survey;
	bool surveyed;
	uint64_t *bases; /* what each part's LSNs rise by; one more for the end */
	size_t part;
	struct keel_buffer waiting, payload;

	struct segment_table *table;
	struct keel_buffer *listed;
	struct segment *segment; /* being written, or NULL */
	struct footer_draft draft;
	struct keel_buffer unwritten; /* ends at draft.trailer.data_end */
};

struct store_snapshot store_merge_identity(const struct store_snapshot_set *set, uint64_t size)
{
	const unsigned inherited = FEATURE_PROPERTIES | FEATURE_KEPT | FEATURE_LINKS |
				   FEATURES_FINISHED(CLUSTER_VERSION_LATEST);
	unsigned incompat = FEATURE_MAILBOXES | FEATURE_EXTENSIONS;

	for (size_t i = 0; i < set->n; i++)
		incompat |= set->parts[i].incompat & inherited;
	return (struct store_snapshot){ .uuid = set->parts[0].uuid,
					.node = set->parts[0].node,
					.compat = set->parts[0].compat,
					.incompat = incompat,
					.range = RANGE_WHOLE,
					.size = size };
}

/* ---- output ---- */

static int output_flush(struct merger *m)
{
	const size_t n = m->unwritten.len;

	m->unwritten.len = 0;
	return segment_write(m->segment, m->unwritten.data, n, m->draft.trailer.data_end - n);
}

/* Seals the segment, unless error says that the merge has failed. */
static int output_end(struct merger *m, int error)
{
	int r = error;

	if (!m->segment)
		return r;
	if (!r)
		r = output_flush(m);
	if (!r)
		r = segment_seal(m->table, m->segment, &m->draft);
	if (!r)
		r = keel_buffer_append(m->listed, &(struct manifest_entry){ m->segment->id, m->draft.trailer.data_end },
				       sizeof(struct manifest_entry));
	footer_draft_free(&m->draft);
	segment_unpin(m->table, keel_take(m->segment));
	return r;
}

static int output_add(struct merger *m, struct record record, const uint8_t *payload)
{
	static const uint8_t zeros[8];
	uint8_t header[RECORD_HEADER];
	int r;

	if (!m->segment) {
		r = segment_create(m->table, 0, 0, 0, false, &m->segment);
		if (r)
			return r;
		footer_draft_init(&m->draft, m->segment->id);
		m->draft.trailer.data_end = SEGMENT_HEADER;
	}
	r = merge_mailbox_note(&m->survey, &record, payload);
	if (r)
		return r;
	record.synced = record.lsn;
	if (record.type != RECORD_BODY) {
		record.raw = record.length;
		record.payload_crc = crc32c(0, payload, record.length);
	}
	record_encode(&record, m->segment->salt, header);
	keel_buffer_append(&m->unwritten, header, sizeof(header));
	keel_buffer_append(&m->unwritten, payload, record.length);
	keel_buffer_append(&m->unwritten, zeros, record_space(record.length) - RECORD_HEADER - record.length);
	r = m->unwritten.failed;
	if (!r)
		r = footer_draft_add(&m->draft, m->segment->salt, &record, m->draft.trailer.data_end, payload);
	m->draft.trailer.data_end += record_space(record.length);
	if (r || m->unwritten.len < OUTPUT_BUFFER)
		return r;
	return m->draft.trailer.data_end < OUTPUT_SIZE ? output_flush(m) : output_end(m, 0);
}

/* ---- records ---- */

static int output_add_built(struct merger *m, struct record *record)
{
	record->length = (uint32_t)m->payload.len;
	m->payload.len = 0;
	return m->payload.failed ? m->payload.failed : output_add(m, *record, m->payload.data);
}

static const struct merge_entry *hold_find(const struct merger *m, const struct store_id *body)
{
	const struct store_reference reference = store_reference_of(body);
	const struct store_snapshot_set *set = m->merge->set;

	for (size_t i = 0; i < set->n; i++)
		if (store_range_has(set->parts[i].range, reference.bucket) &&
		    reference.lsn <= m->bases[i + 1] - m->bases[i])
			return merge_entry_find(&m->survey.holds, m->bases[i] + reference.lsn);
	return NULL;
}

/* The hand-overs that are delivered last must continue their accounts' UIDs. */
static void recipient_note(struct merger *m, const struct record *record, const struct store_id *mailbox, uint32_t uid)
{
	struct merge_recipient *recipient = merge_recipient_find(&m->survey, mailbox);

	if (!recipient)
		return;
	recipient->exists |= record->type == RECORD_ACCOUNT;
	if (uid > recipient->last_uid)
		recipient->last_uid = uid;
}

static int entry_merge(struct merger *m, struct record *record, const uint8_t *payload, bool queued)
{
	struct record_entry entry;
	const int r = record_get_entry(payload, record->length, &entry);

	if (r)
		return r;
	if (store_body_is_reference(&entry.body)) {
		const struct merge_entry *hold = hold_find(m, &entry.body);

		/* It was removed, or it arrived after the holder's snapshot. */
		if (!hold)
			return 0;
		entry.body = hold->body;
	}
	if (queued)
		entry.mailbox = record->account;
	recipient_note(m, record, &entry.mailbox, entry.uid);
	record_put_entry(&m->payload, &entry);
	return output_add_built(m, record);
}

/* An expunge or flags: both begin with the MODSEQ, the entry's LSN and the mailbox. */
static int change_merge(struct merger *m, struct record *record, const uint8_t *payload, bool queued)
{
	uint64_t target;

	if (record->length < RECORD_EXPUNGE_MAILBOX + sizeof(struct store_id))
		return -EBADMSG;
	if (keel_buffer_append(&m->payload, payload, record->length))
		return m->payload.failed;
	memcpy(&target, payload + sizeof(uint64_t), sizeof(target));
	target += m->bases[m->part];
	memcpy(m->payload.data + sizeof(uint64_t), &target, sizeof(target));
	if (queued)
		memcpy(m->payload.data + RECORD_EXPUNGE_MAILBOX, &record->account, sizeof(record->account));
	return output_add_built(m, record);
}

static int body_merge(struct merger *m, const struct record *record, const uint8_t *payload)
{
	struct merge_body *body = merge_body_find(&m->survey, &record->object);

	if (!body || body->written)
		return 0;
	body->written = true;
	return output_add(m, *record, payload);
}

static int waiting_add(struct merger *m, const struct record *record, const uint8_t *payload)
{
	const struct waiting waiting = { *record, merge_entry_find(&m->survey.outbox, record->lsn) };

	if (record->type != RECORD_ENTRY || !waiting.entry)
		return 0;
	keel_buffer_append(&m->waiting, &waiting, sizeof(waiting));
	return keel_buffer_append(&m->waiting, payload, record->length);
}

static int record_merge(struct merger *m, struct record record, const uint8_t *payload)
{
	const bool queued = store_id_has_kind(&record.account, STORE_QUEUE) && record.type != RECORD_COUNTER;
	struct record_counter counter;

	record.lsn += m->bases[m->part];
	if (record.type == RECORD_BODY)
		return body_merge(m, &record, payload);
	if (queued && !m->survey.has_queue)
		return m->merge->force ? 0 : -EBADMSG;
	if (queued) {
		record.account = m->survey.queue;
		record.bucket = m->survey.queue_bucket;
	}
	if (store_id_is_hidden(&record.account) && !store_id_has_kind(&record.account, STORE_KEPT))
		return waiting_add(m, &record, payload);
	if (record.type == RECORD_ENTRY)
		return entry_merge(m, &record, payload, queued);
	if (record.type == RECORD_EXPUNGE || record.type == RECORD_FLAGS)
		return change_merge(m, &record, payload, queued);
	if (record.type == RECORD_ACCOUNT)
		recipient_note(m, &record, &record.account, 0);
	if (record.type == RECORD_COUNTER && !record_get_counter(payload, record.length, &counter) && counter.uidnext)
		recipient_note(m, &record, &record.object, counter.uidnext - 1);
	return record.type == RECORD_APPLIED || record.type == RECORD_RANGE ? 0 : output_add(m, record, payload);
}

/* Writes the built payload as a new record of the entry's account. */
static int output_add_beside(struct merger *m, struct record entry, uint8_t type, const struct store_id *object)
{
	entry.type = type;
	entry.object = *object;
	entry.lsn = ++m->bases[m->merge->set->n];
	return output_add_built(m, &entry);
}

/* Creates the missing levels too, and subscribes to the last, as a delivery does. */
static int mailbox_create(struct merger *m, struct merge_recipient *recipient, const struct record *entry,
			  const struct filing *filing)
{
	const struct record_text *name = &filing->mailbox;
	struct store_id id = entry->object;
	int r = 0;

	for (uint16_t len = 1; !r && len <= name->len; len++) {
		const struct record_mailbox level = { recipient->uidvalidity + 1, { name->at, len } };

		if ((len < name->len && name->at[len] != '/') || merge_mailbox_find(recipient, &level.name))
			continue;
		/* The entry's id is unique, and the result must not depend on chance. */
		memcpy(id.octet, &(uint32_t){ crc32c(crc32c(0, &id, sizeof(id)), name->at, len) }, sizeof(uint32_t));
		record_put_mailbox(&m->payload, &level);
		r = output_add_beside(m, *entry, RECORD_MAILBOX, &id);
	}
	if (!r && filing->uses) {
		keel_buffer_append(&m->payload, &(struct record_attribute){ STORE_ATTRIBUTE_USES, filing->uses },
				   sizeof(struct record_attribute));
		r = output_add_beside(m, *entry, RECORD_ATTRIBUTE, &id);
	}
	if (r)
		return r;
	keel_buffer_le16(&m->payload, name->len);
	keel_buffer_append(&m->payload, name->at, name->len);
	return output_add_beside(m, *entry, RECORD_SUBSCRIPTION, &entry->object);
}

/* Sets the keywords of a hand-over, and creates the new ones. The entry borrows from set. */
static int waiting_mark(struct merger *m, struct merge_recipient *recipient, const struct record *record,
			struct record_text names, struct record_entry *entry, struct store_keyword_set *set)
{
	int r = 0;

	keywords_decode(&entry->keywords, set);
	for (struct record_text name; !r && filing_keyword_next(&names, &name);) {
		bool fresh;
		const uint32_t index = merge_keyword_find(recipient, &name, &fresh);

		filing_keyword_add(index, &entry->flags, set);
		if (!fresh || index == STORE_KEYWORDS)
			continue;
		record_put_keyword(&m->payload, &(struct record_keyword){ (uint16_t)index, name });
		r = output_add_beside(m, *record, RECORD_KEYWORD, &record->object);
	}
	entry->keywords = keywords_encode(set);
	return r;
}

/* Sets the mailbox and UID of a hand-over. */
static int waiting_place(struct merger *m, struct merge_recipient *recipient, const struct record *record,
			 struct filing filing, struct record_entry *entry)
{
	const bool may_create = filing.create && filing.mailbox.len &&
				recipient->mailboxes.len / sizeof(struct merge_mailbox) < STORE_MAILBOXES;
	struct merge_mailbox *mailbox = merge_mailbox_choose(recipient, &filing);

	if (!mailbox && may_create) {
		const int r = mailbox_create(m, recipient, record, &filing);

		if (r)
			return r;
		mailbox = merge_mailbox_find(recipient, &filing.mailbox);
	}
	if (!mailbox || !memcmp(&mailbox->id, &recipient->id, sizeof(mailbox->id))) {
		entry->mailbox = recipient->id;
		entry->uid = ++recipient->last_uid;
		return 0;
	}
	entry->mailbox = mailbox->id;
	entry->uid = ++mailbox->last_uid;
	return 0;
}

static int waiting_deliver(struct merger *m, struct waiting *waiting, const uint8_t *payload)
{
	struct merge_recipient *recipient = merge_recipient_find(&m->survey, &waiting->entry->account);
	struct record *record = &waiting->record;
	struct store_keyword_set keywords;
	struct record_entry entry;
	struct filing filing;
	int r = record_get_entry(payload, record->length, &entry);

	if (r || !recipient->exists)
		return r;
	record->account = recipient->id;
	record->bucket = waiting->entry->account_bucket;
	entry.delivered_to.at += MERGE_LABEL_LENGTH;
	entry.delivered_to.len -= MERGE_LABEL_LENGTH;
	filing = filing_take(&entry.delivered_to);
	r = waiting_place(m, recipient, record, filing, &entry);
	if (!r)
		r = waiting_mark(m, recipient, record, filing.keywords, &entry, &keywords);
	if (r)
		return r;
	record->lsn = ++m->bases[m->merge->set->n];
	record_put_entry(&m->payload, &entry);
	return output_add_built(m, record);
}

static int waiting_deliver_all(struct merger *m)
{
	struct waiting waiting;
	int r = 0;

	for (size_t at = 0; !r && at < m->waiting.len;) {
		const uint8_t *payload = m->waiting.data + at + sizeof(waiting);

		memcpy(&waiting, m->waiting.data + at, sizeof(waiting));
		at += sizeof(waiting) + waiting.record.length;
		r = waiting_deliver(m, &waiting, payload);
	}
	return r;
}

/* ---- input ---- */

/* Reads as much as there is. -ENOENT or -EBADMSG: the file is not as described. */
static int segment_fetch(const struct store_merge *merge, const struct store_snapshot_segment *segment,
			 struct keel_buffer *data)
{
	KEEL_AUTO_CLOSE int fd = merge->open(segment, merge->arg);
	const int r = fd < 0 ? fd : keel_buffer_reserve(data, segment->size);

	if (r)
		return r;
	while (data->len < segment->size) {
		const ssize_t n = pread(fd, data->data + data->len, segment->size - data->len, (off_t)data->len);

		if (n <= 0)
			return n ? -errno : -EBADMSG;
		data->len += (size_t)n;
	}
	return crc32c(0, data->data, data->len) == segment->crc ? 0 : -EBADMSG;
}

static int record_take(struct merger *m, const struct record *record, const uint8_t *payload)
{
	const uint64_t base = m->bases[m->part];

	if (!m->surveyed && base + record->lsn > m->bases[m->part + 1])
		m->bases[m->part + 1] = base + record->lsn;
	if (range_excludes(m->merge->set->parts[m->part].range, record))
		return 0;
	return m->surveyed ? record_merge(m, *record, payload)
			   : merge_survey_add(&m->survey, record, payload, base, m->merge->queue_address);
}

static int segment_take(struct merger *m, const struct store_snapshot_segment *segment)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer data = { 0 };
	KEEL_CLEANUP(scan_free) struct scan scan;
	struct store_snapshot_progress *progress = m->merge->progress;
	const struct scan_record *records;
	size_t n;
	int r = segment_fetch(m->merge, segment, &data);

	scan_init(&scan);
	if (r == -ENOENT || r == -EBADMSG)
		r = m->surveyed && m->merge->force ? 0 : m->merge->damaged(segment, r, m->merge->arg);
	if (!r)
		r = scan_segment(&scan, data.data, data.len < segment->end ? data.len : segment->end, SEGMENT_HEADER,
				 segment->salt, 0);
	records = scan_records(&scan, &n);
	for (size_t i = 0; !r && i < n; i++)
		r = record_take(m, &records[i].record, data.data + records[i].offset + RECORD_HEADER);
	progress->done += segment->size;
	return !r && progress->report && progress->report(progress->done, progress->total, progress->arg) ? -ECANCELED
													  : r;
}

static int parts_take(struct merger *m)
{
	const struct store_snapshot_set *set = m->merge->set;
	int r = 0;

	for (m->part = 0; !r && m->part < set->n; m->part++) {
		if (!m->surveyed)
			m->bases[m->part + 1] = m->bases[m->part];
		for (size_t i = 0; !r && i < set->parts[m->part].n; i++)
			r = segment_take(m, &set->parts[m->part].segments[i]);
	}
	return r;
}

int merge_run(const struct store_merge *merge, struct segment_table *table, struct keel_buffer *listed)
{
	struct merger m = {
		.merge = merge, .table = table, .listed = listed, .bases = calloc(merge->set->n + 1, sizeof(uint64_t))
	};
	int r = m.bases ? parts_take(&m) : -ENOMEM;

	if (!r)
		r = merge_survey_finish(&m.survey);
	m.surveyed = true;
	if (!r)
		r = parts_take(&m);
	if (!r)
		r = waiting_deliver_all(&m);
	r = output_end(&m, r);
	merge_survey_free(&m.survey);
	keel_buffer_free(&m.waiting);
	keel_buffer_free(&m.payload);
	keel_buffer_free(&m.unwritten);
	free(m.bases);
	return r;
}
