// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/lib/decoder/decoder.h"

#include <assert.h>
#include <bzlib.h>
#include <limits.h>
#include <lzma.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#define ZLIB_CONST
#include <zlib.h>
#include <zstd.h>
#include <zstd_errors.h>

#define GZIP_WRAPPER 16 /* added to the window's bits */

struct decoder {
	enum decoder_format format;
	bool is_lenient;
	union {
		z_stream gzip;
		bz_stream bzip2;
		lzma_stream xz;
		ZSTD_DStream *zstd;
	};
};

struct codec {
	bool (*init)(struct decoder *decoder); /* fails only for lack of memory */
	enum decoder_result (*step)(struct decoder *decoder, struct decoder_buffers *buffers);
	void (*exit)(struct decoder *decoder);
};

static void buffers_advance(struct decoder_buffers *buffers, size_t in_left, size_t out_left)
{
	buffers->in += buffers->in_left - in_left;
	buffers->in_left = in_left;
	buffers->out += buffers->out_left - out_left;
	buffers->out_left = out_left;
}

static bool gzip_init(struct decoder *decoder)
{
	if (inflateInit2(&decoder->gzip, MAX_WBITS + GZIP_WRAPPER) != Z_OK)
		return false;
	inflateValidate(&decoder->gzip, !decoder->is_lenient);
	return true;
}

static enum decoder_result gzip_step(struct decoder *decoder, struct decoder_buffers *buffers)
{
	z_stream *z = &decoder->gzip;
	int code;

	z->next_in = buffers->in;
	z->avail_in = (uInt)buffers->in_left;
	z->next_out = buffers->out;
	z->avail_out = (uInt)buffers->out_left;
	code = inflate(z, Z_NO_FLUSH);
	buffers_advance(buffers, z->avail_in, z->avail_out);
	if (code == Z_OK || code == Z_BUF_ERROR)
		return DECODER_MORE;
	if (code == Z_STREAM_END)
		return DECODER_END;
	return code == Z_MEM_ERROR ? DECODER_MEMORY : DECODER_DAMAGED;
}

static void gzip_exit(struct decoder *decoder)
{
	inflateEnd(&decoder->gzip);
}

static bool bzip2_init(struct decoder *decoder)
{
	return BZ2_bzDecompressInit(&decoder->bzip2, 0, 0) == BZ_OK;
}

static enum decoder_result bzip2_step(struct decoder *decoder, struct decoder_buffers *buffers)
{
	bz_stream *z = &decoder->bzip2;
	int code;

	z->next_in = (char *)buffers->in;
	z->avail_in = (unsigned)buffers->in_left;
	z->next_out = (char *)buffers->out;
	z->avail_out = (unsigned)buffers->out_left;
	if (decoder->is_lenient)
		memset(buffers->out, 0, buffers->out_left);
	code = BZ2_bzDecompress(z);
	/* If a block ends inside a run, libbz2 writes its content but does not count it. */
	if (decoder->is_lenient && code == BZ_DATA_ERROR)
		z->avail_out = 0;
	buffers_advance(buffers, z->avail_in, z->avail_out);
	if (code == BZ_OK)
		return DECODER_MORE;
	if (code == BZ_STREAM_END)
		return DECODER_END;
	return code == BZ_MEM_ERROR ? DECODER_MEMORY : DECODER_DAMAGED;
}

static void bzip2_exit(struct decoder *decoder)
{
	BZ2_bzDecompressEnd(&decoder->bzip2);
}

static bool xz_init(struct decoder *decoder)
{
	const uint64_t memory = decoder->is_lenient ? UINT64_MAX : 1u << DECODER_WINDOW_LOG_MAX;
	const uint32_t flags = decoder->is_lenient ? LZMA_IGNORE_CHECK : 0;

	if (decoder->format == DECODER_LZMA)
		return lzma_alone_decoder(&decoder->xz, memory) == LZMA_OK;
	return lzma_stream_decoder(&decoder->xz, memory, flags) == LZMA_OK;
}

static enum decoder_result xz_step(struct decoder *decoder, struct decoder_buffers *buffers)
{
	lzma_stream *z = &decoder->xz;
	lzma_ret code;

	z->next_in = buffers->in;
	z->avail_in = buffers->in_left;
	z->next_out = buffers->out;
	z->avail_out = buffers->out_left;
	code = lzma_code(z, LZMA_RUN);
	buffers_advance(buffers, z->avail_in, z->avail_out);
	if (code == LZMA_OK || code == LZMA_BUF_ERROR)
		return DECODER_MORE;
	if (code == LZMA_STREAM_END)
		return DECODER_END;
	if (code == LZMA_OPTIONS_ERROR || code == LZMA_MEMLIMIT_ERROR)
		return DECODER_UNSUPPORTED;
	return code == LZMA_MEM_ERROR ? DECODER_MEMORY : DECODER_DAMAGED;
}

static void xz_exit(struct decoder *decoder)
{
	lzma_end(&decoder->xz);
}

static bool zstd_init(struct decoder *decoder)
{
	decoder->zstd = ZSTD_createDStream();
	return decoder->zstd;
}

/* A call that fails does not count its output. So one call decodes a block without output, and the next copies it. */
static size_t zstd_block_read(ZSTD_DStream *zstd, ZSTD_outBuffer *out, ZSTD_inBuffer *in)
{
	ZSTD_inBuffer no_in = { in->src, 0, 0 };
	ZSTD_outBuffer no_out = { out->dst, 0, 0 };
	const size_t code = ZSTD_decompressStream(zstd, &no_out, in);

	if (!code || ZSTD_isError(code))
		return code;
	return ZSTD_decompressStream(zstd, out, &no_in);
}

static enum decoder_result zstd_step(struct decoder *decoder, struct decoder_buffers *buffers)
{
	ZSTD_inBuffer in = { buffers->in, buffers->in_left, 0 };
	ZSTD_outBuffer out = { buffers->out, buffers->out_left, 0 };
	size_t code;

	/* Block by block, libzstd does not compare the size of the content after an empty last block. */
	if (decoder->is_lenient)
		code = zstd_block_read(decoder->zstd, &out, &in);
	else
		code = ZSTD_decompressStream(decoder->zstd, &out, &in);
	buffers_advance(buffers, in.size - in.pos, out.size - out.pos);
	if (!ZSTD_isError(code))
		return code ? DECODER_MORE : DECODER_END;
	if (ZSTD_getErrorCode(code) == ZSTD_error_frameParameter_windowTooLarge)
		return DECODER_UNSUPPORTED;
	return ZSTD_getErrorCode(code) == ZSTD_error_memory_allocation ? DECODER_MEMORY : DECODER_DAMAGED;
}

static void zstd_exit(struct decoder *decoder)
{
	ZSTD_freeDStream(decoder->zstd);
}

static const struct codec codecs[] = {
	[DECODER_GZIP] = { gzip_init, gzip_step, gzip_exit }, [DECODER_BZIP2] = { bzip2_init, bzip2_step, bzip2_exit },
	[DECODER_XZ] = { xz_init, xz_step, xz_exit },         [DECODER_LZMA] = { xz_init, xz_step, xz_exit },
	[DECODER_ZSTD] = { zstd_init, zstd_step, zstd_exit },
};

struct decoder *decoder_alloc(enum decoder_format format, enum decoder_mode mode)
{
	struct decoder *decoder = calloc(1, sizeof(*decoder));

	if (!decoder)
		return NULL;
	decoder->format = format;
	decoder->is_lenient = mode == DECODER_LENIENT;
	if (codecs[format].init(decoder))
		return decoder;
	free(decoder);
	return NULL;
}

void decoder_free(struct decoder *decoder)
{
	if (decoder)
		codecs[decoder->format].exit(decoder);
	free(decoder);
}

enum decoder_result decoder_step(struct decoder *decoder, struct decoder_buffers *buffers)
{
	assert(buffers->in_left <= UINT_MAX && buffers->out_left <= UINT_MAX);
	return codecs[decoder->format].step(decoder, buffers);
}
