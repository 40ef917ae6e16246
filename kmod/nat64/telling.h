/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Event notification. A table's events wait in a ring of the CPU that caused them. A worker merges the rings by time
 * within two ticks and sends several events per multicast, as a message costs more than a session. A CPU that finds its
 * ring full sends some itself, so none is lost here.
 */
#ifndef OSNC_NAT64_TELLING_H
#define OSNC_NAT64_TELLING_H

#include <linux/spinlock.h>
#include <linux/workqueue.h>

#include "kmod/nat64/table.h"

struct nat64_stateful;

struct nat64_event_ring;

struct nat64_telling {
	struct nat64_event_ring *rings;
	u32 ring_count;
	spinlock_t sending ____cacheline_aligned; /* outside a ring's lock: one sender at a time keeps the order */
	u64 horizon;                              /* under sending: all events up to this time are visible */
	struct delayed_work work ____cacheline_aligned;
};

/* 0 or -ENOMEM. Process context. */
int nat64_telling_begin(struct nat64_telling *telling);
/* Sends what waits; nobody may have more to tell. Process context. */
void nat64_telling_flush(struct nat64_telling *telling);
/* After nat64_telling_flush(), or if there never was an event. */
void nat64_telling_end(struct nat64_telling *telling);

/* Tells listeners, if there are any. Called with spin locks held. */
void nat64_telling_event(struct nat64_stateful *stateful, const struct nat64_event *event);

#endif
