/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The one decoder of a body's payload: plain, compressed as a whole, or in frames. It does no I/O of its own.
 * One thread at a time.
 */
#ifndef PORCUPINED_STORE_LOG_UNPACK_H
#define PORCUPINED_STORE_LOG_UNPACK_H

#include "porcupined/message/extent.h"
#include "porcupined/store/frame/frame.h"
#include "porcupined/store/log/record.h"

#define UNPACK_AT_ONCE (1u << 20) /* bytes up to which an extent comes in one chunk */
#define UNPACK_CHUNK (256u << 10)

struct unpack_position {
	uint32_t offset; /* in the message */
	uint32_t crc;    /* of the payload up to there, unless frames are left out */
	struct frame frame;
	bool has_begun, has_ended;
};

struct unpacker {
	/* Set by the caller; the other fields start as zero. */
	uint8_t flags; /* these four are the record's */
	uint32_t length, raw, crc;
	struct message_extent extent;
	/* Lends n bytes of the payload until its next call. Returns 0 or -errno. */
	int (*load)(void *arg, uint32_t offset, size_t n, const uint8_t **data);
	void *arg;

	struct unpack_position position;
	struct frame_table table;
	struct keel_buffer table_bytes, out;
};

/*
 * Lends the next chunk of the extent until the next call. Returns its length, 0 at the end, -EBADMSG, -ENOMEM or
 * load()'s error. After an error the call can be repeated, also with another copy of the payload.
 *
 * A frame is verified before it is given, and so is everything that comes in one chunk. The payload's own checksum is
 * verified before the last chunk, unless unpack_is_partial().
 */
ssize_t unpack_next(struct unpacker *unpacker, const uint8_t **data);
/* Whether only the table and some frames are loaded. Nothing then shows that the payload belongs to the record. */
bool unpack_is_partial(const struct unpacker *unpacker);
/* Whether damage could be found only after the first chunk of a body or range. The following two rule that out. */
bool unpack_is_long(const struct unpacker *unpacker);
int unpack_verify_payload(struct unpacker *unpacker);
int unpack_verify_range(struct unpacker *unpacker); /* only if unpack_is_partial() */
/* Whether the chunks so far agree with this intact copy of the payload. */
bool unpack_agrees(const struct unpacker *unpacker, const uint8_t *payload);
/* Passes all chunks to sink. Returns 0, an error of unpack_next(), or the sink's nonzero result. */
int unpack_each(struct unpacker *unpacker, frame_sink_fn sink, void *arg);
void unpack_exit(struct unpacker *unpacker);

#endif
