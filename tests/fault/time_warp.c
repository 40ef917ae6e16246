// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * A preloaded library that makes time pass. OSNC_TIME_WARP names a file with a struct warp, which osnc.fault.machine
 * changes. The calendar and monotonic clocks of all processes then advance at the same instant, and a
 * wait that is in progress ends when the new time passes its deadline. The clocks can also be stopped, so that no timer
 * expires. The library passes itself on to the fronts.
 */
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <unistd.h>

#define SECOND_NS INT64_C(1000000000)
#define SLICE_NS (SECOND_NS / 2)
#define SHORT_WAIT_NS (10 * SECOND_NS)
#define ENVIRONMENT_MAX 64

struct warp {
	_Atomic int64_t seconds;
	_Atomic int64_t heap_pid; /* the process with this ID reports its heap, and clears the ID */
	_Atomic int64_t small_bytes, large_bytes;
	_Atomic int64_t calendar_stop_ns, monotonic_stop_ns; /* true times that the clocks do not pass, or 0 */
};

/* Of heap_count.c, which only a test that asks for the heap preloads */
extern _Atomic int64_t heap_count_small __attribute__((weak)), heap_count_large __attribute__((weak));

static struct warp *warp;
static typeof(clock_gettime) *next_gettime;
static typeof(sem_clockwait) *next_sem_wait;
static typeof(pthread_cond_clockwait) *next_cond_wait;
static typeof(timerfd_settime) *next_settime;
static typeof(epoll_wait) *next_epoll_wait;
static typeof(fexecve) *next_fexecve;

__attribute__((constructor)) static void shim_init(void)
{
	const char *path = getenv("OSNC_TIME_WARP");
	const int fd = path ? open(path, O_RDWR | O_CLOEXEC) : -1;

	warp = mmap(NULL, sizeof(*warp), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	if (warp == MAP_FAILED) {
		perror("time_warp.so: OSNC_TIME_WARP");
		abort();
	}
	next_gettime = dlsym(RTLD_NEXT, "clock_gettime");
	next_sem_wait = dlsym(RTLD_NEXT, "sem_clockwait");
	next_cond_wait = dlsym(RTLD_NEXT, "pthread_cond_clockwait");
	next_settime = dlsym(RTLD_NEXT, "timerfd_settime");
	next_epoll_wait = dlsym(RTLD_NEXT, "epoll_wait");
	next_fexecve = dlsym(RTLD_NEXT, "fexecve");
	close(fd);
}

/* The core leaves these two out of a front's environment. This runs after a fork, so it allocates nothing. */
int fexecve(int fd, char *const arguments[], char *const environment[])
{
	char *extended[ENVIRONMENT_MAX + 1] = { NULL };
	size_t n = 0;

	for (char **entry = environ; *entry && n < ENVIRONMENT_MAX; entry++)
		if (strstr(*entry, "LD_PRELOAD=") == *entry || strstr(*entry, "OSNC_TIME_WARP=") == *entry)
			extended[n++] = *entry;
	while (*environment && n < ENVIRONMENT_MAX)
		extended[n++] = *environment++;
	return next_fexecve(fd, arguments, extended);
}

/* Returns by how much a stopped clock lags behind the true time. */
static int64_t clock_lag(clockid_t clock, const struct timespec *now)
{
	const bool is_calendar = clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE;
	const int64_t stop_ns = is_calendar ? warp->calendar_stop_ns : warp->monotonic_stop_ns;
	const int64_t lag_ns = now->tv_sec * SECOND_NS + now->tv_nsec - stop_ns;

	return stop_ns && lag_ns > 0 ? lag_ns : 0;
}

int clock_gettime(clockid_t clock, struct timespec *now)
{
	const bool is_cpu = clock < 0 || clock == CLOCK_PROCESS_CPUTIME_ID || clock == CLOCK_THREAD_CPUTIME_ID;
	int ret;

	/* Another library's constructor may come first. */
	if (!warp)
		shim_init();
	ret = next_gettime(clock, now);
	if (!ret && !is_cpu) {
		const int64_t ns = now->tv_sec * SECOND_NS + now->tv_nsec - clock_lag(clock, now);

		*now = (struct timespec){ ns / SECOND_NS + warp->seconds, ns % SECOND_NS };
	}
	return ret;
}

time_t time(time_t *out)
{
	struct timespec now;

	clock_gettime(CLOCK_REALTIME, &now);
	if (out)
		*out = now.tv_sec;
	return now.tv_sec;
}

int gettimeofday(struct timeval *out, void *zone)
{
	struct timespec now;

	clock_gettime(CLOCK_REALTIME, &now);
	TIMESPEC_TO_TIMEVAL(out, &now);
	return 0;
}

/* Gives the kernel's time of a deadline within limit_ns. For a later one, gives a slice's end and returns false. */
static bool deadline_convert(clockid_t clock, const struct timespec *deadline, int64_t limit_ns, struct timespec *out)
{
	int64_t now, end = (deadline->tv_sec - warp->seconds) * SECOND_NS + deadline->tv_nsec;
	bool is_near;

	next_gettime(clock, out);
	now = out->tv_sec * SECOND_NS + out->tv_nsec;
	end += clock_lag(clock, out);
	is_near = end - now <= limit_ns;
	if (!is_near)
		end = now + SLICE_NS;
	if (end > now)
		*out = (struct timespec){ end / SECOND_NS, end % SECOND_NS };
	return is_near;
}

/* The resident size would hide a slow leak in the free memory of the arenas. */
static void heap_report(void)
{
	int64_t asked = warp->heap_pid;

	/* Only one thread answers, or a late one would clear the ID of the next process. */
	if (asked != getpid() || !atomic_compare_exchange_strong(&warp->heap_pid, &asked, -1))
		return;
	warp->small_bytes = heap_count_small;
	warp->large_bytes = heap_count_large;
	warp->heap_pid = 0;
}

/*
 * After a step, a front's loop runs its timers before any event, or it would time a new session out. Nothing outside shows
 * when it has done so, as /health does for the core.
 */
int epoll_wait(int fd, struct epoll_event *events, int count, int timeout_ms)
{
	static _Thread_local int64_t seen;

	heap_report();
	if (strcmp(program_invocation_short_name, "porcupined-front") != 0)
		return next_epoll_wait(fd, events, count, timeout_ms);
	poll(&(struct pollfd){ fd, POLLIN }, 1, timeout_ms);
	if (seen == warp->seconds)
		return next_epoll_wait(fd, events, count, 0);
	seen = warp->seconds;
	return 0;
}

int sem_clockwait(sem_t *semaphore, clockid_t clock, const struct timespec *deadline)
{
	for (;;) {
		struct timespec until;
		const bool is_last = deadline_convert(clock, deadline, SLICE_NS, &until);
		const int ret = next_sem_wait(semaphore, clock, &until);

		if (!ret || is_last || errno != ETIMEDOUT)
			return ret;
	}
}

/* A slice ends as a spurious wakeup, because a signal between two slices would be lost. */
int pthread_cond_clockwait(pthread_cond_t *condition, pthread_mutex_t *lock, clockid_t clock,
			   const struct timespec *deadline)
{
	struct timespec until;
	const bool is_last = deadline_convert(clock, deadline, SHORT_WAIT_NS, &until);
	const int error = next_cond_wait(condition, lock, clock, &until);

	return error == ETIMEDOUT && !is_last ? 0 : error;
}

/* The daemon's timers are relative, and it reads the clock when one fires. */
int timerfd_settime(int fd, int flags, const struct itimerspec *value, struct itimerspec *old)
{
	struct itimerspec sooner = *value;

	if (sooner.it_value.tv_sec)
		sooner.it_value = (struct timespec){ .tv_nsec = SLICE_NS };
	return next_settime(fd, flags, &sooner, old);
}
