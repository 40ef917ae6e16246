/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sends the queue's mail to other servers: a thread of its own. Design: Documentation/design/queue.md. */
#ifndef PORCUPINED_QUEUE_OUTBOUND_H
#define PORCUPINED_QUEUE_OUTBOUND_H

#include "porcupined/mail/queue/attempt.h"
#include "porcupined/node/node.h"

struct outbound;

/*
 * Makes the queue's account if there is none yet, and fills node->queue; on a member its id may stay zero. Before the loops
 * start. 0 or -errno. [blocks]
 */
int outbound_account(struct node *node);
/* After node->rules. 0 or -errno. */
int outbound_start(struct node *node, struct outbound **out);
/* Any thread: goes by these from now on; a reference is taken. */
int outbound_set_rules(struct outbound *o, struct rules *rules);
/* Any thread: begins nothing new, and posts to the node's main thread, as a loop does, when what is under way has ended. */
void outbound_drain(struct outbound *o);
/* After mail_stop(): ends everything at once. The store may be closed afterwards; outbound_free() comes after that. */
void outbound_halt(struct outbound *o);
void outbound_free(struct outbound **o);

/* What the verbs of porcupined/admin ask. Any thread but its own; waits for it. */
struct admin_queue outbound_admin(struct outbound *o);

#endif
