// SPDX-License-Identifier: GPL-2.0-or-later
#include <errno.h>
#include <unistd.h>

#include "porcupined/store/command.h"
#include "porcupined/store/keywords.h"
#include "porcupined/store/state.h"

static void header_encode(struct store *store, enum command_kind kind, size_t count, struct keel_buffer *out)
{
	keel_buffer_le16(out, STORE_COMMAND_VERSION);
	keel_buffer_le16(out, kind);
	keel_buffer_le32(out, (uint32_t)count);
	keel_buffer_le64(out, store->origin);
	keel_buffer_le64(out, store_hlc(store));
}

/* The stored payload is in the spill file, if there is one, and continues in memory. */
static int body_encode(const struct store_body *body, uint32_t length, struct keel_buffer *out)
{
	const int r = keel_buffer_reserve(out, length);

	if (r)
		return r;
	for (uint64_t at = 0; at < body->spilled;) {
		const ssize_t n = pread(body->spill, out->data + out->len, body->spilled - at, (off_t)at);

		if (n <= 0)
			return n ? -errno : -EIO;
		at += (uint64_t)n;
		out->len += (size_t)n;
	}
	return keel_buffer_append(out, body->memory.data + RECORD_HEADER, length - body->spilled);
}

static int row_encode(const struct store_txn *txn, const struct txn_record *row, struct keel_buffer *out)
{
	const struct record *record = &row->record;

	keel_buffer_putc(out, record->type);
	keel_buffer_putc(out, (uint8_t)row->guard);
	keel_buffer_le16(out, record->bucket);
	keel_buffer_append(out, &record->account, sizeof(record->account));
	keel_buffer_append(out, &record->object, sizeof(record->object));
	if (row->guard != TXN_GUARD_NONE) {
		keel_buffer_le64(out, row->expected);
		keel_buffer_append(out, &row->source, sizeof(row->source));
	}
	keel_buffer_le32(out, record->length);
	if (record->type != RECORD_BODY)
		return keel_buffer_append(out, txn->small.data + row->at + RECORD_HEADER, record->length);
	keel_buffer_putc(out, record->flags);
	keel_buffer_le32(out, record->raw);
	keel_buffer_le32(out, record->payload_crc);
	return body_encode(txn->body, record->length, out);
}

int store_command_encode_txn(const struct store_txn *txn, struct keel_buffer *out)
{
	size_t n;
	const struct txn_record *rows = txn_records(txn, &n);
	int r = n > COMMAND_RECORDS_MAX ? -E2BIG : 0;

	if (!r)
		header_encode(txn->store, COMMAND_TXN, n, out);
	for (size_t i = 0; !r && i < n; i++)
		r = row_encode(txn, &rows[i], out);
	return r ? r : out->failed;
}

int store_command_encode_change(struct store *store, const struct store_account *account,
				const struct store_message *messages, size_t n,
				const struct store_command_change *change, struct keel_buffer *out)
{
	const struct record_text keywords = keywords_encode(change->keywords);

	if (n > STORE_COMMAND_MESSAGES_MAX)
		return -E2BIG;
	header_encode(store, change->purge ? COMMAND_PURGE : COMMAND_FLAGS, n, out);
	keel_buffer_append(out, &account->id, sizeof(account->id));
	keel_buffer_le16(out, account->bucket);
	keel_buffer_putc(out, (uint8_t)change->how);
	keel_buffer_le32(out, change->flags);
	keel_buffer_le64(out, change->unchanged_since);
	keel_buffer_le16(out, keywords.len);
	keel_buffer_append(out, keywords.at, keywords.len);
	for (size_t i = 0; i < n; i++) {
		keel_buffer_append(out, &messages[i].mailbox, sizeof(messages[i].mailbox));
		keel_buffer_le64(out, messages[i].lsn);
	}
	return out->failed;
}
