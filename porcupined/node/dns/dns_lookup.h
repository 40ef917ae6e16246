/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * DNS look-ups that know the state of the resolver. A validated look-up falls back to a plain one only if both it and the
 * probe get an answer without signatures. Everything belongs to the thread of the event base.
 */
#ifndef PORCUPINED_NODE_DNS_DNS_LOOKUP_H
#define PORCUPINED_NODE_DNS_DNS_LOOKUP_H

#include "porcupined/node/dns/dns_probe.h"

struct dns_lookup;
struct dns_lookups;

/* servers: as for dns_new(). NULL if out of memory. */
struct dns_lookups *dns_lookups_new(struct event_base *base, char *const *servers);
/* No look-up may be in flight. */
void dns_lookups_free(struct dns_lookups **lookups);
/* As dns_watch(); before dns_lookups_set_anchor(). */
void dns_lookups_watch(struct dns_lookups *lookups);
/* For one client of the process, which probes validation beside its look-ups and until a fault ends. 0 or -ENOMEM. */
int dns_lookups_set_anchor(struct dns_lookups *lookups, const char *trust_anchor);
/* After dns_lookups_set_anchor(). Validation is off at first. */
void dns_lookups_set_validation(struct dns_lookups *lookups, bool validates);

/* Later plain look-ups get no answer from the cache. */
void dns_lookups_forget(struct dns_lookups *lookups);

/* As dns_query_start(). While validation is off, 'validate' has no effect. */
struct dns_lookup *dns_lookup_start(struct dns_lookups *lookups, const char *name, int type, bool validate,
				    dns_done_fn done, void *arg);
void dns_lookup_cancel(struct dns_lookup **lookup);

#endif
