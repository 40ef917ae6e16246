// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/queue/inquiry.h"

#include <search.h>
#include <stdlib.h>

#include "porcupined/queue/claim.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/container.h"
#include "tools/lib/keel/log.h"

#define ENTRIES_MAX 1000

struct inquiry {
	struct keel_worker_job job;
	struct outbound *outbound;
	struct keel_buffer question;
	bool complete; /* every node has answered */
	size_t n;
	struct {
		uint64_t number, modseq;
		bool in_use;
	} claims[ENTRIES_MAX];
};

/* The command that has claimed a busy item may not have returned yet. */
static bool item_may_have_claim(const struct item *item)
{
	return item && (item->busy || item->over || claim_is_own(item));
}

void inquiry_answer(struct outbound *outbound, struct keel_cursor *in, struct keel_buffer *answer)
{
	while (keel_cursor_left(in) >= sizeof(uint64_t)) {
		const uint64_t number = keel_cursor_le64(in);

		keel_buffer_putc(answer,
				 item_may_have_claim(dispatch_find(outbound, number)) ||
					 item_may_have_claim(dispatch_find(outbound, number | DISPATCH_DELEGATED)));
	}
}

static void inquiry_ask(struct keel_worker_job *job)
{
	struct inquiry *inquiry = KEEL_CONTAINER_OF(job, struct inquiry, job);
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer list = { 0 }, answer = { 0 };
	const struct queue_peer *peers;
	size_t n;

	if (!peers_list(inquiry->outbound, &list))
		return;
	peers = queue_peers_get(&list, &n);
	for (size_t i = 0; i < n; i++)
		if (!peers[i].answers)
			return;
	for (size_t i = 0; i < n; i++) {
		if (!peers_ask(inquiry->outbound, peers[i].id, &inquiry->question, &answer) || answer.len != inquiry->n)
			return;
		for (size_t j = 0; j < inquiry->n; j++)
			inquiry->claims[j].in_use |= answer.data[j] != 0;
	}
	inquiry->complete = true;
}

static bool item_awaits_claim(const struct item *item)
{
	if (item->busy || item->gone || item->over)
		return false;
	return claim_is_foreign(item) && !item->queue->parked && !item->queue->delegated;
}

static void inquiry_free(struct inquiry *inquiry)
{
	keel_buffer_free(&inquiry->question);
	free(inquiry);
}

static void inquiry_done(struct keel_worker_job *job)
{
	struct inquiry *inquiry = KEEL_CONTAINER_OF(job, struct inquiry, job);
	struct outbound *outbound = inquiry->outbound;

	for (size_t i = 0; i < inquiry->n; i++) {
		struct item *item = dispatch_find(outbound, inquiry->claims[i].number);

		/* The answers say nothing about a later claim. */
		if (!item || !item_awaits_claim(item) || item->message.modseq != inquiry->claims[i].modseq)
			continue;
		if (inquiry->complete && !inquiry->claims[i].in_use) {
			keel_log(KEEL_LOG_NOTICE, "an attempt has ended without a result; the message may arrive twice",
				 "entry", KEEL_N(item->number), NULL);
			item->clear_due = 0;
			dispatch_release(item, item->due);
		} else if (!item->schedule.has_claim) {
			/* The next leader continues the wait. */
			item->schedule.has_claim = true;
			dispatch_record(item);
		}
	}
	outbound->inquiry_due = dispatch_now() + CLAIM_RETRY_SECONDS;
	inquiry_free(inquiry);
	dispatch_soon(outbound);
}

static void item_collect(const void *node, VISIT visit, void *arg)
{
	struct inquiry *inquiry = arg;
	const struct item *item = *(struct item *const *)node;

	if ((visit != postorder && visit != leaf) || !item_awaits_claim(item))
		return;
	item->queue->claimed = true;
	if (inquiry->n == ENTRIES_MAX)
		return;
	/* This node may have been given the entry before it became the leader. */
	inquiry->claims[inquiry->n].in_use =
		item_may_have_claim(dispatch_find(inquiry->outbound, item->number | DISPATCH_DELEGATED));
	inquiry->claims[inquiry->n].number = item->number;
	inquiry->claims[inquiry->n++].modseq = item->message.modseq;
	keel_buffer_le64(&inquiry->question, item->number);
}

void inquiry_run(struct outbound *outbound)
{
	struct inquiry *inquiry;
	bool claimed = false;

	if (dispatch_now() < outbound->inquiry_due)
		return;
	for (struct outbound_queue *queue = &outbound->queue; queue; queue = queue->next)
		claimed |= queue->claimed && !queue->parked;
	inquiry = claimed ? calloc(1, sizeof(*inquiry)) : NULL;
	if (!inquiry)
		return;
	inquiry->job = (struct keel_worker_job){ .run = inquiry_ask, .done = inquiry_done };
	inquiry->outbound = outbound;
	keel_buffer_putc(&inquiry->question, PEERS_CLAIMS);
	for (struct outbound_queue *queue = &outbound->queue; queue; queue = queue->next)
		queue->claimed = false;
	twalk_r(outbound->items, item_collect, inquiry);
	outbound->inquiry_due = dispatch_now() + CLAIM_RETRY_SECONDS;
	if (inquiry->n && peers_submit(outbound, &inquiry->job))
		outbound->inquiry_due = UINT64_MAX;
	else
		inquiry_free(inquiry);
}
