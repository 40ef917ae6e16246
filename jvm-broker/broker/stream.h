/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads the concatenated members of compressed data in memory, and delivers every byte that precedes any damage. */
#ifndef JVM_BROKER_BROKER_STREAM_H
#define JVM_BROKER_BROKER_STREAM_H

#include "jvm-broker/broker/format.h"
#include "jvm-broker/broker/lz4.h"
#include "tools/lib/keel/buffer.h"

enum stream_state {
	STREAM_READING,
	STREAM_ENDED,
	STREAM_TRUNCATED,
	STREAM_DAMAGED,
	STREAM_UNSUPPORTED,
	STREAM_LZIP_MARKER, /* no matching trailer follows a marker, so lzip may read on */
	STREAM_MEMORY,
};

struct stream {
	enum stream_state state;
	const struct format *format;
	struct keel_cursor in;   /* fails at some kinds of truncation */
	struct keel_buffer gaps; /* as in struct unpack_extent */
	/* Of the current member */
	struct decoder *decoder;
	size_t trailer_size;  /* bytes that follow the decoder's input */
	uint64_t output_left; /* until the decoder's window is too small */
	struct lz4 lz4;
};

/* format: format_find() of the data, which is borrowed. */
void stream_init(struct stream *stream, const struct format *format, const uint8_t *data, size_t len);
/* Also accepts a zeroed structure. */
void stream_exit(struct stream *stream);
/* Returns size, or less if the state is no longer STREAM_READING. */
size_t stream_read(struct stream *stream, uint8_t *out, size_t size);

#endif
