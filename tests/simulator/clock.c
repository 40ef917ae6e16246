/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Clocks, sleeps and futexes. */
#include <errno.h>
#include <linux/futex.h>
#include <sys/time.h>

#include "tests/simulator/call.h"
#include "tests/simulator/schedule.h"

#define READ_COST 50 /* nanoseconds, so that a loop on the clock ends */
#define SECONDS_MAX (UINT64_C(1) << 33)

uint64_t timespec_to_time(const struct timespec *value)
{
	if (value->tv_sec < 0)
		return 0;
	return time_min((uint64_t)value->tv_sec, SECONDS_MAX) * SECOND + (uint64_t)value->tv_nsec;
}

struct timespec timespec_from_time(uint64_t time)
{
	return (struct timespec){ (time_t)(time / SECOND), (long)(time % SECOND) };
}

static const struct host_clock *host_clock(void)
{
	return &world->clocks[self->process->host];
}

static uint64_t clock_offset(clockid_t clock)
{
	if (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE || clock == CLOCK_TAI)
		return world->epoch + host_clock()->shift;
	return 0;
}

uint64_t duration_to_host(uint64_t duration)
{
	const uint64_t rate = (uint64_t)(MILLION + host_clock()->drift);

	return duration / MILLION * rate + duration % MILLION * rate / MILLION;
}

/* Rounds up, so that no wait ends early by the host's clock. */
uint64_t duration_from_host(uint64_t duration)
{
	const uint64_t rate = (uint64_t)(MILLION + host_clock()->drift);

	return duration / rate * MILLION + (duration % rate * MILLION + rate - 1) / rate;
}

uint64_t clock_read(clockid_t clock)
{
	const uint64_t since = host_clock()->since;

	world->now += READ_COST;
	if (clock < 0 || clock == CLOCK_PROCESS_CPUTIME_ID || clock == CLOCK_THREAD_CPUTIME_ID)
		return self->process->cpu_time;
	return since + duration_to_host(world->now - since) + clock_offset(clock);
}

uint64_t deadline_after(const struct timespec *duration)
{
	return duration ? world->now + duration_from_host(timespec_to_time(duration)) : NEVER;
}

uint64_t deadline_at(clockid_t clock, const struct timespec *value)
{
	const uint64_t since = host_clock()->since;
	uint64_t time;

	if (!value)
		return NEVER;
	time = timespec_to_time(value);
	time -= time_min(time, clock_offset(clock) + since);
	return since + duration_from_host(time);
}

/* These three spare the most frequent calls their trap; libc also binds the last two straight to the vDSO. */
EXPORT int clock_gettime(clockid_t clock, struct timespec *value)
{
	*value = timespec_from_time(clock_read(clock));
	return 0;
}

EXPORT int gettimeofday(struct timeval *restrict value, void *restrict zone)
{
	const struct timespec now = timespec_from_time(clock_read(CLOCK_REALTIME));

	TIMESPEC_TO_TIMEVAL(value, &now);
	return 0;
}

EXPORT time_t time(time_t *value)
{
	const time_t now = (time_t)(clock_read(CLOCK_REALTIME) / SECOND);

	if (value)
		*value = now;
	return now;
}

long call_clock_gettime(struct call *call)
{
	return clock_gettime(INTEGER(0), POINTER(1));
}

long call_gettimeofday(struct call *call)
{
	return POINTER(0) ? gettimeofday(POINTER(0), NULL) : 0;
}

long call_time(struct call *call)
{
	return time(POINTER(0));
}

static long sleep_until(uint64_t deadline, struct timespec *left)
{
	if (thread_wait(THREAD_SLEEPING, deadline) != WAKE_SIGNAL)
		return 0;
	if (left)
		*left = timespec_from_time(duration_to_host(deadline - time_min(deadline, world->now)));
	return -EINTR;
}

long call_nanosleep(struct call *call)
{
	return sleep_until(deadline_after(POINTER(0)), POINTER(1));
}

long call_clock_nanosleep(struct call *call)
{
	if (INTEGER(1) & TIMER_ABSTIME)
		return sleep_until(deadline_at(INTEGER(0), POINTER(2)), NULL);
	return sleep_until(deadline_after(POINTER(2)), POINTER(3));
}

long call_sched_yield(struct call *call)
{
	thread_wait(THREAD_READY, world->now);
	return 0;
}

static long futex_wait(const uint32_t *futex, uint32_t expected, uint32_t bits, uint64_t deadline)
{
	static const long results[] = { [WAKE_TIMEOUT] = -ETIMEDOUT, [WAKE_EVENT] = 0, [WAKE_SIGNAL] = -ERESTARTSYS };

	if (*futex != expected)
		return -EAGAIN;
	self->futex = (uintptr_t)futex;
	self->futex_bits = bits;
	return results[thread_wait(THREAD_ON_FUTEX, deadline)];
}

/* A futex belongs to one process, even in shared memory. */
long call_futex(struct call *call)
{
	const clockid_t clock = INTEGER(1) & FUTEX_CLOCK_REALTIME ? CLOCK_REALTIME : CLOCK_MONOTONIC;
	const int operation = INTEGER(1) & FUTEX_CMD_MASK;

	switch (operation) {
	case FUTEX_WAIT:
		return futex_wait(POINTER(0), INTEGER(2), FUTEX_BITSET_MATCH_ANY, deadline_after(POINTER(3)));
	case FUTEX_WAIT_BITSET:
		return futex_wait(POINTER(0), INTEGER(2), INTEGER(5), deadline_at(clock, POINTER(3)));
	case FUTEX_WAKE:
		return thread_wake_futex(self->process, VALUE(0), FUTEX_BITSET_MATCH_ANY, INTEGER(2));
	case FUTEX_WAKE_BITSET:
		return thread_wake_futex(self->process, VALUE(0), INTEGER(5), INTEGER(2));
	default:
		call_refuse(call, "operation", operation);
	}
}
