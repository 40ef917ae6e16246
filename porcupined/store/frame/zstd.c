// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/store/frame/zstd.h"

#include <endian.h>
#include <errno.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <string.h>
#include <zstd.h>
#include <zstd_errors.h>

#define LEVEL 1      /* higher levels save 2% of real mail, in twice the time */
#define SPARES_MAX 8 /* so that idle memory does not grow with the number of threads */

static void *_Atomic compressors[SPARES_MAX], *_Atomic decompressors[SPARES_MAX];

static void *spare_get(void *_Atomic *spares)
{
	for (size_t i = 0; i < SPARES_MAX; i++) {
		void *context = atomic_exchange(&spares[i], NULL);

		if (context)
			return context;
	}
	return NULL;
}

/* Returns false if the caller must free the context. */
static bool spare_put(void *_Atomic *spares, void *context)
{
	for (size_t i = 0; i < SPARES_MAX; i++) {
		void *none = NULL;

		if (atomic_compare_exchange_strong(&spares[i], &none, context))
			return true;
	}
	return false;
}

ssize_t frame_zstd_compress(void *out, size_t capacity, const void *data, size_t n)
{
	ZSTD_CCtx *context = spare_get(compressors);
	size_t len;

	if (!context)
		context = ZSTD_createCCtx();
	if (!context)
		return -ENOMEM;
	len = ZSTD_compressCCtx(context, out, capacity, data, n, LEVEL);
	if (!spare_put(compressors, context))
		ZSTD_freeCCtx(context);
	if (ZSTD_getErrorCode(len) == ZSTD_error_memory_allocation)
		return -ENOMEM;
	return ZSTD_isError(len) ? 0 : (ssize_t)len;
}

static bool is_current_format(const void *data, size_t n)
{
	const uint32_t magic = htole32(ZSTD_MAGICNUMBER);

	return n >= sizeof(magic) && !memcmp(data, &magic, sizeof(magic));
}

int frame_zstd_decompress(void *out, size_t size, const void *data, size_t n)
{
	ZSTD_DCtx *context;
	size_t len;

	/* The library also has decoders for its obsolete formats, which allocate what the data asks for. */
	if (!is_current_format(data, n) || ZSTD_findFrameCompressedSize(data, n) != n)
		return -EBADMSG;
	context = spare_get(decompressors);
	if (!context)
		context = ZSTD_createDCtx();
	if (!context)
		return -ENOMEM;
	len = ZSTD_decompressDCtx(context, out, size, data, n);
	if (!spare_put(decompressors, context))
		ZSTD_freeDCtx(context);
	return len == size ? 0 : -EBADMSG;
}
