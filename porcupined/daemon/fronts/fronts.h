/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The core's supervisors of its fronts. Those for mail have one of node->loops each; daemon/web/ starts the others. See
 * Documentation/design/processes.md. Main thread. */
#ifndef PORCUPINED_DAEMON_FRONTS_FRONTS_H
#define PORCUPINED_DAEMON_FRONTS_FRONTS_H

#include <jansson.h>

#include "porcupined/node/node.h"

/* Once, before the first fronts_start(). The file stays open, since an upgrade replaces it. Returns 0, or -errno with error. */
int fronts_program_open(struct keel_buffer *error);
/* After node->rules. Starts the loops, and accepts confined tasks. Returns 0 or -errno. */
int fronts_create(struct node *node);
/* Starts each front that has ports. Returns 0 when those are confined, or -errno with error. */
int fronts_start(struct node *node, struct keel_buffer *error);
/* New sessions go by these rules, which were made from these settings. Returns 0 or -errno. */
int fronts_set_rules(struct node *node, const struct node_settings *settings, struct rules *rules);
/* Within a second, ends the sessions whose logins are no longer valid. */
void fronts_review(struct node *node);
/* As for a loop: see net/loop.h. The second also joins the threads. All are due after an error of the start, too. */
void fronts_drain(struct node *node);
void fronts_halt(struct node *node);
void fronts_free(struct node *node);

/* For status: the event loops of one front, and the node's processes. */
size_t fronts_loops(const struct node *node);
json_t *fronts_describe(const struct node *node);

#define FRONTS_OUTAGE_SECONDS 10

/* Main thread. Names a front for mail clients or servers that has hung, or has failed to start, for that long; or NULL. */
const char *fronts_outage_find(const struct node *node);

#endif
