// SPDX-License-Identifier: GPL-2.0-or-later
/* Tells the caller what the entries and changes of flags of a committed transaction became. */
#include "porcupined/store/log/keywords.h"
#include "porcupined/store/state.h"

void store_txn_report(struct store_txn *t, struct store_message *out, size_t n)
{
	t->report = out;
	t->report_room = n;
}

void txn_report(const struct store_txn *t)
{
	struct store_message *out = t->report;
	size_t n, left = t->report_room;
	const struct txn_record *rows = txn_records(t, &n);

	for (size_t i = 0; i < n && left; i++) {
		const struct record *r = &rows[i].record;
		const uint8_t *payload = t->small.data + rows[i].at + RECORD_HEADER;
		struct record_entry e;
		struct record_flags f;

		if (rows[i].skipped >= left)
			return;
		out += rows[i].skipped;
		left -= rows[i].skipped;
		if (t->change) { /* flags_evaluate() has reported the rest */
			if (r->type == RECORD_FLAGS && rows[i].expected < left &&
			    !record_get_flags(payload, r->length, &f)) {
				out[rows[i].expected].flags = f.flags;
				out[rows[i].expected].keyword_digest = keywords_digest(&f.keywords);
				out[rows[i].expected].modseq = f.modseq;
			}
			continue;
		}
		if (r->type == RECORD_ENTRY && !record_get_entry(payload, r->length, &e))
			*out = (struct store_message){ .mailbox = e.mailbox,
						       .id = r->object,
						       .body = e.body,
						       .lsn = r->lsn,
						       .modseq = e.modseq,
						       .date = e.date,
						       .size = e.size,
						       .uid = e.uid,
						       .flags = e.flags,
						       .keyword_digest = keywords_digest(&e.keywords) };
		else if (r->type == RECORD_FLAGS && !record_get_flags(payload, r->length, &f))
			*out = (struct store_message){ .mailbox = f.mailbox,
						       .id = r->object,
						       .lsn = f.target,
						       .modseq = f.modseq,
						       .uid = f.uid,
						       .flags = f.flags,
						       .keyword_digest = keywords_digest(&f.keywords) };
		else
			continue;
		out++;
		left--;
	}
}
