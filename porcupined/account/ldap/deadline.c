// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/account/ldap/deadline.h"

#include <sys/socket.h>
#include <time.h>

#include "tools/lib/keel/clock.h"
#include "tools/lib/keel/thread.h"

static void deadline_expire(struct deadline *deadline)
{
	deadline->expired = true;
	shutdown(deadline->fd, SHUT_RDWR);
}

/* Returns when the next one is due, or UINT64_MAX. */
static uint64_t deadlines_expire(struct deadline_watch *watch, uint64_t now)
{
	uint64_t next = UINT64_MAX;

	for (struct deadline *deadline = watch->first; deadline; deadline = deadline->next) {
		if (deadline->expired)
			continue;
		if (deadline->due <= now)
			deadline_expire(deadline);
		else if (deadline->due < next)
			next = deadline->due;
	}
	return next;
}

static void *watch_run(void *arg)
{
	struct deadline_watch *watch = arg;

	pthread_mutex_lock(&watch->lock);
	while (!watch->stopped) {
		const uint64_t next = deadlines_expire(watch, keel_clock_ms(CLOCK_MONOTONIC));
		const struct timespec until = { (time_t)(next / 1000), (long)(next % 1000) * 1000000 };

		if (next == UINT64_MAX)
			pthread_cond_wait(&watch->changed, &watch->lock);
		else
			pthread_cond_clockwait(&watch->changed, &watch->lock, CLOCK_MONOTONIC, &until);
	}
	pthread_mutex_unlock(&watch->lock);
	return NULL;
}

void deadline_watch_init(struct deadline_watch *watch)
{
	*watch = (struct deadline_watch){ .first = NULL };
	pthread_mutex_init(&watch->lock, NULL);
	pthread_cond_init(&watch->changed, NULL);
}

int deadline_watch_start(struct deadline_watch *watch)
{
	const int ret = watch->started ? 0 : keel_thread_start(&watch->thread, "ldap-timeouts", watch_run, watch);

	watch->started = !ret;
	return ret;
}

void deadline_watch_stop(struct deadline_watch *watch)
{
	pthread_mutex_lock(&watch->lock);
	watch->stopped = true;
	deadlines_expire(watch, UINT64_MAX);
	pthread_cond_signal(&watch->changed);
	pthread_mutex_unlock(&watch->lock);
	if (watch->started)
		pthread_join(watch->thread, NULL);
	watch->started = false;
}

void deadline_watch_exit(struct deadline_watch *watch)
{
	keel_assert(!watch->first && !watch->started);
	pthread_cond_destroy(&watch->changed);
	pthread_mutex_destroy(&watch->lock);
}

void deadline_begin(struct deadline_watch *watch, struct deadline *deadline, int fd, uint64_t ms)
{
	pthread_mutex_lock(&watch->lock);
	*deadline = (struct deadline){ watch->first, keel_clock_ms(CLOCK_MONOTONIC) + ms, fd };
	watch->first = deadline;
	if (watch->stopped)
		deadline_expire(deadline);
	pthread_cond_signal(&watch->changed);
	pthread_mutex_unlock(&watch->lock);
}

bool deadline_end(struct deadline_watch *watch, struct deadline *deadline)
{
	struct deadline **at = &watch->first;

	pthread_mutex_lock(&watch->lock);
	while (*at != deadline)
		at = &(*at)->next;
	*at = deadline->next;
	pthread_mutex_unlock(&watch->lock);
	return deadline->expired;
}
