// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/nat64/host.h"

#include "kmod/nat64/quota.h"

#define NAT64_HOST_SPARE_SESSIONS 16 /* that a MAC address leaves free for each IPv6 address after its first */
#define NAT64_HOST_TRIES 8           /* to find an address without static BIB entries */

/* A group gets another address while it has fewer than this many times the free ones: 7/8, 3/4 and 1/2 of them. */
static const u8 nat64_host_ratios[NAT64_HOST_GROUPS] = {
	[NAT64_HOST_DEVICE] = 7,
	[NAT64_HOST_NEIGHBOUR] = 3,
	[NAT64_HOST_NETWORK] = 1,
};

/* ---- shares, in a count-min sketch ---- */

static struct nat64_host_keys *nat64_host_keys_of(const struct nat64_block *block)
{
	return (struct nat64_host_keys *)block->ports.words;
}

static void nat64_host_keys_init(struct nat64_table *table, const struct nat64_in6 *host,
				 const struct nat64_visit *visit, struct nat64_host_keys *keys)
{
	struct nat64_sender sender = { 0 };
	u32 mac[2] = { 0 }, *group = keys->group;

	table->calls->sender(table->owner, visit, &sender);
	memcpy(mac, sender.mac, sizeof(sender.mac));
	group[NAT64_HOST_DEVICE] = hsiphash_3u32(sender.ifindex, visit->mark, 0, &table->key);
	group[NAT64_HOST_NEIGHBOUR] = hsiphash_3u32(group[NAT64_HOST_DEVICE], mac[0], mac[1], &table->key);
	group[NAT64_HOST_NETWORK] = hsiphash_3u32(group[NAT64_HOST_NEIGHBOUR], be32_to_cpu(host->word[0]),
						  be32_to_cpu(host->word[1]), &table->key);
}

static atomic_t *nat64_host_counter(struct nat64_table *table, u32 row, u32 key)
{
	return &table->host_counts[row][(key >> 16 * row) % NAT64_HOST_COUNTERS];
}

static u32 nat64_host_estimate(struct nat64_table *table, u32 key)
{
	const u32 first = atomic_read(nat64_host_counter(table, 0, key));
	const u32 second = atomic_read(nat64_host_counter(table, 1, key));

	return first < second ? first : second;
}

static void nat64_host_count(struct nat64_table *table, const struct nat64_host_keys *keys, int change)
{
	u32 group;

	for (group = 0; group < NAT64_HOST_GROUPS; group++) {
		atomic_add(change, nat64_host_counter(table, 0, keys->group[group]));
		atomic_add(change, nat64_host_counter(table, 1, keys->group[group]));
	}
}

void nat64_host_uncount(struct nat64_table *table, const struct nat64_block *block)
{
	if (nat64_host_keys_of(block)->is_counted)
		nat64_host_count(table, nat64_host_keys_of(block), -1);
}

/* For scarce sessions: the sender with the most addresses stops first, and leaves the rest to those with fewer. */
static bool nat64_host_leaves_sessions(struct nat64_table *table, u32 other_addresses)
{
	return nat64_quota_sessions_free(table, (u64)other_addresses * NAT64_HOST_SPARE_SESSIONS);
}

static enum nat64_verdict nat64_host_check_share(struct nat64_table *table, const struct nat64_in6 *host,
						 const struct nat64_visit *visit)
{
	struct nat64_host_keys keys;
	u32 used, capacity, group;

	nat64_pool_usage(READ_ONCE(table->pool), visit->mark, 0, &used, &capacity);
	if (used >= capacity)
		return NAT64_POOL_EXHAUSTED;
	nat64_host_keys_init(table, host, visit, &keys);
	for (group = 0; group < NAT64_HOST_GROUPS; group++)
		if (nat64_host_estimate(table, keys.group[group]) >= nat64_host_ratios[group] * (capacity - used))
			return NAT64_SENDER_ADDRESSES;
	if (nat64_quota_any_sessions_scarce(table, 0) &&
	    !nat64_host_leaves_sessions(table, nat64_host_estimate(table, keys.group[NAT64_HOST_NEIGHBOUR])))
		return NAT64_SUBSCRIBER_SESSIONS;
	return NAT64_OK;
}

/* Each address is a subscriber with a quota of its own, so invented addresses would multiply the quota. */
static bool nat64_host_within_quota(struct nat64_table *table, const struct nat64_policy *policy,
				    const struct nat64_subscriber *subscriber, const struct nat64_block *block)
{
	const struct nat64_host_keys *keys = nat64_host_keys_of(block);
	u32 addresses;

	if (!keys->is_counted || !nat64_quota_any_sessions_scarce(table, 0))
		return true;
	addresses = nat64_host_estimate(table, keys->group[NAT64_HOST_NEIGHBOUR]);
	if (!nat64_host_leaves_sessions(table, addresses - 1))
		return false;
	return addresses * (u32)atomic_read(&subscriber->sessions) < policy->max_per_subscriber;
}

bool nat64_host_allows_session(struct nat64_table *table, const struct nat64_policy *policy,
			       const struct nat64_bib *bib)
{
	if (!nat64_table_is_per_host(table) || bib->fixed)
		return true;
	return nat64_host_within_quota(table, policy, bib->subscriber, bib->block);
}

/* ---- addresses ---- */

static bool nat64_host_address_is_static(const struct nat64_table *table, u32 address)
{
	const struct nat64_reserved *reserved;

	for (reserved = table->reserved; reserved; reserved = reserved->next)
		if (reserved->address == address)
			return true;
	return false;
}

bool nat64_host_port_is_static(struct nat64_table *table, const struct nat64_block *block, enum nat64_l4 l4, u16 port)
{
	const struct nat64_reserved *reserved;

	if (likely(!block->has_static))
		return false;
	spin_lock_bh(&table->pool_lock);
	for (reserved = table->reserved; reserved; reserved = reserved->next)
		if (reserved->address == block->place.address && reserved->port == port && reserved->l4 == l4)
			break;
	spin_unlock_bh(&table->pool_lock);
	return reserved;
}

int nat64_host_place(struct nat64_table *table, const struct nat64_in6 *host, const struct nat64_visit *visit,
		     struct nat64_block *block)
{
	struct nat64_host_keys *keys = nat64_host_keys_of(block);
	u16 attempt;

	/* The hash gives a host that returns its former address, so a ban or a rule for that address still fits. */
	for (attempt = 1;; attempt++) {
		const u32 hash = nat64_bib_hash6(table, NAT64_L4_TCP, host, cpu_to_be16(attempt));

		if (nat64_pool_take_near(table->pool, visit->mark, hash, &block->place))
			return -ENOSPC;
		if (attempt == NAT64_HOST_TRIES || !nat64_host_address_is_static(table, block->place.address))
			break;
		nat64_pool_release(table->pool, &block->place);
	}
	nat64_host_keys_init(table, host, visit, keys);
	keys->is_counted = true;
	nat64_host_count(table, keys, 1);
	return 0;
}

/* A block of the fail-over peer serves too: the host chooses the ports, so the routers cannot assign one twice. */
static struct nat64_block *nat64_host_find_block(const struct nat64_subscriber *subscriber, u32 mark)
{
	struct nat64_block *block;

	for (block = subscriber->block; block; block = block->next)
		if (block->mark == mark && !block->dying)
			break;
	return block;
}

enum nat64_verdict nat64_host_foresee(struct nat64_table *table, const struct nat64_subscriber *subscriber,
				      const struct nat64_key6 *key, const struct nat64_visit *visit, enum nat64_l4 l4)
{
	const struct nat64_block *block = subscriber ? nat64_host_find_block(subscriber, visit->mark) : NULL;

	if (!block)
		return nat64_host_check_share(table, &key->host, visit);
	if (!nat64_host_within_quota(table, visit->policy, subscriber, block))
		return NAT64_SUBSCRIBER_SESSIONS;
	return nat64_host_port_is_static(table, block, l4, be16_to_cpu(key->port)) ? NAT64_SUBSCRIBER_PORTS : NAT64_OK;
}

enum nat64_verdict nat64_host_assign(struct nat64_table *table, struct nat64_bib *bib, const struct nat64_visit *visit)
{
	struct nat64_block *block = nat64_host_find_block(bib->subscriber, visit->mark);
	const struct nat64_key6 key = { .host = bib->host, .port = bib->port };
	const enum nat64_l4 l4 = (enum nat64_l4)bib->l4;
	enum nat64_verdict verdict = nat64_host_foresee(table, bib->subscriber, &key, visit, l4);

	if (verdict != NAT64_OK)
		return verdict;
	if (!block) {
		block = nat64_subscriber_add_block(table, bib->subscriber, visit, &verdict);
		if (!block)
			return verdict;
		if (nat64_host_port_is_static(table, block, l4, be16_to_cpu(bib->port)))
			return NAT64_SUBSCRIBER_PORTS;
	}
	if (nat64_ports_reserve(&block->ports, l4, 0))
		return NAT64_SUBSCRIBER_PORTS;
	bib->block = block;
	bib->pool = cpu_to_be32(block->place.address);
	bib->pool_port = bib->port;
	return NAT64_OK;
}
