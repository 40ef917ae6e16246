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
#include "tools/lib/keel/clock.h"
#include "tools/lib/keel/thread.h"

#define PERIOD_MS 1000
#define PROGRESS_MIN_NS 100000 /* above the error of reading two clocks in turn */

static int64_t other_threads_cpu_ns(void)
{
	return (int64_t)keel_clock_ns(CLOCK_PROCESS_CPUTIME_ID) - (int64_t)keel_clock_ns(CLOCK_THREAD_CPUTIME_ID);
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
	if (keel_thread_start(&timeout->thread, "extend-timeout", timeout_extend, timeout)) {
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
