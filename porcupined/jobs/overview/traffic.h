/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The site's counts of the day's mail, and its free disk space. See Documentation/design/console.md. */
#ifndef PORCUPINED_JOBS_OVERVIEW_TRAFFIC_H
#define PORCUPINED_JOBS_OVERVIEW_TRAFFIC_H

#include "porcupined/node/node.h"
#include "porcupined/node/scheduler.h"

extern const struct job_type traffic_job;

/* Main thread. The first follows the first start of the services, and the second their last halt. */
void traffic_start(const struct node *node);
void traffic_stop(const struct node *node);

/* Any thread. Returns false unless the peer's question is about the counts. */
bool traffic_answer(const struct node *node, const char *question, struct keel_buffer *answer);
/* Asks all nodes, and sets "mail", "disks" and "storage" for the verb overview. Blocks. Returns 0 or -errno. */
int traffic_describe(const struct node *node, json_t *result);

#endif
