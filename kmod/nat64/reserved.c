// SPDX-License-Identifier: GPL-2.0-only
/* Ports of mappings by hand, which no block gives out. */
#include "kmod/nat64/host.h"
#include "kmod/nat64/state.h"

/* Returns an id below those of the blocks that are created without the reservation. */
static u64 unlist(struct nat64_table *table, enum nat64_l4 l4, u32 address, u16 port)
{
	struct nat64_reserved **at, *reserved;
	u64 limit;

	spin_lock_bh(&table->pool_lock);
	for (at = &table->reserved; *at; at = &(*at)->next)
		if ((*at)->l4 == l4 && (*at)->address == address && (*at)->port == port)
			break;
	reserved = *at;
	if (reserved)
		*at = reserved->next;
	limit = nat64_table_new_block_id(table);
	spin_unlock_bh(&table->pool_lock);
	kfree(reserved);
	return limit;
}

int nat64_block_reserve(struct nat64_block *block, const struct nat64_reserved *reserved)
{
	if (block->ports.count != NAT64_BLOCK_WHOLE)
		return nat64_ports_reserve(&block->ports, reserved->l4, reserved->port - block->first);
	block->has_static = 1;
	return 0;
}

/* A whole address has no bitmap that would show a dynamic entry on the port. -EEXIST frees the reservation. */
static int nat64_reserved_check_unmapped(struct nat64_table *table, enum nat64_l4 l4, __be32 address, __be16 port)
{
	bool is_mapped;

	/* An entry that got its port before the reservation is in the hashes after this. */
	nat64_binding_barrier(table);
	rcu_read_lock();
	is_mapped = nat64_table_maps(table, l4, address, port);
	rcu_read_unlock();
	if (!is_mapped)
		return 0;
	unlist(table, l4, be32_to_cpu(address), be16_to_cpu(port));
	return -EEXIST;
}

/* Blocks made after the reservation was listed (born > limit) know of it. -EEXIST frees the reservation. */
static int reserve_in_bucket(struct nat64_table *table, u32 bucket, const struct nat64_reserved *reserved, u64 limit)
{
	spinlock_t *lock = nat64_subscriber_lock(table, bucket);
	struct nat64_subscriber *subscriber;
	struct nat64_block *block;
	int error = 0;

	spin_lock_bh(lock);
	for (subscriber = table->subscribers[bucket]; subscriber; subscriber = subscriber->next) {
		block = nat64_subscriber_block(subscriber, reserved->address, reserved->port);
		if (block && block->id < limit && nat64_block_reserve(block, reserved))
			error = -EEXIST;
	}
	/* The lock keeps the block alive. Its successor would start with the port reserved, and never release it. */
	if (error)
		unlist(table, reserved->l4, reserved->address, reserved->port);
	spin_unlock_bh(lock);
	return error;
}

/* -EEXIST: it is listed already. Else *limit is what blocks made from now on have a higher id than. */
static int enlist(struct nat64_table *table, struct nat64_reserved *reserved, u64 *limit)
{
	struct nat64_reserved *other;
	int error = 0;

	spin_lock_bh(&table->pool_lock);
	for (other = table->reserved; other; other = other->next)
		if (other->l4 == reserved->l4 && other->address == reserved->address && other->port == reserved->port)
			error = -EEXIST;
	if (!error) {
		reserved->next = table->reserved;
		table->reserved = reserved;
		*limit = nat64_table_new_block_id(table);
	}
	spin_unlock_bh(&table->pool_lock);
	return error;
}

int nat64_subscriber_reserve(struct nat64_table *table, enum nat64_l4 l4, __be32 address, __be16 port)
{
	struct nat64_reserved *reserved = kmalloc(sizeof(*reserved), GFP_ATOMIC | __GFP_ACCOUNT);
	u32 bucket;
	u64 limit;
	int error;

	if (!reserved)
		return -ENOMEM;
	reserved->l4 = l4;
	reserved->address = be32_to_cpu(address);
	reserved->port = be16_to_cpu(port);
	error = enlist(table, reserved, &limit);
	if (error) {
		kfree(reserved);
		return error;
	}
	for (bucket = 0; !error && bucket < NAT64_SUBSCRIBER_BUCKETS; bucket++)
		error = reserve_in_bucket(table, bucket, reserved, limit);
	if (!error && nat64_table_is_per_host(table))
		return nat64_reserved_check_unmapped(table, l4, address, port);
	return error;
}

void nat64_subscriber_unreserve(struct nat64_table *table, const struct nat64_policy *policy, enum nat64_l4 l4,
				__be32 address, __be16 port, u32 now)
{
	const u64 limit = unlist(table, l4, be32_to_cpu(address), be16_to_cpu(port));
	struct nat64_subscriber *subscriber;
	u32 bucket;

	if (nat64_table_is_per_host(table))
		return;
	for (bucket = 0; bucket < NAT64_SUBSCRIBER_BUCKETS; bucket++) {
		spinlock_t *lock = nat64_subscriber_lock(table, bucket);

		spin_lock_bh(lock);
		for (subscriber = table->subscribers[bucket]; subscriber; subscriber = subscriber->next) {
			struct nat64_block *block =
				nat64_subscriber_block(subscriber, be32_to_cpu(address), be16_to_cpu(port));

			/* A block that is created during this walk does not have the port reserved. */
			if (block && block->id < limit)
				nat64_ports_release(&block->ports, l4, be16_to_cpu(port) - block->first, now,
						    policy->lifetimes.hold_down);
		}
		spin_unlock_bh(lock);
	}
}
