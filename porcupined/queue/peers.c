// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/queue/peers.h"

#include "porcupined/queue/delegate.h"
#include "porcupined/queue/inquiry.h"
#include "tools/lib/keel/container.h"

#define THREADS 4

struct question {
	struct keel_post post;
	struct outbound *outbound;
	struct keel_cursor in;
	struct keel_buffer *answer;
	struct keel_completion answered;
};

void peers_connect(void *outbound, const struct queue_transport *transport)
{
	((struct outbound *)outbound)->transport = transport;
}

bool peers_submit(struct outbound *outbound, struct keel_worker_job *job)
{
	if (!outbound->transport || outbound->draining)
		return false;
	/* Most nodes never have a question, and need no threads for one. */
	if (!outbound->askers && keel_worker_pool_new_named("queue-peer", THREADS, &outbound->askers))
		return false;
	job->back = outbound->box;
	keel_worker_submit(outbound->askers, KEEL_WORKER_QUICK, job);
	return true;
}

bool peers_list(const struct outbound *outbound, struct keel_buffer *peers)
{
	return outbound->transport->list(outbound->node, peers) && !peers->failed;
}

bool peers_ask(const struct outbound *outbound, uint64_t node, const struct keel_buffer *question,
	       struct keel_buffer *answer)
{
	keel_buffer_clear(answer);
	if (question->failed)
		return false;
	outbound->transport->ask(outbound->node, node, question, answer);
	return answer->len && !answer->failed;
}

static void question_answer(struct keel_post *post)
{
	struct question *question = KEEL_CONTAINER_OF(post, struct question, post);

	switch (keel_cursor_u8(&question->in)) {
	case PEERS_CLAIMS:
		inquiry_answer(question->outbound, &question->in, question->answer);
		break;
	case PEERS_DELEGATE:
		delegate_answer_entries(question->outbound, &question->in, question->answer);
		break;
	case PEERS_RESULTS:
		delegate_answer_results(question->outbound, &question->in, question->answer);
		break;
	default: /* of a later release */
		break;
	}
	keel_completion_end(&question->answered, 0);
}

void peers_answer(void *outbound, const void *data, size_t len, struct keel_buffer *answer)
{
	struct question question = { .post.run = question_answer, .outbound = outbound, .answer = answer };

	keel_cursor_init(&question.in, data, len);
	keel_completion_init(&question.answered);
	keel_post_send(question.outbound->box, &question.post);
	keel_completion_wait(&question.answered);
}
