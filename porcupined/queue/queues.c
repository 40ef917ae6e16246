// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/queue/queues.h"

#include <stdlib.h>

#include "porcupined/queue/dispatch.h"
#include "porcupined/queue/intake.h"

int queues_init(struct outbound *outbound)
{
	outbound->queue.account = outbound->account = outbound->node->queue;
	outbound->queue.parked = true;
	return intake_new(outbound, &outbound->queue, &outbound->queue.intake);
}

void queues_exit(struct outbound *outbound)
{
	intake_free(&outbound->queue.intake);
	keel_buffer_free(&outbound->queue.changed);
	for (struct outbound_queue *queue = outbound->queue.next, *next; queue; queue = next) {
		next = queue->next;
		intake_free(&queue->intake);
		keel_buffer_free(&queue->changed);
		free(queue);
	}
}

/* After a failure the next review tries again. */
static void queue_add(struct outbound *outbound, uint16_t first)
{
	struct outbound_queue *queue = malloc(sizeof(*queue));

	if (!queue)
		return;
	*queue = (struct outbound_queue){ .next = outbound->queue.next,
					  .account = store_hidden_account(STORE_QUEUE, first),
					  .owned = true,
					  .parked = true };
	if (intake_new(outbound, queue, &queue->intake))
		free(queue);
	else
		outbound->queue.next = queue;
}

/* schedule_run() unparks a queue that this node has gained. */
static void queue_own(struct outbound *outbound, struct outbound_queue *queue, bool owned)
{
	queue->term += queue->owned != owned;
	queue->owned = owned;
	if (!owned)
		dispatch_park(outbound, queue, true);
}

static void shard_queues_review(struct outbound *outbound)
{
	uint16_t firsts[STORE_BUCKETS];
	bool gained[STORE_BUCKETS] = { false };
	const size_t n = mail_shard_queues(outbound->node->mail, firsts);

	for (size_t i = 0; i < n; i++)
		gained[firsts[i]] = true;
	for (struct outbound_queue *queue = outbound->queue.next; queue; queue = queue->next) {
		queue_own(outbound, queue, gained[queue->account.bucket]);
		gained[queue->account.bucket] = false;
	}
	for (size_t i = 0; i < n; i++)
		if (gained[firsts[i]])
			queue_add(outbound, firsts[i]);
}

void queues_follow_leaders(struct outbound *outbound)
{
	struct mail *mail = outbound->node->mail;

	outbound->sharded = mail_shard_last(mail, 0) < STORE_BUCKETS - 1;
	queue_own(outbound, &outbound->queue, mail_owns_queue(mail));
	if (outbound->sharded)
		shard_queues_review(outbound);
}

void queues_review(struct outbound *outbound)
{
	outbound->reviewed = dispatch_now();
	queues_follow_leaders(outbound);
	for (struct outbound_queue *queue = &outbound->queue; queue; queue = queue->next)
		intake_review(queue->intake);
}

void queues_stop(struct outbound *outbound)
{
	for (struct outbound_queue *queue = &outbound->queue; queue; queue = queue->next)
		intake_stop(queue->intake);
}
