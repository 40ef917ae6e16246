/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Longer election timeouts while leaders keep going silent and coming back, as on an overloaded machine. An election
 * does not help there, and adds to the load. No I/O and no clock; times are in milliseconds.
 */
#ifndef PORCUPINED_CLUSTER_PLACEMENT_BACKOFF_H
#define PORCUPINED_CLUSTER_PLACEMENT_BACKOFF_H

#include <stdint.h>

/* A zeroed one with unit_ms set has no history. */
struct cluster_backoff {
	unsigned unit_ms; /* the election timeout */
	unsigned alarms;
	uint64_t alarm_time; /* of the last one */
};

/* A leader has been heard again, on the same link, after that long. */
void cluster_backoff_note(struct cluster_backoff *backoff, uint64_t silent_ms, uint64_t now);
/* The time to add to election timeouts. */
unsigned cluster_backoff_ms(const struct cluster_backoff *backoff, uint64_t now);

#endif
