/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Mailing lists in the daemon. Design: Documentation/design/lists.md. */
#ifndef PORCUPINED_DELIVERY_LIST_LIST_H
#define PORCUPINED_DELIVERY_LIST_LIST_H

#include "tools/lib/keel/buffer.h"

struct job;
struct node;

/* Handles a message to a list, and returns 0 if its entry is gone. */
int list_job_run(struct job *job);

/* The listener for one-click unsubscription (RFC 8058). All are for the main thread, and do nothing if it is off. */
int unsubscribe_bind(struct node *node, struct keel_buffer *error);
int unsubscribe_start(struct node *node);
/* Follows the end of the workers. */
void unsubscribe_free(struct node *node);
unsigned unsubscribe_port(const struct node *node);

#endif
