// SPDX-License-Identifier: GPL-2.0-or-later
/* Reading a packed message. No length is used before it is bounded, even if its checksum is right. */
#include "porcupined/store/frame/frame.h"

#include <errno.h>
#include <string.h>

#include "porcupined/mail/value/crc32c.h"
#include "porcupined/store/frame/lines.h"
#include "porcupined/store/frame/zstd.h"
#include "tools/lib/keel/cursor.h"

struct head {
	uint32_t crc;
	uint16_t version, count;
};

static struct head head_decode(const uint8_t *data)
{
	struct keel_cursor cursor;
	struct head head;

	keel_cursor_init(&cursor, data, FRAME_TABLE_HEAD);
	head.crc = keel_cursor_le32(&cursor);
	head.version = keel_cursor_le16(&cursor);
	head.count = keel_cursor_le16(&cursor);
	return head;
}

/* Loads the row frame->index, if there is one. */
static bool row_decode(const struct frame_table *table, struct frame *frame)
{
	struct keel_cursor cursor;

	if (frame->index >= table->count)
		return false;
	keel_cursor_init(&cursor, table->rows + (size_t)frame->index * FRAME_TABLE_ROW, FRAME_TABLE_ROW);
	frame->kind = keel_cursor_u8(&cursor);
	frame->flags = keel_cursor_u8(&cursor);
	frame->width = keel_cursor_le16(&cursor);
	frame->size = keel_cursor_le32(&cursor);
	frame->stored = keel_cursor_le32(&cursor);
	frame->crc = keel_cursor_le32(&cursor);
	return true;
}

/* The length that zstd yields, or that is stored without it. */
static size_t frame_content_length(const struct frame *frame)
{
	if (frame->kind == FRAME_BASE64)
		return lines_decoded_length(frame_base64_lines(frame), frame->width);
	return frame->size;
}

static bool frame_kind_is_valid(const struct frame *frame)
{
	switch (frame->kind) {
	case FRAME_TEXT:
		return !frame->width;
	case FRAME_BASE64:
		return lines_width_is_valid(frame->width) && frame->size % (frame->width + 2u) == 0;
	default:
		return false;
	}
}

static bool frame_is_valid(const struct frame *frame)
{
	if (!frame->stored || frame->size > FRAME_SIZE_MAX)
		return false;
	if (frame->flags & ~FRAME_ZSTD || !frame_kind_is_valid(frame))
		return false;
	if (frame->flags & FRAME_ZSTD)
		return frame->stored < frame_content_length(frame);
	return frame->stored == frame_content_length(frame);
}

ssize_t frame_table_length(const uint8_t head[FRAME_TABLE_HEAD], uint64_t stored)
{
	const struct head fields = head_decode(head);
	const size_t len = FRAME_TABLE_HEAD + (size_t)fields.count * FRAME_TABLE_ROW;

	if (fields.version != FRAME_VERSION || len > stored)
		return -EBADMSG;
	return (ssize_t)len;
}

int frame_table_open(struct frame_table *table, const uint8_t *data, size_t n, uint64_t stored, uint64_t size)
{
	struct frame_table opened;
	uint64_t stored_sum, size_sum = 0;
	struct head head;
	ssize_t len;

	/* The offsets in struct frame have 32 bits. */
	if (n < FRAME_TABLE_HEAD || stored > UINT32_MAX || size > UINT32_MAX)
		return -EBADMSG;
	len = frame_table_length(data, stored);
	if (len < 0 || (size_t)len > n)
		return -EBADMSG;
	head = head_decode(data);
	if (crc32c(0, data + sizeof(head.crc), (size_t)len - sizeof(head.crc)) != head.crc)
		return -EBADMSG;
	opened = (struct frame_table){ .rows = data + FRAME_TABLE_HEAD, .count = head.count };
	stored_sum = (uint64_t)len;
	for (struct frame frame = { 0 }; row_decode(&opened, &frame); frame.index++) {
		if (!frame_is_valid(&frame))
			return -EBADMSG;
		stored_sum += frame.stored;
		size_sum += frame.size;
	}
	if (stored_sum != stored || size_sum != size)
		return -EBADMSG;
	*table = opened;
	return 0;
}

bool frame_find(const struct frame_table *table, uint64_t offset, struct frame *frame)
{
	bool found;

	*frame = (struct frame){ .stored_offset = FRAME_TABLE_HEAD + table->count * FRAME_TABLE_ROW };
	found = row_decode(table, frame);
	while (found && offset - frame->offset >= frame->size)
		found = frame_next(table, frame);
	return found;
}

bool frame_next(const struct frame_table *table, struct frame *frame)
{
	if (frame->index + 1 >= table->count)
		return false;
	frame->index++;
	frame->offset += frame->size;
	frame->stored_offset += frame->stored;
	return row_decode(table, frame);
}

int frame_unpack(const struct frame *frame, const uint8_t *stored, uint8_t *out)
{
	const size_t len = frame_content_length(frame);
	const uint8_t *content = stored;

	if (crc32c(0, stored, frame->stored) != frame->crc)
		return -EBADMSG;
	if (frame->flags & FRAME_ZSTD) {
		uint8_t *tail = out + frame->size - len;
		const int ret = frame_zstd_decompress(tail, len, stored, frame->stored);

		if (ret)
			return ret;
		content = tail;
	}
	if (frame->kind == FRAME_BASE64)
		lines_encode(content, frame_base64_lines(frame), frame->width, out);
	else if (content != out)
		memcpy(out, content, len);
	return 0;
}
