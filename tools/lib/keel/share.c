// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/lib/keel/share.h"

#include <stdlib.h>
#include <string.h>

#include "tools/lib/keel/assert.h"
#include "tools/lib/keel/networks.h"

#define OLDEST_COMPARED 32
#define USEC_PER_SEC 1000000

struct keel_share_client {
	LIST_ENTRY(keel_share_client) link;
	struct keel_share_pool *pool;
	struct in6_addr prefix;
	size_t held;
	TAILQ_HEAD(, keel_share) preemptible; /* oldest first */
};

/* Multiply-shift hashing; one half of a prefix is always zero. */
static size_t bucket_of(const struct keel_share_pool *pool, const struct in6_addr *prefix)
{
	uint64_t halves[2];

	memcpy(halves, prefix, sizeof(halves));
	return ((halves[0] ^ halves[1]) * ((pool->seed ^ 0x9e3779b97f4a7c15) | 1)) /
	       (UINT64_MAX / KEEL_SHARE_BUCKETS + 1);
}

static struct keel_share_client *client_find(const struct keel_share_pool *pool, const struct in6_addr *address)
{
	const struct in6_addr prefix = keel_networks_client(address, NULL);
	struct keel_share_client *client = LIST_FIRST(&pool->buckets[bucket_of(pool, &prefix)]);

	while (client && !IN6_ARE_ADDR_EQUAL(&client->prefix, &prefix))
		client = LIST_NEXT(client, link);
	return client;
}

static struct keel_share_client *client_add(struct keel_share_pool *pool, const struct in6_addr *address)
{
	struct keel_share_client *client = calloc(1, sizeof(*client));

	if (!client)
		return NULL;
	client->prefix = keel_networks_client(address, NULL);
	client->pool = pool;
	TAILQ_INIT(&client->preemptible);
	LIST_INSERT_HEAD(&pool->buckets[bucket_of(pool, &client->prefix)], client, link);
	return client;
}

enum keel_share_verdict keel_share_get(struct keel_share_pool *pool, struct keel_share *share,
				       const struct in6_addr *address, bool exempt)
{
	struct keel_share_client *client = client_find(pool, address);
	const bool limited = pool->client_max && !exempt;

	keel_assert(!share->client);
	if (limited && client && client->held >= pool->client_max)
		return KEEL_SHARE_EXCEEDED;
	if (pool->total_max && pool->total >= pool->total_max)
		return KEEL_SHARE_FULL;
	if (!client)
		client = client_add(pool, address);
	if (!client)
		return KEEL_SHARE_FULL;
	*share = (struct keel_share){ .client = client };
	client->held++;
	pool->total++;
	return KEEL_SHARE_GRANTED;
}

void keel_share_put(struct keel_share_pool *pool, struct keel_share *share)
{
	struct keel_share_client *client = share->client;

	if (!client)
		return;
	keel_assert(client->held && pool->total);
	keel_share_set_preemptible(share, false);
	share->client = NULL;
	pool->total--;
	if (--client->held)
		return;
	LIST_REMOVE(client, link);
	free(client);
}

void keel_share_set_preemptible(struct keel_share *share, bool preemptible)
{
	struct keel_share_class *class;

	if (!share->client || share->preemptible == preemptible)
		return;
	class = &share->client->pool->classes[share->class];
	share->preemptible = preemptible;
	if (!preemptible) {
		TAILQ_REMOVE(&share->client->preemptible, share, link);
		TAILQ_REMOVE(&class->preemptible, share, order);
		class->count--;
		return;
	}
	if (!class->count++) /* a zeroed head is not a list */
		TAILQ_INIT(&class->preemptible);
	TAILQ_INSERT_TAIL(&share->client->preemptible, share, link);
	TAILQ_INSERT_TAIL(&class->preemptible, share, order);
}

size_t keel_share_count(const struct keel_share_pool *pool, const struct in6_addr *address)
{
	const struct keel_share_client *client = client_find(pool, address);

	return client ? client->held : 0;
}

size_t keel_share_count_siblings(const struct keel_share *share)
{
	return share->client->held - 1;
}

struct keel_share *keel_share_find_oldest(const struct keel_share_pool *pool, unsigned class)
{
	struct keel_share *victim = TAILQ_FIRST(&pool->classes[class].preemptible), *share = victim;

	for (unsigned i = 0; share && i < OLDEST_COMPARED; i++, share = TAILQ_NEXT(share, order))
		if (share->client->held > victim->client->held)
			victim = share;
	return victim;
}

struct keel_share *keel_share_find_victim(const struct keel_share_pool *pool, const struct in6_addr *address)
{
	const struct keel_share_client *own = address ? client_find(pool, address) : NULL;
	size_t most = own ? own->held + 1 : 1;
	struct keel_share *victim = NULL;

	for (size_t i = 0; i < KEEL_SHARE_BUCKETS; i++)
		for (struct keel_share_client *client = LIST_FIRST(&pool->buckets[i]); client;
		     client = LIST_NEXT(client, link))
			if (client->held > most && !TAILQ_EMPTY(&client->preemptible)) {
				most = client->held;
				victim = TAILQ_FIRST(&client->preemptible);
			}
	return victim;
}

bool keel_rate_check(struct keel_rate *rate, const struct keel_rate_limit *limit, uint64_t bytes, uint64_t now_ms)
{
	const uint64_t latest_us = (now_ms + limit->grace_ms) * 1000;
	uint64_t earned_us;

	if (!limit->bytes_per_second) {
		keel_rate_reset(rate);
		return false;
	}
	if (!rate->deadline_us || __builtin_mul_overflow(bytes - rate->bytes, USEC_PER_SEC, &earned_us))
		rate->deadline_us = latest_us;
	else
		rate->deadline_us += earned_us / limit->bytes_per_second;
	if (rate->deadline_us > latest_us)
		rate->deadline_us = latest_us;
	rate->bytes = bytes;
	return rate->deadline_us < now_ms * 1000;
}

void keel_rate_reset(struct keel_rate *rate)
{
	*rate = (struct keel_rate){ 0 };
}
