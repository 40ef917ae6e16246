/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Bounds the time that a loop spends on new clients between two polls. After a fail-over, thousands of them arrive at
 * once, and each needs calls to the core and a signature. They wait here in order, while the established sessions are
 * served. The loop's thread.
 */
#ifndef PORCUPINED_FRONT_NET_PACER_H
#define PORCUPINED_FRONT_NET_PACER_H

#include <event2/event.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>

/* By priority: a handshake has a timeout, and an arrival has none yet. */
enum pacer_class { PACER_HANDSHAKE, PACER_ARRIVAL, PACER_CLASSES };

struct pacer_step {
	TAILQ_ENTRY(pacer_step) link;
	void (*run)(struct pacer_step *step); /* may free the step */
};

struct pacer {
	TAILQ_HEAD(pacer_queue, pacer_step) queues[PACER_CLASSES];
	struct event *resume;
	uint64_t spent_ns; /* since the last pause */
};

/* Returns 0 or -ENOMEM. */
int pacer_init(struct pacer *pacer, struct event_base *base);
void pacer_exit(struct pacer *pacer);
/* Whether a step would have to wait. */
bool pacer_is_paused(const struct pacer *pacer);
/* Runs the step at once unless the pacer is paused, and otherwise after a later poll. */
void pacer_submit(struct pacer *pacer, enum pacer_class kind, struct pacer_step *step);

#endif
