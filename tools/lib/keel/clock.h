/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Readings of the clocks of clock_gettime(2), which cannot fail for a clock that exists. */
#ifndef KEEL_CLOCK_H
#define KEEL_CLOCK_H

#include <stdint.h>
#include <time.h>

static inline struct timespec keel_clock_read(clockid_t clock)
{
	struct timespec now;

	clock_gettime(clock, &now);
	return now;
}

static inline uint64_t keel_clock_ns(clockid_t clock)
{
	const struct timespec now = keel_clock_read(clock);

	return (uint64_t)now.tv_sec * 1000000000 + (uint64_t)now.tv_nsec;
}

static inline uint64_t keel_clock_us(clockid_t clock)
{
	const struct timespec now = keel_clock_read(clock);

	return (uint64_t)now.tv_sec * 1000000 + (uint64_t)now.tv_nsec / 1000;
}

static inline uint64_t keel_clock_ms(clockid_t clock)
{
	const struct timespec now = keel_clock_read(clock);

	return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

/* The time ms milliseconds from now, for pthread_cond_timedwait() and the like. */
static inline struct timespec keel_clock_deadline(clockid_t clock, uint64_t ms)
{
	struct timespec deadline = keel_clock_read(clock);

	deadline.tv_sec += (time_t)(ms / 1000);
	deadline.tv_nsec += (long)(ms % 1000) * 1000000;
	if (deadline.tv_nsec >= 1000000000) {
		deadline.tv_sec++;
		deadline.tv_nsec -= 1000000000;
	}
	return deadline;
}

#endif
