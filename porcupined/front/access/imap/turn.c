// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/access/imap/turn.h"

#include <errno.h>
#include <pthread.h>
#include <search.h>
#include <stdlib.h>
#include <string.h>

#include "porcupined/front/net/clients.h"
#include "tools/lib/keel/assert.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/clock.h"
#include "tools/lib/keel/container.h"

#define TURN_NS 1000000u
#define BYTE_NS 1u /* to encrypt and send */
/* One step is short, so the steps of a few sessions are not worth two readings of the clock. */
#define UNTIMED_SESSIONS 3u

struct turn_key {
	struct store_id account;
	struct loop *loop;
};

struct turn_queue {
	struct turn_key key; /* first */
	STAILQ_HEAD(, turn) waiting;
	struct keel_post post; /* runs after the next poll */
	bool posted;
	size_t sessions;
	uint64_t used_ns;
};

/* Not thread-local, because the main thread closes the last sessions of a loop that has halted. */
static pthread_mutex_t queues_lock = PTHREAD_MUTEX_INITIALIZER;
static void *queues;

static int queue_compare(const void *a, const void *b)
{
	return memcmp(a, b, sizeof(struct turn_key));
}

static void queue_put(struct turn_queue *queue)
{
	if (queue->sessions || queue->posted)
		return;
	pthread_mutex_lock(&queues_lock);
	tdelete(queue, &queues, queue_compare);
	pthread_mutex_unlock(&queues_lock);
	free(queue);
}

static void queue_run(struct keel_post *post)
{
	struct turn_queue *queue = KEEL_CONTAINER_OF(post, struct turn_queue, post);

	queue->used_ns = 0;
	while (!STAILQ_EMPTY(&queue->waiting) && queue->used_ns < TURN_NS) {
		struct connection *c = STAILQ_FIRST(&queue->waiting)->connection;

		STAILQ_REMOVE_HEAD(&queue->waiting, link);
		connection_answer(c);
		if (connection_drop(c))
			connection_resume(c);
	}
	queue->posted = !STAILQ_EMPTY(&queue->waiting);
	if (queue->posted)
		keel_post_send(queue->key.loop->box, &queue->post);
	queue_put(queue);
}

int turn_init(struct turn *turn, struct connection *c, const struct store_id *account)
{
	struct turn_queue *fresh = calloc(1, sizeof(*fresh)), **found;

	keel_assert(!turn->queue);
	if (!fresh)
		return -ENOMEM;
	fresh->key = (struct turn_key){ *account, c->loop };
	fresh->post.run = queue_run;
	STAILQ_INIT(&fresh->waiting);
	pthread_mutex_lock(&queues_lock);
	found = tsearch(fresh, &queues, queue_compare);
	*turn = (struct turn){ .queue = found ? *found : NULL, .connection = c };
	pthread_mutex_unlock(&queues_lock);
	if (turn->queue != fresh)
		free(fresh);
	if (!turn->queue)
		return -ENOMEM;
	turn->queue->sessions++;
	return 0;
}

void turn_exit(struct turn *turn)
{
	struct turn_queue *queue = keel_take(turn->queue);

	if (!queue)
		return;
	queue->sessions--;
	queue_put(queue);
}

bool turn_begin(struct turn *turn)
{
	struct turn_queue *queue = turn->queue;

	if (!queue)
		return true;
	if (queue->used_ns < TURN_NS) {
		turn->began = queue->sessions > UNTIMED_SESSIONS ? keel_clock_ns(CLOCK_MONOTONIC) : 0;
		return true;
	}
	connection_hold(turn->connection);
	STAILQ_INSERT_TAIL(&queue->waiting, turn, link);
	if (!queue->posted)
		keel_post_send(queue->key.loop->box, &queue->post);
	queue->posted = true;
	return false;
}

void turn_end(struct turn *turn, size_t output)
{
	if (!turn->queue)
		return;
	turn->queue->used_ns += (uint64_t)output * BYTE_NS;
	if (turn->began)
		turn->queue->used_ns += keel_clock_ns(CLOCK_MONOTONIC) - turn->began;
}
