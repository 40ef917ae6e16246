/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the queue's verbs need of the whole cluster: the attempts that other nodes have made, and held domains. */
#ifndef PORCUPINED_CLUSTER_ADMIN_QUEUE_H
#define PORCUPINED_CLUSTER_ADMIN_QUEUE_H

#include "porcupined/admin/admin.h"

/* Connects this node's outbound thread with its peers. A zeroed queue ends that, after the queries in flight. */
void queue_peers_publish(struct admin_queue queue);
/* Returns false if the question of a peer is another one. */
bool queue_peers_answer(const char *question, struct keel_buffer *answer);
/* Both as in struct admin. */
void queue_peers_ask(const struct admin *admin, struct admin_attempt *rows, size_t n);
int queue_domain_hold(const struct admin *admin, const char *domain, bool held, struct keel_buffer *error);

#endif
