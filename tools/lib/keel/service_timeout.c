// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/lib/keel/service_timeout.h"

#include <poll.h>
#include <signal.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <systemd/sd-daemon.h>
#include <time.h>

#include "tools/lib/keel/cleanup.h"

#define PERIOD_MS 1000
#define PROGRESS_MIN_NS 100000 /* above the error of reading two clocks in turn */

static int64_t clock_read_ns(clockid_t clock)
{
	struct timespec now = { 0 };

	clock_gettime(clock, &now);
	return now.tv_sec * INT64_C(1000000000) + now.tv_nsec;
}

static int64_t other_threads_cpu_ns(void)
{
	return clock_read_ns(CLOCK_PROCESS_CPUTIME_ID) - clock_read_ns(CLOCK_THREAD_CPUTIME_ID);
}

static void *timeout_extend(void *arg)
{
	const struct keel_service_timeout *timeout = arg;
	struct pollfd stop = { .fd = timeout->stop, .events = POLLIN };
	int64_t reported = other_threads_cpu_ns();

	while (poll(&stop, 1, PERIOD_MS) <= 0) {
		const int64_t used = other_threads_cpu_ns();

		if (used - reported < PROGRESS_MIN_NS)
			continue;
		reported = used;
		sd_notify(0, "EXTEND_TIMEOUT_USEC=90000000");
	}
	return NULL;
}

void keel_service_timeout_start(struct keel_service_timeout *timeout)
{
	sigset_t all, before;

	timeout->stop = getenv("NOTIFY_SOCKET") ? eventfd(0, EFD_CLOEXEC) : -1;
	if (timeout->stop < 0)
		return;
	sigfillset(&all);
	pthread_sigmask(SIG_BLOCK, &all, &before);
	if (pthread_create(&timeout->thread, NULL, timeout_extend, timeout)) {
		keel_close_at(&timeout->stop);
		timeout->stop = -1;
	}
	pthread_sigmask(SIG_SETMASK, &before, NULL);
}

void keel_service_timeout_stop(struct keel_service_timeout *timeout)
{
	if (timeout->stop < 0)
		return;
	eventfd_write(timeout->stop, 1);
	pthread_join(timeout->thread, NULL);
	keel_close_at(&timeout->stop);
}
