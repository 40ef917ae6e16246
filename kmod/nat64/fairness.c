// SPDX-License-Identifier: GPL-2.0-only
/*
 * Keeps one host from taking all ports of its subscriber: a host gets another port only while it has fewer than seven
 * times as many as the subscriber can still get. Each busy host thus leaves an eighth of what it found.
 *
 * Hosts choose their addresses, so their BIB entries are counted in a count-min sketch of fixed size. Every function
 * requires the subscriber's lock.
 */
#include "kmod/nat64/quota.h"
#include "kmod/nat64/state.h"

#define NAT64_FAIRNESS_RATIO 7
#define NAT64_FAIRNESS_COUNTERS 256 /* in each of the sketch's two rows */
#define NAT64_FAIRNESS_BIBS 256     /* a subscriber with no more BIB entries than this needs no sketch */

struct nat64_host_counts {
	u32 row[2][NAT64_FAIRNESS_COUNTERS];
};

static void nat64_fairness_find(const struct nat64_table *table, struct nat64_host_counts *counts,
				const struct nat64_in6 *host, enum nat64_l4 l4, u32 *counter[2])
{
	const u32 hash = nat64_bib_hash6(table, l4, host, 0);

	counter[0] = &counts->row[0][hash % NAT64_FAIRNESS_COUNTERS];
	counter[1] = &counts->row[1][(hash >> 16) % NAT64_FAIRNESS_COUNTERS];
}

static bool nat64_fairness_applies(const struct nat64_table *table, const struct nat64_policy *policy)
{
	return policy->elastic_blocks && table->shape.subscriber_length < 128;
}

void nat64_fairness_add(const struct nat64_table *table, const struct nat64_policy *policy, struct nat64_bib *bib)
{
	struct nat64_subscriber *subscriber = bib->subscriber;
	u32 *counter[2];

	if (likely(subscriber->bibs <= NAT64_FAIRNESS_BIBS) || !nat64_fairness_applies(table, policy))
		return;
	if (!subscriber->hosts)
		subscriber->hosts = kzalloc(sizeof(*subscriber->hosts), GFP_ATOMIC | __GFP_ACCOUNT | __GFP_NOWARN);
	/* Without memory, the entry goes uncounted and the next one tries again. */
	if (!subscriber->hosts)
		return;
	nat64_fairness_find(table, subscriber->hosts, &bib->host, (enum nat64_l4)bib->l4, counter);
	++*counter[0];
	++*counter[1];
	bib->counted = 1;
}

void nat64_fairness_remove(const struct nat64_table *table, const struct nat64_bib *bib)
{
	u32 *counter[2];

	if (!bib->counted)
		return;
	nat64_fairness_find(table, bib->subscriber->hosts, &bib->host, (enum nat64_l4)bib->l4, counter);
	--*counter[0];
	--*counter[1];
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
	owned = nat64_subscriber_count_blocks(subscriber, visit->mark);
	if (owned < visit->policy->max_blocks)
		quota = (visit->policy->max_blocks - owned) << block->halvings;
	if (quota > capacity - used)
		quota = capacity - used;
	return (u64)(quota > elastic ? quota : elastic) * size;
}

bool nat64_fairness_allows(struct nat64_table *table, struct nat64_subscriber *subscriber,
			   const struct nat64_visit *visit, const struct nat64_in6 *host, enum nat64_l4 l4)
{
	struct nat64_block *block;
	u32 *counter[2], reserve;
	u64 available;
	bool reuses;

	if (likely(!subscriber->hosts) || !nat64_fairness_applies(table, visit->policy))
		return true;
	nat64_fairness_find(table, subscriber->hosts, host, l4, counter);
	reserve = (*counter[0] < *counter[1] ? *counter[0] : *counter[1]) / NAT64_FAIRNESS_RATIO;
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
