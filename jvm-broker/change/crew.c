// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/change/crew.h"

#include <errno.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>
#include <time.h>
#include <unistd.h>

#include "tools/lib/keel/clock.h"
#include "tools/lib/keel/thread.h"

#define HANDS_MAX 64
#define TICK_MS 100 /* between two looks */

struct run {
	const struct crew *crew;
	size_t n, next, turn; /* how many; what is begun, and put down next */
	unsigned working;
	int error;
	pthread_mutex_t lock;
	pthread_cond_t turned; /* any of these changed */
};

struct worker {
	struct run *run;
	void *hand;
	pthread_t thread;
};

unsigned crew_hands(unsigned long long jobs)
{
	const long processors = sysconf(_SC_NPROCESSORS_ONLN);

	if (!jobs)
		jobs = processors > 0 ? (unsigned long long)processors : 1;
	return jobs < HANDS_MAX ? (unsigned)jobs : HANDS_MAX;
}

static void *work(void *arg)
{
	const struct worker *worker = arg;
	struct run *run = worker->run;
	int ret;

	pthread_mutex_lock(&run->lock);
	while (!run->error && run->next < run->n) {
		const size_t i = run->next++;

		pthread_mutex_unlock(&run->lock);
		run->crew->work(worker->hand, i);
		pthread_mutex_lock(&run->lock);
		while (run->turn != i)
			pthread_cond_wait(&run->turned, &run->lock);
		ret = run->error ? 0 : run->crew->put(worker->hand, i);
		run->error = run->error ? run->error : ret;
		run->turn++;
		pthread_cond_broadcast(&run->turned);
	}
	run->working--;
	pthread_cond_broadcast(&run->turned);
	pthread_mutex_unlock(&run->lock);
	return NULL;
}

/* Until all have ended; the lock is held. */
static void watch(struct run *run)
{
	struct timespec until;

	while (run->working) {
		until = keel_clock_deadline(CLOCK_REALTIME, TICK_MS);
		while (run->working && !pthread_cond_timedwait(&run->turned, &run->lock, &until))
			;
		if (run->crew->watch)
			run->crew->watch(run->turn, run->n);
	}
	if (run->crew->watch)
		run->crew->watch(run->n, run->n);
}

int crew_run(const struct crew *crew, size_t n)
{
	struct run run = { .crew = crew, .n = n };
	struct worker workers[HANDS_MAX];
	unsigned started = 0;

	pthread_mutex_init(&run.lock, NULL);
	pthread_cond_init(&run.turned, NULL);
	pthread_mutex_lock(&run.lock);
	for (; started < crew->hands_n && started < HANDS_MAX; started++) {
		workers[started] =
			(struct worker){ .run = &run, .hand = (uint8_t *)crew->hands + started * crew->hand_size };
		if (keel_thread_start(&workers[started].thread, "rewrite", work, &workers[started]))
			break;
		run.working++;
	}
	if (!started)
		run.error = -EAGAIN;
	watch(&run);
	pthread_mutex_unlock(&run.lock);
	for (unsigned i = 0; i < started; i++)
		pthread_join(workers[i].thread, NULL);
	pthread_cond_destroy(&run.turned);
	pthread_mutex_destroy(&run.lock);
	return run.error;
}
