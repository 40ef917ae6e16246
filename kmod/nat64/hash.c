// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/nat64/hash.h"

static u32 round_up_power(u32 n)
{
	u32 power = 64;

	while (power < n && power < 1U << 30)
		power *= 2;
	return power;
}

int nat64_hash_init(struct nat64_hash *hash, u32 wanted)
{
	u32 buckets = round_up_power(wanted);
	u32 locks = buckets < NAT64_HASH_LOCKS ? buckets : NAT64_HASH_LOCKS;
	u32 i;

	hash->locks = NULL;
	hash->buckets = kvcalloc(buckets, sizeof(*hash->buckets), GFP_KERNEL_ACCOUNT);
	if (hash->buckets)
		hash->locks = kvcalloc(locks, sizeof(*hash->locks), GFP_KERNEL_ACCOUNT);
	if (!hash->locks) {
		nat64_hash_free(hash);
		return -ENOMEM;
	}
	for (i = 0; i < locks; i++)
		spin_lock_init(&hash->locks[i]);
	hash->mask = buckets - 1;
	hash->lock_mask = locks - 1;
	return 0;
}

void nat64_hash_free(struct nat64_hash *hash)
{
	kvfree(hash->locks);
	kvfree(hash->buckets);
	hash->buckets = NULL;
	hash->locks = NULL;
}

static spinlock_t *lock_of(struct nat64_hash *hash, u32 value)
{
	return &hash->locks[value & hash->lock_mask];
}

void nat64_hash_insert(struct nat64_hash *hash, u32 value, struct nat64_link *link)
{
	struct nat64_link **head = &hash->buckets[value & hash->mask], *first;

	do {
		first = READ_ONCE(*head);
		WRITE_ONCE(link->next, first);
	} while (cmpxchg(head, first, link) != first);
}

/* Requires the chain's lock: makes the pointer to old point to successor. */
static void nat64_hash_relink(struct nat64_hash *hash, u32 value, struct nat64_link *old, struct nat64_link *successor)
{
	struct nat64_link **at = &hash->buckets[value & hash->mask];

	/* Insertion takes no lock and changes only the head. If old is not there now, it will not return there. */
	if (cmpxchg(at, old, successor) == old)
		return;
	while (READ_ONCE(*at) != old)
		at = &READ_ONCE(*at)->next;
	smp_store_release(at, successor);
}

void nat64_hash_remove(struct nat64_hash *hash, u32 value, struct nat64_link *link)
{
	spinlock_t *lock = lock_of(hash, value);

	spin_lock_bh(lock);
	nat64_hash_relink(hash, value, link, READ_ONCE(link->next));
	spin_unlock_bh(lock);
}

void nat64_hash_replace(struct nat64_hash *hash, u32 value, struct nat64_link *old, struct nat64_link *link)
{
	spinlock_t *lock = lock_of(hash, value);

	spin_lock_bh(lock);
	WRITE_ONCE(link->next, READ_ONCE(old->next));
	nat64_hash_relink(hash, value, old, link);
	spin_unlock_bh(lock);
}
