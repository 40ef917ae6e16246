// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/net/pacer.h"

#include <errno.h>

#include "tools/lib/keel/assert.h"
#include "tools/lib/keel/clock.h"

#define SLICE_NS 10000000

bool pacer_is_paused(const struct pacer *pacer)
{
	return pacer->spent_ns >= SLICE_NS;
}

static void step_run(struct pacer *pacer, struct pacer_step *step)
{
	const uint64_t start = keel_clock_ns(CLOCK_MONOTONIC);

	step->run(step);
	pacer->spent_ns += keel_clock_ns(CLOCK_MONOTONIC) - start;
	/* libevent runs a timer only after its next poll. */
	if (pacer_is_paused(pacer))
		evtimer_add(pacer->resume, &(struct timeval){ 0 });
}

/* At least one step runs, so that clients that prolong their handshakes cannot keep all others out. */
static void queue_run(struct pacer *pacer, struct pacer_queue *queue)
{
	struct pacer_step *step;

	while ((step = TAILQ_FIRST(queue))) {
		TAILQ_REMOVE(queue, step, link);
		step_run(pacer, step);
		if (pacer_is_paused(pacer))
			return;
	}
}

static void pacer_resume(evutil_socket_t fd, short what, void *arg)
{
	struct pacer *pacer = arg;

	pacer->spent_ns = 0;
	for (int kind = 0; kind < PACER_CLASSES; kind++)
		queue_run(pacer, &pacer->queues[kind]);
}

void pacer_submit(struct pacer *pacer, enum pacer_class kind, struct pacer_step *step)
{
	if (pacer_is_paused(pacer)) {
		TAILQ_INSERT_TAIL(&pacer->queues[kind], step, link);
		return;
	}
	keel_assert(TAILQ_EMPTY(&pacer->queues[kind]));
	step_run(pacer, step);
}

int pacer_init(struct pacer *pacer, struct event_base *base)
{
	*pacer = (struct pacer){ .resume = evtimer_new(base, pacer_resume, pacer) };
	for (int kind = 0; kind < PACER_CLASSES; kind++)
		TAILQ_INIT(&pacer->queues[kind]);
	return pacer->resume ? 0 : -ENOMEM;
}

void pacer_exit(struct pacer *pacer)
{
	if (pacer->resume)
		event_free(pacer->resume);
}
