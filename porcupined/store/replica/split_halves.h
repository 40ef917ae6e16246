/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The indexes of a split's two halves, which are built while the store goes on. All calls need store->lock_split. */
#ifndef PORCUPINED_STORE_REPLICA_SPLIT_HALVES_H
#define PORCUPINED_STORE_REPLICA_SPLIT_HALVES_H

#include "porcupined/store/state.h"

enum { SPLIT_LOWER, SPLIT_UPPER, SPLIT_HALVES };

struct split_halves {
	uint16_t at;
	uint64_t group;
	struct store_range ranges[SPLIT_HALVES];
	struct index indexes[SPLIT_HALVES];
	uint64_t covered;          /* by both */
	unsigned incompat;         /* in the new store's file STORE, or 0 */
	char staged[32], name[32]; /* of the new store, in split_path */
	int parent, dir, log;      /* split_path, the staged store, and its log/ */
};

/* Sets store->halves, or brings it up to the sealed segments. A failure discards it. Returns 0 or -errno. */
int split_halves_update(struct store *store, uint16_t at, uint64_t group, const atomic_bool *cancelled);
/* Writes the staged store's file STORE, unless it has the present features. */
int split_halves_identify(struct store *store);
/* Links the sealed segments into the staged store, and appends their struct manifest_entry to 'listed'. */
int split_halves_link(struct store *store, struct keel_buffer *listed);

/* split_follow.c: applies the records of the sealed segments that continue the halves. */
int split_follow(struct store *store, struct split_halves *halves);
/* The sealed segment with the first record after that LSN, or 0. Needs no lock of the caller. */
uint64_t split_follow_next(struct store *store, uint64_t covered);

#endif
