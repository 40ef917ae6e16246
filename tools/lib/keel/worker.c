// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * A pool has n slots, and a job needs one to run. A job that yields or waits gives up its slot but keeps its thread, and
 * with it its stack; a spare thread then uses the slot.
 *
 * A queue that can use a slot stands in one of four lists. A free slot goes to the list that was served longest ago, and
 * there to the first queue, which then moves to the end. As in RFC 8290, new queues have a list of their own, so an
 * owner's first job does not wait for a round of the busy ones.
 */
#include "tools/lib/keel/worker.h"

#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/queue.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/clock.h"
#include "tools/lib/keel/container.h"
#include "tools/lib/keel/stall.h"
#include "tools/lib/keel/thread.h"

#define TURN_US 2000
#define SPARE_IDLE_MS 5000 /* after which a spare thread ends */
#define BUCKET_BITS 8
#define OWNER_JOBS_MAX 64   /* that have a thread */
#define OWNER_PAUSED_MAX 16 /* with so many, the owner's further jobs do not start */
#define PAUSED_MAX 256      /* above half of it, an owner with one paused job starts no other */

enum list_index { LIST_NEW, LIST_BUSY, LIST_SLOW, LIST_CONTROL, LISTS };

struct worker {
	STAILQ_ENTRY(worker) link; /* among the paused or the idle */
	struct keel_worker_pool *pool;
	pthread_cond_t wake;
	struct keel_worker_job *job;
	struct queue *queue; /* of the job */
	bool paused;
	_Atomic unsigned wait_depth;
	uint64_t turn_end; /* monotonic microseconds; 0 before the first yield of the turn */
	LIST_ENTRY(worker) pool_link;
	pthread_t thread;
	_Atomic bool has_progressed, is_blocked;
	struct keel_stall stall;
};

STAILQ_HEAD(worker_list, worker);

/* The jobs of one owner and kind. */
struct queue {
	LIST_ENTRY(queue) bucket_link;
	TAILQ_ENTRY(queue) list_link;
	struct queue_list *list; /* NULL while it cannot use a slot */
	uint64_t owner;
	enum keel_worker_kind kind;
	struct keel_worker_job *first, **end; /* not started */
	struct worker_list paused;
	size_t n_started, n_running, n_paused;
	bool served;
	bool heavy;   /* a job has used up a turn */
	bool resumed; /* its last turn went to a paused job */
};

struct queue_list {
	TAILQ_HEAD(, queue) queues;
	uint64_t served; /* pool->taken at its last turn */
};

struct keel_worker_pool {
	const char *name;
	pthread_mutex_t lock;
	struct queue shared[KEEL_WORKER_KINDS]; /* of owner 0 */
	LIST_HEAD(, queue) buckets[1 << BUCKET_BITS];
	struct queue_list lists[LISTS];
	struct worker_list idle;
	LIST_HEAD(, worker) workers;
	size_t waiting[KEEL_WORKER_KINDS];
	uint64_t taken;
	bool ending;
	size_t n;       /* slots */
	size_t running; /* jobs with a slot; above n after a wait has ended */
	size_t slow;    /* of these, those that are not quick */
	size_t paused;
	size_t starting; /* threads that have not looked for a job yet */
	bool has_retired;
	pthread_t retired; /* the last thread to end early; the next one joins it */
	size_t started;
	pthread_t threads[];
};

static _Thread_local struct worker *self;

/* ---- queues; the caller holds the lock ---- */

static void queue_init(struct queue *queue, uint64_t owner, enum keel_worker_kind kind)
{
	*queue = (struct queue){ .owner = owner, .kind = kind, .end = &queue->first };
	STAILQ_INIT(&queue->paused);
}

static struct queue *queue_get(struct keel_worker_pool *pool, uint64_t owner, enum keel_worker_kind kind)
{
	const size_t bucket = owner * UINT64_C(0x9e3779b97f4a7c15) >> (64 - BUCKET_BITS);
	struct queue *queue;

	if (!owner)
		return &pool->shared[kind];
	LIST_FOREACH(queue, &pool->buckets[bucket], bucket_link)
	if (queue->owner == owner && queue->kind == kind)
		return queue;
	queue = malloc(sizeof(*queue));
	if (!queue)
		return &pool->shared[kind];
	queue_init(queue, owner, kind);
	LIST_INSERT_HEAD(&pool->buckets[bucket], queue, bucket_link);
	return queue;
}

static void queue_put(struct queue *queue)
{
	if (queue->first || queue->n_started)
		return;
	queue->served = queue->heavy = false;
	if (!queue->owner)
		return;
	LIST_REMOVE(queue, bucket_link);
	free(queue);
}

/* Half of the slots are one for each CPU by default, which is all that computing can use. */
static size_t queue_slots(const struct keel_worker_pool *pool, const struct queue *queue)
{
	if (!queue->owner)
		return pool->n;
	return queue->heavy ? pool->n / 2 : pool->n - 1;
}

static bool queue_may_start(const struct keel_worker_pool *pool, const struct queue *queue)
{
	const size_t paused_max = pool->paused < PAUSED_MAX / 2 ? OWNER_PAUSED_MAX : 1;

	if (!queue->first || queue->n_paused >= paused_max)
		return false;
	if (queue->kind != KEEL_WORKER_QUICK)
		return queue->n_started < pool->n - 1;
	return !queue->owner || queue->n_started < OWNER_JOBS_MAX;
}

static enum list_index queue_list_index(const struct queue *queue)
{
	if (queue->kind == KEEL_WORKER_QUICK)
		return queue->served ? LIST_BUSY : LIST_NEW;
	return queue->kind == KEEL_WORKER_SLOW ? LIST_SLOW : LIST_CONTROL;
}

static void queue_unlist(struct queue *queue)
{
	if (queue->list)
		TAILQ_REMOVE(&queue->list->queues, queue, list_link);
	queue->list = NULL;
}

/* Follows every change of the queue. */
static void queue_update(struct keel_worker_pool *pool, struct queue *queue)
{
	const bool has_work = queue->n_paused || queue_may_start(pool, queue);

	if (!has_work || queue->n_running >= queue_slots(pool, queue)) {
		queue_unlist(queue);
	} else if (!queue->list) {
		queue->list = &pool->lists[queue_list_index(queue)];
		TAILQ_INSERT_TAIL(&queue->list->queues, queue, list_link);
	}
}

static void slot_get(struct keel_worker_pool *pool, struct queue *queue)
{
	pool->running++;
	pool->slow += queue->kind != KEEL_WORKER_QUICK;
	queue->n_running++;
	queue_update(pool, queue);
}

static void slot_put(struct keel_worker_pool *pool, struct queue *queue)
{
	pool->running--;
	pool->slow -= queue->kind != KEEL_WORKER_QUICK;
	queue->n_running--;
	queue_update(pool, queue);
}

/* ---- turns; the caller holds the lock ---- */

/* Returns the queue whose turn it is, or NULL. Without an idle thread, only a paused job can take a turn. */
static struct queue *pool_next(struct keel_worker_pool *pool, bool paused_only)
{
	const bool quick_waits = !TAILQ_EMPTY(&pool->lists[LIST_NEW].queues) ||
				 !TAILQ_EMPTY(&pool->lists[LIST_BUSY].queues);
	const size_t slow_max = quick_waits ? pool->n / 2 : pool->n - 1;
	const int lists = pool->slow < slow_max ? LISTS : LIST_SLOW;
	struct queue *next = NULL;

	for (int i = 0; i < lists && pool->running < pool->n; i++) {
		struct queue *queue = TAILQ_FIRST(&pool->lists[i].queues);

		while (queue && paused_only && !queue->n_paused)
			queue = TAILQ_NEXT(queue, list_link);
		if (queue && (!next || queue->list->served < next->list->served))
			next = queue;
	}
	return next;
}

static struct worker *worker_take(struct worker_list *list)
{
	struct worker *worker = STAILQ_FIRST(list);

	STAILQ_REMOVE_HEAD(list, link);
	return worker;
}

static void turn_grant(struct keel_worker_pool *pool, struct queue *queue, bool resume)
{
	struct worker *worker = worker_take(resume ? &queue->paused : &pool->idle);

	if (resume) {
		worker->paused = false;
		queue->n_paused--;
		pool->paused--;
	} else {
		worker->job = queue->first;
		worker->queue = queue;
		queue->first = worker->job->next;
		if (!queue->first)
			queue->end = &queue->first;
		queue->n_started++;
		pool->waiting[queue->kind]--;
	}
	worker->has_progressed = true;
	queue->list->served = ++pool->taken;
	queue->served = true;
	queue->resumed = resume;
	queue_unlist(queue);
	slot_get(pool, queue);
	if (worker != self)
		pthread_cond_signal(&worker->wake);
}

static void *worker_run(void *arg);

static int pool_grow(struct keel_worker_pool *pool)
{
	int ret;

	if (pool->ending || pool->started >= pool->n + pool->paused + KEEL_WORKER_SPARES_MAX)
		return -EAGAIN;
	ret = keel_thread_start(&pool->threads[pool->started], pool->name, worker_run, pool);
	if (ret)
		return ret;
	pool->started++;
	pool->starting++;
	return 0;
}

/* Hands out the free slots. */
static void pool_dispatch(struct keel_worker_pool *pool)
{
	bool paused_only = false;
	struct queue *queue;

	while ((queue = pool_next(pool, paused_only))) {
		/* Within a queue, new and paused jobs alternate. */
		const bool start = !queue->n_paused || (!paused_only && queue->resumed && queue_may_start(pool, queue));

		if (!start || !STAILQ_EMPTY(&pool->idle))
			turn_grant(pool, queue, !start);
		else if (pool->starting || !pool_grow(pool))
			return; /* the new thread continues from here */
		else
			paused_only = true;
	}
}

/* ---- threads ---- */

static void job_ended(struct keel_post *post)
{
	struct keel_worker_job *job = KEEL_CONTAINER_OF(post, struct keel_worker_job, post);

	job->done(job);
}

static bool pool_has_ended(const struct keel_worker_pool *pool)
{
	for (int kind = 0; kind < KEEL_WORKER_KINDS && pool->ending; kind++)
		if (pool->waiting[kind])
			return false;
	return pool->ending;
}

static void pool_wake_idle(struct keel_worker_pool *pool)
{
	if (!STAILQ_EMPTY(&pool->idle))
		pthread_cond_signal(&STAILQ_FIRST(&pool->idle)->wake);
}

/* Returns with a job, at the pool's end, or with false if the thread is a spare one that has been idle for long. */
static bool worker_wait(struct worker *worker)
{
	struct keel_worker_pool *pool = worker->pool;
	struct timespec deadline = { 0 };
	bool expired = false;

	while (!worker->job && !pool_has_ended(pool)) {
		if (pool->started <= pool->n || pool->ending) {
			pthread_cond_wait(&worker->wake, &pool->lock);
			continue;
		}
		if (expired)
			return false;
		if (!deadline.tv_sec)
			deadline = keel_clock_deadline(CLOCK_MONOTONIC, SPARE_IDLE_MS);
		expired = pthread_cond_clockwait(&worker->wake, &pool->lock, CLOCK_MONOTONIC, &deadline) == ETIMEDOUT;
	}
	return true;
}

/* Takes the calling thread out of the pool. Its predecessor has released the lock for good, so the join is short. */
static void pool_retire(struct keel_worker_pool *pool)
{
	size_t i = 0;

	while (!pthread_equal(pool->threads[i], pthread_self()))
		i++;
	pool->threads[i] = pool->threads[--pool->started];
	if (pool->has_retired)
		pthread_join(pool->retired, NULL);
	pool->retired = pthread_self();
	pool->has_retired = true;
}

static void *worker_run(void *arg)
{
	struct keel_worker_pool *pool = arg;
	struct worker worker = { .pool = pool, .wake = PTHREAD_COND_INITIALIZER, .thread = pthread_self() };

	self = &worker;
	pthread_mutex_lock(&pool->lock);
	pool->starting--;
	LIST_INSERT_HEAD(&pool->workers, &worker, pool_link);
	for (;;) {
		STAILQ_INSERT_HEAD(&pool->idle, &worker, link);
		pool_dispatch(pool);
		if (!worker_wait(&worker))
			pool_retire(pool);
		if (!worker.job)
			break;
		pthread_mutex_unlock(&pool->lock);
		worker.turn_end = 0;
		worker.job->run(worker.job);
		worker.job->post.run = job_ended;
		keel_post_send(worker.job->back, &worker.job->post);
		pthread_mutex_lock(&pool->lock);
		worker.job = NULL;
		worker.queue->n_started--;
		slot_put(pool, worker.queue);
		queue_put(worker.queue);
	}
	STAILQ_REMOVE(&pool->idle, &worker, worker, link);
	LIST_REMOVE(&worker, pool_link);
	if (pool->ending)
		pool_wake_idle(pool);
	pthread_mutex_unlock(&pool->lock);
	pthread_cond_destroy(&worker.wake);
	self = NULL;
	return NULL;
}

bool keel_worker_yield(void)
{
	struct keel_worker_pool *pool;
	uint64_t now;
	bool ending;

	if (!self)
		return true;
	atomic_store_explicit(&self->has_progressed, true, memory_order_relaxed);
	if (self->wait_depth)
		return true;
	now = keel_clock_us(CLOCK_MONOTONIC);
	if (!self->turn_end)
		self->turn_end = now + TURN_US;
	if (now < self->turn_end)
		return true;
	pool = self->pool;
	pthread_mutex_lock(&pool->lock);
	self->queue->heavy = true;
	if (pool->paused < PAUSED_MAX) {
		self->paused = true;
		STAILQ_INSERT_TAIL(&self->queue->paused, self, link);
		self->queue->n_paused++;
		pool->paused++;
		slot_put(pool, self->queue);
		pool_dispatch(pool);
	}
	while (self->paused)
		pthread_cond_wait(&self->wake, &pool->lock);
	ending = pool->ending;
	pthread_mutex_unlock(&pool->lock);
	self->turn_end = 0;
	return !ending;
}

void keel_worker_wait_begin(void)
{
	if (!self || self->wait_depth++)
		return;
	pthread_mutex_lock(&self->pool->lock);
	slot_put(self->pool, self->queue);
	pool_dispatch(self->pool);
	pthread_mutex_unlock(&self->pool->lock);
}

/* The job may hold a lock, so it takes a slot without waiting for one. */
void keel_worker_wait_end(void)
{
	if (!self)
		return;
	self->has_progressed = true;
	if (--self->wait_depth)
		return;
	pthread_mutex_lock(&self->pool->lock);
	slot_get(self->pool, self->queue);
	pthread_mutex_unlock(&self->pool->lock);
}

/* ---- jobs that hang ---- */

void keel_worker_set_blocked(bool is_blocked)
{
	if (!self)
		return;
	self->has_progressed = true;
	self->is_blocked = is_blocked;
}

/* With the lock. */
static bool worker_is_stalled(struct worker *worker, unsigned seconds)
{
	struct keel_stall_sample sample = { .may_sleep = worker->paused || worker->wait_depth || worker->is_blocked };
	clockid_t clock;

	if (!worker->job || pthread_getcpuclockid(worker->thread, &clock))
		return false;
	sample.has_progressed = atomic_exchange(&worker->has_progressed, false);
	sample.cpu_ns = keel_clock_ns(clock);
	return keel_stall_update(&worker->stall, sample, seconds);
}

bool keel_worker_find_stalled(struct keel_worker_pool *pool, unsigned seconds, pthread_t *thread)
{
	struct worker *worker;

	pthread_mutex_lock(&pool->lock);
	worker = LIST_FIRST(&pool->workers);
	while (worker && !worker_is_stalled(worker, seconds))
		worker = LIST_NEXT(worker, pool_link);
	if (worker)
		*thread = worker->thread;
	pthread_mutex_unlock(&pool->lock);
	return worker != NULL;
}

/* ---- pools ---- */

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
	const size_t threads_max = threads + PAUSED_MAX + KEEL_WORKER_SPARES_MAX;
	struct keel_worker_pool *pool = calloc(1, sizeof(*pool) + threads_max * sizeof(pthread_t));
	int ret = 0;

	if (!pool)
		return -ENOMEM;
	pthread_mutex_init(&pool->lock, NULL);
	for (int kind = 0; kind < KEEL_WORKER_KINDS; kind++)
		queue_init(&pool->shared[kind], 0, (enum keel_worker_kind)kind);
	for (int i = 0; i < LISTS; i++)
		TAILQ_INIT(&pool->lists[i].queues);
	STAILQ_INIT(&pool->idle);
	pool->name = name;
	pool->n = threads;
	pthread_mutex_lock(&pool->lock);
	while (!ret && pool->started < threads)
		ret = pool_grow(pool);
	pthread_mutex_unlock(&pool->lock);
	if (ret)
		keel_worker_pool_free(&pool);
	else
		*out = pool;
	return ret;
}

void keel_worker_pool_free(struct keel_worker_pool **at)
{
	struct keel_worker_pool *pool = keel_take(*at);

	if (!pool)
		return;
	pthread_mutex_lock(&pool->lock);
	pool->ending = true;
	pool_wake_idle(pool);
	pthread_mutex_unlock(&pool->lock);
	for (size_t i = 0; i < pool->started; i++)
		pthread_join(pool->threads[i], NULL);
	if (pool->has_retired)
		pthread_join(pool->retired, NULL);
	pthread_mutex_destroy(&pool->lock);
	free(pool);
}

void keel_worker_submit(struct keel_worker_pool *pool, enum keel_worker_kind kind, struct keel_worker_job *job)
{
	struct queue *queue;

	job->next = NULL;
	pthread_mutex_lock(&pool->lock);
	queue = queue_get(pool, job->owner, kind);
	*queue->end = job;
	queue->end = &job->next;
	pool->waiting[kind]++;
	queue_update(pool, queue);
	pool_dispatch(pool);
	pthread_mutex_unlock(&pool->lock);
}

size_t keel_worker_waiting(struct keel_worker_pool *pool, enum keel_worker_kind kind)
{
	size_t n;

	pthread_mutex_lock(&pool->lock);
	n = pool->waiting[kind];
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
