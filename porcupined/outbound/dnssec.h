/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * DNS queries whose answers libunbound validates in this process. It forwards every query to the configured resolver
 * and opens no socket before the first one. All calls and callbacks belong to the thread of the event base.
 */
#ifndef PORCUPINED_OUTBOUND_DNSSEC_H
#define PORCUPINED_OUTBOUND_DNSSEC_H

#include <unbound.h>

#include "porcupined/net/resolver.h"

struct dnssec;
struct dnssec_query;

enum dnssec_status {
	DNSSEC_SECURE,      /* the records, or their absence, are proven */
	DNSSEC_INSECURE,    /* the zone is proven to be unsigned */
	DNSSEC_BOGUS,       /* validation failed */
	DNSSEC_FAILED,      /* SERVFAIL, or no answer in time */
	DNSSEC_UNAVAILABLE, /* not even the root's keys validate */
};

/* result is set for SECURE, INSECURE and BOGUS; the callee frees it with ub_resolve_free(). The query is gone. */
typedef void (*dnssec_done_fn)(void *arg, enum dnssec_status status, struct ub_result *result);

/* servers: as for resolver_new(). resolver tells when /etc/resolv.conf has changed. NULL if out of memory. */
struct dnssec *dnssec_new(struct event_base *base, const struct resolver *resolver, char *const *servers,
			  const char *trust_anchor);
/* No query may be in flight. */
void dnssec_free(struct dnssec **dnssec);
/* done runs once, never before this returns. NULL if out of memory. */
struct dnssec_query *dnssec_query_start(struct dnssec *dnssec, const char *name, int type, dnssec_done_fn done,
					void *arg);
/* done will not run. *query may be NULL. */
void dnssec_query_cancel(struct dnssec_query **query);

#endif
