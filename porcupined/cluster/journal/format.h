/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Encoding and decoding of segment headers, batches and records. No I/O. */
#ifndef PORCUPINED_CLUSTER_JOURNAL_FORMAT_H
#define PORCUPINED_CLUSTER_JOURNAL_FORMAT_H

#include "porcupined/cluster/journal/journal.h"
#include "tools/lib/keel/cursor.h"

#define JOURNAL_HEADER_SIZE 32
#define JOURNAL_BATCH_HEADER_SIZE 16
#define JOURNAL_BATCH_MAX (256u << 20)

struct journal_header {
	uint32_t version;
	uint32_t segment;
	uint64_t id;
	uint32_t previous_end; /* where the batches of the preceding segment end */
};

/* The position of a batch. Its checksum covers the position, so a copy of it elsewhere is not a batch. */
struct journal_position {
	uint64_t id;
	uint32_t segment;
	uint32_t offset;
};

enum journal_record_type {
	JOURNAL_RECORD_STATE = 1,
	JOURNAL_RECORD_ENTRY = 2,
	JOURNAL_RECORD_REMOVE = 3,
	JOURNAL_RECORD_SEAL = 4,
};

struct journal_record {
	enum journal_record_type type;
	uint64_t group;
	uint64_t index;             /* JOURNAL_RECORD_ENTRY */
	struct journal_entry entry; /* JOURNAL_RECORD_ENTRY; its data ends the record */
	struct journal_state state; /* JOURNAL_RECORD_STATE */
};

/* Encoders append to 'out' and leave errors in out->failed. */
void journal_header_encode(struct keel_buffer *out, const struct journal_header *header);
/* Returns 0, -EBADMSG, or -EPROTONOSUPPORT with header->version set. */
int journal_header_decode(const uint8_t *data, size_t len, struct journal_header *header);

/* Reserves the batch header; records follow. */
void journal_batch_start(struct keel_buffer *out);
/* Fills in the header of the 'len' bytes at 'batch', which include that header. */
void journal_batch_finish(uint8_t *batch, size_t len, const struct journal_position *position);
/* The size of the intact batch at the start of 'data', header included, or 0. */
size_t journal_batch_check(const uint8_t *data, size_t len, const struct journal_position *position);
/* Whether an intact batch header starts anywhere in 'data' after its first byte. */
bool journal_batch_follows(const uint8_t *data, size_t len, const struct journal_position *position);

void journal_record_encode(struct keel_buffer *out, const struct journal_record *record);
/* Returns false if the record is malformed. record->entry.data points into the cursor's memory. */
bool journal_record_decode(struct keel_cursor *in, struct journal_record *record);
bool journal_state_valid(const struct journal_state *state);

#endif
