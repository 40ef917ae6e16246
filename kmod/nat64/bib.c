// SPDX-License-Identifier: GPL-2.0-only
/* Mappings (BIB entries): found, made with a port of their subscriber's, ended; and those that are made by hand. */
#include "kmod/nat64/state.h"

static struct kmem_cache *bibs;

int nat64_bib_module_init(void)
{
	bibs = kmem_cache_create("osnc_nat64_bib", sizeof(struct nat64_bib), 0, SLAB_ACCOUNT, NULL);
	return bibs ? 0 : -ENOMEM;
}

void nat64_bib_module_exit(void)
{
	kmem_cache_destroy(bibs);
	bibs = NULL;
}

u32 nat64_bib_hash6(const struct nat64_table *table, enum nat64_l4 l4, const struct nat64_in6 *host, __be16 port)
{
	struct {
		struct nat64_in6 host;
		__be16 port;
		u8 l4;
		u8 zero[5];
	} __aligned(8) key = { .host = *host, .port = port, .l4 = l4 };

	BUILD_BUG_ON(sizeof(key) != 24);
	return hsiphash(&key, sizeof(key), &table->key);
}

static u32 bib_hash4(const struct nat64_table *table, enum nat64_l4 l4, __be32 pool, __be16 pool_port)
{
	return nat64_hash4(table, l4, pool, pool_port, 0, 0);
}

spinlock_t *nat64_binding_lock(struct nat64_table *table, u32 value)
{
	return &table->binding_locks[value & (NAT64_BINDING_LOCKS - 1)];
}

struct nat64_bib *nat64_bib_find6(struct nat64_table *table, enum nat64_l4 l4, const struct nat64_in6 *host,
				  __be16 port, u32 value)
{
	struct nat64_link *link;

	nat64_hash_for_each(link, &table->bib6, value)
	{
		struct nat64_bib *bib = container_of(link, struct nat64_bib, by6);

		if (bib->port == port && bib->l4 == l4 && !memcmp(&bib->host, host, sizeof(*host)))
			return bib;
	}
	return NULL;
}

struct nat64_bib *nat64_bib_find4(struct nat64_table *table, enum nat64_l4 l4, __be32 pool, __be16 pool_port)
{
	u32 value = bib_hash4(table, l4, pool, pool_port);
	struct nat64_link *link;

	nat64_hash_for_each(link, &table->bib4, value)
	{
		struct nat64_bib *bib = container_of(link, struct nat64_bib, by4);

		if (bib->pool == pool && bib->pool_port == pool_port && bib->l4 == l4)
			return bib;
	}
	return NULL;
}

struct nat64_bib *nat64_bib_find_inbound(struct nat64_table *table, enum nat64_l4 l4, __be32 pool, __be16 pool_port)
{
	struct nat64_bib *bib = nat64_bib_find4(table, l4, pool, pool_port);

	if (bib)
		return bib;
	return nat64_forward_find(table, l4, pool_port);
}

bool nat64_table_maps(struct nat64_table *table, enum nat64_l4 l4, __be32 address, __be16 port)
{
	const struct nat64_bib *bib = nat64_bib_find4(table, l4, address, port);

	return bib && !bib->fixed;
}

enum nat64_verdict nat64_bib_resolve(struct nat64_table *table, const struct nat64_visit *visit,
				     struct nat64_request *request, const struct nat64_bib *bib)
{
	request->pool_port = bib->pool_port;
	if (unlikely(!bib->pool))
		return nat64_forward_resolve(table, visit, request);
	request->pool = bib->pool;
	return NAT64_OK;
}

void nat64_describe_bib(const struct nat64_bib *bib, struct nat64_event *event)
{
	*event = (struct nat64_event){
		.type = NAT64_EVENT_BIB,
		.l4 = bib->l4,
		.fixed = bib->fixed,
		.host = bib->host,
		.pool = bib->pool,
		.host_port = bib->port,
		.pool_port = bib->pool_port,
		.id = bib->id,
		.sessions = READ_ONCE(bib->sessions),
	};
}

static void bib_event(struct nat64_table *table, const struct nat64_bib *bib, u8 gone)
{
	struct nat64_event event;

	if (!nat64_listened(table, NAT64_EVENT_BIB))
		return;
	nat64_describe_bib(bib, &event);
	event.gone = gone;
	table->calls->event(table->owner, &event);
}

static void bib_insert(struct nat64_table *table, struct nat64_bib *bib)
{
	bib->id = nat64_table_new_id(table);
	nat64_tally_take(nat64_table_bibs(table), ~0U);
	nat64_hash_insert(&table->bib4, bib_hash4(table, bib->l4, bib->pool, bib->pool_port), &bib->by4);
	nat64_hash_insert(&table->bib6, nat64_bib_hash6(table, bib->l4, &bib->host, bib->port), &bib->by6);
	bib_event(table, bib, 0);
}

enum nat64_verdict nat64_bib_aim(struct nat64_table *table, const struct nat64_visit *visit,
				 const struct nat64_request *request, struct nat64_visit *aimed)
{
	*aimed = *visit;
	aimed->take_held = 0;
	aimed->leasing = 0;
	aimed->remote = request->key.remote;
	aimed->remote_port = request->key.remote_port;
	if (!nat64_pool_has_mark(READ_ONCE(table->pool), visit->mark))
		aimed->mark = 0;
	if (!visit->policy->automatic)
		return NAT64_OK;
	aimed->mark = be32_to_cpu(table->calls->source(table->owner, aimed));
	return aimed->mark ? NAT64_OK : NAT64_NO_ROUTE;
}

struct nat64_bib *nat64_bib_make(struct nat64_table *table, const struct nat64_visit *visit,
				 const struct nat64_request *request, enum nat64_verdict *verdict)
{
	struct nat64_visit aimed;
	struct nat64_bib *bib;

	*verdict = nat64_bib_aim(table, visit, request, &aimed);
	if (*verdict != NAT64_OK)
		return NULL;
	bib = kmem_cache_zalloc(bibs, GFP_ATOMIC | __GFP_NOWARN);
	*verdict = NAT64_NO_MEMORY;
	if (!bib)
		return NULL;
	bib->host = request->key.host;
	bib->port = request->key.port;
	bib->l4 = request->l4;
	*verdict = nat64_port_assign(table, bib, &aimed);
	if (*verdict != NAT64_OK) {
		kmem_cache_free(bibs, bib);
		return NULL;
	}
	bib_insert(table, bib);
	return bib;
}

int nat64_bib_import(struct nat64_table *table, const struct nat64_event *record, u32 now, struct nat64_bib **out)
{
	struct nat64_bib *bib = kmem_cache_zalloc(bibs, GFP_ATOMIC | __GFP_NOWARN);
	int error = -ENOMEM;

	if (!bib)
		return error;
	bib->host = record->host;
	bib->port = record->host_port;
	bib->l4 = record->l4;
	bib->pool = record->pool;
	bib->pool_port = record->pool_port;
	bib->subscriber = nat64_subscriber_get(table, &bib->host);
	if (bib->subscriber)
		error = nat64_replica_take_port(table, bib->subscriber, record, now, &bib->block);
	if (error) {
		if (bib->subscriber)
			nat64_subscriber_refuse(table, bib->subscriber);
		kmem_cache_free(bibs, bib);
		return error;
	}
	bib_insert(table, bib);
	*out = bib;
	return 0;
}

static void bib_free_rcu(struct rcu_head *rcu)
{
	kmem_cache_free(bibs, container_of(rcu, struct nat64_bib, rcu));
}

void nat64_bib_free(struct nat64_bib *bib)
{
	kmem_cache_free(bibs, bib);
}

/* With the binding lock held and no session left. */
void nat64_bib_end(struct nat64_table *table, struct nat64_bib *bib, const struct nat64_policy *policy, u32 now)
{
	nat64_hash_remove(&table->bib6, nat64_bib_hash6(table, bib->l4, &bib->host, bib->port), &bib->by6);
	nat64_hash_remove(&table->bib4, bib_hash4(table, bib->l4, bib->pool, bib->pool_port), &bib->by4);
	nat64_tally_put(nat64_table_bibs(table));
	bib_event(table, bib, 1);
	if (bib->fixed) {
		atomic_dec(&table->fixed);
		nat64_subscriber_put(table, bib->subscriber);
	} else {
		nat64_port_release(table, bib, policy, now);
	}
	call_rcu(&bib->rcu, bib_free_rcu);
}

void nat64_bib_evict(struct nat64_table *table, struct nat64_bib *bib, const struct nat64_policy *policy, u32 now)
{
	struct nat64_session *session, *next;

	for (session = bib->first_session; session; session = next) {
		next = session->sibling_next;
		if (nat64_session_claim(session))
			nat64_session_end_locked(table, session, policy, now);
	}
}

/* ---- mappings by hand ------------------------------------------------------------------------- */

/* With the binding lock held: frees the IPv6 endpoint for a static entry. Returns as nat64_bib_fix(). */
static int nat64_bib_vacate(struct nat64_table *table, const struct nat64_fixed *fixed, u32 value,
			    const struct nat64_policy *policy, u32 now)
{
	struct nat64_bib *bib = nat64_bib_find6(table, fixed->l4, &fixed->host, fixed->host_port, value);

	if (!bib)
		return 0;
	if (bib->fixed || fixed->pool)
		return -EEXIST;
	/* A server that sends from its own port, as WireGuard does, would keep its dynamic entry for ever. */
	nat64_bib_evict(table, bib, policy, now);
	return nat64_bib_find6(table, fixed->l4, &fixed->host, fixed->host_port, value) ? -EAGAIN : 0;
}

int nat64_bib_fix(struct nat64_table *table, const struct nat64_fixed *fixed, const struct nat64_policy *policy,
		  u32 now)
{
	u32 value = nat64_bib_hash6(table, fixed->l4, &fixed->host, fixed->host_port);
	struct nat64_bib *bib = kmem_cache_zalloc(bibs, GFP_KERNEL);
	spinlock_t *lock;
	int error;

	if (!bib)
		return -ENOMEM;
	bib->host = fixed->host;
	bib->port = fixed->host_port;
	bib->pool = fixed->pool;
	bib->pool_port = fixed->pool_port;
	bib->l4 = fixed->l4;
	bib->fixed = 1;
	lock = nat64_binding_lock(table, value);
	spin_lock_bh(lock);
	rcu_read_lock();
	error = nat64_bib_vacate(table, fixed, value, policy, now);
	rcu_read_unlock();
	if (!error) {
		bib->subscriber = nat64_subscriber_get(table, &bib->host);
		error = bib->subscriber ? 0 : -ENOMEM;
	}
	if (!error) {
		atomic_inc(&table->fixed);
		bib_insert(table, bib);
	}
	spin_unlock_bh(lock);
	if (error)
		kmem_cache_free(bibs, bib);
	return error;
}

int nat64_bib_unfix(struct nat64_table *table, const struct nat64_fixed *fixed, const struct nat64_policy *policy,
		    u32 now)
{
	u32 value = nat64_bib_hash6(table, fixed->l4, &fixed->host, fixed->host_port);
	spinlock_t *lock = nat64_binding_lock(table, value);
	struct nat64_bib *bib;
	int error = 0;

	spin_lock_bh(lock);
	bib = nat64_bib_find6(table, fixed->l4, &fixed->host, fixed->host_port, value);
	if (!bib || !bib->fixed || bib->pool != fixed->pool || bib->pool_port != fixed->pool_port)
		error = -ENOENT;
	else if (bib->sessions)
		error = -EAGAIN;
	else
		nat64_bib_end(table, bib, policy, now);
	if (error == -EAGAIN)
		WRITE_ONCE(bib->dying, 1);
	spin_unlock_bh(lock);
	return error;
}

void nat64_binding_barrier(struct nat64_table *table)
{
	u32 value;

	for (value = 0; value < NAT64_BINDING_LOCKS; value++) {
		spinlock_t *lock = nat64_binding_lock(table, value);

		spin_lock_bh(lock);
		spin_unlock_bh(lock);
	}
}

void nat64_bib_condemn(struct nat64_table *table, struct nat64_bib *bib)
{
	spinlock_t *lock = nat64_binding_lock(table, nat64_bib_hash6(table, bib->l4, &bib->host, bib->port));

	spin_lock_bh(lock);
	WRITE_ONCE(bib->dying, 1);
	spin_unlock_bh(lock);
}
