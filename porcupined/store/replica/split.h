/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A replica's range of buckets, and the command that divides it between two stores. */
#ifndef PORCUPINED_STORE_REPLICA_SPLIT_H
#define PORCUPINED_STORE_REPLICA_SPLIT_H

#include <stdatomic.h>

#include "porcupined/store/store.h"

#define STORE_SPLIT_NOTE_MAX 256
#define STORE_SPLIT_FILE "SPLIT"
#define STORE_SPLIT_INDEX "index.split" /* of the lower half, until the split is applied */

struct store_range {
	uint16_t first, last; /* inclusive */
};

/*
 * The buckets of the store: all, unless it comes from a split. It narrows before the index loses a row, and before the
 * split's done() runs, so a read is valid if its bucket is in the range afterwards. A command with a record of another
 * bucket, other than a body, is refused with -EREMOTE.
 */
struct store_range store_range(const struct store *store);

static inline bool store_range_has(struct store_range range, uint16_t bucket)
{
	return range.first <= bucket && bucket <= range.last;
}

static inline bool store_range_is_whole(struct store_range range)
{
	return !range.first && range.last == STORE_BUCKETS - 1;
}

/*
 * Appends the command that hands the buckets from 'at' on to a new store. Applying it creates the closed store
 * config.split_path/GROUP.new (16 hexadecimal digits), durably and in place of an older one, and only then narrows this
 * store, durably too. The new store has hard links to the segments, continues the LSNs and command indexes, and has a
 * file SPLIT with the note. The command is refused with -EREMOTE unless first < at <= last, so it can be repeated.
 */
int store_command_encode_split(struct store *store, uint16_t at, uint64_t group, const void *note, size_t note_len,
			       struct keel_buffer *out);

/*
 * Builds the indexes of both halves while the store goes on, or brings them up to date, so that applying that command
 * takes a time that does not depend on the amount of mail. Compaction pauses from now until the split or the close.
 * Returns 0, -EREMOTE as the command would, -ECANCELED once *cancelled is set, or -errno. After -ENOSPC the command
 * would fail too. [blocks]
 */
int store_split_prepare(struct store *store, uint16_t at, uint64_t group, const atomic_bool *cancelled);
/* The bytes of free space that the disk lacks for that. */
uint64_t store_split_shortage(struct store *store);
/* Whether the halves lack only the records of unsealed segments. Makes no system call. */
bool store_split_is_prepared(struct store *store);

/* Deletes the closed store's own files in path, and nothing else there. Can be repeated after a crash. [blocks] */
int store_erase(const char *path);

#endif
