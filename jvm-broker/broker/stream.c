// SPDX-License-Identifier: GPL-2.0-or-later
/* Where another reader ignores a field of a header that the library checks, the library gets a header without it. */
#include "jvm-broker/broker/stream.h"

#include <endian.h>
#include <string.h>
#include <sys/param.h>

#include "jvm-broker/broker/unpack.h"

#define STEP_INPUT_MAX (64 << 10) /* libzstd does not count the input of a step that fails */
#define MAGIC_SIZE 4
#define GZIP_HEADER_SIZE 10
#define GZIP_EXTRA 0x04
#define GZIP_NAME 0x08
#define GZIP_COMMENT 0x10
#define GZIP_KNOWN_FLAGS 0x1f
#define ZSTD_SINGLE_SEGMENT 0x20
#define ZSTD_RESERVED 0x08
#define ZSTD_CHECKSUM 0x04
#define ZSTD_WINDOW_DESCRIPTOR ((DECODER_WINDOW_LOG_MAX - 10) << 3)
#define LZMA_PROPERTIES 0x5d /* lc = 3, lp = 0, pb = 2 */
#define RPM_LEAD_SIZE 96
#define RPM_HEADER_MAGIC 0x8eade801
#define RPM_ENTRY_SIZE 16

static const enum stream_state states[] = {
	[DECODER_MORE] = STREAM_READING,    [DECODER_END] = STREAM_ENDED,
	[DECODER_DAMAGED] = STREAM_DAMAGED, [DECODER_UNSUPPORTED] = STREAM_UNSUPPORTED,
	[DECODER_MEMORY] = STREAM_MEMORY,
};

static void zeros_skip(struct keel_cursor *in)
{
	while (keel_cursor_left(in) && !*in->at)
		keel_cursor_skip(in, 1);
}

/* Records the input from the current position to end. stream_read() reports a failure. */
static void gap_add(struct stream *stream, const uint8_t *end)
{
	const struct unpack_gap gap = { stream->in.at, end };

	if (gap.start < gap.end)
		keel_buffer_append(&stream->gaps, &gap, sizeof(gap));
}

/* Skips the lead, the signature and the header, which the payload follows. */
static enum stream_state rpm_begin(struct stream *stream)
{
	enum stream_state state = STREAM_DAMAGED;
	struct keel_cursor payload = stream->in;

	keel_cursor_skip(&payload, RPM_LEAD_SIZE);
	for (struct keel_cursor ahead = payload; keel_cursor_be32(&ahead) == RPM_HEADER_MAGIC; payload = ahead) {
		uint64_t size;

		keel_cursor_skip(&ahead, sizeof(uint32_t));
		size = (uint64_t)keel_cursor_be32(&ahead) * RPM_ENTRY_SIZE;
		size += keel_cursor_be32(&ahead);
		state = keel_cursor_skip(&ahead, size) ? STREAM_READING : STREAM_TRUNCATED;
		zeros_skip(&ahead);
	}
	gap_add(stream, payload.at);
	stream->in = payload;
	return state;
}

/* liblzma reads nothing unless it has space for output, of which a header gives none. */
static enum stream_state header_feed(struct stream *stream, const uint8_t *header, size_t len)
{
	uint8_t none;
	struct decoder_buffers buffers = { header, len, &none, sizeof(none) };

	return states[decoder_step(stream->decoder, &buffers)];
}

static void string_skip(struct keel_cursor *in)
{
	keel_cursor_skip(in, strnlen((const char *)in->at, keel_cursor_left(in)) + 1);
}

/* RFC 1952 2.3. The input follows the flags. */
static const uint8_t *gzip_header_end(struct keel_cursor in, unsigned flags)
{
	keel_cursor_skip(&in, GZIP_HEADER_SIZE - MAGIC_SIZE);
	if (flags & GZIP_EXTRA)
		keel_cursor_skip(&in, keel_cursor_le16(&in));
	if (flags & GZIP_NAME)
		string_skip(&in);
	if (flags & GZIP_COMMENT)
		string_skip(&in);
	return in.end - keel_cursor_left(&in);
}

/* GZIPInputStream ignores the reserved flags. */
static enum stream_state gzip_begin(struct stream *stream)
{
	uint8_t header[MAGIC_SIZE];

	if (!keel_cursor_copy(&stream->in, header, sizeof(header)))
		return STREAM_TRUNCATED;
	header[3] &= GZIP_KNOWN_FLAGS;
	gap_add(stream, gzip_header_end(stream->in, header[3]));
	return header_feed(stream, header, sizeof(header));
}

/* Ant's reader does not expect the first two bytes. */
static enum stream_state bzip2_begin(struct stream *stream)
{
	keel_cursor_skip(&stream->in, MAGIC_SIZE);
	return header_feed(stream, (const uint8_t *)"BZh9", MAGIC_SIZE);
}

/* liblzma's own reader of lzip reports a sync flush marker as damage, and checks a first byte that lzip ignores. */
static enum stream_state lzip_begin(struct stream *stream)
{
	struct __attribute__((packed)) {
		uint8_t properties;
		uint32_t dictionary;
		uint64_t size;
		uint8_t first;
	} header = { LZMA_PROPERTIES, .size = UINT64_MAX };
	struct keel_cursor *in = &stream->in;

	keel_cursor_skip(in, MAGIC_SIZE);
	/* Version 0 lacks the size of the member. */
	stream->trailer_size = keel_cursor_u8(in) ? sizeof(uint64_t) : 0;
	header.dictionary = htole32(1u << (keel_cursor_u8(in) & 0x1f));
	if (!keel_cursor_skip(in, sizeof(header.first)))
		return STREAM_TRUNCATED;
	return header_feed(stream, (const uint8_t *)&header, sizeof(header));
}

/* liblzma ends at any marker. Only the last is followed by a checksum and the size of the content. */
static bool lzip_has_ended(struct stream *stream)
{
	keel_cursor_skip(&stream->in, sizeof(uint32_t));
	return keel_cursor_le64(&stream->in) == UINT64_MAX - stream->output_left;
}

/* RFC 8878 3.1.1.1. A false header can claim any window, so a large one fails only when the output fills the decoder's. */
static enum stream_state zstd_begin(struct stream *stream)
{
	static const uint8_t header[] = { 0x28, 0xb5, 0x2f, 0xfd, 0, ZSTD_WINDOW_DESCRIPTOR };
	static const uint8_t dictionary_sizes[] = { 0, 1, 2, 4 }, content_sizes[] = { 0, 2, 4, 8 };
	struct keel_cursor *in = &stream->in;
	uint32_t dictionary = 0;
	bool is_single_segment;
	unsigned flags;

	keel_cursor_skip(in, MAGIC_SIZE);
	flags = keel_cursor_u8(in);
	is_single_segment = flags & ZSTD_SINGLE_SEGMENT;
	if (is_single_segment || keel_cursor_u8(in) > ZSTD_WINDOW_DESCRIPTOR)
		stream->output_left = 1 << DECODER_WINDOW_LOG_MAX;
	keel_cursor_copy(in, &dictionary, dictionary_sizes[flags & 3]);
	if (!keel_cursor_skip(in, content_sizes[flags >> 6] ?: is_single_segment))
		return STREAM_TRUNCATED;
	if (dictionary || (flags & ZSTD_RESERVED))
		return STREAM_DAMAGED;
	stream->trailer_size = flags & ZSTD_CHECKSUM ? sizeof(uint32_t) : 0;
	return header_feed(stream, header, sizeof(header));
}

static enum stream_state member_begin(struct stream *stream)
{
	const struct format *format = stream->format;

	stream->output_left = UINT64_MAX;
	if (format->coding == CODING_NONE)
		return STREAM_READING;
	if (format->coding == CODING_RPM)
		return rpm_begin(stream);
	if (format->coding == CODING_LZ4)
		return lz4_init(&stream->lz4, &stream->in) ? STREAM_READING : STREAM_DAMAGED;
	/* libzstd reads one frame after another, and so keeps its window. */
	if (!stream->decoder || format->decoder != DECODER_ZSTD) {
		decoder_free(stream->decoder);
		stream->decoder = decoder_alloc(format->decoder, DECODER_LENIENT);
	}
	if (!stream->decoder)
		return STREAM_MEMORY;
	if (format->coding == CODING_LZIP)
		return lzip_begin(stream);
	switch (format->decoder) {
	case DECODER_GZIP:
		return gzip_begin(stream);
	case DECODER_BZIP2:
		return bzip2_begin(stream);
	case DECODER_ZSTD:
		return zstd_begin(stream);
	default:
		return STREAM_READING;
	}
}

/* Begins the next member, if one of the same kind follows. */
static enum stream_state member_next(struct stream *stream)
{
	const struct format *format = stream->format, *next;
	struct keel_cursor ahead;
	bool follows;

	if (format->coding == CODING_LZIP && !lzip_has_ended(stream))
		return STREAM_LZIP_MARKER;
	if (!keel_cursor_skip(&stream->in, stream->trailer_size))
		return STREAM_TRUNCATED;
	ahead = stream->in;
	if (format->decoder == DECODER_XZ)
		zeros_skip(&ahead);
	keel_cursor_skip(&ahead, format_skippable_size(ahead.at, keel_cursor_left(&ahead)));
	next = format_find_magic(ahead.at, keel_cursor_left(&ahead));
	follows = next && next->coding == format->coding && next->decoder == format->decoder;
	if (!follows)
		return STREAM_ENDED;
	gap_add(stream, ahead.at);
	stream->in = ahead;
	return member_begin(stream);
}

static enum stream_state plain_step(struct keel_cursor *in, struct decoder_buffers *buffers)
{
	const size_t len = MIN(keel_cursor_left(in), buffers->out_left);

	keel_cursor_copy(in, buffers->out, len);
	buffers->out += len;
	buffers->out_left -= len;
	return len ? STREAM_READING : STREAM_ENDED;
}

static enum stream_state library_step(struct stream *stream, struct decoder_buffers *buffers)
{
	const size_t offered = MIN(keel_cursor_left(&stream->in), STEP_INPUT_MAX), space = buffers->out_left;
	enum decoder_result result;
	size_t written;

	buffers->in = stream->in.at;
	buffers->in_left = offered;
	result = decoder_step(stream->decoder, buffers);
	keel_cursor_skip(&stream->in, offered - buffers->in_left);
	written = space - buffers->out_left;
	if (written > stream->output_left)
		return STREAM_UNSUPPORTED;
	stream->output_left -= written;
	if (result == DECODER_MORE && !written && buffers->in_left == offered)
		return STREAM_TRUNCATED;
	return states[result];
}

void stream_init(struct stream *stream, const struct format *format, const uint8_t *data, size_t len)
{
	const size_t skipped = format->coding == CODING_NONE ? 0 : format_skippable_size(data, len);

	memset(stream, 0, offsetof(struct stream, lz4));
	stream->format = format;
	keel_cursor_init(&stream->in, data, len);
	gap_add(stream, data + skipped);
	keel_cursor_skip(&stream->in, skipped);
	stream->state = member_begin(stream);
}

void stream_exit(struct stream *stream)
{
	decoder_free(stream->decoder);
	keel_buffer_free(&stream->gaps);
}

size_t stream_read(struct stream *stream, uint8_t *out, size_t size)
{
	struct decoder_buffers buffers = { .out = out, .out_left = size };

	while (buffers.out_left && stream->state == STREAM_READING) {
		if (stream->decoder)
			stream->state = library_step(stream, &buffers);
		else if (stream->format->coding == CODING_LZ4)
			stream->state = states[lz4_step(&stream->lz4, &stream->in, &buffers)];
		else
			stream->state = plain_step(&stream->in, &buffers);
		if (stream->state == STREAM_ENDED)
			stream->state = member_next(stream);
	}
	if (stream->gaps.failed)
		stream->state = STREAM_MEMORY;
	return size - buffers.out_left;
}
