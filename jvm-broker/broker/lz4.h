/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads an LZ4 frame. liblz4 gives nothing of a damaged block, but Commons Compress gives each sequence as it reads it. */
#ifndef JVM_BROKER_BROKER_LZ4_H
#define JVM_BROKER_BROKER_LZ4_H

#include "tools/lib/decoder/decoder.h"
#include "tools/lib/keel/cursor.h"

#define LZ4_MAGIC "\x04\x22\x4d\x18"
#define LZ4_LEGACY_MAGIC "\x02\x21\x4c\x18"

struct lz4 {
	struct keel_cursor block; /* its unread part */
	uint64_t literals, match; /* bytes of this sequence that remain to be written */
	uint64_t written;
	uint16_t offset;
	uint8_t flags, token;
	bool is_legacy, has_block, match_follows;
	uint8_t window[UINT16_MAX + 1];
};

/* Reads the header, whose magic number is one of the two. Returns false if it is invalid. */
bool lz4_init(struct lz4 *lz4, struct keel_cursor *in);
/* Uses only the output of the buffers, and fills it unless the frame ends. Truncation is damage; checksums are ignored. */
enum decoder_result lz4_step(struct lz4 *lz4, struct keel_cursor *in, struct decoder_buffers *buffers);

#endif
