// SPDX-License-Identifier: GPL-2.0-or-later
/* Sending a shard's hand-overs, and expunging those that have arrived. Bodies are read from the local replica. */
#include <errno.h>
#include <stdlib.h>

#include "porcupined/cluster/handover/batch.h"
#include "porcupined/cluster/handover/plan.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

#define LARGE_BATCHES 4 /* a body of more than this many batches is deferred at once */
#define DEFER_PAUSE_MS 10000

/* ---- sending ---- */

/* Whether the error would be the same for any other message to that shard. */
static bool error_concerns_shard(int error)
{
	switch (-error) {
	case EAGAIN:
	case ETIMEDOUT:
	case ECANCELED:
	case EREMOTE:
	case ENOTCONN:
	case EEXIST:
	case EROFS:
		return true;
	default:
		return false;
	}
}

static void lane_fail(const struct batch *batch, int error)
{
	struct leader *leader = batch->leader;
	const uint16_t bucket = batch->bucket;
	const uint64_t now = mail_now();
	/* A disk that has no room for a small batch has none for the messages behind it. */
	const bool refused = !error_concerns_shard(error) && (error != -ENOSPC || mail_body_may_wait(&batch->body));
	struct handover_lane *lane;

	if (batch->defers && refused)
		leader->defer_time = now + DEFER_PAUSE_MS;
	/* Then only its own bucket waits behind the message. */
	if (refused && error != -ENOSPC && now < leader->defer_time)
		handover_schedule_narrow(&leader->schedule, bucket, bucket, bucket);
	lane = handover_schedule_find(&leader->schedule, bucket);
	if (!batch->defers)
		lane->refused = refused;
	handover_lane_fail(lane, now);
	trouble_note(&lane->trouble, leader, bucket, error, batch->started);
}

static void batch_settle(struct batch *batch)
{
	struct leader *leader = batch->leader;
	struct handover_lane *lane = handover_schedule_find(&leader->schedule, batch->bucket);
	size_t n;
	int ret = batch_conclude(batch);

	keel_assert(lane->busy);
	lane->busy = false;
	if (!ret && batch->defers && leader->replica)
		ret = deferred_add(leader, handover_lane_items(lane, &n), batch->taken);
	if (ret)
		lane_fail(batch, ret);
	else
		handover_lane_advance(lane, batch->taken);
	batch_free(&batch);
}

static void batch_submitted(struct mail_call *call)
{
	struct batch *batch = KEEL_CONTAINER_OF(call, struct batch, submit.call);
	struct leader *leader = batch->leader;

	keel_owner_check(&leader->handover->owner);
	batch_settle(batch);
	if (leader->replica)
		outbox_run(leader);
	leader_put(leader);
}

/* Builds a batch of at most 'most' items. *batch is NULL only if memory is short. */
static int lane_build(struct leader *leader, const struct handover_lane *lane, size_t most, struct batch **batch)
{
	const bool may_defer = mail_now() >= leader->defer_time;
	size_t n, count = 1;
	const struct handover_item *items = handover_lane_items(lane, &n);
	const int ret = batch_new(leader, batch);

	if (ret)
		return ret;
	if (may_defer && (items->large || lane->refused))
		return batch_fill_deferring(*batch, items, n);
	while (count < n && count < most && !(may_defer && items[count].large))
		count++;
	return batch_fill(*batch, items, count);
}

static void lane_send(struct leader *leader, struct handover_lane *lane)
{
	KEEL_CLEANUP(batch_free) struct batch *batch = NULL;
	int ret = lane_build(leader, lane, STORE_HANDOVERS_MAX, &batch);

	/* The items before the one that has failed go first. */
	while (ret && batch && batch->taken && !batch->defers) {
		const size_t intact = batch->taken;

		batch_free(&batch);
		ret = lane_build(leader, lane, intact, &batch);
	}
	if (!batch) {
		handover_lane_fail(lane, mail_now());
		return;
	}
	if (ret) {
		lane_fail(batch, ret);
		return;
	}
	keel_assert(!lane->busy); /* one batch in flight */
	lane->busy = true;
	if (batch_submit(batch, batch_submitted))
		batch = NULL;
	else
		batch_settle(keel_take(batch));
}

/* Narrows the lane to the shard of its first item. Returns whether it was narrow enough already. */
static bool lane_fit(struct leader *leader, struct handover_lane *lane, uint64_t now)
{
	struct mail_host *host = leader->handover->host;
	struct mail_route route;
	size_t n;
	const uint16_t bucket = handover_lane_items(lane, &n)->bucket;

	host->route(host, bucket, &route);
	if (route.first <= lane->first && route.last >= lane->last)
		return true;
	if (handover_schedule_narrow(&leader->schedule, bucket, route.first, route.last))
		handover_lane_fail(handover_schedule_find(&leader->schedule, bucket), now);
	return false;
}

static void lanes_run(struct leader *leader)
{
	const uint64_t now = mail_now();

	for (unsigned bucket = 0; bucket < STORE_BUCKETS;) {
		struct handover_lane *lane = handover_schedule_find(&leader->schedule, (uint16_t)bucket);

		if (!handover_lane_is_ready(lane, now))
			bucket = lane->last + 1u;
		else if (lane_fit(leader, lane, now))
			lane_send(leader, lane);
	}
}

/* ---- confirming ---- */

/* After a failure the entries stay in 'confirming', for the next run. */
static void confirm_submitted(struct mail_call *call)
{
	struct leader *leader = KEEL_CONTAINER_OF(call, struct leader, confirm.call);

	keel_owner_check(&leader->handover->owner);
	keel_assert(leader->confirm_pending);
	leader->confirm_pending = false;
	if (!call->error)
		keel_buffer_drop(&leader->confirming, leader->confirm.n_messages * sizeof(struct store_message));
	if (!call->error && leader->replica)
		outbox_run(leader);
	leader_put(leader);
}

static void confirm_run(struct leader *leader)
{
	while (!leader->confirm_pending) {
		size_t n;

		if (!leader->confirming.len) {
			keel_buffer_free(&leader->confirming);
			leader->confirming = leader->sent;
			leader->sent = (struct keel_buffer){ 0 };
		}
		n = leader->confirming.len / sizeof(struct store_message);
		if (!n)
			return;
		leader->confirm = (struct mail_submit){ .call = handover_call(leader->handover, confirm_submitted),
							.command = MAIL_EXPUNGE,
							.account = &leader->outbox,
							.messages = (void *)leader->confirming.data,
							.n_messages = n < MAIL_MESSAGES_MAX ? n : MAIL_MESSAGES_MAX };
		leader->confirm_pending = mail_submit(leader->handover->router, &leader->confirm) == MAIL_PENDING;
		if (leader->confirm_pending)
			leader->users++;
		else if (leader->confirm.call.error)
			return;
		else
			keel_buffer_drop(&leader->confirming,
					 leader->confirm.n_messages * sizeof(struct store_message));
	}
}

/* ---- loading ---- */

static int entry_load(const struct store_hidden_entry *entry, void *arg)
{
	struct leader *leader = arg;
	struct handover_item item = { .lsn = entry->message.lsn };
	struct handover_label label;
	int ret;

	if (memcmp(&entry->message.mailbox, &leader->outbox.id, sizeof(leader->outbox.id)) != 0)
		return 1;
	/* Without its destination, no later entry is known to be in order. */
	if (!handover_label_parse(&label, entry->delivered_to, entry->delivered_to_len))
		return -EBADMSG;
	item.bucket = label.bucket;
	item.large = label.peer == HANDOVER_NO_BUCKET &&
		     entry->message.size > LARGE_BATCHES * leader->handover->batch_size;
	ret = handover_schedule_add(&leader->schedule, item);
	if (!ret)
		leader->loaded = entry->message.lsn;
	return ret;
}

static void outbox_load(struct leader *leader)
{
	static struct keel_log_limit limit = { .burst = 1, .interval = 60 };
	struct store *store = leader->replica->store;
	const uint64_t visible = store_visible_lsn(store);
	int ret;

	if (visible == leader->scanned)
		return;
	ret = store_each_hidden(store, STORE_OUTBOX, leader->outbox.bucket, leader->loaded, entry_load, leader);
	if (ret >= 0)
		leader->scanned = visible;
	else
		keel_log_limited(&limit, KEEL_LOG_ERROR, "cannot read a shard's outbox", "bucket",
				 KEEL_N(leader->outbox.bucket), "why", strerror(-ret), NULL);
}

void outbox_run(struct leader *leader)
{
	keel_owner_check(&leader->handover->owner);
	outbox_load(leader);
	lanes_run(leader);
	deferred_run(leader);
	confirm_run(leader);
}
