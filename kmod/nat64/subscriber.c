// SPDX-License-Identifier: GPL-2.0-only
/* Subscribers and their port blocks. A block goes back to the pool when no port of it is taken or held down, which only the sweep looks for. */
#include "kmod/nat64/host.h"
#include "kmod/nat64/prefix.h"
#include "kmod/nat64/state.h"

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

u32 nat64_subscriber_place(const struct nat64_table *table, const struct nat64_in6 *host, struct nat64_in6 *prefix)
{
	*prefix = *host;
	nat64_prefix_mask(prefix, table->shape.subscriber_length);
	return bucket_of(table, prefix);
}

bool nat64_subscriber_covers(const struct nat64_table *table, const struct nat64_subscriber *subscriber,
			     const struct nat64_in6 *host)
{
	struct nat64_in6 prefix = *host;

	nat64_prefix_mask(&prefix, table->shape.subscriber_length);
	return !memcmp(&subscriber->prefix, &prefix, sizeof(prefix));
}

struct nat64_subscriber *nat64_subscriber_find(const struct nat64_table *table, u32 bucket,
					       const struct nat64_in6 *prefix)
{
	struct nat64_subscriber *subscriber;

	for (subscriber = table->subscribers[bucket]; subscriber; subscriber = subscriber->next)
		if (!memcmp(&subscriber->prefix, prefix, sizeof(*prefix)))
			break;
	return subscriber;
}

struct nat64_subscriber *nat64_subscriber_get_locked(struct nat64_table *table, u32 bucket,
						     const struct nat64_in6 *prefix)
{
	struct nat64_subscriber *subscriber = nat64_subscriber_find(table, bucket, prefix);

	if (!subscriber) {
		subscriber = kzalloc(sizeof(*subscriber), GFP_ATOMIC | __GFP_ACCOUNT | __GFP_NOWARN);
		if (!subscriber)
			return NULL;
		subscriber->prefix = *prefix;
		subscriber->next = table->subscribers[bucket];
		table->subscribers[bucket] = subscriber;
		atomic_inc(&table->subscriber_count);
	}
	subscriber->bibs++;
	return subscriber;
}

struct nat64_subscriber *nat64_subscriber_get(struct nat64_table *table, const struct nat64_in6 *host)
{
	struct nat64_in6 prefix;
	const u32 bucket = nat64_subscriber_place(table, host, &prefix);
	spinlock_t *lock = nat64_subscriber_lock(table, bucket);
	struct nat64_subscriber *subscriber;

	spin_lock_bh(lock);
	subscriber = nat64_subscriber_get_locked(table, bucket, &prefix);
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
	const size_t size = offsetof(struct nat64_block, ports) + nat64_ports_size(table->shape.block_size);

	if (nat64_table_is_per_host(table))
		return kzalloc(size + sizeof(struct nat64_host_keys), GFP_ATOMIC | __GFP_ACCOUNT | __GFP_NOWARN);
	return kmalloc(size, GFP_ATOMIC | __GFP_ACCOUNT | __GFP_NOWARN);
}

/* With the pool lock held and block->place taken. */
static void nat64_block_init(struct nat64_table *table, struct nat64_block *block, u32 now)
{
	const struct nat64_pool_entry *entry = &table->pool->entries[block->place.entry];
	struct nat64_reserved *reserved;

	block->mark = entry->line.mark;
	block->first = nat64_range_first(&entry->range, block->place.block);
	block->dying = 0;
	block->has_static = 0;
	block->halvings = entry->halvings;
	block->foreign = nat64_pool_foreign(table->pool, block->place.address, block->place.block);
	block->id = nat64_table_new_block_id(table);
	nat64_ports_init(&block->ports, nat64_range_count(&entry->range, block->place.block), now);
	for (reserved = table->reserved; reserved; reserved = reserved->next)
		if (nat64_block_has(block, reserved->address, reserved->port))
			nat64_block_reserve(block, reserved);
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
	if (nat64_table_is_per_host(table)) {
		if (nat64_host_place(table, &subscriber->prefix, visit, block))
			return -ENOSPC;
	} else if (!address || nat64_pool_take(table->pool, visit->mark, address, &block->place)) {
		if (address && visit->policy->paired)
			return -ENOSPC;
		if (nat64_pool_take(table->pool, visit->mark, 0, &block->place))
			return -ENOSPC;
	}
	nat64_block_init(table, block, visit->now);
	return 0;
}

struct nat64_block *nat64_subscriber_add_block(struct nat64_table *table, struct nat64_subscriber *subscriber,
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
	if (nat64_table_is_per_host(table))
		port = 1; /* an echo identifier can be 0 */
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
	if (subscriber->busy)
		subscriber->busy->full.protocols = 0;
	*out = block;
	return 0;
}

/* In blocks of full size, so that the quota allows as many ports where the pool has smaller blocks. */
u32 nat64_subscriber_count_blocks(const struct nat64_subscriber *subscriber, const struct nat64_visit *visit)
{
	const u32 enough = (u32)visit->policy->max_blocks << NAT64_POOL_HALVINGS_MAX;
	const struct nat64_block *block;
	u32 count = 0;

	for (block = subscriber->block; block && count < enough; block = block->next)
		if (nat64_block_serves(block, visit->mark))
			count += 1U << NAT64_POOL_HALVINGS_MAX >> block->halvings;
	return count >> NAT64_POOL_HALVINGS_MAX;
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
		if (nat64_table_is_per_host(table))
			nat64_host_uncount(table, block);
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
	kfree(subscriber->busy);
	kfree(subscriber);
	return 1;
}

void nat64_subscriber_refuse_locked(struct nat64_table *table, u32 bucket, struct nat64_subscriber *subscriber)
{
	struct nat64_subscriber **at = &table->subscribers[bucket];

	subscriber->bibs--;
	while (*at != subscriber)
		at = &(*at)->next;
	forget(table, at);
}

void nat64_subscriber_refuse(struct nat64_table *table, struct nat64_subscriber *subscriber)
{
	const u32 bucket = bucket_of(table, &subscriber->prefix);
	spinlock_t *lock = nat64_subscriber_lock(table, bucket);

	spin_lock_bh(lock);
	nat64_subscriber_refuse_locked(table, bucket, subscriber);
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
