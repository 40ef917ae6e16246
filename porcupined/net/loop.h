/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A thread with an event base: in a front it serves connections, in the core a front and logins. */
#ifndef PORCUPINED_NET_LOOP_H
#define PORCUPINED_NET_LOOP_H

#include <event2/event.h>
#include <event2/event_struct.h>
#include <pthread.h>
#include <sys/queue.h>

#include "porcupined/node/node.h"
#include "tools/lib/keel/post.h"

/* A session's wait for another program, which a shutdown does not sit out. cancel() must call loop_wait_end(). */
struct loop_wait {
	LIST_ENTRY(loop_wait) link;
	void (*cancel)(struct loop_wait *wait); /* NULL: not waiting */
};

/* What a program adds to its loops. */
struct loop_ops {
	int (*init)(struct loop *loop);   /* returns 0 or -errno */
	void (*exit)(struct loop *loop);  /* also if init() has failed, or has not run */
	void (*tick)(struct loop *loop);  /* optional: once a second */
	void (*drain)(struct loop *loop); /* optional: repeated from loop_drain() until the last connection has gone */
	/* Main thread: the last loop of a stopping node has ended. */
	void (*stopped)(struct keel_service *service);
};

struct loop {
	const struct loop_ops *ops;
	struct node *node;
	struct event_base *base;
	struct keel_post_box *box;
	struct rules *rules;       /* for new connections */
	struct clients *clients;   /* in a front */
	struct resolver *resolver; /* in the core */
	struct event *tick;
	LIST_HEAD(, loop_wait) waits;
	size_t connections; /* and those that are dead but held */
	uint64_t now;       /* monotonic seconds, of this round */
	uint64_t serial;
	_Atomic uint64_t beat; /* monotonic seconds of loop_note_progress() */
	unsigned index;
	bool draining;
	bool started;
	bool review_due; /* of the logins, at the next tick */
	pthread_t thread;
	struct keel_post drain_post, halt_post, ended_post;
};

/* It starts with the node's rules. Returns 0 or -errno. */
int loop_new(struct node *node, unsigned index, const struct loop_ops *ops, struct loop **out);
int loop_start(struct loop *loop);
/* Any thread: says goodbye to the connections, ends when the last is gone and posts ended_post to the
 * node. */
void loop_drain(struct loop *loop);
/* Any thread: ends without waiting for the connections. */
void loop_halt(struct loop *loop);
/* After halt or end. */
void loop_join(struct loop *loop);
void loop_free(struct loop **loop);
/* Any thread: new connections go by these; a reference is taken. */
int loop_set_rules(struct loop *loop, struct rules *rules);

/* Of the loop's own thread. */
uint64_t loop_monotonic_ms(void);
/* At the start of a callback: the previous one has ended, so the loop does not hang, however long its turn is. */
void loop_note_progress(struct loop *loop);
/* Not while the loop is draining. */
void loop_wait_begin(struct loop *loop, struct loop_wait *wait, void (*cancel)(struct loop_wait *wait));
/* Idempotent. */
void loop_wait_end(struct loop_wait *wait);
/* A connection is freed. */
void loop_one_less(struct loop *loop);

#endif
