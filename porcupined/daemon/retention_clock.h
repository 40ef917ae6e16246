/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A clock of the whole cluster that never runs fast: a stored count of milliseconds, which nodes raise by the monotonic
 * time in which they have seen it unchanged. It stands still while no node uses it.
 */
#ifndef PORCUPINED_DAEMON_RETENTION_CLOCK_H
#define PORCUPINED_DAEMON_RETENTION_CLOCK_H

#include "porcupined/mail/mail.h"

/* One thread's view. A zeroed one has not read the clock. */
struct retention_clock {
	uint64_t value;
	uint64_t read_start, read_end; /* mail_now() around the last read; 0: none */
	uint64_t step_max;
};

/* Blocks. Reads and advances the clock, unless that was done within period_ms. Returns 0 or -errno. */
int retention_clock_update(struct retention_clock *clock, struct mail *mail, uint64_t period_ms);
/* A time for the present: the clock does not reach stamp + T until T has really passed. */
uint64_t retention_clock_stamp(const struct retention_clock *clock);

#endif
