/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Whether the node's threads make progress: for /health, the metrics and the watchdog. Main thread only. */
#ifndef PORCUPINED_DAEMON_HEALTH_H
#define PORCUPINED_DAEMON_HEALTH_H

#include "porcupined/node/node.h"

/* Call the first once the loops run. It returns 0 or -ENOMEM. */
int health_start(struct node *node);
void health_stop(void);
/* The answer to /health. */
bool health_answer(void *node, struct keel_buffer *text);
/* The answer to /health/receiving. */
bool health_receiving_answer(struct node *node, struct keel_buffer *text);
/* For struct keel_service_face. */
bool health_is_alive(struct keel_service *service, void *node);

#endif
