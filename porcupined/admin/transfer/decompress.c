// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/admin/transfer/decompress.h"

#include <endian.h>
#include <errno.h>
#include <lz4.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "tools/lib/decoder/decoder.h"
#include "tools/lib/keel/buffer.h"
#include "tools/lib/keel/cleanup.h"

#define CHUNK 32768
#define LZ4_MAGIC "Dovecot-LZ4\x0d\x2a\x9b\xc5"
#define LZ4_BLOCK_MAX (1u << 20)

struct stream {
	FILE *from;
	decompress_sink_fn sink;
	void *arg;
	char in[CHUNK], out[CHUNK];
	char *next;  /* in in */
	size_t left; /* bytes at next */
};

struct codec {
	const char *magic;
	enum decoder_format format;
	int (*run)(struct stream *stream); /* instead of a decoder */
};

static void stream_advance(struct stream *stream, size_t left)
{
	stream->next += stream->left - left;
	stream->left = left;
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
		stream_advance(stream, stream->left - part);
	}
	return !n;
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
	{ "\x1f\x8b", DECODER_GZIP },
	{ "BZh?1AY&SY", DECODER_BZIP2 },
	{ "BZh?\x17rE8P\x90", DECODER_BZIP2 }, /* without a block */
	{ "\xfd\x37zXZ", DECODER_XZ },
	{ "\x28\xb5\x2f\xfd", DECODER_ZSTD },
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

/* Returns 1 at the end of the member, 0 before it, or -errno. */
static int member_step(struct stream *stream, struct decoder *decoder)
{
	const bool more = stream_fill(stream);
	struct decoder_buffers buffers = { (uint8_t *)stream->next, stream->left, (uint8_t *)stream->out, CHUNK };
	const enum decoder_result result = decoder_step(decoder, &buffers);
	const size_t written = CHUNK - buffers.out_left;

	stream_advance(stream, buffers.in_left);
	if (result == DECODER_MEMORY)
		return -ENOMEM;
	if (result == DECODER_END)
		return stream->sink(stream->arg, stream->out, written) ?: 1;
	if (result != DECODER_MORE || (!more && !written))
		return -EILSEQ;
	return stream->sink(stream->arg, stream->out, written);
}

static int member_run(struct stream *stream, const struct codec *codec)
{
	struct decoder *decoder = decoder_alloc(codec->format, DECODER_STRICT);
	int ret = decoder ? 0 : -ENOMEM;

	while (!ret)
		ret = member_step(stream, decoder);
	decoder_free(decoder);
	return ret < 0 ? ret : 0;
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
