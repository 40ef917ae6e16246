// SPDX-License-Identifier: GPL-2.0-or-later
/* Each chunk is built from a copy of the position, which is kept only if the whole chunk is good. */
#include "porcupined/store/log/unpack.h"

#include <endian.h>
#include <errno.h>
#include <string.h>
#include <sys/param.h>

#include "porcupined/mail/value/crc32c.h"
#include "porcupined/store/frame/zstd.h"

#define HEADER_END "\r\n\r\n"

struct chunk {
	const uint8_t *data;
	size_t len;
};

static uint32_t body_size(const struct unpacker *unpacker)
{
	return (unpacker->flags & RECORD_PACKED ? unpacker->raw : unpacker->length) - RECORD_DIGEST;
}

/* The limit is not message_size: the body may come from a node with a higher one, or be older than the setting. */
static bool lengths_are_valid(const struct unpacker *unpacker)
{
	if (unpacker->length < RECORD_DIGEST)
		return false;
	if (!(unpacker->flags & RECORD_PACKED))
		return true;
	return unpacker->raw >= RECORD_DIGEST && body_size(unpacker) <= STORE_MESSAGE_MAX;
}

static uint64_t extent_start(const struct unpacker *unpacker)
{
	return unpacker->extent.kind == MESSAGE_EXTENT_RANGE ? unpacker->extent.from : 0;
}

static uint64_t extent_end(const struct unpacker *unpacker)
{
	const uint64_t size = body_size(unpacker);

	return unpacker->extent.kind == MESSAGE_EXTENT_RANGE ? MIN(unpacker->extent.to, size) : size;
}

static bool range_is_empty(const struct unpacker *unpacker)
{
	return unpacker->extent.kind == MESSAGE_EXTENT_RANGE && extent_start(unpacker) >= extent_end(unpacker);
}

bool unpack_is_partial(const struct unpacker *unpacker)
{
	return unpacker->flags & RECORD_FRAMES && unpacker->extent.kind != MESSAGE_EXTENT_WHOLE;
}

bool unpack_is_long(const struct unpacker *unpacker)
{
	if (unpacker->flags & RECORD_ZSTD || range_is_empty(unpacker))
		return false;
	if (!unpack_is_partial(unpacker))
		return body_size(unpacker) > UNPACK_AT_ONCE;
	if (unpacker->extent.kind != MESSAGE_EXTENT_RANGE)
		return false;
	return extent_end(unpacker) - extent_start(unpacker) > UNPACK_AT_ONCE;
}

static int run_append(struct keel_buffer *out, uint32_t size, uint32_t lines)
{
	const struct message_run run = { .size = htole32(size), .lines = htole32(lines) };

	return keel_buffer_append(out, &run, sizeof(run));
}

/* ---- without frames ---- */

static int plain_read(struct unpacker *unpacker, struct unpack_position *position, struct chunk *chunk)
{
	const uint32_t left = body_size(unpacker) - position->offset;
	const bool is_last = left <= UNPACK_CHUNK || body_size(unpacker) <= UNPACK_AT_ONCE;
	const size_t n = is_last ? left + RECORD_DIGEST : UNPACK_CHUNK;
	const int ret = unpacker->load(unpacker->arg, position->offset, n, &chunk->data);

	if (ret)
		return ret;
	chunk->len = is_last ? left : n;
	position->crc = crc32c(position->crc, chunk->data, n);
	position->offset += (uint32_t)chunk->len;
	position->has_ended = is_last;
	return is_last && position->crc != unpacker->crc ? -EBADMSG : 0;
}

/* Appends the message to out. */
static int zstd_read(struct unpacker *unpacker, struct unpack_position *position, struct chunk *chunk)
{
	struct keel_buffer *out = &unpacker->out;
	const uint8_t *payload;
	const int ret = unpacker->load(unpacker->arg, 0, unpacker->length, &payload);

	if (ret)
		return ret;
	if (crc32c(0, payload, unpacker->length) != unpacker->crc)
		return -EBADMSG;
	if (keel_buffer_reserve(out, body_size(unpacker) + 1))
		return -ENOMEM;
	*chunk = (struct chunk){ .data = out->data + out->len, .len = body_size(unpacker) };
	position->offset = body_size(unpacker);
	position->has_ended = true;
	return frame_zstd_decompress(out->data + out->len, chunk->len, payload, unpacker->length - RECORD_DIGEST);
}

/* The one checksum covers everything, so the bytes before a range are read too, and those after it are given. */
static int unframed_read(struct unpacker *unpacker, struct unpack_position *position, struct chunk *chunk)
{
	struct keel_buffer *out = &unpacker->out;
	const uint64_t start = extent_start(unpacker);
	int ret;

	do {
		if (unpacker->flags & RECORD_ZSTD)
			ret = zstd_read(unpacker, position, chunk);
		else
			ret = plain_read(unpacker, position, chunk);
		if (ret)
			return ret;
	} while (!position->has_ended && position->offset <= start);
	if (position->offset - start < chunk->len) {
		chunk->data += chunk->len - (position->offset - start);
		chunk->len = position->offset - start;
	}
	if (unpacker->extent.kind != MESSAGE_EXTENT_OUTLINE || !chunk->len)
		return 0;
	/* The bytes are in out if they were compressed, and reserving may move them. */
	if (keel_buffer_reserve(out, sizeof(struct message_run) + chunk->len))
		return -ENOMEM;
	memmove(out->data + sizeof(struct message_run), unpacker->flags & RECORD_ZSTD ? out->data : chunk->data,
		chunk->len);
	ret = run_append(out, (uint32_t)chunk->len, 0);
	*chunk = (struct chunk){ .data = out->data, .len = out->len + chunk->len };
	return ret;
}

/* ---- frames ---- */

static int table_load(struct unpacker *unpacker)
{
	const uint32_t stored = unpacker->length - RECORD_DIGEST;
	struct keel_buffer *bytes = &unpacker->table_bytes;
	const uint8_t *data;
	ssize_t n;
	int ret;

	if (stored < FRAME_TABLE_HEAD)
		return -EBADMSG;
	ret = unpacker->load(unpacker->arg, 0, FRAME_TABLE_HEAD, &data);
	if (ret)
		return ret;
	n = frame_table_length(data, stored);
	if (n < 0)
		return (int)n;
	ret = unpacker->load(unpacker->arg, 0, (size_t)n, &data);
	if (ret)
		return ret;
	keel_buffer_clear(bytes);
	if (keel_buffer_append(bytes, data, (size_t)n))
		return -ENOMEM;
	return frame_table_open(&unpacker->table, bytes->data, bytes->len, stored, body_size(unpacker));
}

static int frames_begin(struct unpacker *unpacker, struct unpack_position *position)
{
	const int ret = table_load(unpacker);

	if (ret)
		return ret;
	position->crc = crc32c(0, unpacker->table_bytes.data, unpacker->table_bytes.len);
	position->has_ended = !frame_find(&unpacker->table, extent_start(unpacker), &position->frame);
	return 0;
}

static void frames_advance(const struct unpacker *unpacker, struct unpack_position *position)
{
	position->offset = position->frame.offset + position->frame.size;
	position->has_ended = position->offset >= extent_end(unpacker) ||
			      !frame_next(&unpacker->table, &position->frame);
}

static int frame_append(struct unpacker *unpacker, struct unpack_position *position)
{
	const struct frame *frame = &position->frame;
	struct keel_buffer *out = &unpacker->out;
	const uint8_t *stored;
	int ret;

	if (unpacker->extent.kind == MESSAGE_EXTENT_OUTLINE) {
		if (frame->kind == FRAME_BASE64)
			return run_append(out, frame->size, frame_base64_lines(frame));
		run_append(out, frame->size, 0);
	}
	if (keel_buffer_reserve(out, frame->size))
		return -ENOMEM;
	ret = unpacker->load(unpacker->arg, frame->stored_offset, frame->stored, &stored);
	if (!ret)
		ret = frame_unpack(frame, stored, out->data + out->len);
	if (ret)
		return ret;
	out->len += frame->size;
	if (!unpack_is_partial(unpacker))
		position->crc = crc32c(position->crc, stored, frame->stored);
	return 0;
}

static int frames_end(struct unpacker *unpacker, const struct unpack_position *position)
{
	const uint8_t *digest;
	const int ret = unpacker->load(unpacker->arg, unpacker->length - RECORD_DIGEST, RECORD_DIGEST, &digest);

	if (ret)
		return ret;
	return crc32c(position->crc, digest, RECORD_DIGEST) == unpacker->crc ? 0 : -EBADMSG;
}

/* The bytes from which a chunk takes no further frame. */
static size_t chunk_limit(const struct unpacker *unpacker)
{
	if (unpacker->extent.kind == MESSAGE_EXTENT_HEADER)
		return 1;
	if (unpacker->extent.kind == MESSAGE_EXTENT_OUTLINE)
		return UNPACK_AT_ONCE;
	return unpack_is_long(unpacker) ? UNPACK_CHUNK : SIZE_MAX;
}

static int frames_read(struct unpacker *unpacker, struct unpack_position *position, struct chunk *chunk)
{
	struct keel_buffer *out = &unpacker->out;
	const size_t limit = chunk_limit(unpacker);
	size_t skipped = 0;
	int ret = position->has_begun ? 0 : frames_begin(unpacker, position);

	if (ret)
		return ret;
	if (!position->has_begun && !position->has_ended)
		skipped = extent_start(unpacker) - position->frame.offset;
	/* A buffer that grows copies its content. */
	if (limit == SIZE_MAX && keel_buffer_reserve(out, skipped + extent_end(unpacker) - extent_start(unpacker)))
		return -ENOMEM;
	while (!position->has_ended && out->len < limit) {
		ret = frame_append(unpacker, position);
		if (ret)
			return ret;
		frames_advance(unpacker, position);
	}
	if (out->len)
		*chunk = (struct chunk){ .data = out->data + skipped, .len = out->len - skipped };
	if (position->has_ended && !unpack_is_partial(unpacker))
		return frames_end(unpacker, position);
	return 0;
}

/* ---- any form ---- */

/* If the empty line has another form, or spans two chunks, the caller merely gets more than it needs. */
static void header_cut(struct unpack_position *position, struct chunk *chunk)
{
	const uint8_t *end = memmem(chunk->data, chunk->len, HEADER_END, strlen(HEADER_END));

	if (!end)
		return;
	chunk->len = (size_t)(end - chunk->data) + strlen(HEADER_END);
	position->has_ended = true;
}

ssize_t unpack_next(struct unpacker *unpacker, const uint8_t **data)
{
	struct unpack_position position = unpacker->position;
	struct chunk chunk = { 0 };
	int ret;

	if (!lengths_are_valid(unpacker))
		return -EBADMSG;
	if (position.has_ended || range_is_empty(unpacker))
		return 0;
	keel_buffer_clear(&unpacker->out);
	if (unpacker->flags & RECORD_FRAMES)
		ret = frames_read(unpacker, &position, &chunk);
	else
		ret = unframed_read(unpacker, &position, &chunk);
	if (ret)
		return ret;
	if (unpacker->extent.kind == MESSAGE_EXTENT_HEADER && chunk.len)
		header_cut(&position, &chunk);
	position.has_begun = true;
	unpacker->position = position;
	*data = chunk.data;
	return (ssize_t)chunk.len;
}

int unpack_verify_payload(struct unpacker *unpacker)
{
	uint32_t crc = 0;

	for (uint64_t offset = 0; offset < unpacker->length; offset += UNPACK_CHUNK) {
		const size_t n = MIN(unpacker->length - offset, UNPACK_CHUNK);
		const uint8_t *data;
		const int ret = unpacker->load(unpacker->arg, (uint32_t)offset, n, &data);

		if (ret)
			return ret;
		crc = crc32c(crc, data, n);
	}
	return crc == unpacker->crc ? 0 : -EBADMSG;
}

int unpack_verify_range(struct unpacker *unpacker)
{
	struct unpack_position position = { 0 };
	const struct frame *frame = &position.frame;
	int ret = lengths_are_valid(unpacker) ? frames_begin(unpacker, &position) : -EBADMSG;

	while (!ret && !position.has_ended) {
		const uint8_t *stored;

		ret = unpacker->load(unpacker->arg, frame->stored_offset, frame->stored, &stored);
		if (!ret && crc32c(0, stored, frame->stored) != frame->crc)
			ret = -EBADMSG;
		frames_advance(unpacker, &position);
	}
	return ret;
}

bool unpack_agrees(const struct unpacker *unpacker, const uint8_t *payload)
{
	const struct unpack_position *position = &unpacker->position;
	const uint32_t used = unpacker->flags & RECORD_FRAMES ? position->frame.stored_offset : position->offset;

	if (!position->has_begun)
		return true;
	if (unpack_is_partial(unpacker))
		return !memcmp(payload, unpacker->table_bytes.data, unpacker->table_bytes.len);
	return crc32c(0, payload, used) == position->crc;
}

int unpack_each(struct unpacker *unpacker, frame_sink_fn sink, void *arg)
{
	for (;;) {
		const uint8_t *data = NULL;
		const ssize_t n = unpack_next(unpacker, &data);
		int ret;

		if (n <= 0)
			return (int)n;
		ret = sink(arg, data, (size_t)n);
		if (ret)
			return ret;
	}
}

void unpack_exit(struct unpacker *unpacker)
{
	keel_buffer_free(&unpacker->table_bytes);
	keel_buffer_free(&unpacker->out);
}
