/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The node's DNS client: libunbound forwards and validates, and this decides whom to ask and how long to wait. A query
 * goes to the servers in the order of dns_health.h, to the next after a failure or 3 s of silence. Earlier attempts
 * stay open, so a late answer counts. No socket is opened before the first query. Everything belongs to the thread
 * of the event base.
 */
#ifndef PORCUPINED_NODE_DNS_DNS_H
#define PORCUPINED_NODE_DNS_DNS_H

#include <stdbool.h>

#include "tools/lib/keel/buffer.h"

#define DNS_DEADLINE_SECONDS 15

struct dns;
struct dns_query;
struct event_base;

enum dns_status {
	DNS_FAILED,   /* a server has failed, or has not answered in time; this says nothing about the name */
	DNS_BOGUS,    /* all servers have answered, and no answer is valid */
	DNS_INSECURE, /* an answer from an unsigned zone, or one that was not validated */
	DNS_SECURE,   /* the records, or their absence, are proven */
};

struct dns_answer {
	enum dns_status status;
	bool is_nxdomain;            /* also for a name that DNS cannot express */
	bool lacks_anchor;           /* DNS_FAILED, since the trust anchor's file is missing or forbidden */
	struct keel_buffer response; /* in the wire format; may be empty */
	char why[200];               /* for DNS_BOGUS */
};

static inline bool dns_is_answered(const struct dns_answer *answer)
{
	return answer->status == DNS_INSECURE || answer->status == DNS_SECURE;
}

/* DNS_BOGUS, and without any signature. */
bool dns_is_stripped(const struct dns_answer *answer);

/* The query is gone. The answer lasts for the call, and the callee may take its response. */
typedef void (*dns_done_fn)(void *arg, struct dns_answer *answer);

/* servers: queue.dns; NULL or none: those of /etc/resolv.conf. All return NULL if out of memory. */
struct dns *dns_new(struct event_base *base, char *const *servers);
/* A further client of the same servers, which validates with the keys in the file. */
struct dns *dns_new_validating(const struct dns *plain, const char *trust_anchor);
/* A client of one server, whose address is in the form of name_servers.h. */
struct dns *dns_new_single(struct event_base *base, const char *address);
/* From now on a failed or late query causes a probe of its server. For the clients that mail depends on. */
void dns_watch(struct dns *dns);
/* No query may be in flight. */
void dns_free(struct dns **dns);
/* Later queries get no answer from the cache. */
void dns_forget(struct dns *dns);
/* Whether the last query has gone past the stub of systemd-resolved, and so past the names that only it knows. */
bool dns_bypasses_stub(const struct dns *dns);

/* done runs once, never before this returns. NULL if out of memory. */
struct dns_query *dns_query_start(struct dns *dns, const char *name, int type, dns_done_fn done, void *arg);
/* done will not run. *query may be NULL. */
void dns_query_cancel(struct dns_query **query);

#endif
