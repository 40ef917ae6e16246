/* SPDX-License-Identifier: GPL-2.0-or-later */
/* One interface to the streaming decompressors. A decoder reads one member: a gzip member, an xz stream, a zstd frame. */
#ifndef DECODER_DECODER_H
#define DECODER_DECODER_H

#include <stddef.h>
#include <stdint.h>

#ifndef DECODER_WINDOW_LOG_MAX
#define DECODER_WINDOW_LOG_MAX 27 /* 128 MiB: the default limit of zstd, and twice the window of xz -9 */
#endif

enum decoder_format {
	DECODER_GZIP,
	DECODER_BZIP2,
	DECODER_XZ,
	DECODER_LZMA,
	DECODER_ZSTD,
};

enum decoder_mode {
	DECODER_STRICT,
	/* Ignores the content checksums of gzip and xz, and leaves the bound on the memory of xz and lzma to the caller. */
	DECODER_LENIENT,
};

enum decoder_result {
	DECODER_MORE, /* if the step neither read nor wrote, the input is truncated */
	DECODER_END,  /* only a zstd decoder accepts another member */
	DECODER_DAMAGED,
	DECODER_UNSUPPORTED, /* an unknown xz filter, or too large a window */
	DECODER_MEMORY,
};

/* A step advances both buffers. Their sizes are less than 4 GiB. */
struct decoder_buffers {
	const uint8_t *in;
	size_t in_left;
	uint8_t *out;
	size_t out_left;
};

struct decoder;

/* Returns NULL if memory is exhausted. */
struct decoder *decoder_alloc(enum decoder_format format, enum decoder_mode mode);
/* Accepts NULL. */
void decoder_free(struct decoder *decoder);
/* In lenient mode, a step that fails still delivers the output before the damage; for bzip2, zeros follow it. */
enum decoder_result decoder_step(struct decoder *decoder, struct decoder_buffers *buffers);

#endif
