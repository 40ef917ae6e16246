// SPDX-License-Identifier: GPL-2.0-only
/* Chooses the port of a new BIB entry: from a lease, from the subscriber's blocks, or from a new block. */
#include "kmod/nat64/host.h"
#include "kmod/nat64/quota.h"
#include "kmod/nat64/state.h"

#define BOUND_TRIES 16      /* ports that the host turned out to use, one after the other */
#define RECENT_BLOCKS 16    /* blocks of a subscriber among which a port is chosen randomly */
#define NAT64_LEASE_RATE 64 /* new BIB entries in one second from which a busy subscriber gets leases */

bool nat64_port_unavailable(struct nat64_table *table, const struct nat64_visit *visit, enum nat64_l4 l4,
			    const struct nat64_block *block, u16 index)
{
	const __be32 address = cpu_to_be32(block->place.address);
	const __be16 port = cpu_to_be16(block->first + index);

	if (nat64_forward_find(table, l4, port))
		return true;
	return table->calls->bound(table->owner, l4, address, port) ||
	       (table->calls->clashes && table->calls->clashes(table->owner, visit, l4, address, port));
}

/* A free port of this block that the host does not use: its index, or -1. */
static int nat64_port_take_of_block(struct nat64_table *table, struct nat64_block *block,
				    const struct nat64_visit *visit, enum nat64_l4 l4)
{
	int refused[BOUND_TRIES], tries, index = -1;
	u32 hold_down = visit->policy->lifetimes.hold_down;

	for (tries = 0; tries < BOUND_TRIES; tries++) {
		if (unlikely(visit->take_held))
			index = nat64_ports_take_held(&block->ports, l4, get_random_u32());
		else
			index = nat64_ports_take(&block->ports, l4, get_random_u32(), visit->now, hold_down);
		if (index < 0 || visit->leasing || !nat64_port_unavailable(table, visit, l4, block, index))
			break;
		refused[tries] = index;
		index = -1;
	}
	while (tries-- > 0)
		nat64_ports_release(&block->ports, l4, refused[tries], visit->now, 0);
	return index;
}

/* A port of a random one of the subscriber's first RECENT_BLOCKS blocks: its index in *of, or -1. */
static int nat64_port_take_recent(struct nat64_table *table, struct nat64_subscriber *subscriber,
				  const struct nat64_visit *visit, enum nat64_l4 l4, struct nat64_block **of,
				  struct nat64_block ***rest)
{
	struct nat64_block *recent[RECENT_BLOCKS], **at;
	u32 count = 0, start = 0, i;
	int index = -1;

	for (at = &subscriber->block; *at && count < RECENT_BLOCKS; at = &(*at)->next)
		if (nat64_block_serves(*at, visit->mark))
			recent[count++] = *at;
	*rest = at;
	if (count > 1)
		start = ((u64)get_random_u32() * count) >> 32;
	for (i = 0; i < count && index < 0; i++) {
		*of = recent[(start + i) % count];
		index = nat64_port_take_of_block(table, *of, visit, l4);
	}
	return index;
}

/* Ports leave the hold-down only when the clock ticks, so the result of a vain search stands for its second. */
static bool nat64_port_known_full(const struct nat64_busy *busy, const struct nat64_visit *visit, enum nat64_l4 l4)
{
	if (!busy || visit->take_held)
		return false;
	return busy->full.time == visit->now && busy->full.mark == visit->mark && busy->full.protocols & 1 << l4;
}

static void nat64_port_note_full(struct nat64_busy *busy, const struct nat64_visit *visit, enum nat64_l4 l4)
{
	if (!busy)
		return;
	if (busy->full.time != visit->now || busy->full.mark != visit->mark)
		busy->full.protocols = 0;
	busy->full.time = visit->now;
	busy->full.mark = visit->mark;
	busy->full.protocols |= 1 << l4;
}

/* A block has come to the front for l4, which may push a free port of another protocol out of the recent blocks. */
static void nat64_port_note_front(struct nat64_busy *busy, enum nat64_l4 l4)
{
	if (busy)
		busy->full.protocols &= 1 << l4;
}

/* A LAN can have thousands of blocks, so an older one with a free port moves to the front for the next search. */
int nat64_port_take_owned(struct nat64_table *table, struct nat64_subscriber *subscriber,
			  const struct nat64_visit *visit, enum nat64_l4 l4, struct nat64_block **of)
{
	struct nat64_block **at, *block;
	int index = nat64_port_take_recent(table, subscriber, visit, l4, of, &at);

	if (index >= 0 || nat64_port_known_full(subscriber->busy, visit, l4))
		return index;
	for (; (block = *at); at = &block->next) {
		if (!nat64_block_serves(block, visit->mark) || block->ports.used[l4] == block->ports.count)
			continue;
		index = nat64_port_take_of_block(table, block, visit, l4);
		if (index < 0)
			continue;
		*at = block->next;
		block->next = subscriber->block;
		subscriber->block = block;
		nat64_port_note_front(subscriber->busy, l4);
		*of = block;
		return index;
	}
	nat64_port_note_full(subscriber->busy, visit, l4);
	return -1;
}

static enum nat64_verdict nat64_port_take(struct nat64_table *table, struct nat64_subscriber *subscriber,
					  const struct nat64_visit *visit, enum nat64_l4 l4, struct nat64_block **of,
					  int *index)
{
	enum nat64_verdict verdict;
	u32 count, last;

	*index = nat64_port_take_owned(table, subscriber, visit, l4, of);
	if (*index >= 0)
		return NAT64_OK;
	count = nat64_subscriber_count_blocks(subscriber, visit);
	last = count + visit->policy->max_blocks;
	/* The router or static entries may have all ports of a block: try the next, but not for ever. */
	for (; count < last && nat64_quota_allows_block(table, subscriber, visit, count); count++) {
		*of = nat64_subscriber_add_block(table, subscriber, visit, &verdict);
		if (!*of)
			return verdict;
		nat64_port_note_front(subscriber->busy, l4);
		*index = nat64_port_take_of_block(table, *of, visit, l4);
		if (*index >= 0)
			return NAT64_OK;
	}
	return NAT64_SUBSCRIBER_PORTS;
}

/* With the subscriber's lock held: the last resort after a refusal. Returns the port's index in *of, or -1. */
static int nat64_port_take_held(struct nat64_table *table, struct nat64_subscriber *subscriber,
				const struct nat64_visit *visit, struct nat64_block **of)
{
	struct nat64_visit urgent = *visit;

	urgent.take_held = 1;
	return nat64_port_take_owned(table, subscriber, &urgent, NAT64_L4_TCP, of);
}

static void nat64_port_note_busy(struct nat64_subscriber *subscriber)
{
	struct nat64_busy *busy;

	if (likely(subscriber->bibs <= NAT64_BUSY_BIBS) || subscriber->busy)
		return;
	/* Without memory, this entry goes uncounted and the next one tries again. */
	busy = kzalloc(sizeof(*busy), GFP_ATOMIC | __GFP_ACCOUNT | __GFP_NOWARN);
	smp_store_release(&subscriber->busy, busy);
}

static enum nat64_verdict nat64_port_assign_locked(struct nat64_table *table, struct nat64_bib *bib,
						   const struct nat64_visit *visit)
{
	struct nat64_subscriber *subscriber = bib->subscriber;
	struct nat64_block *block = NULL;
	enum nat64_verdict verdict;
	int index;

	/* Before a port is taken, which would be held down afterwards. */
	if (!nat64_quota_allows_session(table, visit->policy, subscriber, 0))
		return NAT64_SUBSCRIBER_SESSIONS;
	if (nat64_table_is_per_host(table))
		return nat64_host_assign(table, bib, visit);
	if (!nat64_fairness_allows(table, subscriber, visit, &bib->host, bib->l4))
		return NAT64_HOST_PORTS;
	verdict = nat64_port_take(table, subscriber, visit, bib->l4, &block, &index);
	bib->reused = nat64_quota_reuses_ports(visit->policy, bib->l4, verdict);
	if (bib->reused)
		index = nat64_port_take_held(table, subscriber, visit, &block);
	if (index < 0)
		return verdict;
	nat64_bib_set_port(bib, block, index);
	nat64_port_note_busy(subscriber);
	nat64_fairness_add(table, visit->policy, bib);
	return NAT64_OK;
}

/* With the subscriber's lock held: counts a new BIB entry, and returns whether they come fast enough for a lease. */
static bool nat64_port_wants_lease(struct nat64_table *table, struct nat64_subscriber *subscriber,
				   const struct nat64_visit *visit)
{
	struct nat64_busy *busy = subscriber->busy;

	if (likely(!busy))
		return false;
	if (busy->second != visit->now)
		busy->mappings = 0;
	busy->second = visit->now;
	return ++busy->mappings >= NAT64_LEASE_RATE && nat64_fairness_is_slack(table, subscriber, visit);
}

/* With the subscriber's lock held: whether a refusal may be due to ports that lie unused in leases. */
static bool nat64_port_may_be_leased(const struct nat64_subscriber *subscriber, enum nat64_verdict verdict)
{
	if (verdict == NAT64_OK || verdict == NAT64_SUBSCRIBER_SESSIONS)
		return false;
	return subscriber && subscriber->busy && subscriber->busy->leases;
}

enum nat64_verdict nat64_port_assign(struct nat64_table *table, struct nat64_bib *bib, const struct nat64_visit *visit)
{
	struct nat64_in6 prefix;
	const u32 bucket = nat64_subscriber_place(table, &bib->host, &prefix);
	spinlock_t *lock = nat64_subscriber_lock(table, bucket);
	enum nat64_verdict verdict;
	bool wants_lease = false;

	if (nat64_lease_take(table, &prefix, bucket, bib, visit))
		return NAT64_OK;
	spin_lock_bh(lock);
	bib->subscriber = nat64_subscriber_get_locked(table, bucket, &prefix);
	if (!bib->subscriber) {
		spin_unlock_bh(lock);
		return NAT64_NO_MEMORY;
	}
	verdict = nat64_port_assign_locked(table, bib, visit);
	if (unlikely(nat64_port_may_be_leased(bib->subscriber, verdict))) {
		spin_unlock_bh(lock);
		nat64_lease_recall(table, &prefix);
		spin_lock_bh(lock);
		verdict = nat64_port_assign_locked(table, bib, visit);
	} else if (verdict == NAT64_OK) {
		wants_lease = nat64_port_wants_lease(table, bib->subscriber, visit);
	}
	if (verdict != NAT64_OK)
		nat64_subscriber_refuse_locked(table, bucket, bib->subscriber);
	spin_unlock_bh(lock);
	if (wants_lease)
		nat64_lease_start(table, bucket, bib, visit->mark);
	return verdict;
}

void nat64_port_release(struct nat64_table *table, const struct nat64_bib *bib, const struct nat64_policy *policy,
			u32 now)
{
	spinlock_t *lock = nat64_subscriber_lock(table, nat64_subscriber_bucket(table, bib->subscriber));
	struct nat64_block *block = bib->block;

	spin_lock_bh(lock);
	nat64_ports_release(&block->ports, bib->l4, be16_to_cpu(bib->pool_port) - block->first, now,
			    policy->lifetimes.hold_down);
	nat64_fairness_remove(table, bib);
	bib->subscriber->bibs--;
	spin_unlock_bh(lock);
}

/* ---- dry run ---------------------------------------------------------------------------------- */

/* With the subscriber's lock held: 1: one of its blocks has a port; nothing is taken in the end. */
static int nat64_port_is_free(struct nat64_table *table, struct nat64_subscriber *subscriber,
			      const struct nat64_visit *visit, enum nat64_l4 l4)
{
	struct nat64_block *block;

	for (block = subscriber->block; block; block = block->next) {
		int index = nat64_block_serves(block, visit->mark) ? nat64_port_take_of_block(table, block, visit, l4)
								   : -1;

		if (index < 0)
			continue;
		nat64_ports_release(&block->ports, l4, index, visit->now, 0);
		return 1;
	}
	return 0;
}

/* 1: the pool has a block for it; subscriber: NULL: one that is to come. */
static int nat64_port_pool_has_block(struct nat64_table *table, const struct nat64_subscriber *subscriber,
				     const struct nat64_visit *visit)
{
	u32 address = subscriber ? nat64_subscriber_address(subscriber, visit->mark) : 0;
	struct nat64_pool_place place;
	int error = -ENOSPC;

	spin_lock_bh(&table->pool_lock);
	if (!table->moving)
		error = nat64_pool_take(table->pool, visit->mark, address, &place);
	if (error && address && !visit->policy->paired && !table->moving)
		error = nat64_pool_take(table->pool, visit->mark, 0, &place);
	if (!error)
		nat64_pool_release(table->pool, &place);
	spin_unlock_bh(&table->pool_lock);
	return !error;
}

static enum nat64_verdict nat64_port_foresee_locked(struct nat64_table *table, struct nat64_subscriber *subscriber,
						    const struct nat64_key6 *key, const struct nat64_visit *visit,
						    enum nat64_l4 l4, u32 ending)
{
	const u32 blocks = subscriber ? nat64_subscriber_count_blocks(subscriber, visit) : 0;
	enum nat64_verdict verdict = NAT64_OK;
	struct nat64_visit urgent = *visit;

	if (!nat64_quota_allows_session(table, visit->policy, subscriber, ending))
		return NAT64_SUBSCRIBER_SESSIONS;
	if (nat64_table_is_per_host(table))
		return nat64_host_foresee(table, subscriber, key, visit, l4);
	if (subscriber && !nat64_fairness_allows(table, subscriber, visit, &key->host, l4))
		return NAT64_HOST_PORTS;
	if (subscriber && nat64_port_is_free(table, subscriber, visit, l4))
		return NAT64_OK;
	if (!nat64_quota_allows_block(table, subscriber, visit, blocks))
		verdict = NAT64_SUBSCRIBER_PORTS;
	else if (!nat64_port_pool_has_block(table, subscriber, visit))
		verdict = NAT64_POOL_EXHAUSTED;
	if (!subscriber || !nat64_quota_reuses_ports(visit->policy, l4, verdict))
		return verdict;
	urgent.take_held = 1;
	return nat64_port_is_free(table, subscriber, &urgent, l4) ? NAT64_OK : verdict;
}

enum nat64_verdict nat64_port_foresee(struct nat64_table *table, const struct nat64_key6 *key,
				      const struct nat64_visit *visit, enum nat64_l4 l4, u32 ending)
{
	struct nat64_in6 prefix;
	const u32 bucket = nat64_subscriber_place(table, &key->host, &prefix);
	spinlock_t *lock = nat64_subscriber_lock(table, bucket);
	struct nat64_subscriber *subscriber;
	enum nat64_verdict verdict;

	spin_lock_bh(lock);
	subscriber = nat64_subscriber_find(table, bucket, &prefix);
	verdict = nat64_port_foresee_locked(table, subscriber, key, visit, l4, ending);
	if (nat64_port_may_be_leased(subscriber, verdict)) {
		spin_unlock_bh(lock);
		nat64_lease_recall(table, &prefix);
		spin_lock_bh(lock);
		subscriber = nat64_subscriber_find(table, bucket, &prefix);
		verdict = nat64_port_foresee_locked(table, subscriber, key, visit, l4, ending);
	}
	spin_unlock_bh(lock);
	return verdict;
}
