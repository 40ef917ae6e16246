// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/admin/transfer/decompress.h"

#include <bzlib.h>
#include <endian.h>
#include <errno.h>
#include <lz4.h>
#include <lzma.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <zlib.h>
#include <zstd.h>

#include "tools/lib/keel/buffer.h"
#include "tools/lib/keel/cleanup.h"

#define CHUNK 32768
#define XZ_MEMORY_MAX (128u << 20) /* level 9 needs 65 MiB; zstd has the same limit by default */
#define LZ4_MAGIC "Dovecot-LZ4\x0d\x2a\x9b\xc5"
#define LZ4_BLOCK_MAX (1u << 20)

struct stream {
	FILE *from;
	decompress_sink_fn sink;
	void *arg;
	char in[CHUNK], out[CHUNK];
	char *next;   /* in in */
	size_t left;  /* bytes at next */
	size_t space; /* bytes of out that the last step has not filled */
	union {
		z_stream gzip;
		bz_stream bzip2;
		lzma_stream xz;
		ZSTD_DStream *zstd;
	};
};

/* init() and step() return 0 or -errno, and step() 1 at the end of a member. */
struct codec {
	const char *magic;
	int (*init)(struct stream *stream);
	int (*step)(struct stream *stream);
	void (*exit)(struct stream *stream);
	int (*run)(struct stream *stream); /* instead of the three */
};

static void stream_advance(struct stream *stream, size_t left, size_t space)
{
	stream->next += stream->left - left;
	stream->left = left;
	stream->space = space;
}

/* Returns false at the end of the file. */
static bool stream_fill(struct stream *stream)
{
	if (!stream->left) {
		stream->next = stream->in;
		stream->left = fread(stream->in, 1, sizeof(stream->in), stream->from);
	}
	return stream->left;
}

static bool stream_read(struct stream *stream, void *out, size_t n)
{
	while (n && stream_fill(stream)) {
		const size_t part = n < stream->left ? n : stream->left;

		out = mempcpy(out, stream->next, part);
		n -= part;
		stream_advance(stream, stream->left - part, 0);
	}
	return !n;
}

static int gzip_init(struct stream *stream)
{
	stream->gzip = (z_stream){ 0 };
	return inflateInit2(&stream->gzip, 16 + MAX_WBITS) == Z_OK ? 0 : -ENOMEM;
}

static int gzip_step(struct stream *stream)
{
	z_stream *z = &stream->gzip;
	int code;

	z->next_in = (Bytef *)stream->next;
	z->avail_in = (uInt)stream->left;
	z->next_out = (Bytef *)stream->out;
	z->avail_out = CHUNK;
	code = inflate(z, Z_NO_FLUSH);
	stream_advance(stream, z->avail_in, z->avail_out);
	return code == Z_OK ? 0 : code == Z_STREAM_END ? 1 : code == Z_MEM_ERROR ? -ENOMEM : -EILSEQ;
}

static void gzip_exit(struct stream *stream)
{
	inflateEnd(&stream->gzip);
}

static int bzip2_init(struct stream *stream)
{
	stream->bzip2 = (bz_stream){ 0 };
	return BZ2_bzDecompressInit(&stream->bzip2, 0, 0) == BZ_OK ? 0 : -ENOMEM;
}

static int bzip2_step(struct stream *stream)
{
	bz_stream *z = &stream->bzip2;
	int code;

	z->next_in = stream->next;
	z->avail_in = (unsigned)stream->left;
	z->next_out = stream->out;
	z->avail_out = CHUNK;
	code = BZ2_bzDecompress(z);
	stream_advance(stream, z->avail_in, z->avail_out);
	return code == BZ_OK ? 0 : code == BZ_STREAM_END ? 1 : code == BZ_MEM_ERROR ? -ENOMEM : -EILSEQ;
}

static void bzip2_exit(struct stream *stream)
{
	BZ2_bzDecompressEnd(&stream->bzip2);
}

static int xz_init(struct stream *stream)
{
	stream->xz = (lzma_stream)LZMA_STREAM_INIT;
	return lzma_stream_decoder(&stream->xz, XZ_MEMORY_MAX, 0) == LZMA_OK ? 0 : -ENOMEM;
}

static int xz_step(struct stream *stream)
{
	lzma_stream *z = &stream->xz;
	lzma_ret code;

	z->next_in = (const uint8_t *)stream->next;
	z->avail_in = stream->left;
	z->next_out = (uint8_t *)stream->out;
	z->avail_out = CHUNK;
	code = lzma_code(z, LZMA_RUN);
	stream_advance(stream, z->avail_in, z->avail_out);
	return code == LZMA_OK ? 0 : code == LZMA_STREAM_END ? 1 : code == LZMA_MEM_ERROR ? -ENOMEM : -EILSEQ;
}

static void xz_exit(struct stream *stream)
{
	lzma_end(&stream->xz);
}

static int zstd_init(struct stream *stream)
{
	stream->zstd = ZSTD_createDStream();
	return stream->zstd ? 0 : -ENOMEM;
}

static int zstd_step(struct stream *stream)
{
	ZSTD_inBuffer in = { stream->next, stream->left, 0 };
	ZSTD_outBuffer out = { stream->out, CHUNK, 0 };
	const size_t code = ZSTD_decompressStream(stream->zstd, &out, &in);

	stream_advance(stream, in.size - in.pos, out.size - out.pos);
	return ZSTD_isError(code) ? -EILSEQ : !code;
}

static void zstd_exit(struct stream *stream)
{
	ZSTD_freeDStream(stream->zstd);
}

/* The magic, the greatest size of a block, then blocks after their compressed size. Sizes are 32 bits, big-endian. */
static int lz4_run(struct stream *stream)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer blocks = { 0 };
	char header[sizeof(LZ4_MAGIC) - 1 + sizeof(uint32_t)];
	int ret = stream_read(stream, header, sizeof(header)) ? keel_buffer_reserve(&blocks, 2 * (size_t)LZ4_BLOCK_MAX)
							      : -EILSEQ;
	char *block = (char *)blocks.data;

	while (!ret && stream_fill(stream)) {
		uint32_t size;
		int n;

		if (!stream_read(stream, &size, sizeof(size)) || be32toh(size) > LZ4_BLOCK_MAX ||
		    !stream_read(stream, block, be32toh(size)))
			return -EILSEQ;
		n = LZ4_decompress_safe(block, block + LZ4_BLOCK_MAX, (int)be32toh(size), LZ4_BLOCK_MAX);
		ret = n < 0 ? -EILSEQ : stream->sink(stream->arg, block + LZ4_BLOCK_MAX, (size_t)n);
	}
	return ret;
}

static int encrypted_run(struct stream *stream)
{
	return -ENOKEY;
}

static int plain_run(struct stream *stream)
{
	int ret = 0;

	for (; !ret && stream_fill(stream); stream->left = 0)
		ret = stream->sink(stream->arg, stream->next, stream->left);
	return ret;
}

/* In a magic, '?' matches any byte. */
static const struct codec codecs[] = {
	{ "\x1f\x8b", gzip_init, gzip_step, gzip_exit },
	{ "BZh?1AY&SY", bzip2_init, bzip2_step, bzip2_exit },
	{ "BZh?\x17rE8P\x90", bzip2_init, bzip2_step, bzip2_exit }, /* without a block */
	{ "\xfd\x37zXZ", xz_init, xz_step, xz_exit },
	{ "\x28\xb5\x2f\xfd", zstd_init, zstd_step, zstd_exit },
	{ LZ4_MAGIC, .run = lz4_run },
	{ "CRYPTED\x03\x07", .run = encrypted_run }, /* Dovecot's mail-crypt plugin */
	{ "", .run = plain_run },
};

static const struct codec *codec_find(const char *data, size_t n)
{
	for (const struct codec *codec = codecs;; codec++) {
		size_t i = 0;

		while (i < n && codec->magic[i] && (codec->magic[i] == '?' || codec->magic[i] == data[i]))
			i++;
		if (!codec->magic[i])
			return codec;
	}
}

static int member_run(struct stream *stream, const struct codec *codec)
{
	int ended = 0, ret = codec->init(stream);

	if (ret)
		return ret;
	while (!ret && !ended) {
		const bool more = stream_fill(stream);

		ended = codec->step(stream);
		if (ended < 0 || (!ended && !more && stream->space == CHUNK))
			ret = ended ? ended : -EILSEQ;
		else
			ret = stream->sink(stream->arg, stream->out, CHUNK - stream->space);
	}
	codec->exit(stream);
	return ret;
}

bool decompress_is_needed(const void *data, size_t n)
{
	return codec_find(data, n)->run != plain_run;
}

int decompress_file(FILE *from, decompress_sink_fn sink, void *arg)
{
	KEEL_AUTO_FREE struct stream *stream = malloc(sizeof(*stream));
	const struct codec *codec;
	int ret;

	if (!stream)
		return -ENOMEM;
	stream->from = from;
	stream->sink = sink;
	stream->arg = arg;
	stream->left = 0;
	stream_fill(stream);
	codec = codec_find(stream->next, stream->left);
	do {
		ret = codec->run ? codec->run(stream) : member_run(stream, codec);
	} while (!ret && stream_fill(stream));
	return ferror(from) ? -EIO : ret;
}
