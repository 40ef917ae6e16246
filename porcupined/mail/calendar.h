/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The time of day for decisions that lose mail. Where this node's clock and the cluster's differ, a term starts by the
 * later and ends by the earlier. Times are Unix seconds. Any thread; no call blocks.
 */
#ifndef PORCUPINED_MAIL_CALENDAR_H
#define PORCUPINED_MAIL_CALENDAR_H

#include <stdint.h>

/* For the end of a term. Returns 0, at which nothing is due, while the cluster's time is awaited. */
uint64_t calendar_earliest(void);
/* For the start of a term. */
uint64_t calendar_latest(void);
/* Returns the seconds by which this node's clock is ahead of the cluster's; 0 if that is unknown or within 5 minutes. */
int64_t calendar_skew(void);

/* Forgets the cluster's time, and awaits it for at most so many seconds. */
void calendar_reset(unsigned seconds);
/* Sets the cluster's time, which then runs on regardless of steps of this node's clock. */
void calendar_set(uint64_t now);

#endif
