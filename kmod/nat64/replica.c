// SPDX-License-Identifier: GPL-2.0-only
/*
 * Fail-over in the session table. A session belongs to the router that saw its latest packet, and is a replica on the
 * other. Each router assigns ports only from its own half of the blocks. See Documentation/design/nat64-failover.md.
 */
#include "kmod/nat64/host.h"
#include "kmod/nat64/state.h"

/* Covers the time until the owner's next refresh, so that a replica does not expire before its original. */
#define NAT64_REPLICA_GRACE 60

/* ---- export ----------------------------------------------------------------------------------- */

void nat64_replica_export(struct nat64_table *table, const struct nat64_session *session, u32 now, u8 flags)
{
	struct nat64_event event;

	if (!nat64_listened(table, NAT64_EVENT_SESSION))
		return;
	nat64_describe_session(session, now, &event);
	event.sync |= NAT64_SYNC_UPDATE | flags;
	if (event.state != NAT64_STATE_CLOSED)
		table->calls->event(table->owner, &event);
}

void nat64_replica_refresh(struct nat64_table *table, struct nat64_session *session, u32 now)
{
	const u64 life = atomic64_read(&session->life);

	if (life & (NAT64_LIFE_REPLICA | NAT64_LIFE_EXPORTED) || nat64_life_over(life, now))
		return;
	/* If a packet intervenes, the flag stays clear and the next pass exports the session again. */
	atomic64_cmpxchg(&session->life, life, life | NAT64_LIFE_EXPORTED);
	nat64_replica_export(table, session, now, 0);
}

/* ---- blocks ----------------------------------------------------------------------------------- */

int nat64_replica_take_port(struct nat64_table *table, struct nat64_subscriber *subscriber,
			    const struct nat64_event *record, u32 now, struct nat64_block **out)
{
	spinlock_t *lock = nat64_subscriber_lock(table, nat64_subscriber_bucket(table, subscriber));
	const u32 address = be32_to_cpu(record->pool);
	const u16 port = be16_to_cpu(record->pool_port);
	struct nat64_block *block;
	const bool is_session = record->type == NAT64_EVENT_SESSION;
	int error = 0;

	/* Only this keeps the ports of a whole address unique. */
	if (is_session && nat64_table_is_per_host(table) && record->pool_port != record->host_port)
		return -ENOENT;
	spin_lock_bh(lock);
	block = nat64_subscriber_block(subscriber, address, port);
	if (!block)
		error = nat64_subscriber_claim(table, subscriber, address, port, now, &block);
	if (!error && is_session && nat64_host_port_is_static(table, block, record->l4, port))
		error = -EEXIST;
	if (!error && is_session && nat64_ports_reserve(&block->ports, record->l4, port - block->first))
		error = -EEXIST;
	spin_unlock_bh(lock);
	*out = block;
	return error;
}

/* Ends the hold-down of an unused block of the peer's half, so that the next sweep frees it. */
static void nat64_replica_abandon_block(struct nat64_block *block, u32 now)
{
	const u16 *used = block->ports.used;

	if (block->foreign && !(used[NAT64_L4_TCP] | used[NAT64_L4_UDP] | used[NAT64_L4_ICMP]))
		nat64_ports_init(&block->ports, block->ports.count, now);
}

static int nat64_replica_import_block(struct nat64_table *table, const struct nat64_policy *policy,
				      const struct nat64_event *record, u32 now)
{
	struct nat64_subscriber *subscriber = nat64_subscriber_get(table, &record->host);
	struct nat64_block *block;
	int error = 0;
	u32 bucket;

	if (!subscriber)
		return -ENOMEM;
	bucket = nat64_subscriber_bucket(table, subscriber);
	if (record->gone) {
		spin_lock_bh(nat64_subscriber_lock(table, bucket));
		block = nat64_subscriber_block(subscriber, be32_to_cpu(record->pool), be16_to_cpu(record->pool_port));
		if (block)
			nat64_replica_abandon_block(block, now);
		spin_unlock_bh(nat64_subscriber_lock(table, bucket));
	} else {
		error = nat64_replica_take_port(table, subscriber, record, now, &block);
	}
	nat64_subscriber_refuse(table, subscriber);
	if (record->gone)
		nat64_subscriber_sweep(table, bucket, policy, now);
	return error;
}

/* ---- sessions --------------------------------------------------------------------------------- */

/* Removes the session if its life word has all of these flags. Requires its binding lock. */
static bool nat64_replica_remove(struct nat64_table *table, struct nat64_session *session, u64 flags,
				 const struct nat64_policy *policy, u32 now)
{
	const u64 life = atomic64_read(&session->life);

	if ((life & flags) != flags || nat64_life_state(life) == NAT64_STATE_CLOSED ||
	    (u64)atomic64_cmpxchg(&session->life, life, nat64_life_closed(life)) != life)
		return false;
	nat64_session_end_locked(table, session, policy, now);
	return true;
}

static u32 nat64_replica_lifetime(const struct nat64_event *record)
{
	return record->left + (record->sync & NAT64_SYNC_REPLICA ? 0 : NAT64_REPLICA_GRACE);
}

/* The life word after a record about an existing session. If both routers own it, the later expiry wins. */
static u64 nat64_replica_merge(u64 life, const struct nat64_event *record, u32 now)
{
	if (record->sync & NAT64_SYNC_REPLICA)
		return life & ~NAT64_LIFE_UNCONFIRMED;
	if (!(life & NAT64_LIFE_REPLICA) && !(record->sync & NAT64_SYNC_PACKET) &&
	    (s32)(now + record->left - nat64_life_end(life)) <= 0)
		return life;
	return NAT64_LIFE_REPLICA | nat64_life(now + nat64_replica_lifetime(record), record->state,
					       nat64_life_generation(life) + (record->state != nat64_life_state(life)));
}

static void nat64_replica_update(struct nat64_session *session, const struct nat64_event *record, u32 now)
{
	u64 life = atomic64_read(&session->life), found;

	while (nat64_life_state(life) != NAT64_STATE_CLOSED) {
		found = atomic64_cmpxchg(&session->life, life, nat64_replica_merge(life, record, now));
		if (found == life)
			return;
		life = found;
	}
}

/* Requires the binding lock of hash. Subscriber quotas were checked by the router that created the session. */
static int nat64_replica_create(struct nat64_table *table, const struct nat64_policy *policy,
				const struct nat64_event *record, struct nat64_request *request, u32 hash, u32 now)
{
	const struct nat64_step step = { .state = record->state, .lifetime = nat64_replica_lifetime(record) };
	struct nat64_bib *bib = nat64_bib_find6(table, record->l4, &record->host, record->host_port, hash);
	struct nat64_policy unlimited = *policy;
	const struct nat64_visit visit = { .policy = &unlimited, .now = now };
	int error = 0;

	unlimited.max_per_subscriber = ~0U;
	if (bib && (bib->dying || bib->pool != record->pool || bib->pool_port != record->pool_port))
		return -EEXIST;
	if (!bib)
		error = record->sync & NAT64_SYNC_STATIC ? -ENOENT : nat64_bib_import(table, record, now, &bib);
	if (error || nat64_session_import(table, &visit, request, bib, &step) == NAT64_OK)
		return error;
	if (!bib->sessions && !bib->fixed)
		nat64_bib_end(table, bib, policy, now);
	return -ENOSPC;
}

static int nat64_replica_import_session(struct nat64_table *table, const struct nat64_policy *policy,
					const struct nat64_event *record, bool may_create, u32 now)
{
	const u32 hash = nat64_bib_hash6(table, record->l4, &record->host, record->host_port);
	spinlock_t *lock = nat64_binding_lock(table, hash);
	struct nat64_request request = {
		.l4 = record->l4,
		.key = { record->host, record->remote, record->host_port, record->remote_port },
	};
	struct nat64_session *session;
	int error = 0;

	spin_lock_bh(lock);
	session = nat64_find6(table, record->l4, &request.key);
	if (session && session->pool == record->pool && session->pool_port == record->pool_port) {
		if (record->gone)
			nat64_replica_remove(table, session, NAT64_LIFE_REPLICA, policy, now);
		else
			nat64_replica_update(session, record, now);
	} else if (!record->gone && may_create) {
		if (session && !nat64_replica_remove(table, session, NAT64_LIFE_REPLICA, policy, now))
			error = -EEXIST;
		else
			error = nat64_replica_create(table, policy, record, &request, hash, now);
	}
	spin_unlock_bh(lock);
	return error;
}

/* ---- stale replicas --------------------------------------------------------------------------- */

/* Under RCU: ends a dynamic BIB entry if it has only replicas. bib may be NULL. */
static void nat64_replica_evict_bib(struct nat64_table *table, const struct nat64_policy *policy, struct nat64_bib *bib,
				    u32 now)
{
	struct nat64_session *session, *next;
	spinlock_t *lock;
	bool stale;

	if (!bib)
		return;
	lock = nat64_binding_lock(table, nat64_bib_hash6(table, bib->l4, &bib->host, bib->port));
	spin_lock_bh(lock);
	/* The entry may have ended before the lock was taken. */
	stale = nat64_bib_find4(table, bib->l4, bib->pool, bib->pool_port) == bib && !bib->fixed;
	for (session = stale ? bib->first_session : NULL; session; session = session->sibling_next)
		if (!(atomic64_read(&session->life) & NAT64_LIFE_REPLICA))
			stale = false;
	for (session = stale ? bib->first_session : NULL; session; session = next) {
		next = session->sibling_next;
		nat64_replica_remove(table, session, NAT64_LIFE_REPLICA, policy, now);
	}
	spin_unlock_bh(lock);
}

/* Under RCU: frees the record's block if it is of the peer's half and another subscriber of this bucket has it. */
static void nat64_replica_evict_block(struct nat64_table *table, const struct nat64_policy *policy,
				      const struct nat64_event *record, u32 bucket, u32 now)
{
	const u32 address = be32_to_cpu(record->pool);
	const u16 port = be16_to_cpu(record->pool_port);
	spinlock_t *lock = nat64_subscriber_lock(table, bucket);
	struct nat64_subscriber *subscriber;
	struct nat64_block *block;
	u32 first = 0, count = 0, i, l4;

	spin_lock_bh(lock);
	for (subscriber = table->subscribers[bucket]; subscriber; subscriber = subscriber->next) {
		block = nat64_subscriber_block(subscriber, address, port);
		if (block && block->foreign && !nat64_subscriber_covers(table, subscriber, &record->host)) {
			first = block->first;
			count = block->ports.count;
		}
	}
	spin_unlock_bh(lock);
	if (!count)
		return;
	for (i = 0; i < count; i++)
		for (l4 = 0; l4 < NAT64_L4_COUNT; l4++)
			nat64_replica_evict_bib(table, policy,
						nat64_bib_find4(table, l4, record->pool, cpu_to_be16(first + i)), now);
	spin_lock_bh(lock);
	for (subscriber = table->subscribers[bucket]; subscriber; subscriber = subscriber->next) {
		block = nat64_subscriber_block(subscriber, address, port);
		if (block)
			nat64_replica_abandon_block(block, now);
	}
	spin_unlock_bh(lock);
	nat64_subscriber_sweep(table, bucket, policy, now);
}

/* Removes the replicas that have the session's host endpoint or its port in another mapping. */
static void nat64_replica_evict_endpoints(struct nat64_table *table, const struct nat64_policy *policy,
					  const struct nat64_event *record, u32 now)
{
	const u32 hash = nat64_bib_hash6(table, record->l4, &record->host, record->host_port);
	struct nat64_bib *by_host, *by_port;

	rcu_read_lock();
	by_host = nat64_bib_find6(table, record->l4, &record->host, record->host_port, hash);
	by_port = nat64_bib_find4(table, record->l4, record->pool, record->pool_port);
	if (by_host != by_port) {
		nat64_replica_evict_bib(table, policy, by_host, now);
		nat64_replica_evict_bib(table, policy, by_port, now);
	}
	rcu_read_unlock();
}

/* No index leads from a block to its subscriber, so this searches them all. */
static void nat64_replica_evict_holder(struct nat64_table *table, const struct nat64_policy *policy,
				       const struct nat64_event *record, u32 now)
{
	u32 bucket;

	for (bucket = 0; bucket < NAT64_SUBSCRIBER_BUCKETS; bucket++) {
		rcu_read_lock();
		nat64_replica_evict_block(table, policy, record, bucket, now);
		rcu_read_unlock();
	}
	cond_resched();
}

/* ---- import ----------------------------------------------------------------------------------- */

static int nat64_replica_apply(struct nat64_table *table, const struct nat64_policy *policy,
			       const struct nat64_event *record, u32 now)
{
	/* The peer's replicas restore a table after a restart. Later they would only revive what has ended here. */
	const bool may_create = !(record->sync & NAT64_SYNC_REPLICA) || !table->complete;
	int error = 0;

	rcu_read_lock();
	if (record->type == NAT64_EVENT_SESSION)
		error = nat64_replica_import_session(table, policy, record, may_create, now);
	else if (may_create)
		error = nat64_replica_import_block(table, policy, record, now);
	rcu_read_unlock();
	return error;
}

int nat64_table_import(struct nat64_table *table, const struct nat64_policy *policy, const struct nat64_event *record,
		       u32 now)
{
	int error = nat64_replica_apply(table, policy, record, now);

	if (error != -EEXIST)
		return error;
	/* The port may only be leased. */
	nat64_lease_recall(table, NULL);
	error = nat64_replica_apply(table, policy, record, now);
	if (error != -EEXIST || record->sync & NAT64_SYNC_REPLICA)
		return error;
	/* The owner's record is newer than any replica in its way, whose end was lost or was never reported. */
	if (record->type == NAT64_EVENT_SESSION) {
		nat64_replica_evict_endpoints(table, policy, record, now);
		error = nat64_replica_apply(table, policy, record, now);
	}
	if (error != -EEXIST)
		return error;
	nat64_replica_evict_holder(table, policy, record, now);
	return nat64_replica_apply(table, policy, record, now);
}

/* ---- bulk transfers --------------------------------------------------------------------------- */

static void nat64_replica_mark(struct nat64_session *session)
{
	const u64 life = atomic64_read(&session->life);

	if (life & NAT64_LIFE_REPLICA && nat64_life_state(life) != NAT64_STATE_CLOSED)
		atomic64_cmpxchg(&session->life, life, life | NAT64_LIFE_UNCONFIRMED);
}

static void nat64_replica_prune(struct nat64_table *table, struct nat64_session *session,
				const struct nat64_policy *policy, u32 now)
{
	spinlock_t *lock;

	if (!(atomic64_read(&session->life) & NAT64_LIFE_UNCONFIRMED))
		return;
	lock = nat64_binding_lock(table, nat64_bib_hash6(table, session->l4, &session->key.host, session->key.port));
	spin_lock_bh(lock);
	nat64_replica_remove(table, session, NAT64_LIFE_REPLICA | NAT64_LIFE_UNCONFIRMED, policy, now);
	spin_unlock_bh(lock);
}

static void nat64_replica_scan(struct nat64_table *table, const struct nat64_policy *policy, bool prune, u32 now)
{
	struct nat64_link *link;
	u32 bucket;

	for (bucket = 0; bucket < nat64_hash_buckets(&table->by6); bucket++) {
		if (!(bucket & 1023))
			cond_resched();
		if (!nat64_hash_first(&table->by6, bucket))
			continue;
		rcu_read_lock();
		nat64_hash_for_each(link, &table->by6, bucket)
		{
			struct nat64_session *session = container_of(link, struct nat64_session, by6);

			if (prune)
				nat64_replica_prune(table, session, policy, now);
			else
				nat64_replica_mark(session);
		}
		rcu_read_unlock();
	}
}

void nat64_table_bulk_begin(struct nat64_table *table, const struct nat64_policy *policy, bool complete, u32 now)
{
	struct nat64_subscriber *subscriber;
	struct nat64_block *block;
	u32 bucket;

	if (!complete)
		return;
	nat64_replica_scan(table, policy, false, now);
	/* The peer may have reassigned these blocks. The transfer restores those that it has not. */
	for (bucket = 0; bucket < NAT64_SUBSCRIBER_BUCKETS; bucket++) {
		spin_lock_bh(nat64_subscriber_lock(table, bucket));
		for (subscriber = table->subscribers[bucket]; subscriber; subscriber = subscriber->next)
			for (block = subscriber->block; block; block = block->next)
				nat64_replica_abandon_block(block, now);
		spin_unlock_bh(nat64_subscriber_lock(table, bucket));
		nat64_subscriber_sweep(table, bucket, policy, now);
	}
}

void nat64_table_bulk_end(struct nat64_table *table, const struct nat64_policy *policy, bool complete, u32 now)
{
	if (complete)
		nat64_replica_scan(table, policy, true, now);
	table->complete = 1;
}

bool nat64_table_complete(const struct nat64_table *table)
{
	return table->complete;
}
