/* SPDX-License-Identifier: GPL-2.0-or-later */
/* zstd with contexts that are reused, because setting one up costs more than a small message does. Any thread. */
#ifndef PORCUPINED_STORE_FRAME_ZSTD_H
#define PORCUPINED_STORE_FRAME_ZSTD_H

#include <stddef.h>
#include <sys/types.h>

/* Returns the compressed length, 0 if it would exceed capacity, or -ENOMEM. */
ssize_t frame_zstd_compress(void *out, size_t capacity, const void *data, size_t n);
/* Returns 0, -ENOMEM, or -EBADMSG unless the data yields exactly size bytes. Its claims allocate nothing. */
int frame_zstd_decompress(void *out, size_t size, const void *data, size_t n);

#endif
