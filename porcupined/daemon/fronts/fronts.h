/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The core's supervisor of its fronts. See Documentation/design/processes.md. Main thread; fronts may be NULL. */
#ifndef PORCUPINED_DAEMON_FRONTS_FRONTS_H
#define PORCUPINED_DAEMON_FRONTS_FRONTS_H

#include <jansson.h>

#include "porcupined/node/node.h"

/* Once, before the first fronts_start(). The file stays open, since an upgrade replaces it. Returns 0, or -errno with error. */
int fronts_program_open(struct keel_buffer *error);
/*
 * After node->rules. Returns 0 when the front is confined, or -errno with error. Unless the node has no port for a front,
 * sets node->fronts, also after an error, and counts as one of node->loops_running.
 */
int fronts_start(struct node *node, struct keel_buffer *error);
/* New sessions go by these rules, which were made from these settings. Returns 0 or -errno. */
int fronts_set_rules(struct fronts *fronts, const struct node_settings *settings, struct rules *rules);
/* These four are as for a loop: see front/net/loop.h. fronts_finish() runs the answers that have come after the halt. */
void fronts_drain(struct fronts *fronts);
void fronts_halt(struct fronts *fronts);
void fronts_finish(struct fronts *fronts);
void fronts_free(struct fronts **fronts);

/* Monotonic seconds of the last tick of the thread that serves the fronts. */
uint64_t fronts_beat(const struct fronts *fronts);
/* The node's processes for status. */
json_t *fronts_describe(struct fronts *fronts);

#endif
