// SPDX-License-Identifier: GPL-2.0-only
/*
 * Port leases. A whole LAN is one subscriber with one lock, so a CPU that makes many of its BIB entries takes their
 * ports in batches. Leases end at every run of the expiry worker, and before the subscriber is refused a port.
 */
#include "kmod/nat64/quota.h"
#include "kmod/nat64/state.h"

/* Under its shard's lock. Holds one reference to the subscriber for itself and one for each port that is left. */
struct nat64_lease {
	struct nat64_subscriber *subscriber;
	struct nat64_in6 prefix;
	u32 bucket, mark;
	u8 l4;
	u8 left;      /* ports in block and index */
	u8 uncounted; /* keys of hosts that got a port and are not in the subscriber's sketch yet */
	struct nat64_block *block[NAT64_LEASE_PORTS];
	u16 index[NAT64_LEASE_PORTS];
	u32 key[NAT64_LEASE_PORTS];
};

static struct nat64_lease **nat64_lease_slot(struct nat64_shard *shard, u32 bucket, enum nat64_l4 l4)
{
	return &shard->lease[(bucket * NAT64_L4_COUNT + l4) % NAT64_LEASE_SLOTS];
}

static bool nat64_lease_is_of(const struct nat64_lease *lease, const struct nat64_in6 *prefix)
{
	return !memcmp(&lease->prefix, prefix, sizeof(*prefix));
}

/* Requires the subscriber's lock. */
static void nat64_lease_count_hosts(struct nat64_lease *lease)
{
	while (lease->uncounted)
		nat64_fairness_count(lease->subscriber->busy, lease->key[--lease->uncounted], 1);
}

/* Requires the subscriber's lock. Takes ports only from blocks that the subscriber already has. */
static void nat64_lease_take_ports(struct nat64_table *table, struct nat64_lease *lease,
				   const struct nat64_visit *visit)
{
	const enum nat64_l4 l4 = (enum nat64_l4)lease->l4;
	struct nat64_visit leasing = *visit;
	struct nat64_block *block = NULL;

	leasing.leasing = 1;
	while (lease->left < NAT64_LEASE_PORTS) {
		int index = -1;

		if (block)
			index = nat64_ports_take(&block->ports, l4, get_random_u32(), visit->now,
						 visit->policy->lifetimes.hold_down);
		if (index < 0)
			index = nat64_port_take_owned(table, lease->subscriber, &leasing, l4, &block);
		if (index < 0)
			break;
		lease->block[lease->left] = block;
		lease->index[lease->left++] = index;
	}
	lease->subscriber->bibs += lease->left;
}

static void nat64_lease_refill(struct nat64_table *table, struct nat64_lease *lease, const struct nat64_visit *visit)
{
	spinlock_t *lock = nat64_subscriber_lock(table, lease->bucket);

	spin_lock_bh(lock);
	nat64_lease_count_hosts(lease);
	if (nat64_fairness_is_slack(table, lease->subscriber, visit))
		nat64_lease_take_ports(table, lease, visit);
	spin_unlock_bh(lock);
}

static void nat64_lease_end(struct nat64_table *table, struct nat64_lease **slot)
{
	struct nat64_lease *lease = *slot;
	struct nat64_subscriber *subscriber = lease->subscriber;
	spinlock_t *lock = nat64_subscriber_lock(table, lease->bucket);
	u32 i;

	WRITE_ONCE(*slot, NULL);
	spin_lock_bh(lock);
	nat64_lease_count_hosts(lease);
	for (i = 0; i < lease->left; i++)
		nat64_ports_release(&lease->block[i]->ports, (enum nat64_l4)lease->l4, lease->index[i], 0, 0);
	if (lease->left)
		subscriber->busy->full.protocols &= ~(1 << lease->l4);
	subscriber->busy->leases--;
	subscriber->bibs -= lease->left + 1;
	spin_unlock_bh(lock);
	kfree(lease);
}

static bool nat64_lease_use(struct nat64_table *table, struct nat64_lease **slot, struct nat64_bib *bib,
			    const struct nat64_visit *visit)
{
	struct nat64_lease *lease = *slot;
	u32 last;

	if (!nat64_quota_allows_session(table, visit->policy, lease->subscriber, 0))
		return false;
	if (!lease->left)
		nat64_lease_refill(table, lease, visit);
	if (!lease->left)
		return false;
	last = lease->left - 1;
	/* The router uses this port. The ordinary search knows how to skip such ports. */
	if (unlikely(nat64_port_unavailable(table, visit, bib->l4, lease->block[last], lease->index[last]))) {
		nat64_lease_end(table, slot);
		return false;
	}
	lease->left--;
	bib->subscriber = lease->subscriber;
	nat64_bib_set_port(bib, lease->block[last], lease->index[last]);
	bib->counted = nat64_fairness_applies(table, visit->policy);
	if (bib->counted)
		lease->key[lease->uncounted++] = nat64_fairness_key(table, &bib->host, bib->l4);
	return true;
}

bool nat64_lease_take(struct nat64_table *table, const struct nat64_in6 *prefix, u32 bucket, struct nat64_bib *bib,
		      const struct nat64_visit *visit)
{
	struct nat64_shard *shard = &table->shard[nat64_shard_index()];
	struct nat64_lease **slot = nat64_lease_slot(shard, bucket, bib->l4), *lease;
	bool taken = false;

	if (likely(!READ_ONCE(*slot)))
		return false;
	spin_lock_bh(&shard->lock);
	lease = *slot;
	if (lease && lease->l4 == bib->l4 && lease->mark == visit->mark && nat64_lease_is_of(lease, prefix))
		taken = nat64_lease_use(table, slot, bib, visit);
	spin_unlock_bh(&shard->lock);
	return taken;
}

void nat64_lease_start(struct nat64_table *table, u32 bucket, const struct nat64_bib *bib, u32 mark)
{
	struct nat64_shard *shard = &table->shard[nat64_shard_index()];
	struct nat64_lease **slot = nat64_lease_slot(shard, bucket, bib->l4), *lease = NULL;
	spinlock_t *lock = nat64_subscriber_lock(table, bucket);

	spin_lock_bh(&shard->lock);
	if (!*slot && !READ_ONCE(table->leases_paused))
		lease = kzalloc(sizeof(*lease), GFP_ATOMIC | __GFP_ACCOUNT | __GFP_NOWARN);
	if (lease) {
		lease->subscriber = bib->subscriber;
		lease->prefix = bib->subscriber->prefix;
		lease->bucket = bucket;
		lease->mark = mark;
		lease->l4 = bib->l4;
		spin_lock_bh(lock);
		lease->subscriber->bibs++;
		lease->subscriber->busy->leases++;
		spin_unlock_bh(lock);
		WRITE_ONCE(*slot, lease);
	}
	spin_unlock_bh(&shard->lock);
}

void nat64_lease_recall(struct nat64_table *table, const struct nat64_in6 *prefix)
{
	struct nat64_shard *shard;
	u32 i;

	for (shard = table->shard; shard < table->shard + NAT64_SHARDS; shard++) {
		spin_lock_bh(&shard->lock);
		for (i = 0; i < NAT64_LEASE_SLOTS; i++)
			if (shard->lease[i] && (!prefix || nat64_lease_is_of(shard->lease[i], prefix)))
				nat64_lease_end(table, &shard->lease[i]);
		spin_unlock_bh(&shard->lock);
	}
}

void nat64_lease_pause(struct nat64_table *table)
{
	/* A CPU that takes its shard's lock after the recall sees the flag. */
	WRITE_ONCE(table->leases_paused, 1);
	nat64_lease_recall(table, NULL);
}

void nat64_lease_resume(struct nat64_table *table)
{
	WRITE_ONCE(table->leases_paused, 0);
}
