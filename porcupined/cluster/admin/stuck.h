/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The stuck hand-overs in the cluster's status. Only a shard's leader knows them, so the flagged nodes are asked. */
#ifndef PORCUPINED_CLUSTER_ADMIN_STUCK_H
#define PORCUPINED_CLUSTER_ADMIN_STUCK_H

#include <jansson.h>

#include "tools/lib/keel/buffer.h"

struct node;

/* Adds the member "stuck_handovers" to a status, which may be NULL. [blocks] */
void stuck_describe(struct node *node, json_t *status);
/* Answers another node's stuck_describe(). Returns false for any other question. */
bool stuck_answer(struct node *node, const char *question, struct keel_buffer *answer);

#endif
