/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A summary has what a list of messages shows of one message: some header fields, the tree of its parts, and its preview.
 * It holds the message's own bytes and no response text, so a forged one cannot break a protocol's syntax.
 * See Documentation/design/imap.md.
 */
#ifndef PORCUPINED_MESSAGE_SUMMARY_H
#define PORCUPINED_MESSAGE_SUMMARY_H

#include "porcupined/message/structure.h"

/* Rises with any change of the format, of the choice of fields, or of the parsers of headers, parts and previews. */
#define MESSAGE_SUMMARY_VERSION 1
#define MESSAGE_SUMMARY_MAX (32u << 10) /* bytes; a message that needs more has no summary */

/* A block is a run of records. It ends with the record that reaches MESSAGE_BLOCK_FULL. */
#define MESSAGE_BLOCK_RECORDS 512u
#define MESSAGE_BLOCK_FULL (256u << 10)
#define MESSAGE_RECORD_HEAD 16u /* bytes before a record's summary */

/* The texts are borrowed. */
struct message_summary {
	struct message_text fields; /* a header */
	struct message_text preview;
	struct message_text parts; /* for message_summary_parts() */
};

/* A command leaves out of its blocks what it does not show. */
enum message_summary_piece {
	MESSAGE_SUMMARY_FIELDS = 1 << 0,
	MESSAGE_SUMMARY_PREVIEW = 1 << 1,
	MESSAGE_SUMMARY_PARTS = 1 << 2,
	MESSAGE_SUMMARY_ALL = MESSAGE_SUMMARY_FIELDS | MESSAGE_SUMMARY_PREVIEW | MESSAGE_SUMMARY_PARTS,
};

struct message_record {
	uint64_t key;
	uint32_t checksum;
	struct message_text summary; /* empty if the message has none */
};

typedef bool (*message_field_test)(const uint8_t *name, size_t len);

/* Keeps the fields that pass the test, also of attached messages. Returns 0, -E2BIG, or the buffer's error. */
int message_summary_append(struct keel_buffer *out, struct message_text header,
			   const struct message_structure *structure, struct message_text preview,
			   message_field_test is_kept);
/* Returns false for malformed bytes. */
bool message_summary_read(struct message_summary *summary, struct message_text bytes);
/*
 * Rebuilds the tree, in which each part's content starts at offset 0. Returns 0, -EBADMSG or -ENOMEM;
 * message_structure_free() is always due.
 */
int message_summary_parts(const struct message_summary *summary, struct message_structure *out);

/* Returns the buffer's error. */
int message_record_append(struct keel_buffer *block, const struct message_record *record);
/* Returns false at the end of the block, or if the record is cut. */
bool message_record_take(struct keel_cursor *block, struct message_record *record);
/* Empties those pieces in the records from that offset on, whose checksums then no longer hold. */
void message_block_trim(struct keel_buffer *block, size_t offset, unsigned omitted);

#endif
