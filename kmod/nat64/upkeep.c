// SPDX-License-Identifier: GPL-2.0-only
/* What happens to the table apart from packets: time, the administrator's wishes, another pool, lists. */
#include "kmod/nat64/state.h"

#define NAT64_REFRESH_PASSES 4 /* of the expiry scan, between two refreshes of a session's replica */

/* ---- time ------------------------------------------------------------------------------------- */

static void expire(struct nat64_table *table, struct nat64_session *session, const struct nat64_policy *policy, u32 now)
{
	u64 life = atomic64_read(&session->life), next;
	struct nat64_event event;
	struct nat64_step step;

	/* CLOSED: whoever did that is about to end it. */
	if (!nat64_life_over(life, now) || nat64_life_state(life) == NAT64_STATE_CLOSED)
		return;
	nat64_session_expire(nat64_life_state(life), session->l4, &policy->lifetimes, &step);
	next = (life & NAT64_LIFE_REPLICA) |
	       nat64_life(now + step.lifetime, step.state,
			  nat64_life_generation(life) + (step.state != NAT64_STATE_CLOSED));
	if ((u64)atomic64_cmpxchg(&session->life, life, next) != life)
		return; /* a packet came just now */
	if (step.state == NAT64_STATE_CLOSED) {
		nat64_session_end(table, session, policy, now);
	} else {
		nat64_describe_session(session, now, &event);
		table->calls->probe(table->owner, &event);
	}
}

/* Buckets that are due when part of 256 of count are; the rest is carried over. */
static u32 due(u32 count, u32 part, u32 *rest)
{
	u64 parts = (u64)count * part + *rest;

	*rest = parts & 255;
	return parts >> 8 < count ? parts >> 8 : count;
}

void nat64_table_gc(struct nat64_table *table, const struct nat64_policy *policy, u32 now, u32 part)
{
	u32 buckets = due(nat64_hash_buckets(&table->by6), part, &table->gc_session_rest);
	struct nat64_link *link;

	while (buckets--) {
		/* There is room for many more sessions than there are: most chains are empty. */
		if (nat64_hash_first(&table->by6, table->gc_session)) {
			rcu_read_lock();
			nat64_hash_for_each(link, &table->by6, table->gc_session)
			{
				struct nat64_session *session = container_of(link, struct nat64_session, by6);

				expire(table, session, policy, now);
				if (policy->failover && table->gc_pass % NAT64_REFRESH_PASSES == 0)
					nat64_replica_refresh(table, session, now);
			}
			rcu_read_unlock();
		}
		table->gc_session = (table->gc_session + 1) & table->by6.mask;
		table->gc_pass += !table->gc_session;
		if (!(buckets & 1023))
			cond_resched();
	}
	nat64_lease_recall(table, NULL);
	buckets = due(NAT64_SUBSCRIBER_BUCKETS, part, &table->gc_subscriber_rest);
	while (buckets--) {
		nat64_subscriber_sweep(table, table->gc_subscriber, policy, now);
		table->gc_subscriber = (table->gc_subscriber + 1) & (NAT64_SUBSCRIBER_BUCKETS - 1);
	}
	nat64_held_sweep(table, now);
}

/* ---- ending by force -------------------------------------------------------------------------- */

typedef int (*choose_session)(struct nat64_table *table, const struct nat64_session *session, const void *context);

static void end_sessions(struct nat64_table *table, const struct nat64_policy *policy, u32 now, choose_session chosen,
			 const void *context)
{
	struct nat64_link *link;
	u32 bucket;

	for (bucket = 0; bucket < nat64_hash_buckets(&table->by6); bucket++) {
		rcu_read_lock();
		nat64_hash_for_each(link, &table->by6, bucket)
		{
			struct nat64_session *session = container_of(link, struct nat64_session, by6);

			if (chosen(table, session, context) && nat64_session_claim(session))
				nat64_session_end(table, session, policy, now);
		}
		rcu_read_unlock();
		if (!(bucket & 1023))
			cond_resched();
	}
}

static int any(struct nat64_table *table, const struct nat64_session *session, const void *context)
{
	return 1;
}

void nat64_table_flush(struct nat64_table *table, const struct nat64_policy *policy, u32 now)
{
	end_sessions(table, policy, now, any, NULL);
	table->complete = 0;
}

/* ---- mappings by hand ------------------------------------------------------------------------- */

int nat64_table_fix(struct nat64_table *table, const struct nat64_policy *policy, const struct nat64_fixed *fixed,
		    u32 now)
{
	int error;

	if (fixed->pool &&
	    !nat64_pool_covers(READ_ONCE(table->pool), be32_to_cpu(fixed->pool), be16_to_cpu(fixed->pool_port)))
		return -ENOENT;
	if (nat64_tally_reaches(nat64_table_bibs(table), table->shape.max_sessions))
		return -ENOSPC;
	if (!fixed->pool)
		return nat64_forward_add(table, policy, fixed, now);
	nat64_lease_pause(table);
	error = nat64_subscriber_reserve(table, fixed->l4, fixed->pool, fixed->pool_port);
	nat64_lease_resume(table);
	if (error)
		return error;
	error = nat64_bib_fix(table, fixed, policy, now);
	if (error)
		nat64_subscriber_unreserve(table, policy, fixed->l4, fixed->pool, fixed->pool_port, now);
	return error;
}

static int of_fixed(struct nat64_table *table, const struct nat64_session *session, const void *context)
{
	const struct nat64_fixed *fixed = context;

	return session->l4 == fixed->l4 && session->bib->pool == fixed->pool && session->pool_port == fixed->pool_port;
}

int nat64_table_unfix(struct nat64_table *table, const struct nat64_policy *policy, const struct nat64_fixed *fixed,
		      u32 now)
{
	int error;

	/* The first try that finds sessions keeps new ones away; those that are left end here or, claimed by the sweep, there. */
	while ((error = nat64_bib_unfix(table, fixed, policy, now)) == -EAGAIN) {
		end_sessions(table, policy, now, of_fixed, fixed);
		cond_resched();
	}
	if (error)
		return error;
	if (fixed->pool)
		nat64_subscriber_unreserve(table, policy, fixed->l4, fixed->pool, fixed->pool_port, now);
	else
		WRITE_ONCE(table->forwards, table->forwards - 1);
	return 0;
}

/* ---- another pool ----------------------------------------------------------------------------- */

static int of_dying(struct nat64_table *table, const struct nat64_session *session, const void *context)
{
	return READ_ONCE(session->bib->dying);
}

static int nat64_session_lost_address(struct nat64_table *table, const struct nat64_session *session,
				      const void *context)
{
	return !nat64_pool_has(table->pool, be32_to_cpu(session->pool));
}

/* Condemns mappings whose block has gone; 1: there is one that packets or the sweep have not ended yet. */
static int condemn(struct nat64_table *table)
{
	struct nat64_link *link;
	u32 bucket;
	int left = 0;

	for (bucket = 0; bucket < nat64_hash_buckets(&table->bib4); bucket++) {
		rcu_read_lock();
		nat64_hash_for_each(link, &table->bib4, bucket)
		{
			struct nat64_bib *bib = container_of(link, struct nat64_bib, by4);

			if (bib->fixed || !nat64_subscriber_lost(table, bib->subscriber, bib->pool, bib->pool_port))
				continue;
			nat64_bib_condemn(table, bib);
			left = 1;
		}
		rcu_read_unlock();
	}
	return left;
}

static int fixed_outside(struct nat64_table *table, const struct nat64_pool *pool)
{
	const struct nat64_reserved *reserved;
	int outside = table->forwards && !pool->automatic;

	spin_lock_bh(&table->pool_lock);
	for (reserved = table->reserved; reserved; reserved = reserved->next)
		outside |= !nat64_pool_covers(pool, reserved->address, reserved->port);
	spin_unlock_bh(&table->pool_lock);
	return outside;
}

int nat64_table_pool_fits(struct nat64_table *table, const struct nat64_pool *pool)
{
	return !fixed_outside(table, pool);
}

/* Takes the blocks of this bucket over into the table's pool, which is new; those that it has not are dying. */
static void nat64_subscriber_move(struct nat64_table *table, u32 bucket)
{
	spinlock_t *lock = nat64_subscriber_lock(table, bucket);
	struct nat64_subscriber *subscriber;
	struct nat64_block *block;

	spin_lock_bh(lock);
	spin_lock_bh(&table->pool_lock);
	for (subscriber = table->subscribers[bucket]; subscriber; subscriber = subscriber->next)
		for (block = subscriber->block; block; block = block->next) {
			block->dying = !!nat64_pool_claim(table->pool, block->place.address, block->first,
							  block->ports.count, block->mark, &block->place);
			block->foreign = nat64_pool_foreign(table->pool, block->place.address, block->place.block);
		}
	spin_unlock_bh(&table->pool_lock);
	spin_unlock_bh(lock);
}

int nat64_table_set_pool(struct nat64_table *table, const struct nat64_policy *policy, struct nat64_pool *pool, u32 now)
{
	struct nat64_pool *old = table->pool;
	u32 bucket;

	if (fixed_outside(table, pool))
		return -EBUSY;
	nat64_lease_pause(table);
	/* From here on there are no new blocks; mappings in those that are there go on. */
	spin_lock_bh(&table->pool_lock);
	table->moving = 1;
	smp_store_release(&table->pool, pool);
	spin_unlock_bh(&table->pool_lock);
	for (bucket = 0; bucket < NAT64_SUBSCRIBER_BUCKETS; bucket++)
		nat64_subscriber_move(table, bucket);
	/* A port may have been taken just before, for a mapping that is to be seen only now. */
	nat64_binding_barrier(table);
	if (table->forwards)
		end_sessions(table, policy, now, nat64_session_lost_address, NULL);
	while (condemn(table)) {
		end_sessions(table, policy, now, of_dying, NULL);
		cond_resched();
	}
	/* A BIB entry that another CPU is ending has left the hashes, but has yet to return its port to its block. */
	nat64_binding_barrier(table);
	for (bucket = 0; bucket < NAT64_SUBSCRIBER_BUCKETS; bucket++)
		nat64_subscriber_drop_dying(table, bucket);
	spin_lock_bh(&table->pool_lock);
	table->moving = 0;
	spin_unlock_bh(&table->pool_lock);
	nat64_lease_resume(table);
	table->complete = 0;
	synchronize_rcu();
	nat64_pool_free(old);
	return 0;
}

/* ---- lists ------------------------------------------------------------------------------------ */

void nat64_table_counts(struct nat64_table *table, struct nat64_counts *counts)
{
	counts->sessions = nat64_tally_read(nat64_table_sessions(table));
	counts->bibs = nat64_tally_read(nat64_table_bibs(table));
	counts->fixed = atomic_read(&table->fixed);
	counts->subscribers = atomic_read(&table->subscriber_count);
	counts->blocks = atomic_read(&table->blocks);
	counts->held = atomic_read(&table->held_count);
	rcu_read_lock();
	counts->pool_blocks = READ_ONCE(table->pool)->blocks;
	rcu_read_unlock();
}

static void describe(const struct nat64_link *link, enum nat64_event_type type, u32 now, struct nat64_event *event)
{
	if (type == NAT64_EVENT_SESSION)
		nat64_describe_session(container_of(link, struct nat64_session, by6), now, event);
	else
		nat64_describe_bib(container_of(link, struct nat64_bib, by6), event);
}

static int walk_blocks(struct nat64_table *table, struct nat64_cursor *cursor,
		       int (*each)(void *context, const struct nat64_event *event), void *context)
{
	struct nat64_event event;

	for (; cursor->bucket < NAT64_SUBSCRIBER_BUCKETS; cursor->bucket++, cursor->id = 0)
		while (nat64_subscriber_block_below(table, cursor->bucket, cursor->id, &event)) {
			if (each(context, &event))
				return 1;
			cursor->id = event.id;
		}
	return 0;
}

/* Fills event with the object of the cursor's chain that has the highest ID below the cursor's. False: none is left. */
static bool nat64_table_next_in_chain(struct nat64_table *table, enum nat64_event_type type, u32 now,
				      const struct nat64_cursor *cursor, struct nat64_event *event)
{
	const struct nat64_hash *hash = type == NAT64_EVENT_SESSION ? &table->by6 : &table->bib6;
	struct nat64_event candidate;
	struct nat64_link *link;

	event->id = 0;
	rcu_read_lock();
	nat64_hash_for_each(link, hash, cursor->bucket)
	{
		describe(link, type, now, &candidate);
		if (candidate.id > event->id && (!cursor->id || candidate.id < cursor->id))
			*event = candidate;
	}
	rcu_read_unlock();
	return event->id;
}

/* The order of IDs, unlike that of a chain, stays the same while objects come and go. */
int nat64_table_walk(struct nat64_table *table, enum nat64_event_type type, u32 now, struct nat64_cursor *cursor,
		     int (*each)(void *context, const struct nat64_event *event), void *context)
{
	const struct nat64_hash *hash = type == NAT64_EVENT_SESSION ? &table->by6 : &table->bib6;
	struct nat64_event event;

	if (type == NAT64_EVENT_BLOCK)
		return walk_blocks(table, cursor, each, context);
	for (; cursor->bucket < nat64_hash_buckets(hash); cursor->bucket++, cursor->id = 0)
		while (nat64_table_next_in_chain(table, type, now, cursor, &event)) {
			if (each(context, &event))
				return 1;
			cursor->id = event.id;
		}
	return 0;
}

/* ---- beginning and end ------------------------------------------------------------------------ */

int nat64_table_module_init(void)
{
	int error = nat64_bib_module_init();

	if (!error)
		error = nat64_binding_module_init();
	if (error)
		nat64_bib_module_exit();
	return error;
}

void nat64_table_module_exit(void)
{
	rcu_barrier();
	nat64_binding_module_exit();
	nat64_bib_module_exit();
}

static int shape_bad(const struct nat64_shape *shape)
{
	if (shape->max_sessions < 64 || shape->max_sessions > NAT64_TABLE_MAX)
		return 1;
	if (shape->block_size == NAT64_BLOCK_WHOLE)
		return shape->subscriber_length != 128;
	return shape->subscriber_length < 32 || shape->subscriber_length > 128 || !shape->block_size ||
	       shape->block_size > NAT64_BLOCK_MAX;
}

/* A macro: each place that makes some is a lock class of its own, so that lockdep sees the order that state.h tells. */
#define MAKE_LOCKS(count)                                                                    \
	({                                                                                   \
		spinlock_t *made = kvcalloc(count, sizeof(*made), GFP_KERNEL_ACCOUNT);       \
		u32 nth;                                                                     \
                                                                                             \
		for (nth = 0; made && nth < (count); nth++)                                  \
			spin_lock_init(&made[nth]);                                          \
		made;                                                                        \
	})

static void free_memory(struct nat64_table *table)
{
	kvfree(table->subscriber_locks);
	kvfree(table->subscribers);
	kvfree(table->binding_locks);
	nat64_hash_free(&table->bib4);
	nat64_hash_free(&table->bib6);
	nat64_hash_free(&table->peers);
	nat64_hash_free(&table->by4);
	nat64_hash_free(&table->by6);
	kvfree(table);
}

static int get_memory(struct nat64_table *table)
{
	u32 max = table->shape.max_sessions;

	/* Every packet looks for a session; mappings and peers are looked for when one begins or ends. */
	if (nat64_hash_init(&table->by6, max) || nat64_hash_init(&table->by4, max) ||
	    nat64_hash_init(&table->peers, max / 2) || nat64_hash_init(&table->bib6, max / 2) ||
	    nat64_hash_init(&table->bib4, max / 2))
		return -ENOMEM;
	table->binding_locks = MAKE_LOCKS(NAT64_BINDING_LOCKS);
	table->subscriber_locks = MAKE_LOCKS(NAT64_SUBSCRIBER_LOCKS);
	table->subscribers = kvcalloc(NAT64_SUBSCRIBER_BUCKETS, sizeof(*table->subscribers), GFP_KERNEL_ACCOUNT);
	return table->binding_locks && table->subscriber_locks && table->subscribers ? 0 : -ENOMEM;
}

int nat64_table_create(const struct nat64_shape *shape, struct nat64_pool *pool, struct nat64_share *share,
		       const struct nat64_owner *calls, void *owner, struct nat64_table **out)
{
	struct nat64_table *table;
	u32 shard;

	if (shape_bad(shape))
		return -EINVAL;
	table = kvzalloc(sizeof(*table), GFP_KERNEL_ACCOUNT);
	if (!table)
		return -ENOMEM;
	table->shape = *shape;
	if (get_memory(table)) {
		free_memory(table);
		return -ENOMEM;
	}
	table->pool = pool;
	table->share = share;
	table->calls = calls;
	table->owner = owner;
	get_random_bytes(table->keys, sizeof(table->keys));
	get_random_bytes(&table->key, sizeof(table->key));
	spin_lock_init(&table->pool_lock);
	spin_lock_init(&table->held_lock);
	for (shard = 0; shard < NAT64_SHARDS; shard++)
		spin_lock_init(&table->shard[shard].lock);
	*out = table;
	return 0;
}

void nat64_table_continue_ids(struct nat64_table *table, const struct nat64_table *old)
{
	const s64 gap = 1 << 30; /* the old table issues IDs until the commit */
	u32 shard;

	atomic64_set(&table->block_ids, atomic64_read(&old->block_ids) + gap);
	for (shard = 0; shard < NAT64_SHARDS; shard++)
		atomic64_set(&table->shard[shard].ids, atomic64_read(&old->shard[shard].ids) + gap);
}

void nat64_table_leave(struct nat64_table *table)
{
	if (table->share)
		atomic_sub(nat64_tally_read(nat64_table_sessions(table)), &table->share->total);
	table->share = NULL;
}

static void nat64_subscriber_free_all(struct nat64_table *table)
{
	u32 bucket;

	for (bucket = 0; bucket < NAT64_SUBSCRIBER_BUCKETS; bucket++) {
		struct nat64_subscriber *subscriber;

		while ((subscriber = table->subscribers[bucket])) {
			struct nat64_block *block;

			table->subscribers[bucket] = subscriber->next;
			while ((block = subscriber->block)) {
				subscriber->block = block->next;
				kfree(block);
			}
			kfree(subscriber->busy);
			kfree(subscriber);
		}
	}
	while (table->reserved) {
		struct nat64_reserved *reserved = table->reserved;

		table->reserved = reserved->next;
		kfree(reserved);
	}
}

void nat64_table_destroy(struct nat64_table *table)
{
	u32 bucket;

	nat64_table_leave(table);
	nat64_held_free_all(table);
	nat64_lease_recall(table, NULL);
	for (bucket = 0; bucket < nat64_hash_buckets(&table->by6); bucket++) {
		struct nat64_link *link = nat64_hash_first(&table->by6, bucket), *next;

		for (; link; link = next) {
			next = link->next;
			nat64_session_free(container_of(link, struct nat64_session, by6));
		}
	}
	for (bucket = 0; bucket < nat64_hash_buckets(&table->bib6); bucket++) {
		struct nat64_link *link = nat64_hash_first(&table->bib6, bucket), *next;

		for (; link; link = next) {
			next = link->next;
			nat64_bib_free(container_of(link, struct nat64_bib, by6));
		}
	}
	nat64_subscriber_free_all(table);
	nat64_pool_free(table->pool);
	free_memory(table);
}

void nat64_table_listen(struct nat64_table *table, u32 mask)
{
	WRITE_ONCE(table->listening, mask);
}
