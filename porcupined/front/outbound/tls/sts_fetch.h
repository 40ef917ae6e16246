/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Downloads MTA-STS policies (RFC 8461 3.3) with libcurl, on the thread of an event base. */
#ifndef PORCUPINED_FRONT_OUTBOUND_TLS_STS_FETCH_H
#define PORCUPINED_FRONT_OUTBOUND_TLS_STS_FETCH_H

#include "porcupined/node/dns/resolver.h"

#define STS_FETCH_PORT 443

struct sts_fetcher;

/* Either text, which the callee may overwrite, or error is set. Both are borrowed. */
typedef void (*sts_fetch_done_fn)(void *arg, char *text, const char *error);

/* NULL if out of memory. */
struct sts_fetcher *sts_fetcher_new(struct event_base *base);
/* Abandons the downloads in flight, without their callbacks. */
void sts_fetcher_free(struct sts_fetcher **fetcher);
/* Connects only to the given addresses of host. done runs once, perhaps before this returns. */
void sts_fetch_start(struct sts_fetcher *fetcher, const char *host, const struct resolver_address *addresses, size_t n,
		     sts_fetch_done_fn done, void *arg);

#endif
