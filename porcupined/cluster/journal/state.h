/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The journal in memory; private to porcupined/cluster/journal/. */
#ifndef PORCUPINED_CLUSTER_JOURNAL_STATE_H
#define PORCUPINED_CLUSTER_JOURNAL_STATE_H

#include "porcupined/cluster/journal/format.h"

/* Where the data of an entry is. */
struct journal_slot {
	uint64_t term;
	uint32_t segment;
	uint32_t offset;
	uint32_t len;
	uint32_t checksum;
	uint8_t type;
};

struct journal_group {
	struct journal *journal;
	struct journal_group *next;
	uint64_t id;
	uint64_t ticket;        /* covers its latest change */
	uint32_t state_segment; /* holds its latest state record */
	struct journal_state state;
	/* Slots of the entries up to state.last. Only during recovery may they start after state.first. */
	struct keel_buffer slots;
};

struct journal_batch {
	struct keel_buffer data; /* starts with the segment header if offset is 0 */
	uint32_t segment;
	uint32_t offset;
	uint32_t previous_end; /* if offset is 0 */
	uint32_t keep;         /* the oldest segment that is needed once this batch is durable */
};

struct journal {
	struct journal_disk *disk;
	uint64_t id;
	uint32_t segment_bytes;
	struct journal_group *groups;

	uint32_t oldest;  /* segment */
	uint32_t segment; /* with 'end': the position after the last batch that was begun */
	uint32_t end;

	struct journal_batch waiting;
	struct journal_batch written; /* in flight while begun > durable, then a cache for reads */
	uint64_t begun;
	uint64_t durable;
	int error;
};

/*
 * Applies a record to the groups in memory. 'end' is the offset in 'segment' at which the record ends.
 * Returns 0, -EINVAL (the record does not fit the group's state) or -ENOMEM.
 */
int journal_record_apply(struct journal *journal, const struct journal_record *record, uint32_t segment, uint32_t end);
/* Adds a record to the waiting batch and applies it. Any failure becomes the journal's error. */
int journal_record_add(struct journal *journal, const struct journal_record *record);

/* The index of the first entry that has a slot; last + 1 if there is none. */
uint64_t journal_group_base(const struct journal_group *group);
/* The segment of the group's first entry; UINT32_MAX if there is none. */
uint32_t journal_group_segment(const struct journal_group *group);
void journal_group_free(struct journal_group *group);

/* Durably marks a segment, whose batches end at 'end', as having a successor. */
int journal_segment_seal(const struct journal *journal, uint32_t segment, uint32_t end);

#endif
