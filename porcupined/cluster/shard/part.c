// SPDX-License-Identifier: GPL-2.0-or-later
/* Requests as log entries, and the streams in which they travel to the leader. */
#include "porcupined/cluster/shard/state.h"
#include "tools/lib/keel/cursor.h"

#define STREAM_KEPT (1u << 20) /* bytes of memory that an empty stream keeps */

size_t shard_part_encode(const struct shard_part *command, size_t at, struct keel_buffer *out)
{
	const size_t left = command->len - at, len = left < SHARD_PART_DATA_MAX ? left : SHARD_PART_DATA_MAX;

	keel_buffer_le32(out, (uint32_t)(SHARD_PART_HEADER + len));
	keel_buffer_putc(out, SHARD_PART_VERSION);
	keel_buffer_putc(out, (at ? 0 : SHARD_PART_FIRST) | (len == left ? SHARD_PART_LAST : 0));
	keel_buffer_le64(out, command->origin);
	keel_buffer_le64(out, command->session);
	keel_buffer_le64(out, command->number);
	if (len)
		keel_buffer_append(out, command->data + at, len);
	return at + len;
}

bool shard_part_decode(struct shard_part *part, const void *data, size_t len)
{
	struct keel_cursor in;
	unsigned version;

	keel_cursor_init(&in, data, len);
	version = keel_cursor_u8(&in);
	part->flags = keel_cursor_u8(&in);
	part->origin = keel_cursor_le64(&in);
	part->session = keel_cursor_le64(&in);
	part->number = keel_cursor_le64(&in);
	part->len = keel_cursor_left(&in);
	part->data = keel_cursor_take(&in, part->len);
	return keel_cursor_ok(&in) && version == SHARD_PART_VERSION &&
	       part->flags <= (SHARD_PART_FIRST | SHARD_PART_LAST) && part->len <= SHARD_PART_DATA_MAX;
}

void shard_stream_consume(struct shard_stream *stream, size_t len)
{
	keel_assert(len <= shard_stream_len(stream));
	stream->head += len;
	/* Moving the rest only when it is the smaller half keeps a large command linear. */
	if (stream->head < shard_stream_len(stream))
		return;
	keel_buffer_drop(&stream->buffer, stream->head);
	stream->head = 0;
	if (!stream->buffer.len && stream->buffer.cap > STREAM_KEPT)
		keel_buffer_free(&stream->buffer);
}

static void stream_trim(struct shard_stream *stream)
{
	if (!stream->buffer.len && !stream->buffer.failed)
		keel_buffer_free(&stream->buffer);
}

void shard_trim(struct shard *shard)
{
	stream_trim(&shard->proposer.stream);
	for (unsigned i = 0; i < REPLICA_MEMBERS_MAX; i++)
		stream_trim(&shard->intake.inboxes[i].stream);
	replica_trim(shard->replica);
}
