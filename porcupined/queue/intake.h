/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps the outbound thread's items in step with the mailbox of one queue. */
#ifndef PORCUPINED_QUEUE_INTAKE_H
#define PORCUPINED_QUEUE_INTAKE_H

#include <stdbool.h>
#include <stdint.h>

struct intake;
struct outbound;
struct outbound_queue;

/* Returns 0 or -ENOMEM. Requires outbound->box. */
int intake_new(struct outbound *outbound, struct outbound_queue *queue, struct intake **out);
/* After the post box has run for the last time. */
void intake_free(struct intake **intake);

/*
 * On the outbound thread: watches the queue and loads its entries, and again if some were missed. For a queue of another
 * shard's leader it ends the watch instead, as soon as the items can be forgotten.
 */
void intake_review(struct intake *intake);
/* After the outbound thread has ended and its post box has run. */
void intake_stop(struct intake *intake);

/* Whether the entries of the last list are items now. */
bool intake_is_loaded(const struct intake *intake);
/* Returns the LSN up to which no item belongs to a message that is only partly loaded. */
uint64_t intake_complete(const struct intake *intake);

#endif
