/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads tar archives, packages and compressed files (with libarchive, whose type names clash with archive/archive.h). */
#ifndef JVM_BROKER_BROKER_UNPACK_H
#define JVM_BROKER_BROKER_UNPACK_H

#include "tools/lib/keel/buffer.h"

#define UNPACK_MEMBER_MAX ((size_t)256 << 20)
#define UNPACK_PART_STEP (UNPACK_MEMBER_MAX / 2)
#define UNPACK_BLOCK_SIZE (64 << 10)
#define UNPACK_PART_MAX (UNPACK_MEMBER_MAX + UNPACK_BLOCK_SIZE)
#define UNPACK_NO_MEMORY "cannot unpack it: out of memory"
#define UNPACK_TOO_LARGE "its unpacked size exceeds limits.unpacked"

/*
 * Borrowed until the visitor returns. A member that exceeds UNPACK_MEMBER_MAX is visited in overlapping parts, which
 * begin UNPACK_PART_STEP bytes apart.
 */
struct unpack_member {
	const char *name; /* "data" for the content of a compressed file */
	size_t name_len;
	const uint8_t *data;
	size_t size;
	uint64_t offset; /* of this part */
	bool continues;  /* another part follows */
};

/* Input that may hold any bytes but gives no content: the fields of a gzip or RPM header, or skippable frames */
struct unpack_gap {
	const uint8_t *start, *end;
};

/* Of the input that a walk has read */
struct unpack_extent {
	size_t size;             /* without any data after a compressed file */
	bool is_damaged;         /* or truncated */
	struct keel_buffer gaps; /* an array of struct unpack_gap; the caller frees it, also after a failure */
};

/* Results of a walk, besides 0 and -errno */
enum unpack_result {
	UNPACK_STOPPED = 1, /* by the visitor */
	UNPACK_UNREADABLE,  /* the rest is damaged or has an unsupported format, and shows no sign of code */
};

/* A result other than 0 stops the walk, which returns it. */
typedef int unpack_visitor(void *arg, const struct unpack_member *member);

/* A quick test of the first bytes. */
bool unpack_is_known(const uint8_t *data, size_t len);
/* Whether it begins with a skippable frame, so that the magic number of zstd or LZ4 may follow at any distance. */
bool unpack_begins_skippable(const uint8_t *data, size_t len);
/*
 * Visits the members of content that is known.
 * budget: the bytes that may still be unpacked, which this reduces.
 * Returns 0, the visitor's result or a system error. If a part remains unread, returns UNPACK_UNREADABLE or -EBADMSG,
 * with the cause in why. The content before any damage is visited first.
 */
int unpack_walk(const uint8_t *data, size_t len, struct unpack_extent *extent, uint64_t *budget, unpack_visitor *visit,
		void *arg, struct keel_buffer *why);
/* As unpack_walk, for compressed data that may be a chance match: damage is its end. Other data counts as damaged. */
int unpack_salvage(const uint8_t *data, size_t len, struct unpack_extent *extent, uint64_t *budget,
		   unpack_visitor *visit, void *arg, struct keel_buffer *why);

#endif
