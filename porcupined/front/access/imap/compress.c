// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/access/imap/compress.h"

#include <errno.h>
#include <stdlib.h>

#include "tools/lib/keel/cleanup.h"

#define COMPRESS_CHUNK (64u << 10)
#define COMPRESS_LEVEL 3
#define COMPRESS_WINDOW_BITS 14 /* with the memory level: 96 KiB instead of zlib's default of 256 */
#define COMPRESS_MEMORY_LEVEL 6
/* As zconf.h states them. */
#define INFLATER_BYTES ((1u << MAX_WBITS) + (7u << 10))
#define DEFLATER_BYTES ((1u << (COMPRESS_WINDOW_BITS + 2)) + (1u << (COMPRESS_MEMORY_LEVEL + 9)))

struct compress *compress_new(void)
{
	struct compress *compress = calloc(1, sizeof(*compress));

	if (compress && inflateInit2(&compress->inflater, -MAX_WBITS) != Z_OK)
		free(keel_take(compress));
	return compress;
}

void compress_trim(struct compress *compress)
{
	if (compress->deflating)
		deflateEnd(&compress->deflater);
	compress->deflating = false;
}

void compress_free(struct compress **compress)
{
	struct compress *taken = keel_take(*compress);

	if (!taken)
		return;
	compress_trim(taken);
	inflateEnd(&taken->inflater);
	keel_buffer_free(&taken->plain);
	free(taken);
}

size_t compress_memory(const struct compress *compress)
{
	return sizeof(*compress) + compress->plain.cap + INFLATER_BYTES + (compress->deflating ? DEFLATER_BYTES : 0);
}

int compress_input(struct compress *compress, const uint8_t **at, const uint8_t *end)
{
	z_stream *stream = &compress->inflater;
	const uInt offered = (uInt)(end - *at);
	int code;

	keel_buffer_clear(&compress->plain);
	compress->used = 0;
	if (keel_buffer_reserve(&compress->plain, COMPRESS_CHUNK))
		return -ENOMEM;
	stream->next_in = (Bytef *)*at;
	stream->avail_in = offered;
	stream->next_out = compress->plain.data;
	stream->avail_out = COMPRESS_CHUNK;
	code = inflate(stream, Z_SYNC_FLUSH);
	if (code == Z_STREAM_END) /* a client may end its flush with a final block */
		code = inflateReset(stream);
	if (code != Z_OK && code != Z_BUF_ERROR)
		return code == Z_MEM_ERROR ? -ENOMEM : -EBADMSG;
	if (offered)
		*at += offered - stream->avail_in;
	compress->plain.len = COMPRESS_CHUNK - stream->avail_out;
	compress->pending = !stream->avail_out;
	return 0;
}

static int compress_deflate(struct compress *compress, uint8_t *data, size_t n, struct keel_buffer *packed)
{
	z_stream *stream = &compress->deflater;

	if (!compress->deflating && deflateInit2(stream, COMPRESS_LEVEL, Z_DEFLATED, -COMPRESS_WINDOW_BITS,
						 COMPRESS_MEMORY_LEVEL, Z_DEFAULT_STRATEGY) != Z_OK)
		return -ENOMEM;
	compress->deflating = true;
	stream->next_in = data;
	stream->avail_in = (uInt)n;
	do {
		const uInt capacity = stream->avail_in / 2 + 256;

		if (keel_buffer_reserve(packed, capacity))
			return -ENOMEM;
		stream->next_out = packed->data + packed->len;
		stream->avail_out = capacity;
		deflate(stream, Z_SYNC_FLUSH);
		packed->len += capacity - stream->avail_out;
	} while (!stream->avail_out);
	return 0;
}

void compress_output(struct compress *compress, struct keel_buffer *out, size_t from)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer packed = { 0 };

	if (out->failed || out->len == from)
		return;
	out->failed = out->len - from > UINT32_MAX
			      ? -EMSGSIZE
			      : compress_deflate(compress, out->data + from, out->len - from, &packed);
	out->len = from;
	keel_buffer_append(out, packed.data, packed.len);
}
