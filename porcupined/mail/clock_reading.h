/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A time of day, and the gaps before it: the intervals whose passing no monotonic clock has confirmed. A gap is an outage
 * or a jump of the clock, and does not count toward any age. Times are Unix seconds. Pure.
 */
#ifndef PORCUPINED_MAIL_CLOCK_READING_H
#define PORCUPINED_MAIL_CLOCK_READING_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "tools/lib/keel/buffer.h"

#define CLOCK_TOLERANCE 300 /* a restart, a correction or a skew up to this long counts as time */
#define CLOCK_GAPS_MAX 16   /* then the shortest joins its successor */

struct clock_gap {
	uint64_t from, to;
};

/* A zeroed one is unknown. */
struct clock_reading {
	uint64_t now;
	size_t n;
	struct clock_gap gaps[CLOCK_GAPS_MAX]; /* ascending and disjoint, between first and now */
	uint64_t first;                        /* nothing is known about earlier times, which count in full */
};

/* The seconds that have certainly passed since a time. */
uint64_t clock_reading_age(const struct clock_reading *reading, uint64_t since);
/* Sets the time, which a monotonic clock has seen to be that many seconds after the previous one. */
void clock_reading_advance(struct clock_reading *reading, uint64_t now, uint64_t measured);
/* Closes the gaps as far as another node has measured them, and adopts its gaps from before the first reading. */
void clock_reading_merge(struct clock_reading *reading, const struct clock_reading *other);

void clock_reading_encode(const struct clock_reading *reading, struct keel_buffer *out);
/* Returns false, and leaves *reading unknown, unless the data is a valid reading. */
bool clock_reading_decode(struct clock_reading *reading, const void *data, size_t len);

#endif
