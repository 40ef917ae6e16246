// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/mail/cluster_clock.h"

#include <pthread.h>
#include <stdlib.h>

#include "tools/lib/keel/clock.h"

static _Atomic int64_t boot_time;     /* of this machine, by the cluster's time; 0: unknown */
static _Atomic int64_t awaited_until; /* an uptime */

static struct {
	pthread_mutex_t lock;
	struct clock_reading reading;
	int64_t uptime; /* at the reading */
} last = { .lock = PTHREAD_MUTEX_INITIALIZER };

static int64_t uptime_read(void)
{
	return keel_clock_read(CLOCK_BOOTTIME).tv_sec;
}

static int64_t skew_measure(int64_t now)
{
	const int64_t boot = boot_time, skew = now - (boot + uptime_read());

	return boot && llabs(skew) > CLOCK_TOLERANCE ? skew : 0;
}

uint64_t cluster_clock_latest(void)
{
	const int64_t now = time(NULL), skew = skew_measure(now);

	return (uint64_t)(skew < 0 ? now - skew : now);
}

static uint64_t earliest_read(void)
{
	const int64_t now = time(NULL), skew = skew_measure(now);

	return (uint64_t)(skew > 0 ? now - skew : now);
}

bool cluster_clock_is_awaited(void)
{
	return !boot_time && uptime_read() < awaited_until;
}

/* Each reading looks for a jump, so none can slip in between two steps of the job. */
struct clock_reading cluster_clock_read(void)
{
	struct clock_reading reading;

	pthread_mutex_lock(&last.lock);
	if (!cluster_clock_is_awaited()) {
		const int64_t uptime = uptime_read();

		clock_reading_advance(&last.reading, earliest_read(), (uint64_t)(uptime - last.uptime));
		last.uptime = uptime;
	}
	reading = last.reading;
	pthread_mutex_unlock(&last.lock);
	return reading;
}

uint64_t cluster_clock_age(uint64_t since)
{
	const struct clock_reading reading = cluster_clock_read();

	return clock_reading_age(&reading, since);
}

void cluster_clock_reset(unsigned seconds)
{
	awaited_until = uptime_read() + seconds;
	boot_time = 0;
}

void cluster_clock_resume(const struct clock_reading *reading)
{
	pthread_mutex_lock(&last.lock);
	if (!last.reading.now) {
		last.reading = *reading;
		last.uptime = uptime_read();
	}
	pthread_mutex_unlock(&last.lock);
}

void cluster_clock_set(uint64_t now)
{
	boot_time = (int64_t)now - uptime_read();
}

void cluster_clock_merge(const struct clock_reading *other)
{
	pthread_mutex_lock(&last.lock);
	if (!last.reading.now)
		last.uptime = uptime_read();
	clock_reading_merge(&last.reading, other);
	pthread_mutex_unlock(&last.lock);
}

int64_t cluster_clock_skew(void)
{
	return skew_measure(time(NULL));
}
