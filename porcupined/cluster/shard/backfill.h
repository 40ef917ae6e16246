/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A backfill gives a follower the entries that its leader has dropped, from the journal of another member, the donor.
 * It runs between fetch() and shard_fetch_end(). See Documentation/design/cluster.md.
 */
#ifndef PORCUPINED_CLUSTER_SHARD_BACKFILL_H
#define PORCUPINED_CLUSTER_SHARD_BACKFILL_H

#include "porcupined/cluster/shard/outline.h"
#include "porcupined/cluster/shard/shard.h"

struct shard_backfill {
	struct replica_position last; /* the last entry that the local log shares with the donor's */
	struct replica_position end;  /* of the leader's snapshot */
};

/* Returns false unless the donor has every missing entry. The machine has applied the entries up to 'applied'. */
bool shard_backfill_plan(struct shard *shard, const struct outline *donor, uint64_t applied,
			 struct shard_backfill *backfill);
/* The entries of one term to request next; at least one, since the backfill must not be at its end. */
struct outline_span shard_backfill_next(const struct shard_backfill *backfill, const struct outline *donor);
/*
 * Appends a result of shard_entries_encode(), and advances backfill->last. Returns as replica_backfill(). To be followed
 * by shard_poll().
 */
int shard_backfill_append(struct shard *shard, struct shard_backfill *backfill, const void *entries, size_t len,
			  uint64_t now);

#endif
