/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A thread with an event base: in a front it serves connections, in the core a front and logins. */
#ifndef PORCUPINED_FRONT_NET_LOOP_H
#define PORCUPINED_FRONT_NET_LOOP_H

#include <pthread.h>
#include <sys/queue.h>

#include "porcupined/front/net/connection.h"
#include "porcupined/front/net/limits.h"
#include "porcupined/front/net/linger.h"
#include "porcupined/front/net/listener.h"
#include "porcupined/node/node.h"
#include "tools/lib/keel/post.h"

#define LOOP_INPUT (64u << 10)

enum loop_list { LOOP_BRIEF, LOOP_SMTP, LOOP_POP3, LOOP_IMAP, LOOP_MANAGESIEVE, LOOP_LISTS };

struct loop_chain {
	struct connection *first, *last; /* longest idle first */
};

/* A session's wait for another program, which a shutdown does not sit out. cancel() must call loop_wait_end(). */
struct loop_wait {
	LIST_ENTRY(loop_wait) link;
	void (*cancel)(struct loop_wait *wait); /* NULL: not waiting */
};

struct loop {
	struct node *node;
	struct event_base *base;
	struct keel_post_box *box;
	struct rules *rules; /* for new connections */
	struct linger_set *linger;
	struct resolver *resolver;
	LIST_HEAD(, loop_wait) waits;
	LIST_HEAD(, connection) deadlines;
	TAILQ_HEAD(, connection) queued; /* for their turn, oldest first */
	struct event *queue_timer;
	struct capacity_owner sessions;
	struct pacer pacer;
	struct event *tick;
	uint8_t *input; /* LOOP_INPUT octets */
	struct keel_buffer out, scratch;
	struct loop_chain chains[LOOP_LISTS];
	size_t connections; /* and those that are dead but held */
	uint64_t now;       /* monotonic seconds, of this round */
	uint64_t serial;
	_Atomic uint64_t beat; /* monotonic seconds of loop_note_progress() */
	unsigned index;
	bool draining;
	bool started;
	bool review_due; /* of the logins, at the next tick */
	pthread_t thread;
	struct keel_post drain_post, halt_post, ended_post, victims_post;
};

/* rules: a reference is taken. 0 or -errno. */
int loop_new(struct node *node, unsigned index, struct rules *rules, struct loop **out);
int loop_start(struct loop *loop);
/* Any thread: says goodbye to the connections, ends when the last is gone and posts ended_post to the
 * node. */
void loop_drain(struct loop *loop);
/* Any thread: closes everything now, and ends. */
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
void loop_touch(struct loop *loop, struct connection *c, enum loop_list list);
void loop_forget(struct loop *loop, struct connection *c);
/* Not while the loop is draining. */
void loop_wait_begin(struct loop *loop, struct loop_wait *wait, void (*cancel)(struct loop_wait *wait));
/* Idempotent. */
void loop_wait_end(struct loop_wait *wait);
/* A connection is freed. */
void loop_one_less(struct loop *loop);

#endif
