/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Checksummed text files: lines of "KEY HEX...", ended by "crc HEX", the CRC32C of everything before that line. */
#ifndef PORCUPINED_STORE_LOG_DOCUMENT_H
#define PORCUPINED_STORE_LOG_DOCUMENT_H

#include "tools/lib/keel/buffer.h"

#define DOCUMENT_SIZE_MAX (256u << 20)

/* Appends the checksum line. Returns 0 or the buffer's error. */
int document_seal(struct keel_buffer *text);
/* Verifies and removes the checksum line, and terminates the text with a NUL. Returns 0 or -EBADMSG. */
int document_verify(struct keel_buffer *text);
/* If the line at *at is key followed by exactly n hexadecimal numbers, stores them, advances *at and returns true. */
bool document_line_parse(const char **at, const char *key, uint64_t *numbers, size_t n);

#endif
