/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Publishes the state of the resolver that outbound mail depends on: in the log, the metrics and the status. */
#ifndef PORCUPINED_QUEUE_RESOLVER_WATCH_H
#define PORCUPINED_QUEUE_RESOLVER_WATCH_H

#include <jansson.h>

struct resolver;

/* Before the first look-up. Returns 0 or -ENOMEM. */
int resolver_watch(struct resolver *resolver, const char *trust_anchor);
/* Any thread. Returns a new array of texts. */
json_t *resolver_watch_problems(void);

#endif
