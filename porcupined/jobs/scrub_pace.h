/* SPDX-License-Identifier: GPL-2.0-or-later */
/* How fast the scrub reads. No I/O and no clock. */
#ifndef PORCUPINED_JOBS_SCRUB_PACE_H
#define PORCUPINED_JOBS_SCRUB_PACE_H

#include <stdbool.h>
#include <stdint.h>

#define SCRUB_YIELD_MS 500
#define SCRUB_RATE_MIN (256u << 10)

struct scrub_pace {
	uint64_t period, elapsed; /* seconds */
	uint64_t done, total;     /* bytes */
	bool busy;                /* clients have read mail since the last step */
};

/*
 * Bytes a second, or 0 to wait. The schedule ends after nine tenths of the period. The scrub gets ahead of it while no
 * client reads, and spends that lead when one does. After an outage it catches up at twice the usual rate.
 */
static inline uint64_t scrub_pace_rate(const struct scrub_pace *pace)
{
	const uint64_t seconds = pace->period - pace->period / 10;
	const uint64_t needed = pace->total / seconds + 1, usual = needed > SCRUB_RATE_MIN ? needed : SCRUB_RATE_MIN;
	const uint64_t scheduled = pace->elapsed < seconds ? needed * pace->elapsed : pace->total;

	if (!pace->busy)
		return 2 * usual;
	if (pace->done > scheduled + needed && pace->elapsed < seconds)
		return 0;
	return pace->done + pace->total / 20 < scheduled ? 2 * usual : usual;
}

#endif
