/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Message files as Dovecot's compression plugin writes them. Only their first bytes tell the format. */
#ifndef PORCUPINED_ADMIN_TRANSFER_DECOMPRESS_H
#define PORCUPINED_ADMIN_TRANSFER_DECOMPRESS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>

/* Returns 0 or -errno. */
typedef int (*decompress_sink_fn)(void *arg, const char *data, size_t n);

/* True if a file that begins like this is compressed or encrypted. */
bool decompress_is_needed(const void *data, size_t n);
/*
 * Passes the content of a file to sink, decompressed if it is gzip, bzip2, xz, zstd or Dovecot's LZ4. Returns 0,
 * -EILSEQ (damaged or truncated), -ENOKEY (encrypted), -ENOMEM, -EIO, or the error of sink.
 */
int decompress_file(FILE *from, decompress_sink_fn sink, void *arg);

#endif
