// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/lib/keel/worker.h"

#include <errno.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdlib.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/container.h"
#include "tools/lib/keel/thread.h"

struct queue {
	struct keel_worker_job *first, **end;
};

struct keel_worker_pool {
	const char *name;
	pthread_mutex_t lock;
	pthread_cond_t wake;
	struct queue queues[KEEL_WORKER_KINDS];
	size_t waiting, slow; /* slow: threads that run such a job */
	uint64_t taken;
	bool ending;
	size_t n;       /* jobs that may run at once */
	size_t running; /* jobs, without those between keel_worker_wait_begin() and its end */
	size_t away;    /* jobs between the two */
	size_t started; /* threads */
	pthread_t threads[];
};

static _Thread_local struct keel_worker_pool *own_pool;
static _Thread_local unsigned wait_depth;

static struct keel_worker_job *take(struct keel_worker_pool *pool)
{
	for (int kind = 0; kind < KEEL_WORKER_KINDS && pool->running < pool->n; kind++) {
		struct queue *q = &pool->queues[kind];
		struct keel_worker_job *job = q->first;

		if (!job || (kind == KEEL_WORKER_SLOW && pool->slow + 1 >= pool->n))
			continue;
		q->first = job->next;
		if (!q->first)
			q->end = &q->first;
		pool->waiting--;
		pool->taken++;
		pool->running++;
		if (kind == KEEL_WORKER_SLOW)
			pool->slow++;
		return job;
	}
	return NULL;
}

static void ran(struct keel_post *post)
{
	struct keel_worker_job *job = KEEL_CONTAINER_OF(post, struct keel_worker_job, post);

	job->done(job);
}

static void *work(void *arg)
{
	struct keel_worker_pool *pool = arg;

	own_pool = pool;
	pthread_mutex_lock(&pool->lock);
	for (;;) {
		const size_t slow = pool->slow;
		struct keel_worker_job *job = take(pool);
		const bool was_slow = pool->slow != slow;

		if (!job && pool->ending && !pool->waiting)
			break;
		if (!job) {
			pthread_cond_wait(&pool->wake, &pool->lock);
			continue;
		}
		pthread_mutex_unlock(&pool->lock);
		job->run(job);
		job->post.run = ran;
		keel_post_send(job->back, &job->post);
		pthread_mutex_lock(&pool->lock);
		pool->running--;
		if (was_slow) {
			pool->slow--;
			/* another one may have been held back */
			if (pool->queues[KEEL_WORKER_SLOW].first)
				pthread_cond_signal(&pool->wake);
		}
	}
	pthread_cond_broadcast(&pool->wake);
	pthread_mutex_unlock(&pool->lock);
	return NULL;
}

/* Finds a thread for a queued job. The caller holds the lock. */
static void pool_wake(struct keel_worker_pool *pool)
{
	const size_t wanted = pool->running + pool->waiting < pool->n ? pool->running + pool->waiting : pool->n;

	if (pool->started < pool->away + wanted && pool->started < pool->n + KEEL_WORKER_SPARES_MAX && !pool->ending &&
	    !keel_thread_start(&pool->threads[pool->started], pool->name, work, pool))
		pool->started++;
	else if (pool->waiting)
		pthread_cond_signal(&pool->wake);
}

void keel_worker_wait_begin(void)
{
	struct keel_worker_pool *pool = own_pool;

	if (!pool || wait_depth++)
		return;
	pthread_mutex_lock(&pool->lock);
	pool->running--;
	pool->away++;
	pool_wake(pool);
	pthread_mutex_unlock(&pool->lock);
}

void keel_worker_wait_end(void)
{
	struct keel_worker_pool *pool = own_pool;

	if (!pool || --wait_depth)
		return;
	pthread_mutex_lock(&pool->lock);
	pool->running++;
	pool->away--;
	pthread_mutex_unlock(&pool->lock);
}

size_t keel_worker_pool_size(uint64_t setting, long cores)
{
	if (setting)
		return setting < 2 ? 2 : (size_t)setting;
	return cores > 2 ? 2 * (size_t)cores : 4;
}

int keel_worker_pool_new(size_t threads, struct keel_worker_pool **out)
{
	return keel_worker_pool_new_named("worker", threads, out);
}

int keel_worker_pool_new_named(const char *name, size_t threads, struct keel_worker_pool **out)
{
	struct keel_worker_pool *pool =
		calloc(1, sizeof(*pool) + (threads + KEEL_WORKER_SPARES_MAX) * sizeof(pthread_t));

	if (!pool)
		return -ENOMEM;
	pthread_mutex_init(&pool->lock, NULL);
	pthread_cond_init(&pool->wake, NULL);
	for (int kind = 0; kind < KEEL_WORKER_KINDS; kind++)
		pool->queues[kind].end = &pool->queues[kind].first;
	pthread_mutex_lock(&pool->lock);
	pool->name = name;
	pool->n = threads;
	while (pool->started < threads) {
		const int ret = keel_thread_start(&pool->threads[pool->started], pool->name, work, pool);

		if (ret) {
			pthread_mutex_unlock(&pool->lock);
			keel_worker_pool_free(&pool);
			return ret;
		}
		pool->started++;
	}
	pthread_mutex_unlock(&pool->lock);
	*out = pool;
	return 0;
}

void keel_worker_pool_free(struct keel_worker_pool **at)
{
	struct keel_worker_pool *pool = keel_take(*at);

	if (!pool)
		return;
	pthread_mutex_lock(&pool->lock);
	pool->ending = true;
	pthread_cond_broadcast(&pool->wake);
	pthread_mutex_unlock(&pool->lock);
	for (size_t i = 0; i < pool->started; i++)
		pthread_join(pool->threads[i], NULL);
	pthread_cond_destroy(&pool->wake);
	pthread_mutex_destroy(&pool->lock);
	free(pool);
}

void keel_worker_submit(struct keel_worker_pool *pool, enum keel_worker_kind kind, struct keel_worker_job *job)
{
	struct queue *q = &pool->queues[kind];

	job->next = NULL;
	pthread_mutex_lock(&pool->lock);
	*q->end = job;
	q->end = &job->next;
	pool->waiting++;
	pool_wake(pool);
	pthread_mutex_unlock(&pool->lock);
}

size_t keel_worker_waiting(struct keel_worker_pool *pool)
{
	size_t n;

	pthread_mutex_lock(&pool->lock);
	n = pool->waiting;
	pthread_mutex_unlock(&pool->lock);
	return n;
}

uint64_t keel_worker_taken(struct keel_worker_pool *pool)
{
	uint64_t taken;

	pthread_mutex_lock(&pool->lock);
	taken = pool->taken;
	pthread_mutex_unlock(&pool->lock);
	return taken;
}
