// SPDX-License-Identifier: GPL-2.0-only
/*
 * Keeps one host from taking all ports of its subscriber: a host gets another port only while it has fewer than seven
 * times as many as the subscriber can still get. Each busy host thus leaves an eighth of what it found.
 *
 * Hosts choose their addresses, so their BIB entries are counted in a count-min sketch of fixed size.
 */
#include "kmod/nat64/quota.h"
#include "kmod/nat64/state.h"

#define NAT64_FAIRNESS_RATIO 7

bool nat64_fairness_applies(const struct nat64_table *table, const struct nat64_policy *policy)
{
	return policy->elastic_blocks && table->shape.subscriber_length < 128;
}

u32 nat64_fairness_key(const struct nat64_table *table, const struct nat64_in6 *host, enum nat64_l4 l4)
{
	return nat64_bib_hash6(table, l4, host, 0);
}

static s32 *nat64_fairness_counter(struct nat64_busy *busy, u32 row, u32 key)
{
	return &busy->hosts[row][(u16)(key >> 16 * row) * NAT64_FAIRNESS_COUNTERS >> 16];
}

void nat64_fairness_count(struct nat64_busy *busy, u32 key, int change)
{
	*nat64_fairness_counter(busy, 0, key) += change;
	*nat64_fairness_counter(busy, 1, key) += change;
}

static u32 nat64_fairness_estimate(struct nat64_busy *busy, u32 key)
{
	const s32 first = *nat64_fairness_counter(busy, 0, key), second = *nat64_fairness_counter(busy, 1, key);
	const s32 least = first < second ? first : second;

	/* An entry from a lease can end before the lease has counted it. */
	return least > 0 ? least : 0;
}

void nat64_fairness_add(const struct nat64_table *table, const struct nat64_policy *policy, struct nat64_bib *bib)
{
	struct nat64_subscriber *subscriber = bib->subscriber;

	if (!subscriber->busy || subscriber->bibs <= NAT64_BUSY_BIBS || !nat64_fairness_applies(table, policy))
		return;
	nat64_fairness_count(subscriber->busy, nat64_fairness_key(table, &bib->host, (enum nat64_l4)bib->l4), 1);
	bib->counted = 1;
}

void nat64_fairness_remove(const struct nat64_table *table, const struct nat64_bib *bib)
{
	if (bib->counted)
		nat64_fairness_count(bib->subscriber->busy,
				     nat64_fairness_key(table, &bib->host, (enum nat64_l4)bib->l4), -1);
}

/* Ports of the blocks that the subscriber can still take. The count may stop once it exceeds enough. */
static u64 nat64_fairness_pool_ports(struct nat64_table *table, const struct nat64_subscriber *subscriber,
				     const struct nat64_visit *visit, u32 enough)
{
	const struct nat64_block *block = subscriber->block;
	u32 used, capacity, owned, size, elastic = 0, quota = 0;

	while (block && !nat64_block_serves(block, visit->mark))
		block = block->next;
	/* A subscriber's first block of a mark is subject to the block quota alone. */
	if (!block)
		return ~0U;
	size = table->shape.block_size >> block->halvings;
	nat64_quota_usage(table, subscriber, visit, &used, &capacity);
	if (!nat64_quota_scarce(used, capacity))
		elastic = capacity - capacity / 8 - used;
	if ((u64)elastic * size > enough)
		return (u64)elastic * size;
	owned = nat64_subscriber_count_blocks(subscriber, visit);
	if (owned < visit->policy->max_blocks)
		quota = (visit->policy->max_blocks - owned) << block->halvings;
	if (quota > capacity - used)
		quota = capacity - used;
	return (u64)(quota > elastic ? quota : elastic) * size;
}

bool nat64_fairness_is_slack(struct nat64_table *table, const struct nat64_subscriber *subscriber,
			     const struct nat64_visit *visit)
{
	const u32 enough = subscriber->bibs / NAT64_FAIRNESS_RATIO + NAT64_SHARDS * NAT64_LEASE_PORTS;

	return !nat64_fairness_applies(table, visit->policy) ||
	       nat64_fairness_pool_ports(table, subscriber, visit, enough) > enough;
}

bool nat64_fairness_allows(struct nat64_table *table, struct nat64_subscriber *subscriber,
			   const struct nat64_visit *visit, const struct nat64_in6 *host, enum nat64_l4 l4)
{
	struct nat64_block *block;
	u32 reserve;
	u64 available;
	bool reuses;

	if (likely(!subscriber->busy) || !nat64_fairness_applies(table, visit->policy))
		return true;
	reserve = nat64_fairness_estimate(subscriber->busy, nat64_fairness_key(table, host, l4)) / NAT64_FAIRNESS_RATIO;
	if (!reserve)
		return true;
	reuses = l4 == NAT64_L4_TCP && nat64_quota_cuts_timeouts(visit->policy);
	available = nat64_fairness_pool_ports(table, subscriber, visit, reserve);
	for (block = subscriber->block; block && available <= reserve; block = block->next) {
		if (!nat64_block_serves(block, visit->mark))
			continue;
		/* TCP ports in hold-down are reused when no others are left. */
		if (reuses)
			available += block->ports.count - block->ports.used[l4];
		else
			available += nat64_ports_count_free(&block->ports, l4, visit->now,
							    visit->policy->lifetimes.hold_down);
	}
	return available > reserve;
}
