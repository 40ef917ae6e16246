/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The domains that sts.c knows, and the saving of their policies. */
#ifndef PORCUPINED_QUEUE_TLS_STS_CACHE_H
#define PORCUPINED_QUEUE_TLS_STS_CACHE_H

#include "porcupined/queue/tls/sts.h"
#include "tools/lib/keel/clock.h"

/* Times are monotonic milliseconds. */
struct sts_domain {
	TAILQ_ENTRY(sts_domain) link;
	struct sts *sts;
	LIST_HEAD(, sts_waiter) waiters;
	struct sts_policy policy;
	uint64_t expires, refresh_due; /* of the policy */
	uint64_t discovery_due;
	uint64_t started;       /* of the last discovery */
	uint64_t fetch_started; /* of its download; 0 during the look-ups, which have deadlines of their own */
	bool delays;            /* mail waits for that discovery, up to WAIT_MS */
	char id[STS_ID_SIZE], next_id[STS_ID_SIZE]; /* of the policy; of the download in flight */
	bool busy;                                  /* a discovery is in flight */
	uint64_t failing_until; /* a download has failed, or a look-up has timed out, and mail does not wait again */
	char name[];
};

struct sts {
	struct event_base *base;
	struct resolver *resolver;
	const struct node *node;
	struct sts_fetcher *fetcher;      /* NULL before the first download */
	void *names;                      /* tsearch(3) tree of sts_domain.name */
	TAILQ_HEAD(, sts_domain) domains; /* least recently used first */
	size_t domains_n;
	struct event *save; /* pending while the file is out of date */
};

static inline uint64_t sts_now(void)
{
	return keel_clock_ms(CLOCK_MONOTONIC);
}

/* Reads the policies that are saved in the directory. Returns false if out of memory; the exit is due then too. */
bool sts_cache_init(struct sts *sts, const char *directory);
void sts_cache_exit(struct sts *sts);
/* After a change of a policy. */
void sts_save_schedule(struct sts *sts);

struct sts_domain *sts_domain_find(const struct sts *sts, const char *name);
/* Finds or adds the domain, as the most recently used. Returns NULL if out of memory. */
struct sts_domain *sts_domain_get(struct sts *sts, const char *name);
/* Returns NULL if it has none, or an expired one. */
const struct sts_policy *sts_domain_policy(const struct sts_domain *domain);

#endif
