// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/cluster/journal/format.h"

#include <errno.h>

#include "porcupined/mail/value/crc32c.h"

static const uint8_t segment_magic[8] = { 'P', 'O', 'R', 'C', 'J', 'R', 'N', 'L' };
static const uint8_t batch_magic[4] = { 0xb7, 'J', 'B', 0x1a };

void journal_header_encode(struct keel_buffer *out, const struct journal_header *header)
{
	size_t start = out->len;

	keel_buffer_append(out, segment_magic, sizeof(segment_magic));
	keel_buffer_le32(out, header->version);
	keel_buffer_le32(out, header->segment);
	keel_buffer_le64(out, header->id);
	keel_buffer_le32(out, header->previous_end);
	if (!out->failed)
		keel_buffer_le32(out, crc32c(0, out->data + start, out->len - start));
}

int journal_header_decode(const uint8_t *data, size_t len, struct journal_header *header)
{
	struct keel_cursor in;

	if (len < JOURNAL_HEADER_SIZE)
		return -EBADMSG;
	keel_cursor_init(&in, data + sizeof(segment_magic), JOURNAL_HEADER_SIZE - sizeof(segment_magic));
	header->version = keel_cursor_le32(&in);
	header->segment = keel_cursor_le32(&in);
	header->id = keel_cursor_le64(&in);
	header->previous_end = keel_cursor_le32(&in);
	if (memcmp(data, segment_magic, sizeof(segment_magic)) != 0 ||
	    keel_cursor_le32(&in) != crc32c(0, data, JOURNAL_HEADER_SIZE - 4))
		return -EBADMSG;
	return header->version == JOURNAL_VERSION ? 0 : -EPROTONOSUPPORT;
}

static uint32_t le32_load(const uint8_t *at)
{
	uint32_t value;

	memcpy(&value, at, sizeof(value));
	return le32toh(value);
}

static void le32_store(uint8_t *at, uint32_t value)
{
	value = htole32(value);
	memcpy(at, &value, sizeof(value));
}

static uint32_t batch_header_checksum(const uint8_t *batch, const struct journal_position *position)
{
	uint8_t prefix[16];

	le32_store(prefix, (uint32_t)position->id);
	le32_store(prefix + 4, (uint32_t)(position->id >> 32));
	le32_store(prefix + 8, position->segment);
	le32_store(prefix + 12, position->offset);
	return crc32c(crc32c(0, prefix, sizeof(prefix)), batch, JOURNAL_BATCH_HEADER_SIZE - 4);
}

static bool batch_header_valid(const uint8_t *data, size_t len, const struct journal_position *position)
{
	return len >= JOURNAL_BATCH_HEADER_SIZE && memcmp(data, batch_magic, sizeof(batch_magic)) == 0 &&
	       le32_load(data + 12) == batch_header_checksum(data, position);
}

void journal_batch_start(struct keel_buffer *out)
{
	static const uint8_t blank[JOURNAL_BATCH_HEADER_SIZE];

	keel_buffer_append(out, blank, sizeof(blank));
}

void journal_batch_finish(uint8_t *batch, size_t len, const struct journal_position *position)
{
	size_t records = len - JOURNAL_BATCH_HEADER_SIZE;

	memcpy(batch, batch_magic, sizeof(batch_magic));
	le32_store(batch + 4, (uint32_t)records);
	le32_store(batch + 8, crc32c(0, batch + JOURNAL_BATCH_HEADER_SIZE, records));
	le32_store(batch + 12, batch_header_checksum(batch, position));
}

size_t journal_batch_check(const uint8_t *data, size_t len, const struct journal_position *position)
{
	size_t records;

	if (!batch_header_valid(data, len, position))
		return 0;
	records = le32_load(data + 4);
	if (records > len - JOURNAL_BATCH_HEADER_SIZE ||
	    le32_load(data + 8) != crc32c(0, data + JOURNAL_BATCH_HEADER_SIZE, records))
		return 0;
	return JOURNAL_BATCH_HEADER_SIZE + records;
}

bool journal_batch_follows(const uint8_t *data, size_t len, const struct journal_position *position)
{
	struct journal_position later = *position;

	for (size_t at = 1; at < len; at++) {
		later.offset++;
		if (data[at] == batch_magic[0] && batch_header_valid(data + at, len - at, &later))
			return true;
	}
	return false;
}

bool journal_state_valid(const struct journal_state *state)
{
	return state->metadata_len <= JOURNAL_METADATA_MAX && state->last <= JOURNAL_INDEX_MAX &&
	       state->snapshot_index <= state->last && state->first >= 1 && state->first <= state->snapshot_index + 1;
}

static void state_encode(struct keel_buffer *out, const struct journal_state *state)
{
	keel_buffer_le64(out, state->replica);
	keel_buffer_le64(out, state->term);
	keel_buffer_le64(out, state->vote);
	keel_buffer_le64(out, state->snapshot_index);
	keel_buffer_le64(out, state->snapshot_term);
	keel_buffer_le64(out, state->first);
	keel_buffer_le64(out, state->last);
	keel_buffer_le16(out, state->metadata_len);
	keel_buffer_append(out, state->metadata, state->metadata_len);
}

static bool state_decode(struct keel_cursor *in, struct journal_state *state)
{
	memset(state, 0, sizeof(*state));
	state->replica = keel_cursor_le64(in);
	state->term = keel_cursor_le64(in);
	state->vote = keel_cursor_le64(in);
	state->snapshot_index = keel_cursor_le64(in);
	state->snapshot_term = keel_cursor_le64(in);
	state->first = keel_cursor_le64(in);
	state->last = keel_cursor_le64(in);
	state->metadata_len = keel_cursor_le16(in);
	return journal_state_valid(state) && keel_cursor_copy(in, state->metadata, state->metadata_len);
}

void journal_record_encode(struct keel_buffer *out, const struct journal_record *record)
{
	keel_buffer_putc(out, (uint8_t)record->type);
	keel_buffer_le64(out, record->group);
	if (record->type == JOURNAL_RECORD_STATE) {
		state_encode(out, &record->state);
	} else if (record->type == JOURNAL_RECORD_ENTRY) {
		keel_buffer_le64(out, record->index);
		keel_buffer_le64(out, record->entry.term);
		keel_buffer_putc(out, record->entry.type);
		keel_buffer_le32(out, record->entry.len);
		keel_buffer_append(out, record->entry.data, record->entry.len);
	}
}

bool journal_record_decode(struct keel_cursor *in, struct journal_record *record)
{
	record->type = keel_cursor_u8(in);
	record->group = keel_cursor_le64(in);
	switch (record->type) {
	case JOURNAL_RECORD_STATE:
		return state_decode(in, &record->state) && keel_cursor_ok(in);
	case JOURNAL_RECORD_ENTRY:
		record->index = keel_cursor_le64(in);
		record->entry.term = keel_cursor_le64(in);
		record->entry.type = keel_cursor_u8(in);
		record->entry.len = keel_cursor_le32(in);
		record->entry.data = keel_cursor_take(in, record->entry.len);
		return keel_cursor_ok(in) && record->entry.len <= JOURNAL_ENTRY_MAX;
	case JOURNAL_RECORD_REMOVE:
	case JOURNAL_RECORD_SEAL:
		return keel_cursor_ok(in);
	}
	return false;
}
