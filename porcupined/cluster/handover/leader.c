// SPDX-License-Identifier: GPL-2.0-or-later
/* The shards that this node leads. That is only a hint: a second sender or collector does no harm. */
#include <stdlib.h>
#include <time.h>

#include "porcupined/cluster/handover/state.h"
#include "porcupined/node/metrics.h"
#include "porcupined/store/replica/split.h"
#include "tools/lib/keel/cleanup.h"

void leader_put(struct leader *leader)
{
	keel_owner_check(&leader->handover->owner);
	keel_assert(leader->users);
	if (--leader->users)
		return;
	keel_assert(!leader->replica && !leader->confirm_pending && !leader->pass.pending);
	keel_assert(TAILQ_EMPTY(&leader->deferred));
	handover_schedule_exit(&leader->schedule);
	keel_buffer_free(&leader->sent);
	keel_buffer_free(&leader->confirming);
	handover_put(leader->handover);
	free(leader);
}

void leader_wake(struct leader *leader)
{
	struct handover *handover = leader->handover;

	if (!atomic_exchange(&leader->arrived, true) && !atomic_exchange(&handover->woken, true))
		keel_post_send(handover->box, &handover->wake_post);
}

static void leader_notify(struct store_watch *watch, enum store_event event, const struct store_message *message)
{
	if (event == STORE_ARRIVED)
		leader_wake(KEEL_CONTAINER_OF(watch, struct leader, watch));
}

void leaders_wake(struct keel_post *post)
{
	struct handover *handover = KEEL_CONTAINER_OF(post, struct handover, wake_post);

	keel_owner_check(&handover->owner);
	handover->woken = false;
	for (struct leader *leader = handover->leaders; leader; leader = leader->next)
		if (atomic_exchange(&leader->arrived, false))
			outbox_run(leader);
}

/* Takes over the reference to the replica. After a failure the next tick tries again. */
static void leader_add(struct handover *handover, uint16_t first, struct mail_replica *replica)
{
	struct leader *leader = calloc(1, sizeof(*leader));

	if (!leader || handover_schedule_init(&leader->schedule)) {
		free(leader);
		handover->host->replica_put(handover->host, replica);
		return;
	}
	leader->handover = handover;
	leader->replica = replica;
	leader->users = 1;
	TAILQ_INIT(&leader->deferred);
	handover->users++;
	leader->outbox = store_hidden_account(STORE_OUTBOX, first);
	leader->watch = (struct store_watch){ .mailbox = leader->outbox.id, .tell = leader_notify };
	store_watch(replica->store, &leader->watch);
	leader->next = handover->leaders;
	handover->leaders = leader;
}

static void leader_retire(struct leader **link)
{
	struct leader *leader = *link;
	struct mail_host *host = leader->handover->host;

	*link = leader->next;
	deferred_drop(leader);
	store_unwatch(leader->replica->store, &leader->watch);
	host->replica_put(host, keel_take(leader->replica));
	leader_put(leader);
}

/* Returns a reference to the replica that begins at that bucket, unless it is the cluster's only shard. */
static struct mail_replica *replica_find(struct mail_host *host, uint16_t first)
{
	struct mail_replica *replica = host->replica_get(host, first);
	struct store_range range;

	if (!replica)
		return NULL;
	range = store_range(replica->store);
	if (range.first == first && (first || range.last < STORE_BUCKETS - 1))
		return replica;
	host->replica_put(host, replica);
	return NULL;
}

static void leaders_review(struct handover *handover)
{
	struct mail_host *host = handover->host;
	uint16_t firsts[STORE_BUCKETS];
	bool led[STORE_BUCKETS] = { false };
	const size_t n = host->led(host, firsts, STORE_BUCKETS);

	for (size_t i = 0; i < n; i++)
		led[firsts[i]] = true;
	for (struct leader **link = &handover->leaders; *link;) {
		const uint16_t first = (*link)->outbox.bucket;
		struct mail_replica *replica = led[first] ? replica_find(host, first) : NULL;

		if (replica && replica == (*link)->replica) {
			led[first] = false;
			link = &(*link)->next;
		} else {
			leader_retire(link);
		}
		if (replica)
			host->replica_put(host, replica);
	}
	for (size_t i = 0; i < n; i++) {
		struct mail_replica *replica = led[firsts[i]] ? replica_find(host, firsts[i]) : NULL;

		if (replica)
			leader_add(handover, firsts[i], replica);
	}
}

static int oldest_visit(const struct store_hidden_entry *entry, void *date)
{
	*(uint64_t *)date = entry->message.date;
	return 1;
}

static void leader_count(struct leader *leader)
{
	struct store *store = leader->replica->store;
	const uint64_t visible = store_visible_lsn(store);

	if (visible == leader->counted)
		return;
	leader->counted = visible;
	leader->oldest = 0;
	if (store_each_hidden(store, STORE_OUTBOX, 0, 0, oldest_visit, &leader->oldest) < 0 ||
	    store_hidden_usage(store, STORE_OUTBOX, &leader->waiting) ||
	    store_hidden_usage(store, STORE_HOLDS, &leader->holds) ||
	    store_hidden_usage(store, STORE_REFERENCES, &leader->references))
		leader->counted = 0;
}

/* Only a shard's leader counts it, so the sums over all nodes are the cluster's. */
static void leaders_publish(struct handover *handover)
{
	const uint64_t now = (uint64_t)time(NULL);
	uint64_t waiting = 0, holds = 0, held = 0, references = 0, oldest = now;

	for (struct leader *leader = handover->leaders; leader; leader = leader->next) {
		leader_count(leader);
		waiting += leader->waiting.messages;
		holds += leader->holds.messages;
		held += leader->holds.octets;
		references += leader->references.messages;
		if (leader->oldest && leader->oldest < oldest)
			oldest = leader->oldest;
	}
	keel_gauge_set(&node_metric.handover_waiting, (int64_t)waiting);
	keel_gauge_set(&node_metric.handover_age, (int64_t)(now - oldest));
	keel_gauge_set(&node_metric.holds, (int64_t)holds);
	keel_gauge_set(&node_metric.held_bytes, (int64_t)held);
	keel_gauge_set(&node_metric.references, (int64_t)references);
	stuck_publish(handover);
}

void leaders_tick(struct handover *handover)
{
	keel_owner_check(&handover->owner);
	leaders_review(handover);
	for (struct leader *leader = handover->leaders; leader; leader = leader->next) {
		outbox_run(leader);
		release_run(leader);
	}
	leaders_publish(handover);
}

void leaders_stop(struct handover *handover)
{
	keel_owner_check(&handover->owner);
	while (handover->leaders)
		leader_retire(&handover->leaders);
	leaders_publish(handover);
}
