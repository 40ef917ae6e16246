/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A packed message: a table, then frames that are verified and unpacked independently. Documentation/abi/store.md has
 * the layout. "Size" counts bytes of the original message, and "stored" counts bytes of the packed form. Neither
 * includes the record's digest. Pure; any thread.
 */
#ifndef PORCUPINED_STORE_FRAME_FRAME_H
#define PORCUPINED_STORE_FRAME_FRAME_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#define FRAME_VERSION 1
#define FRAME_TABLE_HEAD 8u
#define FRAME_TABLE_ROW 16u
#define FRAME_COUNT_MAX UINT16_MAX
#define FRAME_SIZE_MAX (256u << 10) /* of one frame, which never stores more than its size */
#define FRAME_WIDTH_MIN 40u
#define FRAME_WIDTH_MAX 996u /* RFC 5322 2.1.1 allows 998 characters in a line */

/* The numbers are part of the format. A reader refuses other kinds, so a later version can add some. */
enum frame_kind {
	FRAME_TEXT = 1, /* any bytes */
	FRAME_BASE64 =
		2, /* whole lines, each of 'width' letters of base64 (never '=' or '-') and CRLF; stored decoded */
};

enum frame_flag {
	FRAME_ZSTD = 1 << 0,
};

struct frame {
	uint8_t kind, flags;
	uint16_t width; /* 0 for text */
	uint32_t size, stored;
	uint32_t crc; /* CRC32C of the stored bytes */
	/* These follow from the earlier rows. */
	uint32_t index;
	uint32_t offset;        /* in the original message */
	uint32_t stored_offset; /* in the packed form, which begins with the table */
};

/* A verified table. It borrows the bytes that frame_table_open() was given. */
struct frame_table {
	const uint8_t *rows;
	uint32_t count; /* 0 for an empty message */
};

/* Returns the table's length with its head, or -EBADMSG. It is at most 'stored', and at most 1 MiB. */
ssize_t frame_table_length(const uint8_t head[FRAME_TABLE_HEAD], uint64_t stored);
/*
 * Verifies the table in the first n bytes of a packed form: its checksum, the bounds of each frame, and that the frames
 * add up to the record's 'stored' and 'size'. Returns 0, or -EBADMSG, also if n does not cover the table.
 */
int frame_table_open(struct frame_table *table, const uint8_t *data, size_t n, uint64_t stored, uint64_t size);
/* Finds the frame that has this byte of the original. Returns false beyond the end. */
bool frame_find(const struct frame_table *table, uint64_t offset, struct frame *frame);
/* Advances to the following frame. Returns false after the last. */
bool frame_next(const struct frame_table *table, struct frame *frame);

static inline uint32_t frame_base64_lines(const struct frame *frame)
{
	return frame->size / (frame->width + 2u);
}

/* Verifies frame->stored bytes, and writes frame->size bytes to out, which must not overlap. 0, -EBADMSG or -ENOMEM. */
int frame_unpack(const struct frame *frame, const uint8_t *stored, uint8_t *out);

typedef int (*frame_sink_fn)(void *arg, const void *data, size_t n);

#endif
