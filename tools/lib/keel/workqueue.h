/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Recurring work of many objects on few threads. A work item never runs beside itself, so it can replace a thread that
 * waits for a condition. An item that runs for long stops counting against the limit of threads, so one that blocks
 * delays the others only briefly.
 */
#ifndef KEEL_WORKQUEUE_H
#define KEEL_WORKQUEUE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/queue.h>

/* Each class has the limit to itself. */
enum keel_work_class {
	KEEL_WORK_PROMPT,     /* counts against it for 10 ms */
	KEEL_WORK_BACKGROUND, /* for 200 ms */
	KEEL_WORK_CLASSES,
};

struct keel_workqueue;

/* Embedded in its object. The caller sets the first three fields, and zeroes the rest. */
struct keel_work {
	struct keel_workqueue *queue;
	void (*run)(struct keel_work *work);
	enum keel_work_class class;
	/* Under the queue's lock. */
	TAILQ_ENTRY(keel_work) link, timer_link;
	uint64_t due_ms;   /* of its timer, or 0 */
	uint64_t began_ms; /* of the run that counts against the limit, or 0 */
	bool queued, running, stopped;
};

/*
 * At most 'limit' items of a class run at once; 0 selects the number of CPUs, and at least two. Threads start on
 * demand, and get 'name' (borrowed); those above the limits end with their work. Returns 0 or -errno.
 */
int keel_workqueue_new(const char *name, unsigned limit, struct keel_workqueue **result);
/* Every item that was ever queued must be stopped. Accepts NULL. */
void keel_workqueue_free(struct keel_workqueue **queue);

/* Any thread. The item will start a run after this call; calls before that start share it. The run cancels the timer. */
void keel_work_queue(struct keel_work *work);
/* The same for the last step of another item's run, whose thread takes over without a wake-up. */
void keel_work_queue_next(struct keel_work *work);
/* Any thread. Queues the item after three to four quarters of 'ms', unless it runs sooner. */
void keel_work_queue_after(struct keel_work *work, unsigned ms);
/* Cancels the item for good, and waits for a run that has started. Not for that run itself. */
void keel_work_stop(struct keel_work *work);

#endif
