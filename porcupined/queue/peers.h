/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Questions between the outbound threads of a cluster. A question is one byte for its kind, and that kind's data. */
#ifndef PORCUPINED_QUEUE_PEERS_H
#define PORCUPINED_QUEUE_PEERS_H

#include "porcupined/queue/dispatch.h"
#include "tools/lib/keel/cursor.h"

/* The numbers are part of the protocol. */
enum peers_question {
	PEERS_CLAIMS = 1, /* see inquiry.h */
	PEERS_DELEGATE,   /* these two: see delegate.h */
	PEERS_RESULTS,
};

/* Runs a job on a thread that may wait for peers, and its done() on the outbound thread. False: it does not run. */
bool peers_submit(struct outbound *outbound, struct keel_worker_job *job);
/* These two block, on that thread. The first fills an empty buffer with a struct queue_peer for each other node. */
bool peers_list(const struct outbound *outbound, struct keel_buffer *peers);
/* Returns false if the node is down, or has given no answer. */
bool peers_ask(const struct outbound *outbound, uint64_t node, const struct keel_buffer *question,
	       struct keel_buffer *answer);

/* As in struct admin_queue. */
void peers_connect(void *outbound, const struct queue_transport *transport);
void peers_answer(void *outbound, const void *data, size_t len, struct keel_buffer *answer);

#endif
