// SPDX-License-Identifier: GPL-2.0-or-later
/* Requests records from one peer after another, until a copy has the right checksum. */
#include <errno.h>

#include "porcupined/mail/value/crc32c.h"
#include "porcupined/store/replica/donor.h"
#include "tools/lib/keel/cleanup.h"

bool donor_row_next(struct keel_cursor *rows, struct record *record, const uint8_t **payload)
{
	const uint8_t *header = keel_cursor_take(rows, RECORD_HEADER);

	*payload = NULL;
	if (!header || record_decode(header, 0, record))
		return false;
	if (record->type == RECORD_BODY)
		return true;
	*payload = keel_cursor_take(rows, record->length);
	return *payload && crc32c(0, *payload, record->length) == record->payload_crc;
}

static enum store_answer rows_ask(struct store_peers *peers, unsigned nth, const struct store_request *request,
				  struct keel_buffer *out)
{
	const enum store_answer answer = peers->ask(peers, nth, request, out);
	uint64_t lsn = request->lsn;
	struct keel_cursor rows;

	if (answer != STORE_ANSWER_FOUND)
		return answer;
	keel_cursor_init(&rows, out->data, out->len);
	do {
		const uint8_t *payload;
		struct record record;

		if (!donor_row_next(&rows, &record, &payload) || record.lsn != lsn++)
			return STORE_ANSWER_ABSENT;
	} while (keel_cursor_left(&rows));
	return answer;
}

static enum store_answer body_ask(struct store_peers *peers, unsigned nth, const struct record *record,
				  struct keel_buffer *out)
{
	while (out->len < record->length) {
		const struct store_request request = { STORE_REQUEST_BODY, record->lsn, out->len, record->object };
		const enum store_answer answer = peers->ask(peers, nth, &request, out);

		if (answer != STORE_ANSWER_FOUND)
			return answer;
		if (out->len == request.n)
			return STORE_ANSWER_ABSENT;
	}
	return STORE_ANSWER_FOUND;
}

static enum store_answer metadata_ask(struct store_peers *peers, unsigned nth, const struct record *record,
				      struct keel_buffer *out)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer row = { 0 };
	const struct store_request request = { STORE_REQUEST_ROWS, record->lsn, 1 };
	const enum store_answer answer = rows_ask(peers, nth, &request, &row);

	if (answer == STORE_ANSWER_FOUND)
		keel_buffer_append(out, row.data + RECORD_HEADER, row.len - RECORD_HEADER);
	return answer;
}

static enum store_answer payload_ask(struct store_peers *peers, unsigned nth, const void *wanted,
				     struct keel_buffer *out)
{
	const struct record *record = wanted;
	enum store_answer answer;

	if (record->type == RECORD_BODY)
		answer = body_ask(peers, nth, record, out);
	else
		answer = metadata_ask(peers, nth, record, out);
	if (answer != STORE_ANSWER_FOUND)
		return answer;
	if (out->len != record->length || crc32c(0, out->data, out->len) != record->payload_crc)
		return STORE_ANSWER_ABSENT;
	return answer;
}

static enum store_answer run_ask(struct store_peers *peers, unsigned nth, const void *request, struct keel_buffer *out)
{
	return rows_ask(peers, nth, request, out);
}

static int peers_try(struct store_peers *peers,
		     enum store_answer (*ask)(struct store_peers *, unsigned, const void *, struct keel_buffer *),
		     const void *wanted, struct keel_buffer *out)
{
	enum store_answer answer = peers ? STORE_ANSWER_ABSENT : STORE_ANSWER_END;
	int ret = -ENOENT;

	for (unsigned nth = 0; answer != STORE_ANSWER_END; nth++) {
		keel_buffer_clear(out);
		answer = ask(peers, nth, wanted, out);
		if (out->failed)
			return -ENOMEM;
		if (answer == STORE_ANSWER_FOUND)
			return 0;
		if (answer == STORE_ANSWER_UNKNOWN)
			ret = -EAGAIN;
	}
	return ret;
}

int donor_payload_fetch(struct store_peers *peers, const struct record *record, struct keel_buffer *out)
{
	return peers_try(peers, payload_ask, record, out);
}

int donor_rows_fetch(struct store_peers *peers, uint64_t first, uint64_t count, struct keel_buffer *out)
{
	const struct store_request request = { STORE_REQUEST_ROWS, first,
					       count < DONOR_ROWS_MAX ? count : DONOR_ROWS_MAX };

	return peers_try(peers, run_ask, &request, out);
}
