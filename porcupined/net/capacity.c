// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/net/capacity.h"

#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/random.h>
#include <sys/resource.h>

#include "tools/lib/keel/assert.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/container.h"

#define DESCRIPTORS_AMPLE 8192 /* above which the parts other than sessions and lingering sockets stop growing */
#define RESERVED_PART 128      /* of the budget: the most sessions that are reserved for a protocol */

enum slot_state { SLOT_FREE, SLOT_HELD, SLOT_VICTIM, SLOT_LEAVING };

struct capacity {
	pthread_mutex_t lock;
	struct capacity_budget budget;
	size_t sessions, descriptors, leaving;
	size_t by_protocol[KEEL_SHARE_CLASSES];
	struct keel_share_pool clients;
};

struct capacity_budget capacity_budget_plan(uint64_t descriptors)
{
	const size_t all = MIN(descriptors, INT32_MAX), base = MIN(all, DESCRIPTORS_AMPLE);

	return (struct capacity_budget){
		.sessions = all - MIN(all / 2, base / 2 + all / 16),
		.leaving = base / 32 + 1,
		.lingering = all / 16,
		.http = base / 8 + 1,
	};
}

struct capacity_budget capacity_budget_read(void)
{
	struct rlimit files = { .rlim_cur = RLIM_INFINITY };

	getrlimit(RLIMIT_NOFILE, &files);
	return capacity_budget_plan(files.rlim_cur);
}

int capacity_new(const struct capacity_budget *budget, struct capacity **out)
{
	struct capacity *capacity;
	uint64_t seed;

	if (getentropy(&seed, sizeof(seed)))
		return -errno;
	capacity = calloc(1, sizeof(*capacity));
	if (!capacity)
		return -ENOMEM;
	capacity->budget = *budget;
	capacity->clients.seed = seed;
	pthread_mutex_init(&capacity->lock, NULL);
	*out = capacity;
	return 0;
}

void capacity_free(struct capacity **at)
{
	struct capacity *capacity = keel_take(*at);

	if (!capacity)
		return;
	pthread_mutex_destroy(&capacity->lock);
	free(capacity);
}

static void slot_uncount(struct capacity *capacity, struct capacity_slot *slot)
{
	keel_assert(slot->state == SLOT_HELD);
	keel_share_put(&capacity->clients, &slot->share);
	capacity->sessions--;
	capacity->by_protocol[slot->protocol]--;
	capacity->descriptors -= slot->descriptors;
}

static size_t reserved_sessions(const struct capacity *capacity, const struct capacity_request *request)
{
	return MIN(request->reserved, capacity->budget.sessions / RESERVED_PART);
}

static enum capacity_verdict totals_check(const struct capacity *capacity, const struct capacity_request *request)
{
	const size_t reserved = reserved_sessions(capacity, request) * 2 * KEEL_SHARE_CLASSES;

	if (capacity->sessions >= request->total_max)
		return CAPACITY_TOTAL_FULL;
	if (capacity->descriptors + request->descriptors + reserved > capacity->budget.sessions)
		return CAPACITY_NO_DESCRIPTORS;
	return CAPACITY_GRANTED;
}

/* Under honest overload, sessions that displaced each other at once would all fail. */
static struct capacity_slot *victim_find(struct capacity *capacity, const struct capacity_request *request)
{
	const struct keel_share_pool *pool = &capacity->clients;
	const size_t own = pool->classes[request->protocol].count;
	unsigned protocol = request->protocol;
	struct keel_share *share;
	struct capacity_slot *slot;

	for (unsigned other = 0; other < KEEL_SHARE_CLASSES; other++)
		if (pool->classes[other].count > pool->classes[protocol].count)
			protocol = other;
	share = keel_share_find_oldest(pool, protocol);
	if (!share || capacity->leaving >= capacity->budget.leaving)
		return NULL;
	slot = KEEL_CONTAINER_OF(share, struct capacity_slot, share);
	if (request->trusted || slot->since + CAPACITY_PATIENCE_MS <= request->now)
		return slot;
	if (pool->classes[protocol].count > own + 1)
		return slot;
	return keel_share_count_siblings(share) > keel_share_count(pool, &request->client) ? slot : NULL;
}

static void victim_evict(struct capacity *capacity, struct capacity_slot *slot)
{
	struct capacity_owner *owner = slot->owner;

	slot_uncount(capacity, slot);
	slot->state = SLOT_VICTIM;
	capacity->leaving++;
	LIST_INSERT_HEAD(&owner->victims, slot, link);
	if (owner->notified)
		return;
	owner->notified = true;
	owner->notify(owner);
}

static enum capacity_verdict room_make(struct capacity *capacity, const struct capacity_request *request)
{
	const enum capacity_verdict verdict = totals_check(capacity, request);
	size_t freed = 0;

	if (verdict == CAPACITY_GRANTED || request->is_tentative)
		return verdict;
	/* An exchange is granted even above a limit: reserved sessions and a reload can put the node there. */
	for (struct capacity_slot *victim; (victim = victim_find(capacity, request));) {
		freed += victim->descriptors;
		victim_evict(capacity, victim);
		if (freed >= request->descriptors || totals_check(capacity, request) == CAPACITY_GRANTED)
			return CAPACITY_GRANTED;
	}
	if (capacity->by_protocol[request->protocol] < reserved_sessions(capacity, request))
		return CAPACITY_GRANTED;
	return verdict;
}

static enum capacity_verdict slot_admit(struct capacity *capacity, struct capacity_slot *slot,
					const struct capacity_request *request)
{
	enum capacity_verdict verdict;

	if (request->client_max && keel_share_count(&capacity->clients, &request->client) >= request->client_max)
		return CAPACITY_CLIENT_FULL;
	verdict = room_make(capacity, request);
	if (verdict != CAPACITY_GRANTED)
		return verdict;
	*slot = (struct capacity_slot){ .owner = request->owner,
					.since = request->now,
					.protocol = request->protocol,
					.descriptors = request->descriptors };
	if (keel_share_get(&capacity->clients, &slot->share, &request->client, true) != KEEL_SHARE_GRANTED)
		return CAPACITY_NO_DESCRIPTORS;
	slot->state = SLOT_HELD;
	slot->share.class = request->protocol;
	keel_share_set_preemptible(&slot->share, !request->trusted);
	capacity->sessions++;
	capacity->by_protocol[slot->protocol]++;
	capacity->descriptors += slot->descriptors;
	return CAPACITY_GRANTED;
}

enum capacity_verdict capacity_get(struct capacity *capacity, struct capacity_slot *slot,
				   const struct capacity_request *request)
{
	enum capacity_verdict verdict;

	keel_assert(slot->state == SLOT_FREE && request->protocol < KEEL_SHARE_CLASSES);
	pthread_mutex_lock(&capacity->lock);
	verdict = slot_admit(capacity, slot, request);
	pthread_mutex_unlock(&capacity->lock);
	return verdict;
}

static enum capacity_verdict slot_move(struct capacity *capacity, struct capacity_slot *slot,
				       const struct in6_addr *client, uint64_t client_max, uint64_t now)
{
	/* A victim is about to be closed. */
	if (slot->state != SLOT_HELD || keel_share_count(&capacity->clients, client) >= client_max)
		return CAPACITY_CLIENT_FULL;
	keel_share_put(&capacity->clients, &slot->share);
	if (keel_share_get(&capacity->clients, &slot->share, client, true) != KEEL_SHARE_GRANTED)
		return CAPACITY_NO_DESCRIPTORS;
	slot->since = now;
	slot->share.class = slot->protocol;
	keel_share_set_preemptible(&slot->share, true);
	return CAPACITY_GRANTED;
}

enum capacity_verdict capacity_move(struct capacity *capacity, struct capacity_slot *slot,
				    const struct in6_addr *client, uint64_t client_max, uint64_t now)
{
	enum capacity_verdict verdict;

	pthread_mutex_lock(&capacity->lock);
	verdict = slot_move(capacity, slot, client, client_max, now);
	pthread_mutex_unlock(&capacity->lock);
	return verdict;
}

void capacity_put(struct capacity *capacity, struct capacity_slot *slot)
{
	pthread_mutex_lock(&capacity->lock);
	if (slot->state == SLOT_HELD)
		slot_uncount(capacity, slot);
	if (slot->state == SLOT_VICTIM)
		LIST_REMOVE(slot, link);
	if (slot->state == SLOT_VICTIM || slot->state == SLOT_LEAVING)
		capacity->leaving--;
	slot->state = SLOT_FREE;
	pthread_mutex_unlock(&capacity->lock);
}

void capacity_settle(struct capacity *capacity, struct capacity_slot *slot, bool counted)
{
	pthread_mutex_lock(&capacity->lock);
	keel_share_set_preemptible(&slot->share, false);
	if (!counted)
		keel_share_put(&capacity->clients, &slot->share);
	pthread_mutex_unlock(&capacity->lock);
}

void capacity_renew(struct capacity *capacity, struct capacity_slot *slot, uint64_t now)
{
	pthread_mutex_lock(&capacity->lock);
	if (slot->share.preemptible) {
		keel_share_set_preemptible(&slot->share, false);
		keel_share_set_preemptible(&slot->share, true);
		slot->since = now;
	}
	pthread_mutex_unlock(&capacity->lock);
}

struct capacity_slot *capacity_victim_take(struct capacity *capacity, struct capacity_owner *owner)
{
	struct capacity_slot *slot;

	pthread_mutex_lock(&capacity->lock);
	slot = LIST_FIRST(&owner->victims);
	if (slot) {
		LIST_REMOVE(slot, link);
		slot->state = SLOT_LEAVING;
	} else {
		owner->notified = false;
	}
	pthread_mutex_unlock(&capacity->lock);
	return slot;
}

size_t capacity_client_sessions(struct capacity *capacity, const struct in6_addr *client)
{
	size_t sessions;

	pthread_mutex_lock(&capacity->lock);
	sessions = keel_share_count(&capacity->clients, client);
	pthread_mutex_unlock(&capacity->lock);
	return sessions;
}

size_t capacity_sessions(struct capacity *capacity)
{
	size_t sessions;

	pthread_mutex_lock(&capacity->lock);
	sessions = capacity->sessions;
	pthread_mutex_unlock(&capacity->lock);
	return sessions;
}
