/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The stored schedule: attempts, due time and last reply of each deferred entry, as properties of the queue's account.
 * It is only a hint: an entry without a current record is due. Outbound thread only.
 */
#ifndef PORCUPINED_QUEUE_SCHEDULE_H
#define PORCUPINED_QUEUE_SCHEDULE_H

struct outbound;

/* Loads the schedule of each queue that this node has gained, and then unparks it. Stores the changed records. */
void schedule_run(struct outbound *outbound);

#endif
