// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/lib/keel/workqueue.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/clock.h"
#include "tools/lib/keel/thread.h"

#define THREAD_RETRY_MS 100

static const unsigned counted_ms[KEEL_WORK_CLASSES] = { [KEEL_WORK_PROMPT] = 10, [KEEL_WORK_BACKGROUND] = 200 };

TAILQ_HEAD(work_list, keel_work);

struct work_lane {
	struct work_list ready;
	struct work_list counted; /* running, oldest first */
	unsigned count;           /* of 'counted' */
};

struct idle_thread {
	SLIST_ENTRY(idle_thread) link;
	sem_t wake;
};

struct keel_workqueue {
	const char *name;
	unsigned limit;
	pthread_mutex_t lock;
	pthread_cond_t ended; /* a run of a stopped item, or a thread */
	struct work_lane lanes[KEEL_WORK_CLASSES];
	SLIST_HEAD(, idle_thread) idle; /* the last to sleep wakes first, since its caches are warm */
	unsigned threads, idle_count;
	bool waking; /* a thread is on its way to the lanes */
	bool ending;
	bool has_exited;
	pthread_t exited; /* the next thread that ends joins it */

	struct work_list timers; /* by rising time */
	pthread_t timer_thread;
	int timer_fd;      /* unlike a condition variable's, its deadline moves without a wake-up */
	uint64_t armed_ms; /* UINT64_MAX if it is not armed */
};

static void *thread_run(void *arg);

static void timer_arm(struct keel_workqueue *queue, uint64_t due_ms)
{
	struct itimerspec wait = { .it_value.tv_nsec = 1 }; /* 0 would disarm it */
	uint64_t now;

	if (due_ms >= queue->armed_ms)
		return;
	queue->armed_ms = due_ms;
	now = keel_clock_ms(CLOCK_MONOTONIC);
	if (due_ms > now)
		wait.it_value =
			(struct timespec){ (time_t)((due_ms - now) / 1000), (long)((due_ms - now) % 1000) * 1000000 };
	timerfd_settime(queue->timer_fd, 0, &wait, NULL);
}

static void timer_cancel(struct keel_work *work)
{
	if (work->due_ms)
		TAILQ_REMOVE(&work->queue->timers, work, timer_link);
	work->due_ms = 0;
}

/* Returns the lane whose first item may start, or NULL. Sets the timer for the lanes that are full. */
static struct work_lane *lane_select(struct keel_workqueue *queue)
{
	struct work_lane *selected = NULL;

	for (unsigned i = 0; i < KEEL_WORK_CLASSES; i++) {
		struct work_lane *lane = &queue->lanes[i];

		if (TAILQ_EMPTY(&lane->ready))
			continue;
		if (lane->count == queue->limit)
			timer_arm(queue, TAILQ_FIRST(&lane->counted)->began_ms + counted_ms[i]);
		else if (!selected)
			selected = lane;
	}
	return selected;
}

/* Releases the lock, and finds a thread if an item may start. That thread finds the next one. */
static void queue_unlock(struct keel_workqueue *queue)
{
	struct idle_thread *idle = NULL;
	pthread_t thread;

	if (!queue->waking && lane_select(queue)) {
		idle = SLIST_FIRST(&queue->idle);
		queue->waking = true;
		if (idle) {
			SLIST_REMOVE_HEAD(&queue->idle, link);
			queue->idle_count--;
		} else if (!keel_thread_start(&thread, queue->name, thread_run, queue)) {
			queue->threads++;
		} else {
			queue->waking = false;
			timer_arm(queue, keel_clock_ms(CLOCK_MONOTONIC) + THREAD_RETRY_MS);
		}
	}
	pthread_mutex_unlock(&queue->lock);
	if (idle)
		sem_post(&idle->wake);
}

static void work_ready(struct keel_work *work)
{
	if (work->queued || work->stopped)
		return;
	work->queued = true;
	if (!work->running)
		TAILQ_INSERT_TAIL(&work->queue->lanes[work->class].ready, work, link);
}

static void work_uncount(struct work_lane *lane, struct keel_work *work)
{
	TAILQ_REMOVE(&lane->counted, work, link);
	lane->count--;
	work->began_ms = 0;
}

/* Releases the lock for the run. */
static void lane_run(struct keel_workqueue *queue, struct work_lane *lane)
{
	struct keel_work *work = TAILQ_FIRST(&lane->ready);

	TAILQ_REMOVE(&lane->ready, work, link);
	TAILQ_INSERT_TAIL(&lane->counted, work, link);
	lane->count++;
	timer_cancel(work);
	work->began_ms = keel_clock_ms(CLOCK_MONOTONIC);
	work->queued = false;
	work->running = true;
	queue_unlock(queue);
	work->run(work);
	pthread_mutex_lock(&queue->lock);
	work->running = false;
	if (work->began_ms)
		work_uncount(lane, work);
	if (work->stopped)
		pthread_cond_broadcast(&queue->ended);
	else if (work->queued)
		TAILQ_INSERT_TAIL(&lane->ready, work, link);
}

/* Releases the lock. */
static void thread_exit(struct keel_workqueue *queue)
{
	const pthread_t previous = queue->exited;
	const bool joins = queue->has_exited;

	queue->exited = pthread_self();
	queue->has_exited = true;
	queue->threads--;
	pthread_cond_broadcast(&queue->ended);
	pthread_mutex_unlock(&queue->lock);
	if (joins)
		pthread_join(previous, NULL);
}

static void *thread_run(void *arg)
{
	struct keel_workqueue *queue = arg;
	struct idle_thread self;
	struct work_lane *lane;

	sem_init(&self.wake, 0, 0);
	for (;;) {
		pthread_mutex_lock(&queue->lock);
		queue->waking = false;
		while ((lane = lane_select(queue)))
			lane_run(queue, lane);
		if (queue->ending || queue->idle_count == KEEL_WORK_CLASSES * queue->limit)
			break;
		SLIST_INSERT_HEAD(&queue->idle, &self, link);
		queue->idle_count++;
		pthread_mutex_unlock(&queue->lock);
		while (sem_wait(&self.wake))
			;
	}
	thread_exit(queue);
	sem_destroy(&self.wake);
	return NULL;
}

static void timers_expire(struct keel_workqueue *queue, uint64_t now)
{
	struct keel_work *work;

	queue->armed_ms = UINT64_MAX;
	while ((work = TAILQ_FIRST(&queue->timers)) && work->due_ms <= now) {
		timer_cancel(work);
		work_ready(work);
	}
	if (work)
		timer_arm(queue, work->due_ms);
	for (unsigned i = 0; i < KEEL_WORK_CLASSES; i++)
		while ((work = TAILQ_FIRST(&queue->lanes[i].counted)) && work->began_ms + counted_ms[i] <= now)
			work_uncount(&queue->lanes[i], work);
}

static void *timer_run(void *arg)
{
	struct keel_workqueue *queue = arg;
	uint64_t expirations;

	for (;;) {
		if (read(queue->timer_fd, &expirations, sizeof(expirations)) < 0)
			continue;
		pthread_mutex_lock(&queue->lock);
		if (queue->ending)
			break;
		timers_expire(queue, keel_clock_ms(CLOCK_MONOTONIC));
		queue_unlock(queue);
	}
	pthread_mutex_unlock(&queue->lock);
	return NULL;
}

void keel_work_queue(struct keel_work *work)
{
	struct keel_workqueue *queue = work->queue;

	pthread_mutex_lock(&queue->lock);
	work_ready(work);
	queue_unlock(queue);
}

void keel_work_queue_next(struct keel_work *work)
{
	struct keel_workqueue *queue = work->queue;

	pthread_mutex_lock(&queue->lock);
	work_ready(work);
	pthread_mutex_unlock(&queue->lock);
}

static void timer_set(struct keel_workqueue *queue, struct keel_work *work, uint64_t due_ms)
{
	struct keel_work *later;

	timer_cancel(work);
	work->due_ms = due_ms;
	later = TAILQ_FIRST(&queue->timers);
	while (later && later->due_ms <= due_ms)
		later = TAILQ_NEXT(later, timer_link);
	if (later)
		TAILQ_INSERT_BEFORE(later, work, timer_link);
	else
		TAILQ_INSERT_TAIL(&queue->timers, work, timer_link);
	timer_arm(queue, due_ms);
}

void keel_work_queue_after(struct keel_work *work, unsigned ms)
{
	struct keel_workqueue *queue = work->queue;
	/* Timers that end within a quarter of their length share a wake-up. */
	const uint64_t grid = ms < 8 ? 1 : ms / 4;
	const uint64_t due_ms = (keel_clock_ms(CLOCK_MONOTONIC) + ms) / grid * grid;

	pthread_mutex_lock(&queue->lock);
	if (!work->queued && !work->stopped && (!work->due_ms || due_ms < work->due_ms))
		timer_set(queue, work, due_ms);
	pthread_mutex_unlock(&queue->lock);
}

void keel_work_stop(struct keel_work *work)
{
	struct keel_workqueue *queue = work->queue;

	pthread_mutex_lock(&queue->lock);
	timer_cancel(work);
	if (work->queued && !work->running)
		TAILQ_REMOVE(&queue->lanes[work->class].ready, work, link);
	work->queued = false;
	work->stopped = true;
	while (work->running)
		pthread_cond_wait(&queue->ended, &queue->lock);
	pthread_mutex_unlock(&queue->lock);
}

static void queue_release(struct keel_workqueue *queue)
{
	keel_close_at(&queue->timer_fd);
	pthread_cond_destroy(&queue->ended);
	pthread_mutex_destroy(&queue->lock);
	free(queue);
}

int keel_workqueue_new(const char *name, unsigned limit, struct keel_workqueue **result)
{
	struct keel_workqueue *queue = malloc(sizeof(*queue));
	const long cpus = sysconf(_SC_NPROCESSORS_ONLN);
	char timer_name[KEEL_THREAD_NAME_SIZE];
	pthread_t first;
	int err;

	if (!queue)
		return -ENOMEM;
	*queue = (struct keel_workqueue){ .name = name, .limit = limit, .armed_ms = UINT64_MAX };
	if (!limit)
		queue->limit = cpus > 2 ? (unsigned)cpus : 2;
	pthread_mutex_init(&queue->lock, NULL);
	pthread_cond_init(&queue->ended, NULL);
	TAILQ_INIT(&queue->timers);
	for (unsigned i = 0; i < KEEL_WORK_CLASSES; i++) {
		TAILQ_INIT(&queue->lanes[i].ready);
		TAILQ_INIT(&queue->lanes[i].counted);
	}
	snprintf(timer_name, sizeof(timer_name), "%s-timer", name);
	queue->timer_fd = timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC);
	err = queue->timer_fd < 0 ? -errno : 0;
	if (!err)
		err = keel_thread_start(&queue->timer_thread, timer_name, timer_run, queue);
	if (err) {
		queue_release(queue);
		return err;
	}
	/* One thread always stays, so work goes on when the process can start no more. */
	queue->threads = 1;
	queue->waking = true;
	err = keel_thread_start(&first, name, thread_run, queue);
	if (err) {
		queue->threads = 0;
		keel_workqueue_free(&queue);
	}
	*result = queue;
	return err;
}

void keel_workqueue_free(struct keel_workqueue **at)
{
	struct keel_workqueue *queue = keel_take(*at);
	struct idle_thread *idle;

	if (!queue)
		return;
	pthread_mutex_lock(&queue->lock);
	keel_assert(TAILQ_EMPTY(&queue->timers) && !lane_select(queue));
	queue->ending = true;
	timer_arm(queue, 1);
	while ((idle = SLIST_FIRST(&queue->idle))) {
		SLIST_REMOVE_HEAD(&queue->idle, link);
		sem_post(&idle->wake);
	}
	while (queue->threads)
		pthread_cond_wait(&queue->ended, &queue->lock);
	pthread_mutex_unlock(&queue->lock);
	if (queue->has_exited)
		pthread_join(queue->exited, NULL);
	pthread_join(queue->timer_thread, NULL);
	queue_release(queue);
}
