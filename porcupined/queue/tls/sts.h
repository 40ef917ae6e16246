/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Discovery and cache of MTA-STS policies (RFC 8461 3), on the thread of an event base. */
#ifndef PORCUPINED_QUEUE_TLS_STS_H
#define PORCUPINED_QUEUE_TLS_STS_H

#include <sys/queue.h>

#include "porcupined/node/dns/resolver.h"
#include "porcupined/protocol/sts/sts_policy.h"

struct node;
struct sts;

struct sts_waiter {
	/* Set by the caller; the rest starts as zero. policy is borrowed for the call; NULL: the domain has none. */
	void (*done)(struct sts_waiter *waiter, const struct sts_policy *policy);

	LIST_ENTRY(sts_waiter) link;
	struct sts_domain *domain; /* NULL unless it waits */
	struct event *event;
};

/* Reads the policies that are saved in the directory. NULL if out of memory. */
struct sts *sts_new(const struct node *node, struct event_base *base, struct resolver *resolver, const char *directory);
/* After the resolver has been freed and all waiters are cancelled. */
void sts_free(struct sts **sts);
/* domain: lower case. Calls waiter->done once, perhaps before it returns; never later than 10 s. */
void sts_find(struct sts *sts, const char *domain, struct sts_waiter *waiter);
/* True if sts_find() would wait now, for a discovery that takes unusually long. */
bool sts_is_slow(const struct sts *sts, const char *domain);
/* Whether the cache has a policy in enforce mode. Contacts nothing. */
bool sts_is_enforced(const struct sts *sts, const char *domain);
/* done will not run. */
void sts_waiter_cancel(struct sts_waiter *waiter);

#endif
