/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The queues that this node follows. With one shard every node follows the queue's account. With several, a node
 * follows only the queues of the shards that it leads.
 */
#ifndef PORCUPINED_QUEUE_QUEUES_H
#define PORCUPINED_QUEUE_QUEUES_H

struct outbound;

/* Returns 0 or -ENOMEM. Requires outbound->box. */
int queues_init(struct outbound *outbound);
/* After the post box has run for the last time. */
void queues_exit(struct outbound *outbound);
/* On the outbound thread: takes up the queues that this node has gained, and parks the others. */
void queues_follow_leaders(struct outbound *outbound);
/* The same once a second, when each queue's intake also repeats what has failed. */
void queues_review(struct outbound *outbound);
/* After the outbound thread has ended and its post box has run. */
void queues_stop(struct outbound *outbound);

#endif
