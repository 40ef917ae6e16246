/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The order in which an outbox sends its hand-overs. Lanes divide the buckets among them, normally one for each
 * destination shard. A lane is a FIFO with at most one batch in flight, which begins at its head. No I/O and no clock.
 */
#ifndef PORCUPINED_CLUSTER_HANDOVER_SCHEDULE_H
#define PORCUPINED_CLUSTER_HANDOVER_SCHEDULE_H

#include "tools/lib/keel/buffer.h"

#define HANDOVER_PAUSE_FIRST_MS 50
#define HANDOVER_PAUSE_MAX_MS 1000

struct handover_item {
	uint64_t lsn;
	uint16_t bucket;
	bool large; /* its copy would delay the items behind it */
};

/* Why the attempts at a batch fail. A zeroed one has no failure. */
struct handover_trouble {
	int error;      /* of the last attempt */
	uint64_t since; /* the start of the first one */
};

struct handover_lane {
	uint16_t first, last; /* buckets, inclusive */
	bool busy;            /* set by the caller while a batch is in flight */
	unsigned failures;    /* in a row */
	uint64_t due;         /* milliseconds */
	struct handover_trouble trouble;
	bool refused; /* the cause may be the first message, so that one is to be deferred */
	struct keel_buffer items;
	size_t head; /* so many items have been sent */
};

struct handover_schedule {
	struct keel_buffer lanes; /* by rising bucket */
};

/* Returns 0 or -ENOMEM. */
int handover_schedule_init(struct handover_schedule *schedule);
void handover_schedule_exit(struct handover_schedule *schedule);
/* Items must come in rising order of LSN. Returns 0, or -ENOMEM without a change. */
int handover_schedule_add(struct handover_schedule *schedule, struct handover_item item);
/* The lane that has the bucket. It is valid until the next handover_schedule_narrow(). */
struct handover_lane *handover_schedule_find(const struct handover_schedule *schedule, uint16_t bucket);
/*
 * Moves the buckets outside first to last from the lane of 'bucket', which is among them, to new lanes. That lane must
 * not be busy. Returns 0 or -ENOMEM.
 */
int handover_schedule_narrow(struct handover_schedule *schedule, uint16_t bucket, uint16_t first, uint16_t last);

const struct handover_item *handover_lane_items(const struct handover_lane *lane, size_t *n);
bool handover_lane_is_ready(const struct handover_lane *lane, uint64_t now);
/* The first n items have arrived. */
void handover_lane_advance(struct handover_lane *lane, size_t n);
/* The first failure is repeated at once, since a split or a repeat causes it; further ones back off. */
void handover_lane_fail(struct handover_lane *lane, uint64_t now);

#endif
