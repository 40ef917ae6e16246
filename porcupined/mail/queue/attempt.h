/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Delivery attempts of queued mail, as the outbound thread reports them to the administrative verbs. */
#ifndef PORCUPINED_MAIL_QUEUE_ATTEMPT_H
#define PORCUPINED_MAIL_QUEUE_ATTEMPT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "tools/lib/keel/buffer.h"

struct node;

/* What a node knows of an entry of its queue, besides what the store has. */
struct admin_attempt {
	uint64_t entry; /* in */
	bool known;     /* and the rest is filled in */
	bool busy;      /* it is being sent */
	bool held;      /* by queue.held_domains */
	unsigned attempts;
	uint64_t pause; /* seconds until the next one */
	char said[540]; /* what came of the last one, "" = there was none */
	char node[256]; /* that sends it, in a cluster */
};

/* Another node of the cluster. */
struct queue_peer {
	uint64_t id;
	bool answers;  /* it is up, and its release knows the questions of an outbound thread */
	bool impaired; /* it has trouble of its own, such as mail that only other nodes can send */
};

static inline const struct queue_peer *queue_peers_get(const struct keel_buffer *peers, size_t *n)
{
	*n = peers->len / sizeof(struct queue_peer);
	return (const struct queue_peer *)(const void *)peers->data;
}

/* How an outbound thread reaches those of other nodes. Both calls block. */
struct queue_transport {
	/* Appends a struct queue_peer for each. Returns false if the node is stopping. */
	bool (*list)(struct node *node, struct keel_buffer *peers);
	/* Leaves answer empty if there is none. */
	void (*ask)(struct node *node, uint64_t peer, const struct keel_buffer *question, struct keel_buffer *answer);
};

struct admin_queue {
	/* Fills rows in. Waits for the thread that sends. */
	void (*ask)(void *arg, struct admin_attempt *rows, size_t n);
	void *arg;
	/* Appends the TXT records of a name, from queue.dns. Waits; the result is that of resolver_texts(). */
	int (*texts)(void *arg, const char *name, struct keel_buffer *records);
	/* Gives the thread its transport, which must stay valid. */
	void (*connect)(void *arg, const struct queue_transport *transport);
	/* Appends the answer to another node's ask(). Waits for the thread. */
	void (*answer)(void *arg, const void *question, size_t len, struct keel_buffer *answer);
};

#endif
