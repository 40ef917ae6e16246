/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The connections of one loop: their timeouts, and the buffers that they share. For the loop's thread. */
#ifndef PORCUPINED_FRONT_NET_CLIENTS_H
#define PORCUPINED_FRONT_NET_CLIENTS_H

#include "porcupined/front/net/connection.h"
#include "porcupined/front/net/linger.h"
#include "porcupined/net/loop.h"

#define LOOP_INPUT (64u << 10)

enum loop_list { LOOP_BRIEF, LOOP_SMTP, LOOP_POP3, LOOP_IMAP, LOOP_MANAGESIEVE, LOOP_LISTS };

struct loop_chain {
	struct connection *first, *last; /* longest idle first */
};

struct clients {
	struct loop *loop;
	struct linger_set *linger;
	LIST_HEAD(, connection) deadlines;
	TAILQ_HEAD(, connection) queued; /* for their turn, oldest first */
	struct event *queue_timer;
	struct capacity_owner sessions;
	struct pacer pacer;
	uint8_t *input; /* LOOP_INPUT octets */
	struct keel_buffer out, scratch;
	struct loop_chain chains[LOOP_LISTS];
	struct keel_post victims_post;
};

/* For struct loop_ops. */
int clients_init(struct loop *loop);
void clients_exit(struct loop *loop);
void clients_tick(struct loop *loop);
void clients_drain(struct loop *loop);

void loop_touch(struct loop *loop, struct connection *c, enum loop_list list);
void loop_forget(struct loop *loop, struct connection *c);

#endif
