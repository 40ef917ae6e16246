/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What is left of a journal that is damaged or outdated: its intact batches, also those behind a gap. The entries are
 * genuine, but a group's term, vote and last entry may have been later ones. Nothing here writes to a disk.
 */
#ifndef PORCUPINED_CLUSTER_JOURNAL_REMAINS_H
#define PORCUPINED_CLUSTER_JOURNAL_REMAINS_H

#include "porcupined/cluster/journal/journal.h"

struct remains_entry {
	uint64_t index, term;
	uint64_t previous_term; /* of the entry before it; 0 if a gap hides that */
	struct journal_disk *disk;
	uint32_t segment, offset, len, checksum;
	uint32_t gaps; /* before it */
	uint8_t type;
};

struct remains_group {
	struct remains_group *next;
	uint64_t id;
	struct journal_state state; /* the last that is intact; zeroed if none is */
	struct keel_buffer entries; /* struct remains_entry, by rising index */
};

/* A zeroed one is empty. */
struct remains {
	struct remains_group *groups;
	uint32_t gaps;
};

/* Adds a journal, which is later than those added before. The disk must outlive the remains. Returns 0 or -errno. */
int remains_add(struct remains *remains, struct journal_disk *disk);
void remains_free(struct remains *remains);

/* These two return NULL if there is none. The second accepts NULL. */
const struct remains_group *remains_find(const struct remains *remains, uint64_t id);
const struct remains_entry *remains_entry_find(const struct remains_group *group, uint64_t index);
/* As journal_entry_read(). */
int remains_entry_read(const struct remains_entry *entry, struct keel_buffer *out);

static inline const struct remains_entry *remains_entries(const struct remains_group *group, size_t *count)
{
	*count = group ? group->entries.len / sizeof(struct remains_entry) : 0;
	return group ? (const struct remains_entry *)group->entries.data : NULL;
}

#endif
