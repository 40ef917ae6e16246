// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/mail/calendar.h"

#include <stdlib.h>

#include "tools/lib/keel/clock.h"

#define TOLERANCE_SECONDS 300

static _Atomic int64_t boot_time;     /* of this machine, by the cluster's clock; 0: unknown */
static _Atomic int64_t awaited_until; /* an uptime */

static int64_t uptime_read(void)
{
	return keel_clock_read(CLOCK_BOOTTIME).tv_sec;
}

static int64_t skew_measure(int64_t now)
{
	const int64_t boot = boot_time, skew = now - (boot + uptime_read());

	return boot && llabs(skew) > TOLERANCE_SECONDS ? skew : 0;
}

uint64_t calendar_earliest(void)
{
	const int64_t now = time(NULL);
	int64_t skew;

	if (!boot_time && uptime_read() < awaited_until)
		return 0;
	skew = skew_measure(now);
	return (uint64_t)(skew > 0 ? now - skew : now);
}

uint64_t calendar_latest(void)
{
	const int64_t now = time(NULL), skew = skew_measure(now);

	return (uint64_t)(skew < 0 ? now - skew : now);
}

int64_t calendar_skew(void)
{
	return skew_measure(time(NULL));
}

void calendar_reset(unsigned seconds)
{
	awaited_until = uptime_read() + seconds;
	boot_time = 0;
}

void calendar_set(uint64_t now)
{
	boot_time = (int64_t)now - uptime_read();
}
