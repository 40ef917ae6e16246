/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Private to unpack.c and stream.c: recognizes their formats by their first bytes. */
#ifndef JVM_BROKER_BROKER_FORMAT_H
#define JVM_BROKER_BROKER_FORMAT_H

#include <archive.h>
#include <stdbool.h>
#include <stdint.h>

#include "tools/lib/decoder/decoder.h"

enum format_coding {
	CODING_NONE,
	CODING_RPM, /* headers before the content */
	CODING_LZ4,
	CODING_LIBRARY,
	CODING_LZIP, /* LZMA data between a header and a trailer of its own */
};

struct format {
	size_t at;
	const char *magic;
	size_t magic_len;
	bool (*is_plausible)(const uint8_t *data, size_t len); /* for a weak magic number */
	int (*support)(struct archive *);                      /* NULL for a compressed file */
	const char *refusal;                                   /* of a format that is only recognized */
	enum format_coding coding;
	enum decoder_format decoder; /* for CODING_LIBRARY and CODING_LZIP */
	bool seeks;
	bool is_code; /* the format holds nothing but JARs */
};

/* NULL if it is unknown. */
const struct format *format_find(const uint8_t *data, size_t len);
/* The same by the magic number at the very start, and so without tar. */
const struct format *format_find_magic(const uint8_t *data, size_t len);
/* Returns the size of the skippable frames with which zstd and LZ4 data may begin (RFC 8878 3.1.2), as pzstd's does. */
size_t format_skippable_size(const uint8_t *data, size_t len);

#endif
