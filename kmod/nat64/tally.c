// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/nat64/tally.h"

u32 nat64_tally_read(struct nat64_tally tally)
{
	int count = 0;
	u32 shard;

	for (shard = 0; tally.credits && shard < NAT64_SHARDS; shard++)
		count -= atomic_read(&tally.credits->shard[shard].count);
	count += atomic_read(tally.total);
	/* Credit that was recalled meanwhile is subtracted twice. */
	return count > 0 ? count : 0;
}

bool nat64_tally_recall(struct nat64_tally tally, u32 shard)
{
	atomic_t *credit = &tally.credits->shard[shard].count;
	int count;

	do {
		count = atomic_read(credit);
		if (count <= 0)
			return false;
	} while (atomic_cmpxchg(credit, count, 0) != count);
	atomic_sub(count, tally.total);
	return true;
}

static bool nat64_tally_draw(struct nat64_tally tally, int count, u32 limit)
{
	if ((u32)atomic_add_return(count, tally.total) <= limit)
		return true;
	atomic_sub(count, tally.total);
	return false;
}

bool nat64_tally_take_shared(struct nat64_tally tally, u32 limit)
{
	bool recalled = false, distant;
	u32 shard;

	if (!tally.credits)
		return nat64_tally_draw(tally, 1, limit);
	distant = (u64)atomic_read(tally.total) + NAT64_SHARDS * NAT64_TALLY_BATCH <= limit;
	if (distant && nat64_tally_draw(tally, NAT64_TALLY_BATCH, limit)) {
		atomic_add(NAT64_TALLY_BATCH - 1, &tally.credits->shard[nat64_shard_index()].count);
		return true;
	}
	if (nat64_tally_draw(tally, 1, limit))
		return true;
	for (shard = 0; shard < NAT64_SHARDS; shard++)
		recalled |= nat64_tally_recall(tally, shard);
	return recalled && nat64_tally_draw(tally, 1, limit);
}
