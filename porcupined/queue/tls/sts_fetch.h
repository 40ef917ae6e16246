/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Downloads MTA-STS policies (RFC 8461 3.3) through the front "outbound", on the thread of an event base. */
#ifndef PORCUPINED_QUEUE_TLS_STS_FETCH_H
#define PORCUPINED_QUEUE_TLS_STS_FETCH_H

#include "porcupined/link/download.h"
#include "porcupined/node/dns/resolver.h"

#define STS_FETCH_PORT 443

struct node;
struct sts_fetcher;

/* The result is borrowed, but the callee may take over its policy. It must not free the fetcher. */
typedef void (*sts_fetch_done_fn)(void *arg, struct download_result *result);

/* It must not outlast the node's fronts. NULL if out of memory. */
struct sts_fetcher *sts_fetcher_new(const struct node *node, struct event_base *base);
/* Abandons the downloads in flight, without their callbacks. */
void sts_fetcher_free(struct sts_fetcher **fetcher);
/* Connects only to the given addresses of host. done runs once, perhaps before this returns. */
void sts_fetch_start(struct sts_fetcher *fetcher, const char *host, const struct resolver_address *addresses, size_t n,
		     sts_fetch_done_fn done, void *arg);

#endif
