// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/outbound/sts.h"

#include <errno.h>
#include <event2/event.h>
#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "porcupined/node/metrics.h"
#include "porcupined/outbound/sts_fetch.h"
#include "tools/lib/keel/assert.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/clock.h"
#include "tools/lib/keel/log.h"

#define WAIT_MS 10000        /* from the start of a discovery: then mail goes on, and the download too */
#define RECORD_MS 60000      /* between two look-ups of the TXT record */
#define FAILURE_MS 300000    /* before a failed download is repeated (RFC 8461 3.3) */
#define REFRESH_MS 86400000u /* before a policy with an unchanged id is downloaded again */
#define DOMAINS_MAX 20000

/* Times are monotonic milliseconds. */
struct sts_domain {
	TAILQ_ENTRY(sts_domain) link;
	struct sts *sts;
	LIST_HEAD(, sts_waiter) waiters;
	struct sts_policy policy;
	uint64_t expires, refresh_due; /* of the policy */
	uint64_t discovery_due;
	uint64_t wait_until;
	char id[STS_ID_SIZE], next_id[STS_ID_SIZE]; /* of the policy; of the download in flight */
	bool busy;                                  /* a discovery is in flight */
	bool failing;                               /* the last download failed */
	char name[];
};

struct sts {
	struct event_base *base;
	struct resolver *resolver;
	struct sts_fetcher *fetcher;      /* NULL before the first download */
	void *names;                      /* tsearch(3) tree of sts_domain.name */
	TAILQ_HEAD(, sts_domain) domains; /* least recently used first */
	size_t domains_n;
};

static uint64_t sts_now(void)
{
	return keel_clock_ms(CLOCK_MONOTONIC);
}

static int name_compare(const void *a, const void *b)
{
	return strcmp(a, b);
}

static const struct sts_policy *domain_policy(const struct sts_domain *domain)
{
	return sts_now() < domain->expires ? &domain->policy : NULL;
}

static void domain_free(struct sts *sts, struct sts_domain *domain)
{
	keel_assert(LIST_EMPTY(&domain->waiters));
	tdelete(domain->name, &sts->names, name_compare);
	TAILQ_REMOVE(&sts->domains, domain, link);
	sts->domains_n--;
	keel_buffer_free(&domain->policy.patterns);
	free(domain);
}

/* A domain without a policy goes first: to forget a policy opens its domain to a downgrade. */
static void sts_evict(struct sts *sts)
{
	const uint64_t now = sts_now();
	struct sts_domain *domain, *oldest = NULL;

	TAILQ_FOREACH(domain, &sts->domains, link)
	{
		if (domain->busy || !LIST_EMPTY(&domain->waiters))
			continue;
		if (now >= domain->expires) {
			domain_free(sts, domain);
			return;
		}
		if (!oldest)
			oldest = domain;
	}
	if (!oldest)
		return;
	keel_log(KEEL_LOG_WARNING, "MTA-STS cache is full: policy dropped", "domain", oldest->name, NULL);
	domain_free(sts, oldest);
}

static struct sts_domain *domain_get(struct sts *sts, const char *name)
{
	char **found = tfind(name, &sts->names, name_compare);
	struct sts_domain *domain;

	if (found) {
		domain = (struct sts_domain *)(void *)(*found - offsetof(struct sts_domain, name));
		TAILQ_REMOVE(&sts->domains, domain, link);
		TAILQ_INSERT_TAIL(&sts->domains, domain, link);
		return domain;
	}
	if (sts->domains_n >= DOMAINS_MAX)
		sts_evict(sts);
	domain = calloc(1, sizeof(*domain) + strlen(name) + 1);
	if (!domain)
		return NULL;
	domain->sts = sts;
	memcpy(domain->name, name, strlen(name) + 1);
	if (!tsearch(domain->name, &sts->names, name_compare)) {
		free(domain);
		return NULL;
	}
	TAILQ_INSERT_TAIL(&sts->domains, domain, link);
	sts->domains_n++;
	return domain;
}

static void discovery_end(struct sts_domain *domain, uint64_t pause)
{
	struct sts_waiter *waiter;

	domain->busy = false;
	domain->discovery_due = sts_now() + pause;
	LIST_FOREACH(waiter, &domain->waiters, link)
	event_active(waiter->event, EV_TIMEOUT, 0);
}

static void policy_fetched(void *arg, char *text, const char *error)
{
	struct sts_domain *domain = arg;
	struct sts_policy policy = { 0 };
	uint64_t lifetime;

	if (!error)
		error = sts_policy_parse(text, &policy);
	domain->failing = error != NULL;
	if (error) {
		keel_count(&node_metric.sts_failures);
		keel_log(KEEL_LOG_WARNING, "cannot fetch the MTA-STS policy", "domain", domain->name, "why", error,
			 "effect", domain_policy(domain) ? "the cached policy applies" : "mail is sent without it",
			 NULL);
		discovery_end(domain, FAILURE_MS);
		return;
	}
	keel_buffer_free(&domain->policy.patterns);
	domain->policy = policy;
	memcpy(domain->id, domain->next_id, sizeof(domain->id));
	/* A policy must outlast the pause before the next discovery, however small its max_age. */
	lifetime = policy.max_age * 1000 > RECORD_MS ? policy.max_age * 1000 : RECORD_MS;
	discovery_end(domain, RECORD_MS);
	domain->expires = sts_now() + lifetime;
	domain->refresh_due = sts_now() + (lifetime / 2 < REFRESH_MS ? lifetime / 2 : REFRESH_MS);
}

static void addresses_answered(void *arg, int result, const struct resolver_address *list, size_t n)
{
	struct sts_domain *domain = arg;
	struct sts *sts = domain->sts;
	char host[280];

	if (result == -ECANCELED) {
		discovery_end(domain, 0);
		return;
	}
	if (result) {
		policy_fetched(domain, NULL, "no address found for the policy host");
		return;
	}
	if (!sts->fetcher)
		sts->fetcher = sts_fetcher_new(sts->base);
	snprintf(host, sizeof(host), "mta-sts.%s", domain->name);
	if (sts->fetcher)
		sts_fetch_start(sts->fetcher, host, list, n, policy_fetched, domain);
	else
		policy_fetched(domain, NULL, "out of memory");
}

static void record_answered(void *arg, int result, const struct keel_buffer *records)
{
	struct sts_domain *domain = arg;
	char host[280];

	/* A cached policy stays: whoever can suppress the record must not be able to remove it (RFC 8461 10.2). */
	if (result || !sts_record_parse(records, domain->next_id)) {
		discovery_end(domain, result == -EAGAIN ? 0 : RECORD_MS);
		return;
	}
	if (!strcmp(domain->id, domain->next_id) && sts_now() < domain->refresh_due) {
		discovery_end(domain, RECORD_MS);
		return;
	}
	snprintf(host, sizeof(host), "mta-sts.%s", domain->name);
	resolver_addresses(domain->sts->resolver, host, STS_FETCH_PORT, addresses_answered, domain);
}

static void discovery_start(struct sts_domain *domain)
{
	char name[280];

	domain->busy = true;
	/* A dead policy host delays mail once. A cached policy is refreshed in the background. */
	domain->wait_until = domain->failing || domain_policy(domain) ? 0 : sts_now() + WAIT_MS;
	snprintf(name, sizeof(name), "_mta-sts.%s", domain->name);
	resolver_texts(domain->sts->resolver, name, record_answered, domain);
}

static void waiter_wake(evutil_socket_t fd, short what, void *arg)
{
	struct sts_waiter *waiter = arg;
	const struct sts_domain *domain = waiter->domain;

	if (domain->busy)
		keel_log(KEEL_LOG_WARNING, "no MTA-STS policy after 10 s: mail is sent without it", "domain",
			 domain->name, NULL);
	sts_waiter_cancel(waiter);
	waiter->done(waiter, domain_policy(domain));
}

void sts_find(struct sts *sts, const char *name, struct sts_waiter *waiter)
{
	struct sts_domain *domain = domain_get(sts, name);
	const uint64_t now = sts_now();
	uint64_t wait;

	keel_assert(!waiter->domain);
	if (!domain) {
		waiter->done(waiter, NULL);
		return;
	}
	if (!domain->busy && now >= domain->discovery_due)
		discovery_start(domain);
	if (domain->busy && now < domain->wait_until)
		waiter->event = evtimer_new(sts->base, waiter_wake, waiter);
	if (!waiter->event) {
		waiter->done(waiter, domain_policy(domain));
		return;
	}
	wait = domain->wait_until - now;
	waiter->domain = domain;
	LIST_INSERT_HEAD(&domain->waiters, waiter, link);
	event_add(waiter->event, &(struct timeval){ (time_t)(wait / 1000), (suseconds_t)(wait % 1000 * 1000) });
}

void sts_waiter_cancel(struct sts_waiter *waiter)
{
	if (!waiter->domain)
		return;
	LIST_REMOVE(waiter, link);
	event_free(keel_take(waiter->event));
	waiter->domain = NULL;
}

struct sts *sts_new(struct event_base *base, struct resolver *resolver)
{
	struct sts *sts = calloc(1, sizeof(*sts));

	if (!sts)
		return NULL;
	sts->base = base;
	sts->resolver = resolver;
	TAILQ_INIT(&sts->domains);
	return sts;
}

void sts_free(struct sts **at)
{
	struct sts *sts = keel_take(*at);

	if (!sts)
		return;
	sts_fetcher_free(&sts->fetcher);
	for (struct sts_domain *domain = TAILQ_FIRST(&sts->domains), *next; domain; domain = next) {
		next = TAILQ_NEXT(domain, link);
		domain_free(sts, domain);
	}
	free(sts);
}
