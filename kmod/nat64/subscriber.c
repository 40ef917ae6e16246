// SPDX-License-Identifier: GPL-2.0-only
/* Subscribers and their port blocks. A block goes back to the pool when no port of it is taken or held down, which only the sweep looks for. */
#include "kmod/nat64/quota.h"
#include "kmod/nat64/state.h"

#define BOUND_TRIES 16   /* ports that the host turned out to use, one after the other */
#define RECENT_BLOCKS 16 /* blocks of a subscriber among which a port is chosen randomly */

static void mask_prefix(struct nat64_in6 *address, u32 length)
{
	u32 word;

	for (word = 0; word < 4; word++) {
		u32 bits = length > 32 * word ? length - 32 * word : 0;

		if (bits < 32)
			address->word[word] &= cpu_to_be32(bits ? ~0U << (32 - bits) : 0);
	}
}

static u32 bucket_of(const struct nat64_table *table, const struct nat64_in6 *prefix)
{
	return hsiphash(prefix, sizeof(*prefix), &table->key) & (NAT64_SUBSCRIBER_BUCKETS - 1);
}

static spinlock_t *lock_of(struct nat64_table *table, const struct nat64_subscriber *subscriber)
{
	return nat64_subscriber_lock(table, bucket_of(table, &subscriber->prefix));
}

u32 nat64_subscriber_bucket(const struct nat64_table *table, const struct nat64_subscriber *subscriber)
{
	return bucket_of(table, &subscriber->prefix);
}

/* The bucket of a host's subscriber; prefix is filled. */
static u32 place_of(const struct nat64_table *table, const struct nat64_in6 *host, struct nat64_in6 *prefix)
{
	*prefix = *host;
	mask_prefix(prefix, table->shape.subscriber_length);
	return bucket_of(table, prefix);
}

bool nat64_subscriber_covers(const struct nat64_table *table, const struct nat64_subscriber *subscriber,
			     const struct nat64_in6 *host)
{
	struct nat64_in6 prefix = *host;

	mask_prefix(&prefix, table->shape.subscriber_length);
	return !memcmp(&subscriber->prefix, &prefix, sizeof(prefix));
}

/* With the bucket's lock held. */
static struct nat64_subscriber *find(const struct nat64_table *table, u32 bucket, const struct nat64_in6 *prefix)
{
	struct nat64_subscriber *subscriber;

	for (subscriber = table->subscribers[bucket]; subscriber; subscriber = subscriber->next)
		if (!memcmp(&subscriber->prefix, prefix, sizeof(*prefix)))
			break;
	return subscriber;
}

struct nat64_subscriber *nat64_subscriber_get(struct nat64_table *table, const struct nat64_in6 *host)
{
	struct nat64_in6 prefix;
	const u32 bucket = place_of(table, host, &prefix);
	spinlock_t *lock = nat64_subscriber_lock(table, bucket);
	struct nat64_subscriber *subscriber;

	spin_lock_bh(lock);
	subscriber = find(table, bucket, &prefix);
	if (!subscriber) {
		subscriber = kzalloc(sizeof(*subscriber), GFP_ATOMIC | __GFP_ACCOUNT | __GFP_NOWARN);
		if (subscriber) {
			subscriber->prefix = prefix;
			subscriber->next = table->subscribers[bucket];
			table->subscribers[bucket] = subscriber;
			atomic_inc(&table->subscriber_count);
		}
	}
	if (subscriber)
		subscriber->bibs++;
	spin_unlock_bh(lock);
	return subscriber;
}

void nat64_subscriber_put(struct nat64_table *table, struct nat64_subscriber *subscriber)
{
	spinlock_t *lock = lock_of(table, subscriber);

	spin_lock_bh(lock);
	subscriber->bibs--;
	spin_unlock_bh(lock);
}

/* ---- blocks ----------------------------------------------------------------------------------- */

static void describe(const struct nat64_table *table, const struct nat64_subscriber *subscriber,
		     const struct nat64_block *block, struct nat64_event *event)
{
	*event = (struct nat64_event){
		.sync = block->foreign ? NAT64_SYNC_REPLICA : 0,
		.type = NAT64_EVENT_BLOCK,
		.bits = table->shape.subscriber_length,
		.ports = block->ports.count,
		.host = subscriber->prefix,
		.pool = cpu_to_be32(block->place.address),
		.pool_port = cpu_to_be16(block->first),
		.id = block->id,
	};
}

static void block_event(struct nat64_table *table, const struct nat64_subscriber *subscriber,
			const struct nat64_block *block, u8 gone)
{
	struct nat64_event event;

	if (!nat64_listened(table, NAT64_EVENT_BLOCK))
		return;
	describe(table, subscriber, block, &event);
	event.gone = gone;
	table->calls->event(table->owner, &event);
}

int nat64_subscriber_block_below(struct nat64_table *table, u32 bucket, u64 id, struct nat64_event *event)
{
	spinlock_t *lock = nat64_subscriber_lock(table, bucket);
	struct nat64_subscriber *subscriber;
	const struct nat64_block *block;
	u64 highest = 0;

	spin_lock_bh(lock);
	for (subscriber = table->subscribers[bucket]; subscriber; subscriber = subscriber->next)
		for (block = subscriber->block; block; block = block->next)
			if (block->id > highest && (!id || block->id < id)) {
				highest = block->id;
				describe(table, subscriber, block, event);
			}
	spin_unlock_bh(lock);
	return highest != 0;
}

u32 nat64_subscriber_address(const struct nat64_subscriber *subscriber, u32 mark)
{
	const struct nat64_block *block;

	for (block = subscriber->block; block; block = block->next)
		if (block->mark == mark && !block->dying)
			return block->place.address;
	return 0;
}

static struct nat64_block *nat64_block_alloc(const struct nat64_table *table)
{
	return kmalloc(offsetof(struct nat64_block, ports) + nat64_ports_size(table->shape.block_size),
		       GFP_ATOMIC | __GFP_ACCOUNT | __GFP_NOWARN);
}

/* With the pool lock held and block->place taken. */
static void nat64_block_init(struct nat64_table *table, struct nat64_block *block, u32 now)
{
	const struct nat64_pool_entry *entry = &table->pool->entries[block->place.entry];
	struct nat64_reserved *reserved;

	block->mark = entry->line.mark;
	block->first = nat64_range_first(&entry->range, block->place.block);
	block->dying = 0;
	block->halvings = entry->halvings;
	block->foreign = nat64_pool_foreign(table->pool, block->place.address, block->place.block);
	block->id = atomic64_inc_return(&table->next_id);
	nat64_ports_init(&block->ports, nat64_range_count(&entry->range, block->place.block), now);
	for (reserved = table->reserved; reserved; reserved = reserved->next)
		if (nat64_block_has(block, reserved->address, reserved->port))
			nat64_ports_reserve(&block->ports, reserved->l4, reserved->port - block->first);
}

/* With the subscriber's lock held. */
static void nat64_block_link(struct nat64_table *table, struct nat64_subscriber *subscriber, struct nat64_block *block)
{
	block->next = subscriber->block;
	subscriber->block = block;
	atomic_inc(&table->blocks);
	block_event(table, subscriber, block, 0);
}

/* With the pool lock held. */
static int block_place(struct nat64_table *table, const struct nat64_subscriber *subscriber,
		       const struct nat64_visit *visit, struct nat64_block *block)
{
	u32 address = nat64_subscriber_address(subscriber, visit->mark);

	if (table->moving)
		return -ENOSPC;
	if (!address || nat64_pool_take(table->pool, visit->mark, address, &block->place)) {
		if (address && visit->policy->paired)
			return -ENOSPC;
		if (nat64_pool_take(table->pool, visit->mark, 0, &block->place))
			return -ENOSPC;
	}
	nat64_block_init(table, block, visit->now);
	return 0;
}

/* With the subscriber's lock held. */
static struct nat64_block *block_new(struct nat64_table *table, struct nat64_subscriber *subscriber,
				     const struct nat64_visit *visit, enum nat64_verdict *verdict)
{
	struct nat64_block *block = nat64_block_alloc(table);
	int error;

	*verdict = NAT64_NO_MEMORY;
	if (!block)
		return NULL;
	spin_lock_bh(&table->pool_lock);
	error = block_place(table, subscriber, visit, block);
	spin_unlock_bh(&table->pool_lock);
	if (error) {
		*verdict = NAT64_POOL_EXHAUSTED;
		kfree(block);
		return NULL;
	}
	nat64_block_link(table, subscriber, block);
	return block;
}

int nat64_subscriber_claim(struct nat64_table *table, struct nat64_subscriber *subscriber, u32 address, u16 port,
			   u32 now, struct nat64_block **out)
{
	struct nat64_block *block = nat64_block_alloc(table);
	int error;

	if (!block)
		return -ENOMEM;
	spin_lock_bh(&table->pool_lock);
	error = nat64_pool_claim_port(table->pool, address, port, &block->place);
	if (!error)
		nat64_block_init(table, block, now);
	spin_unlock_bh(&table->pool_lock);
	if (error) {
		kfree(block);
		return error;
	}
	block->ports.held = 1; /* the peer may have ports of it in hold-down */
	nat64_block_link(table, subscriber, block);
	*out = block;
	return 0;
}

static bool nat64_port_unavailable(struct nat64_table *table, const struct nat64_visit *visit, enum nat64_l4 l4,
				   __be32 address, __be16 port)
{
	return table->calls->bound(table->owner, l4, address, port) ||
	       (table->calls->clashes && table->calls->clashes(table->owner, visit, l4, address, port));
}

/* A free port of this block that the host does not use: its index, or -1. */
static int take_of_block(struct nat64_table *table, struct nat64_block *block, const struct nat64_visit *visit,
			 enum nat64_l4 l4)
{
	int refused[BOUND_TRIES], tries, index = -1;
	u32 hold_down = visit->policy->lifetimes.hold_down;

	for (tries = 0; tries < BOUND_TRIES; tries++) {
		if (unlikely(visit->take_held))
			index = nat64_ports_take_held(&block->ports, l4, get_random_u32());
		else
			index = nat64_ports_take(&block->ports, l4, get_random_u32(), visit->now, hold_down);
		if (index < 0 || !nat64_port_unavailable(table, visit, l4, cpu_to_be32(block->place.address),
							 cpu_to_be16(block->first + index)))
			break;
		refused[tries] = index;
		index = -1;
	}
	while (tries-- > 0)
		nat64_ports_release(&block->ports, l4, refused[tries], visit->now, 0);
	return index;
}

/* In blocks of full size, so that the quota allows as many ports where the pool has smaller blocks. */
u32 nat64_subscriber_count_blocks(const struct nat64_subscriber *subscriber, u32 mark)
{
	const struct nat64_block *block;
	u32 count = 0;

	for (block = subscriber->block; block; block = block->next)
		if (nat64_block_serves(block, mark))
			count += 1U << NAT64_POOL_HALVINGS_MAX >> block->halvings;
	return count >> NAT64_POOL_HALVINGS_MAX;
}

/* A port of a random one of the subscriber's first RECENT_BLOCKS blocks: its index in *of, or -1. */
static int nat64_subscriber_take_recent(struct nat64_table *table, struct nat64_subscriber *subscriber,
					const struct nat64_visit *visit, enum nat64_l4 l4, struct nat64_block **of,
					struct nat64_block ***rest)
{
	struct nat64_block *recent[RECENT_BLOCKS], **at;
	u32 count = 0, start, i;
	int index = -1;

	for (at = &subscriber->block; *at && count < RECENT_BLOCKS; at = &(*at)->next)
		if (nat64_block_serves(*at, visit->mark))
			recent[count++] = *at;
	*rest = at;
	start = ((u64)get_random_u32() * count) >> 32;
	for (i = 0; i < count && index < 0; i++) {
		*of = recent[(start + i) % count];
		index = take_of_block(table, *of, visit, l4);
	}
	return index;
}

/*
 * A port of any block that the subscriber has: its index in *of, or -1. A LAN can have thousands of blocks, so an older
 * block with a free port moves to the front of the list, where the next search finds it at once.
 */
static int nat64_subscriber_take_owned(struct nat64_table *table, struct nat64_subscriber *subscriber,
				       const struct nat64_visit *visit, enum nat64_l4 l4, struct nat64_block **of)
{
	struct nat64_block **at, *block;
	int index = nat64_subscriber_take_recent(table, subscriber, visit, l4, of, &at);

	if (index >= 0)
		return index;
	for (; (block = *at); at = &block->next) {
		if (!nat64_block_serves(block, visit->mark) || block->ports.used[l4] == block->ports.count)
			continue;
		index = take_of_block(table, block, visit, l4);
		if (index < 0)
			continue;
		*at = block->next;
		block->next = subscriber->block;
		subscriber->block = block;
		*of = block;
		break;
	}
	return index;
}

static enum nat64_verdict take_port(struct nat64_table *table, struct nat64_subscriber *subscriber,
				    const struct nat64_visit *visit, enum nat64_l4 l4, struct nat64_block **of,
				    int *index)
{
	enum nat64_verdict verdict;
	u32 count, last;

	*index = nat64_subscriber_take_owned(table, subscriber, visit, l4, of);
	if (*index >= 0)
		return NAT64_OK;
	count = nat64_subscriber_count_blocks(subscriber, visit->mark);
	last = count + visit->policy->max_blocks;
	/* A block of which the host or mappings by hand have all ports helps nobody: try the next, but not for ever. */
	for (; count < last && nat64_quota_allows_block(table, subscriber, visit, count); count++) {
		*of = block_new(table, subscriber, visit, &verdict);
		if (!*of)
			return verdict;
		*index = take_of_block(table, *of, visit, l4);
		if (*index >= 0)
			return NAT64_OK;
	}
	return NAT64_SUBSCRIBER_PORTS;
}

/* With the subscriber's lock held: the last resort after a refusal. Returns the port's index in *of, or -1. */
static int nat64_subscriber_take_held(struct nat64_table *table, struct nat64_subscriber *subscriber,
				      const struct nat64_visit *visit, struct nat64_block **of)
{
	struct nat64_visit urgent = *visit;

	urgent.take_held = 1;
	return nat64_subscriber_take_owned(table, subscriber, &urgent, NAT64_L4_TCP, of);
}

enum nat64_verdict nat64_subscriber_take(struct nat64_table *table, struct nat64_bib *bib,
					 const struct nat64_visit *visit)
{
	struct nat64_subscriber *subscriber = bib->subscriber;
	spinlock_t *lock = lock_of(table, subscriber);
	enum nat64_verdict verdict = NAT64_HOST_PORTS;
	struct nat64_block *block = NULL;
	int index = -1;

	spin_lock_bh(lock);
	if (nat64_fairness_allows(table, subscriber, visit, &bib->host, bib->l4)) {
		verdict = take_port(table, subscriber, visit, bib->l4, &block, &index);
		bib->reused = nat64_quota_reuses_ports(visit->policy, bib->l4, verdict);
		if (bib->reused)
			index = nat64_subscriber_take_held(table, subscriber, visit, &block);
	}
	if (index >= 0) {
		bib->pool = cpu_to_be32(block->place.address);
		bib->pool_port = cpu_to_be16(block->first + index);
		nat64_fairness_add(table, visit->policy, bib);
		verdict = NAT64_OK;
	}
	spin_unlock_bh(lock);
	return verdict;
}

/* With the subscriber's lock held: 1: one of its blocks has a port; nothing is taken in the end. */
static int has_port(struct nat64_table *table, struct nat64_subscriber *subscriber, const struct nat64_visit *visit,
		    enum nat64_l4 l4)
{
	struct nat64_block *block;

	for (block = subscriber->block; block; block = block->next) {
		int index = nat64_block_serves(block, visit->mark) ? take_of_block(table, block, visit, l4) : -1;

		if (index < 0)
			continue;
		nat64_ports_release(&block->ports, l4, index, visit->now, 0);
		return 1;
	}
	return 0;
}

/* 1: the pool has a block for it; subscriber: NULL: one that is to come. */
static int has_block(struct nat64_table *table, const struct nat64_subscriber *subscriber,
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

enum nat64_verdict nat64_subscriber_foresee(struct nat64_table *table, const struct nat64_in6 *host,
					    const struct nat64_visit *visit, enum nat64_l4 l4, u32 ending)
{
	struct nat64_in6 prefix;
	const u32 bucket = place_of(table, host, &prefix);
	spinlock_t *lock = nat64_subscriber_lock(table, bucket);
	enum nat64_verdict verdict = NAT64_OK;
	struct nat64_subscriber *subscriber;
	u32 sessions = 0, blocks = 0;

	spin_lock_bh(lock);
	subscriber = find(table, bucket, &prefix);
	if (subscriber) {
		sessions = atomic_read(&subscriber->sessions);
		blocks = nat64_subscriber_count_blocks(subscriber, visit->mark);
	}
	if (!nat64_quota_allows_session(table, visit->policy, sessions, subscriber ? ending : 0))
		verdict = NAT64_SUBSCRIBER_SESSIONS;
	else if (subscriber && !nat64_fairness_allows(table, subscriber, visit, host, l4))
		verdict = NAT64_HOST_PORTS;
	else if (subscriber && has_port(table, subscriber, visit, l4))
		verdict = NAT64_OK;
	else if (!nat64_quota_allows_block(table, subscriber, visit, blocks))
		verdict = NAT64_SUBSCRIBER_PORTS;
	else if (!has_block(table, subscriber, visit))
		verdict = NAT64_POOL_EXHAUSTED;
	if (subscriber && verdict != NAT64_HOST_PORTS && nat64_quota_reuses_ports(visit->policy, l4, verdict)) {
		struct nat64_visit urgent = *visit;

		urgent.take_held = 1;
		if (has_port(table, subscriber, &urgent, l4))
			verdict = NAT64_OK;
	}
	spin_unlock_bh(lock);
	return verdict;
}

void nat64_subscriber_release(struct nat64_table *table, const struct nat64_bib *bib, const struct nat64_policy *policy,
			      u32 now)
{
	spinlock_t *lock = lock_of(table, bib->subscriber);
	const u16 port = be16_to_cpu(bib->pool_port);
	struct nat64_block *block;

	spin_lock_bh(lock);
	block = nat64_subscriber_block(bib->subscriber, be32_to_cpu(bib->pool), port);
	if (block)
		nat64_ports_release(&block->ports, bib->l4, port - block->first, now, policy->lifetimes.hold_down);
	nat64_fairness_remove(table, bib);
	spin_unlock_bh(lock);
}

int nat64_subscriber_lost(struct nat64_table *table, struct nat64_subscriber *subscriber, __be32 address, __be16 port)
{
	spinlock_t *lock = lock_of(table, subscriber);
	struct nat64_block *block;
	int lost;

	spin_lock_bh(lock);
	block = nat64_subscriber_block(subscriber, be32_to_cpu(address), be16_to_cpu(port));
	lost = !block || block->dying;
	spin_unlock_bh(lock);
	return lost;
}

/* ---- upkeep ----------------------------------------------------------------------------------- */

/* With the subscriber's lock held. Frees blocks on which nothing is; without a policy: those that are dying. */
static void free_blocks(struct nat64_table *table, struct nat64_subscriber *subscriber,
			const struct nat64_policy *policy, u32 now)
{
	struct nat64_block **at = &subscriber->block, *block;

	while ((block = *at)) {
		if (policy ? !nat64_ports_idle(&block->ports, now, policy->lifetimes.hold_down) : !block->dying) {
			at = &block->next;
			continue;
		}
		*at = block->next;
		if (!block->dying) {
			spin_lock_bh(&table->pool_lock);
			nat64_pool_release(table->pool, &block->place);
			spin_unlock_bh(&table->pool_lock);
		}
		atomic_dec(&table->blocks);
		block_event(table, subscriber, block, 1);
		kfree(block);
	}
}

/* Frees the subscriber at *at, and says so, if it has nothing. With its lock held. */
static int forget(struct nat64_table *table, struct nat64_subscriber **at)
{
	struct nat64_subscriber *subscriber = *at;

	if (subscriber->block || subscriber->bibs)
		return 0;
	*at = subscriber->next;
	atomic_dec(&table->subscriber_count);
	kfree(subscriber->hosts);
	kfree(subscriber);
	return 1;
}

void nat64_subscriber_refuse(struct nat64_table *table, struct nat64_subscriber *subscriber)
{
	const u32 bucket = bucket_of(table, &subscriber->prefix);
	struct nat64_subscriber **at = &table->subscribers[bucket];
	spinlock_t *lock = nat64_subscriber_lock(table, bucket);

	spin_lock_bh(lock);
	subscriber->bibs--;
	while (*at != subscriber)
		at = &(*at)->next;
	forget(table, at);
	spin_unlock_bh(lock);
}

void nat64_subscriber_sweep(struct nat64_table *table, u32 bucket, const struct nat64_policy *policy, u32 now)
{
	struct nat64_subscriber **at = &table->subscribers[bucket], *subscriber;
	spinlock_t *lock = nat64_subscriber_lock(table, bucket);

	spin_lock_bh(lock);
	while ((subscriber = *at)) {
		free_blocks(table, subscriber, policy, now);
		if (!forget(table, at))
			at = &subscriber->next;
	}
	spin_unlock_bh(lock);
}

void nat64_subscriber_drop_dying(struct nat64_table *table, u32 bucket)
{
	spinlock_t *lock = nat64_subscriber_lock(table, bucket);
	struct nat64_subscriber *subscriber;

	spin_lock_bh(lock);
	for (subscriber = table->subscribers[bucket]; subscriber; subscriber = subscriber->next)
		free_blocks(table, subscriber, NULL, 0);
	spin_unlock_bh(lock);
}
