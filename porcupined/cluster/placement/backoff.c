// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/cluster/placement/backoff.h"

#define ALARMS_FREE 2 /* a single pause must not slow the next fail-over */
#define ALARMS_MAX (ALARMS_FREE + 3)
#define FORGET_MS 30000 /* for each alarm */
/* In election timeouts. The longest back-off would not have outlasted a longer silence, which is an outage. */
#define SILENCE_MAX 6

static unsigned alarms_count(const struct cluster_backoff *backoff, uint64_t now)
{
	const uint64_t forgotten = (now - backoff->alarm_time) / FORGET_MS;

	return forgotten < backoff->alarms ? backoff->alarms - (unsigned)forgotten : 0;
}

void cluster_backoff_note(struct cluster_backoff *backoff, uint64_t silent_ms, uint64_t now)
{
	const unsigned alarms = alarms_count(backoff, now);

	if (silent_ms < backoff->unit_ms || silent_ms > (uint64_t)SILENCE_MAX * backoff->unit_ms)
		return;
	/* Silences that overlap have one cause. */
	if (alarms && now < backoff->alarm_time + silent_ms)
		return;
	/* One that the back-off has covered only keeps it up. */
	if (alarms < ALARMS_MAX && silent_ms >= backoff->unit_ms + cluster_backoff_ms(backoff, now))
		backoff->alarms = alarms + 1;
	else
		backoff->alarms = alarms;
	backoff->alarm_time = now;
}

unsigned cluster_backoff_ms(const struct cluster_backoff *backoff, uint64_t now)
{
	const unsigned alarms = alarms_count(backoff, now);

	return alarms > ALARMS_FREE ? backoff->unit_ms << (alarms - ALARMS_FREE - 1) : 0;
}
