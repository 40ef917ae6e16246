// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * A message that is large or was refused leaves its lane once the destination has recorded it as deferred. Each is then
 * sent on its own, with its own back-off. One is in flight to a shard at a time.
 */
#include <errno.h>
#include <stdlib.h>

#include "porcupined/cluster/handover/batch.h"
#include "tools/lib/keel/cleanup.h"

#define PAUSE_BYTES_PER_MS (8u << 10) /* a large body that keeps failing is copied at up to this rate */
#define PAUSE_DOUBLINGS_MAX 20

struct deferred {
	TAILQ_ENTRY(deferred) link; /* in the order of the next attempts */
	struct batch *batch;        /* of the current attempt */
	bool pending;               /* its call */
	uint16_t first, last;       /* the buckets of its shard */
	unsigned failures;
	uint64_t due;
	struct handover_trouble trouble;
	size_t n;
	struct handover_item items[];
};

int deferred_add(struct leader *leader, const struct handover_item *items, size_t n)
{
	struct deferred *deferred = calloc(1, sizeof(*deferred) + n * sizeof(*items));

	if (!deferred)
		return -ENOMEM;
	deferred->n = n;
	memcpy(deferred->items, items, n * sizeof(*items));
	TAILQ_INSERT_TAIL(&leader->deferred, deferred, link);
	return 0;
}

static void deferred_free(struct leader *leader, struct deferred *deferred)
{
	keel_assert(!deferred->pending);
	TAILQ_REMOVE(&leader->deferred, deferred, link);
	batch_free(&deferred->batch);
	free(deferred);
}

static void deferred_end(struct leader *leader, struct deferred *deferred, int error)
{
	uint64_t pause, pause_max;

	if (!error || !leader->replica) {
		deferred_free(leader, deferred);
		return;
	}
	trouble_note(&deferred->trouble, leader, deferred->items->bucket, error, deferred->batch->started);
	pause = (uint64_t)HANDOVER_PAUSE_FIRST_MS << deferred->failures;
	pause_max = HANDOVER_PAUSE_MAX_MS + deferred->batch->body.size / PAUSE_BYTES_PER_MS;
	deferred->due = mail_now() + (pause < pause_max ? pause : pause_max);
	deferred->failures += deferred->failures < PAUSE_DOUBLINGS_MAX;
	batch_free(&deferred->batch);
	TAILQ_REMOVE(&leader->deferred, deferred, link);
	TAILQ_INSERT_TAIL(&leader->deferred, deferred, link);
}

static void deferred_submitted(struct mail_call *call)
{
	const struct batch *batch = KEEL_CONTAINER_OF(call, struct batch, submit.call);
	struct deferred *deferred = batch->owner;
	struct leader *leader = batch->leader;

	keel_owner_check(&leader->handover->owner);
	deferred->pending = false;
	deferred_end(leader, deferred, batch_conclude(batch));
	if (leader->replica)
		outbox_run(leader);
	leader_put(leader);
}

static bool deferred_reaches(const struct deferred *deferred, const struct handover_item *item)
{
	return deferred->first <= item->bucket && item->bucket <= deferred->last;
}

/* After a split of the destination, the recipients outside the first one's shard continue separately. */
static int deferred_fit(struct leader *leader, struct deferred *deferred)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer others = { 0 };
	struct mail_host *host = leader->handover->host;
	struct mail_route route;
	size_t kept = 0;

	host->route(host, deferred->items->bucket, &route);
	deferred->first = route.first;
	deferred->last = route.last;
	for (size_t i = 0; i < deferred->n; i++)
		if (!deferred_reaches(deferred, &deferred->items[i]))
			keel_buffer_append(&others, &deferred->items[i], sizeof(*deferred->items));
	if (!others.len || others.failed)
		return others.failed;
	if (deferred_add(leader, (const void *)others.data, others.len / sizeof(*deferred->items)))
		return -ENOMEM;
	for (size_t i = 0; i < deferred->n; i++)
		if (deferred_reaches(deferred, &deferred->items[i]))
			deferred->items[kept++] = deferred->items[i];
	deferred->n = kept;
	return 0;
}

/* The body is copied in slices, between which the thread serves the other hand-overs. */
static void deferred_continue(struct leader *leader, struct deferred *deferred)
{
	struct batch *batch = deferred->batch;
	int ret = 0;

	if (deferred->items->large)
		ret = batch_prefetch(batch, deferred->items);
	if (ret == -EINPROGRESS) {
		leader_wake(leader);
		return;
	}
	if (!ret)
		ret = batch_fill(batch, deferred->items, deferred->n);
	if (ret) {
		deferred_end(leader, deferred, ret);
		return;
	}
	keel_assert(batch->taken == deferred->n); /* they have one body */
	batch->owner = deferred;
	deferred->pending = batch_submit(batch, deferred_submitted);
	if (!deferred->pending)
		deferred_end(leader, deferred, batch_conclude(batch));
}

static void buckets_occupy(bool *occupied, const struct deferred *deferred)
{
	memset(occupied + deferred->first, true, deferred->last - deferred->first + 1u);
}

static void deferred_start_due(struct leader *leader)
{
	bool occupied[STORE_BUCKETS] = { false };
	const uint64_t now = mail_now();

	for (const struct deferred *at = TAILQ_FIRST(&leader->deferred); at; at = TAILQ_NEXT(at, link))
		if (at->batch)
			buckets_occupy(occupied, at);
	for (struct deferred *at = TAILQ_FIRST(&leader->deferred); at; at = TAILQ_NEXT(at, link)) {
		if (at->batch || at->due > now || occupied[at->items->bucket])
			continue;
		/* Without memory, the next tick tries again. */
		if (deferred_fit(leader, at) || batch_new(leader, &at->batch))
			return;
		buckets_occupy(occupied, at);
	}
}

void deferred_run(struct leader *leader)
{
	if (TAILQ_EMPTY(&leader->deferred))
		return;
	deferred_start_due(leader);
	for (struct deferred *at = TAILQ_FIRST(&leader->deferred), *next; at; at = next) {
		next = TAILQ_NEXT(at, link);
		if (at->batch && !at->pending)
			deferred_continue(leader, at);
	}
}

void deferred_drop(struct leader *leader)
{
	for (struct deferred *at = TAILQ_FIRST(&leader->deferred), *next; at; at = next) {
		next = TAILQ_NEXT(at, link);
		if (!at->pending)
			deferred_free(leader, at);
	}
}

void deferred_report(const struct leader *leader, struct stuck_list *list)
{
	for (const struct deferred *at = TAILQ_FIRST(&leader->deferred); at; at = TAILQ_NEXT(at, link))
		stuck_add(list, leader, &at->trouble, at->items, at->n);
}
