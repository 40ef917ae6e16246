/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Packing a message into the form of frame.h, a frame at a time. The packer goes by the shape of lines and parses no
 * MIME. Its output depends on the version of zstd, so a message is packed once and then copied. Pure.
 */
#ifndef PORCUPINED_STORE_FRAME_PACK_H
#define PORCUPINED_STORE_FRAME_PACK_H

#include "porcupined/store/frame/frame.h"
#include "tools/lib/keel/buffer.h"

#define FRAME_HEADER_APART (16u << 10) /* the header of a larger message gets a frame of its own */

struct frame_packer {
	uint64_t size, offset; /* of the original, and how much of it is packed */
	bool in_line;          /* offset is not at the start of a line */
	struct keel_buffer table;
	struct keel_buffer decoded;
};

void frame_packer_init(struct frame_packer *packer, uint64_t size);
void frame_packer_exit(struct frame_packer *packer);
/* The number of bytes from packer->offset on that the next step looks at; 0 when all are packed. */
size_t frame_packer_window(const struct frame_packer *packer);
/* Appends the next frame's stored bytes to out, and advances packer->offset. Returns 0, -ENOMEM or -EFBIG. */
int frame_packer_step(struct frame_packer *packer, const uint8_t *window, struct keel_buffer *out);
/* Completes packer->table, which belongs before the frames. Returns 0 or -ENOMEM. */
int frame_packer_finish(struct frame_packer *packer);
/* The greatest length of the table for a message of that size. */
size_t frame_table_bound(uint64_t size);

/* Appends the packed form of a message that is in memory. Returns 0, -ENOMEM or -EFBIG. */
int frame_pack_all(const uint8_t *data, size_t n, struct keel_buffer *out);

#endif
