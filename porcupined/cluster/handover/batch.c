// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/cluster/handover/batch.h"

#include <errno.h>
#include <stdlib.h>

#include "porcupined/cluster/handover/plan.h"
#include "porcupined/node/metrics.h"
#include "tools/lib/keel/cleanup.h"

#define PREFETCH_SLICE (1u << 20)

int batch_new(struct leader *leader, struct batch **out)
{
	KEEL_CLEANUP(batch_free) struct batch *batch = calloc(1, sizeof(*batch));
	int ret;

	if (!batch)
		return -ENOMEM;
	batch->leader = leader;
	batch->started = mail_now();
	ret = mail_body_open_accepted(leader->handover->router, &batch->body);
	if (!ret)
		*out = keel_take(batch);
	return ret;
}

void batch_free(struct batch **at)
{
	struct batch *batch = keel_take(*at);

	if (!batch)
		return;
	store_reader_free(&batch->reader);
	mail_body_close(&batch->body);
	keel_buffer_free(&batch->deliveries);
	keel_buffer_free(&batch->texts);
	free(batch);
}

int batch_prefetch(struct batch *batch, const struct handover_item *item)
{
	const struct store_message entry = { .mailbox = batch->leader->outbox.id, .lsn = item->lsn };
	const uint64_t end = batch->body.size + PREFETCH_SLICE;

	if (!batch->reader) {
		const int ret = store_reader_open(batch->leader->replica->store, &entry, &batch->reader);

		/* Another leader may have confirmed it. */
		if (ret)
			return ret == -ENOENT ? 0 : ret;
	}
	while (batch->body.size < end) {
		const uint8_t *data;
		const ssize_t n = store_reader_next(batch->reader, true, &data);
		int ret;

		if (n < 0)
			return (int)n;
		if (!n) {
			batch->last_body = *store_reader_body(batch->reader);
			store_reader_free(&batch->reader);
			return 0;
		}
		ret = mail_body_append(&batch->body, data, (size_t)n);
		if (ret)
			return ret;
	}
	return -EINPROGRESS;
}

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
					      .defers = batch->defers,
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

int batch_fill(struct batch *batch, const struct handover_item *items, size_t n)
{
	batch->bucket = items->bucket;
	for (; batch->taken < n && batch->taken < STORE_HANDOVERS_MAX; batch->taken++) {
		const int ret = batch_add(batch, items[batch->taken].lsn);

		if (ret == -E2BIG)
			break;
		if (ret)
			return ret;
	}
	batch_finish(batch);
	return 0;
}

int batch_fill_deferring(struct batch *batch, const struct handover_item *items, size_t n)
{
	const struct leader *leader = batch->leader;

	batch->bucket = items->bucket;
	batch->defers = true;
	for (; batch->taken < n && batch->taken < STORE_HANDOVERS_MAX; batch->taken++) {
		const struct handover_item *item = &items[batch->taken];
		const struct store_delivery delivery = { .bucket = item->bucket, .origin.lsn = item->lsn };
		struct store_message message = { 0 };
		const int ret = store_message_find(leader->replica->store, &leader->outbox.id, item->lsn, &message);

		/* The marks cover one that another leader has confirmed. */
		if (ret && ret != -ENOENT)
			return ret;
		if (batch->taken && memcmp(&batch->last_body, &message.body, sizeof(message.body)) != 0)
			break;
		batch->last_body = message.body;
		keel_buffer_append(&batch->texts, "\0", 2);
		keel_buffer_append(&batch->deliveries, &delivery, sizeof(delivery));
	}
	if (batch->texts.failed || batch->deliveries.failed)
		return -ENOMEM;
	batch_finish(batch);
	return 0;
}

bool batch_submit(struct batch *batch, void (*done)(struct mail_call *call))
{
	struct leader *leader = batch->leader;

	batch->submit.call = handover_call(leader->handover, done);
	if (!batch->submit.n_deliveries || mail_submit(leader->handover->router, &batch->submit) != MAIL_PENDING)
		return false;
	leader->users++;
	return true;
}

int batch_conclude(const struct batch *batch)
{
	struct leader *leader = batch->leader;
	const size_t n = batch->submit.n_deliveries;

	if (batch->submit.call.error || batch->defers)
		return batch->submit.call.error;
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
