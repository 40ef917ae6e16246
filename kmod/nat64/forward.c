// SPDX-License-Identifier: GPL-2.0-only
/*
 * Port forwards: static BIB entries with the address 0, which stands for every address of an automatic pool. They
 * outlive a change of the router's addresses; each of their sessions has one real address.
 */
#include "kmod/nat64/state.h"

struct nat64_bib *nat64_forward_find(struct nat64_table *table, enum nat64_l4 l4, __be16 port)
{
	return READ_ONCE(table->forwards) ? nat64_bib_find4(table, l4, 0, port) : NULL;
}

enum nat64_verdict nat64_forward_resolve(struct nat64_table *table, const struct nat64_visit *visit,
					 struct nat64_request *request)
{
	struct nat64_visit aimed;

	if (request->from6) {
		if (nat64_bib_aim(table, visit, request, &aimed) != NAT64_OK)
			return NAT64_NO_ROUTE;
		request->pool = cpu_to_be32(aimed.mark);
	}
	/* The address may have been removed since the packet was first looked at. */
	return nat64_pool_has(READ_ONCE(table->pool), be32_to_cpu(request->pool)) ? NAT64_OK : NAT64_NO_ROUTE;
}

/* Ends the sessions of a dynamic BIB entry that has the forward's port on this address. False if there is none. */
static bool nat64_forward_evict(struct nat64_table *table, const struct nat64_policy *policy,
				const struct nat64_fixed *fixed, __be32 address, u32 now)
{
	struct nat64_bib *bib;
	spinlock_t *lock;

	rcu_read_lock();
	bib = nat64_bib_find4(table, fixed->l4, address, fixed->pool_port);
	if (!bib || bib->fixed) {
		rcu_read_unlock();
		return false;
	}
	lock = nat64_binding_lock(table, nat64_bib_hash6(table, bib->l4, &bib->host, bib->port));
	spin_lock_bh(lock);
	/* The entry may have ended before the lock was taken. */
	if (nat64_bib_find4(table, fixed->l4, address, fixed->pool_port) == bib)
		nat64_bib_evict(table, bib, policy, now);
	spin_unlock_bh(lock);
	rcu_read_unlock();
	return true;
}

int nat64_forward_add(struct nat64_table *table, const struct nat64_policy *policy, const struct nat64_fixed *fixed,
		      u32 now)
{
	const struct nat64_pool *pool = table->pool;
	bool taken;
	int error;
	u32 i;

	if (!pool->automatic || !fixed->pool_port)
		return -ENOENT;
	rcu_read_lock();
	taken = nat64_forward_find(table, fixed->l4, fixed->pool_port);
	rcu_read_unlock();
	if (taken)
		return -EEXIST;
	while ((error = nat64_bib_fix(table, fixed, policy, now)) == -EAGAIN)
		cond_resched();
	if (error)
		return error;
	WRITE_ONCE(table->forwards, table->forwards + 1);
	/* New BIB entries skip the port from now on, but one may have got it a moment ago. */
	nat64_binding_barrier(table);
	/* A session that another CPU has claimed keeps its entry until that CPU has ended it. */
	for (i = 0; i < pool->count; i++)
		while (nat64_forward_evict(table, policy, fixed, cpu_to_be32(pool->entries[i].line.first), now))
			cond_resched();
	return 0;
}
