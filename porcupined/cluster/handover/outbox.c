// SPDX-License-Identifier: GPL-2.0-or-later
/* Sending a shard's hand-overs, and expunging those that have arrived. Bodies are read from the local replica. */
#include <errno.h>
#include <stdlib.h>

#include "porcupined/cluster/handover/plan.h"
#include "porcupined/cluster/handover/state.h"
#include "porcupined/node/metrics.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

/* One MAIL_HANDOVER. */
struct batch {
	struct mail_submit submit;
	struct leader *leader;
	uint16_t bucket; /* of its lane */
	size_t taken;    /* items of the lane, with those that an earlier leader has confirmed */
	struct mail_body body;
	struct store_id last_body; /* the one that was added last, from last_start on */
	uint64_t last_start;
	struct store_id held_body; /* of the last reference, first named by the entry held_lsn */
	uint64_t held_lsn;
	struct keel_buffer deliveries, texts;
};

static void batch_free(struct batch **at)
{
	struct batch *batch = keel_take(*at);

	if (!batch)
		return;
	mail_body_close(&batch->body);
	keel_buffer_free(&batch->deliveries);
	keel_buffer_free(&batch->texts);
	free(batch);
}

/* ---- building a batch ---- */

/* Returns -E2BIG if the body belongs in the next batch. */
static int batch_add_body(struct batch *batch, const struct store_message *message, struct store_reader *reader,
			  struct store_origin *origin)
{
	if (memcmp(&batch->last_body, &message->body, sizeof(message->body)) != 0) {
		const uint8_t *data;
		ssize_t n;

		if (batch->body.size && batch->body.size + message->size > batch->leader->handover->batch_size)
			return -E2BIG;
		batch->last_body = message->body;
		batch->last_start = batch->body.size;
		while ((n = store_reader_next(reader, true, &data)) != 0) {
			const int ret = n < 0 ? (int)n : mail_body_append(&batch->body, data, (size_t)n);

			if (ret)
				return ret;
		}
	}
	origin->start = batch->last_start;
	origin->length = batch->body.size - batch->last_start;
	return 0;
}

/* The hold directly precedes the entry. */
static void batch_add_reference(struct batch *batch, const struct store_message *message, uint16_t bucket,
				struct store_origin *origin)
{
	if (memcmp(&batch->held_body, &message->body, sizeof(message->body)) != 0) {
		batch->held_body = message->body;
		batch->held_lsn = message->lsn;
	}
	origin->start = batch->held_lsn;
	origin->reference = store_reference_id((struct store_reference){ bucket, message->lsn - 1 });
}

static int batch_add(struct batch *batch, uint64_t lsn)
{
	KEEL_CLEANUP(store_reader_free) struct store_reader *reader = NULL;
	struct store *store = batch->leader->replica->store;
	struct store_origin origin = { .lsn = lsn };
	struct store_message message;
	struct handover_label label;
	const char *from, *to;
	int ret = store_message_find(store, &batch->leader->outbox.id, lsn, &message);

	if (!ret)
		ret = store_reader_open(store, &message, &reader);
	if (ret)
		return ret == -ENOENT ? 0 : ret;
	from = store_reader_return_path(reader);
	to = store_reader_delivered_to(reader);
	if (!handover_label_parse(&label, to, strlen(to)))
		return -EBADMSG;
	if (label.peer == HANDOVER_NO_BUCKET)
		ret = batch_add_body(batch, &message, reader, &origin);
	else
		batch_add_reference(batch, &message, label.peer, &origin);
	if (ret)
		return ret;
	to += HANDOVER_LABEL_LENGTH;
	keel_buffer_append(&batch->texts, from, strlen(from) + 1);
	ret = keel_buffer_append(&batch->texts, to, strlen(to) + 1);
	return ret ? ret
		   : keel_buffer_append(&batch->deliveries,
					&(struct store_delivery){ .account = label.account,
								  .bucket = label.bucket,
								  .date = message.date,
								  .dated = true,
								  .size = message.size,
								  .flags = message.flags,
								  .origin = origin },
					sizeof(struct store_delivery));
}

static void batch_finish(struct batch *batch)
{
	struct store_delivery *deliveries = (struct store_delivery *)(void *)batch->deliveries.data;
	const char *text = (const char *)batch->texts.data;

	batch->submit = (struct mail_submit){ .command = MAIL_HANDOVER,
					      .source = batch->leader->outbox.bucket,
					      .body = &batch->body,
					      .deliveries = deliveries,
					      .n_deliveries = batch->deliveries.len / sizeof(*deliveries) };
	for (size_t i = 0; i < batch->submit.n_deliveries; i++) {
		deliveries[i].return_path = text;
		text += strlen(text) + 1;
		deliveries[i].delivered_to = text;
		text += strlen(text) + 1;
	}
}

/* Takes up to *n items. After a failure, *n is the number of those before the one that failed. */
static int batch_new(struct leader *leader, const struct handover_item *items, size_t *n, struct batch **out)
{
	KEEL_CLEANUP(batch_free) struct batch *batch = calloc(1, sizeof(*batch));
	int ret = batch ? mail_body_open_accepted(leader->handover->router, &batch->body) : -ENOMEM;
	size_t taken = 0;

	if (!ret)
		batch->leader = leader;
	while (!ret && taken < *n && !(ret = batch_add(batch, items[taken].lsn)))
		taken++;
	*n = taken;
	if (ret && ret != -E2BIG)
		return ret;
	batch->bucket = items->bucket;
	batch->taken = taken;
	batch_finish(batch);
	*out = keel_take(batch);
	return 0;
}

/* ---- sending ---- */

/* An error that belongs to the first message, and not to the destination, must hold up only that message's bucket. */
static void lane_fail(struct leader *leader, uint16_t bucket, int error)
{
	static struct keel_log_limit limit = { .burst = 3, .interval = 60 };
	struct handover_lane *lane;

	if (error == -EBADMSG || error == -EFBIG || error == -EINVAL)
		handover_schedule_narrow(&leader->schedule, bucket, bucket, bucket);
	lane = handover_schedule_find(&leader->schedule, bucket);
	handover_lane_fail(lane, mail_now());
	keel_count(&node_metric.handover_failures);
	if (lane->failures > 1 && error != -ECANCELED && error != -EREMOTE)
		keel_log_limited(&limit, KEEL_LOG_WARNING, "cannot hand mail over to its shard; retrying",
				 "from-bucket", KEEL_N(leader->outbox.bucket), "to-bucket", KEEL_N(bucket), "why",
				 strerror(-error), NULL);
}

static int batch_note_sent(const struct batch *batch)
{
	struct leader *leader = batch->leader;
	const size_t n = batch->submit.n_deliveries;

	if (keel_buffer_reserve(&leader->sent, n * sizeof(struct store_message))) {
		leader->sent.failed = 0;
		return -ENOMEM;
	}
	for (size_t i = 0; i < n; i++) {
		const struct store_origin *origin = &batch->submit.deliveries[i].origin;
		const struct store_message entry = { .mailbox = leader->outbox.id, .lsn = origin->lsn };

		keel_buffer_append(&leader->sent, &entry, sizeof(entry));
		keel_count(store_body_is_reference(&origin->reference) ? &node_metric.handover_references
								       : &node_metric.handover_copies);
	}
	return 0;
}

static void batch_settle(struct batch *batch)
{
	struct leader *leader = batch->leader;
	struct handover_lane *lane = handover_schedule_find(&leader->schedule, batch->bucket);
	const int ret = batch->submit.call.error ? batch->submit.call.error : batch_note_sent(batch);

	keel_assert(lane->busy);
	lane->busy = false;
	if (ret)
		lane_fail(leader, batch->bucket, ret);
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

static void lane_send(struct leader *leader, struct handover_lane *lane)
{
	struct batch *batch = NULL;
	size_t n;
	const struct handover_item *items = handover_lane_items(lane, &n);
	int ret;

	n = n < STORE_HANDOVERS_MAX ? n : STORE_HANDOVERS_MAX;
	do
		ret = batch_new(leader, items, &n, &batch);
	while (ret && n);
	if (ret) {
		lane_fail(leader, items->bucket, ret);
		return;
	}
	keel_assert(!lane->busy); /* one batch in flight */
	lane->busy = true;
	batch->submit.call = handover_call(leader->handover, batch_submitted);
	if (batch->submit.n_deliveries && mail_submit(leader->handover->router, &batch->submit) == MAIL_PENDING)
		leader->users++;
	else
		batch_settle(batch);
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
	struct handover_label label;
	int ret;

	if (memcmp(&entry->message.mailbox, &leader->outbox.id, sizeof(leader->outbox.id)) != 0)
		return 1;
	/* Without its destination, no later entry is known to be in order. */
	if (!handover_label_parse(&label, entry->delivered_to, entry->delivered_to_len))
		return -EBADMSG;
	ret = handover_schedule_add(&leader->schedule, (struct handover_item){ entry->message.lsn, label.bucket });
	if (!ret)
		leader->loaded = entry->message.lsn;
	return ret;
}

void outbox_run(struct leader *leader)
{
	static struct keel_log_limit limit = { .burst = 1, .interval = 60 };
	const int ret = store_each_hidden(leader->replica->store, STORE_OUTBOX, leader->outbox.bucket, leader->loaded,
					  entry_load, leader);

	keel_owner_check(&leader->handover->owner);
	if (ret < 0)
		keel_log_limited(&limit, KEEL_LOG_ERROR, "cannot read a shard's outbox", "bucket",
				 KEEL_N(leader->outbox.bucket), "why", strerror(-ret), NULL);
	lanes_run(leader);
	confirm_run(leader);
}
