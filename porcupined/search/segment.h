/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A segment of the search index: the signatures of some consecutive messages of one mailbox. Its file has them by rows, so
 * a probe reads one row for all messages. See Documentation/design/imap.md. Pure.
 */
#ifndef PORCUPINED_SEARCH_SEGMENT_H
#define PORCUPINED_SEARCH_SEGMENT_H

#include "porcupined/mail/value/types.h"
#include "porcupined/message/grams.h"
#include "porcupined/message/summary.h"
#include "tools/lib/keel/buffer.h"

#define SEGMENT_COLUMNS_FULL 12288u /* at which a segment takes no further message */
#define SEGMENT_COLUMNS_MAX (SEGMENT_COLUMNS_FULL + MESSAGE_COLUMNS_MAX)
#define SEGMENT_SUMMARIES_FULL (4u << 20) /* the same, in bytes of their records */
#define SEGMENT_RECORD_MAX (MESSAGE_RECORD_HEAD + MESSAGE_SUMMARY_MAX)
#define SEGMENT_BYTES_MAX \
	(SEGMENT_COLUMNS_MAX * (MESSAGE_COLUMN_BYTES + 21) + SEGMENT_SUMMARIES_FULL + SEGMENT_RECORD_MAX)

struct segment_entry {
	uint64_t lsn;
	uint32_t digest; /* search_segment_digest() */
	uint32_t columns;
};

/* A segment that is being built. A zeroed one is empty. */
struct segment {
	struct keel_buffer entries, signatures;
	uint64_t bytes; /* of its messages */

	/* See summaries.h. */
	struct keel_buffer summaries;
	uint64_t author;
	bool is_unsigned; /* its signatures pass every probe; see files.h */
};

/* A file that is being read. */
struct segment_file {
	/* Set by the caller. */
	struct store_id mailbox;
	uint32_t scheme;
	int (*read)(void *arg, void *out, size_t len, uint64_t offset); /* all of them; -ENODATA beyond the end */
	void *arg;

	/* Set by search_segment_open(). */
	const struct segment_entry *entries;
	size_t n;
	uint64_t bytes;
	uint32_t stored_scheme; /* also with -ESTALE */

	uint64_t author; /* set by search_summaries_open() */

	/* Private. */
	struct keel_buffer directory, offsets;
	uint32_t columns, crc;
};

/* Tells apart two messages that have had the same LSN, as after a restore. */
uint32_t search_segment_digest(const struct store_message *message);

void search_segment_free(struct segment *segment);
/* LSNs must rise, and the segment must not be full. Returns 0 or -ENOMEM. */
int search_segment_add(struct segment *segment, const struct store_message *message, const void *signature,
		       size_t columns);
/* Appends the file. Returns 0 or -ENOMEM. */
int search_segment_encode(const struct segment *segment, const struct store_id *mailbox, uint32_t scheme,
			  struct keel_buffer *out);

static inline const struct segment_entry *search_segment_entries(const struct segment *segment, size_t *n)
{
	*n = segment->entries.len / sizeof(struct segment_entry);
	return (const struct segment_entry *)(const void *)segment->entries.data;
}

static inline bool search_segment_is_full(const struct segment *segment)
{
	return segment->signatures.len / MESSAGE_COLUMN_BYTES >= SEGMENT_COLUMNS_FULL ||
	       segment->summaries.len >= SEGMENT_SUMMARIES_FULL;
}

/* These three return 0, -EBADMSG for damage, or -errno. -ESTALE: the file has another scheme. The close is always due. */
int search_segment_open(struct segment_file *file);
/* Leaves in candidates, which has room for all entries, the indexes of those that pass all probes. */
int search_segment_probe(const struct segment_file *file, const uint32_t *probes, size_t n_probes, uint32_t *candidates,
			 size_t *n);
/* Appends the file's messages, which follow the segment's. */
int search_segment_load(const struct segment_file *file, struct segment *segment);
void search_segment_close(struct segment_file *file);
/* The offset of the first byte after the signatures. */
uint64_t search_segment_end(const struct segment_file *file);
/* Returns 0, -EBADMSG if the bytes are missing or unreadable, or -errno. */
int search_segment_read(const struct segment_file *file, void *out, size_t len, uint64_t offset);

/* Whether the entries include each of the messages, which are in order. */
bool search_segment_covers(const struct segment_entry *entries, size_t n_entries, const struct store_message *messages,
			   size_t n);
/* Drops all but those messages, which it covers. */
void search_segment_reduce(struct segment *segment, const struct store_message *messages, size_t n);

#endif
