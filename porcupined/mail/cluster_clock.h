/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The clock by which mail expires. A term starts at cluster_clock_latest(), and is over when its age is reached. Times
 * are Unix seconds. Any thread; no call blocks. See Documentation/design/jobs.md.
 */
#ifndef PORCUPINED_MAIL_CLUSTER_CLOCK_H
#define PORCUPINED_MAIL_CLUSTER_CLOCK_H

#include "porcupined/mail/clock_reading.h"

/* The later of this node's time and the cluster's. */
uint64_t cluster_clock_latest(void);
/* The earlier of them, with its gaps. It stands still while the cluster's time is awaited, and may then be unknown. */
struct clock_reading cluster_clock_read(void);
/* The seconds that have certainly passed since a time. */
uint64_t cluster_clock_age(uint64_t since);
bool cluster_clock_is_awaited(void);

/* For the job that sets the clock. */

/* Forgets the cluster's time, and awaits it for at most so many seconds. */
void cluster_clock_reset(unsigned seconds);
/* Continues from an earlier run's reading, unless the clock is known already. */
void cluster_clock_resume(const struct clock_reading *reading);
/* Sets the cluster's time, which then runs on regardless of steps of this node's clock. */
void cluster_clock_set(uint64_t now);
/* See clock_reading_merge(). */
void cluster_clock_merge(const struct clock_reading *other);
/* Returns the seconds by which this node's clock is ahead of the cluster's; 0 if that is unknown or within 5 minutes. */
int64_t cluster_clock_skew(void);

#endif
