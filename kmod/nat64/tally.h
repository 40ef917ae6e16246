/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * A count with an exact limit that CPUs raise and lower without a shared write. The total includes credit that each
 * shard has drawn in advance. Close to the limit, shards draw no more, and a refusal first recalls their credit.
 */
#ifndef OSNC_NAT64_TALLY_H
#define OSNC_NAT64_TALLY_H

#include "kmod/nat64/primitive.h"

#define NAT64_SHARDS 32 /* further CPUs share them */
#define NAT64_TALLY_BATCH 32
#define NAT64_TALLY_CREDIT_MAX (2 * NAT64_TALLY_BATCH) /* of one shard */

/* Only a hint: a shard's state is atomic or locked, so the caller may move to another CPU. */
static inline u32 nat64_shard_index(void)
{
	return (u32)raw_smp_processor_id() % NAT64_SHARDS;
}

/* Starts as all zero. The padding separates the counts from each other and from their neighbours at any alignment. */
struct nat64_credits {
	u8 padding[64];
	struct {
		atomic_t count;
		u8 padding[64 - sizeof(atomic_t)];
	} shard[NAT64_SHARDS];
};

/* Refers to a count. Without credits it is a plain shared one; they may be added at any time. */
struct nat64_tally {
	atomic_t *total;
	struct nat64_credits *credits;
};

/* Exact while no other CPU changes it. */
u32 nat64_tally_read(struct nat64_tally tally);
bool nat64_tally_take_shared(struct nat64_tally tally, u32 limit);
/* Returns a shard's credit to the total. False if it had none. */
bool nat64_tally_recall(struct nat64_tally tally, u32 shard);

/* Raises the count by one unless it would exceed limit. */
static inline bool nat64_tally_take(struct nat64_tally tally, u32 limit)
{
	if (tally.credits && (u32)atomic_read(tally.total) <= limit) {
		atomic_t *credit = &tally.credits->shard[nat64_shard_index()].count;

		if (likely(atomic_dec_return(credit) >= 0))
			return true;
		atomic_inc(credit);
	}
	return nat64_tally_take_shared(tally, limit);
}

static inline void nat64_tally_put(struct nat64_tally tally)
{
	const u32 shard = nat64_shard_index();

	if (!tally.credits)
		atomic_dec(tally.total);
	else if (atomic_inc_return(&tally.credits->shard[shard].count) >= NAT64_TALLY_CREDIT_MAX)
		nat64_tally_recall(tally, shard);
}

/* Whether the count is at least level. Reads the shards only if their credit could decide it. */
static inline bool nat64_tally_reaches(struct nat64_tally tally, u64 level)
{
	const u32 total = atomic_read(tally.total);

	if (likely(total < level))
		return false;
	return total >= level + NAT64_SHARDS * NAT64_TALLY_CREDIT_MAX || nat64_tally_read(tally) >= level;
}

#endif
