// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/queue/tls/sts.h"

#include <errno.h>
#include <event2/event.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "porcupined/node/metrics.h"
#include "porcupined/queue/tls/sts_cache.h"
#include "porcupined/queue/tls/sts_fetch.h"
#include "tools/lib/keel/assert.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

#define WAIT_MS 10000        /* from the start of a download: then mail goes on, and the download too */
#define SLOW_MS 500          /* from the start of a discovery: then mail waits without a connection */
#define RECORD_MS 60000      /* between two look-ups of the TXT record */
#define FAILURE_MS 300000    /* before a failed download is repeated (RFC 8461 3.3) */
#define FAILING_MS 300000    /* after a failure: mail does not wait for the discovery */
#define REFRESH_MS 86400000u /* before a policy with an unchanged id is downloaded again */

static void failure_report(const struct sts_domain *domain, const char *why)
{
	static struct keel_log_limit limit = { .burst = 100, .interval = 60 };

	keel_count(&node_metric.sts_failures);
	keel_log_limited(&limit, KEEL_LOG_WARNING, "cannot fetch the MTA-STS policy", "domain", domain->name, "why",
			 why, "effect",
			 sts_domain_policy(domain) ? "the cached policy applies" : "mail is sent without it", NULL);
}

static void discovery_end(struct sts_domain *domain, uint64_t pause)
{
	struct sts_waiter *waiter;

	domain->busy = false;
	domain->discovery_due = sts_now() + pause;
	LIST_FOREACH(waiter, &domain->waiters, link)
	event_active(waiter->event, EV_TIMEOUT, 0);
}

static void addresses_answered(void *arg, int result, const struct resolver_address *list, size_t n);

static void download_start(struct sts_domain *domain)
{
	char host[DOWNLOAD_HOST_MAX];

	snprintf(host, sizeof(host), "mta-sts.%s", domain->name);
	resolver_addresses(domain->sts->resolver, RESOLVER_DNS, host, STS_FETCH_PORT, addresses_answered, domain);
}

/* Mail must not go without its policy for a failure of this node, so it waits anew. */
static void download_repeat(struct sts_domain *domain, const char *why)
{
	static struct keel_log_limit limit = { .burst = 10, .interval = 60 };

	keel_log_limited(&limit, KEEL_LOG_WARNING, "repeating the download of an MTA-STS policy", "domain",
			 domain->name, "why", why, NULL);
	domain->fetch_started = 0;
	domain->delays = !sts_domain_policy(domain);
	download_start(domain);
}

static void policy_fetched(void *arg, struct download_result *result)
{
	const char *error = result->error ? result->error : result->invalid;
	const struct sts_policy policy = result->policy;
	struct sts_domain *domain = arg;
	uint64_t lifetime;

	if (result->is_local) {
		download_repeat(domain, error);
		return;
	}
	domain->failing_until = error ? sts_now() + FAILING_MS : 0;
	if (error) {
		failure_report(domain, error);
		discovery_end(domain, FAILURE_MS);
		return;
	}
	keel_buffer_free(&domain->policy.patterns);
	domain->policy = policy;
	result->policy = (struct sts_policy){ 0 };
	memcpy(domain->id, domain->next_id, sizeof(domain->id));
	/* A policy must outlast the pause before the next discovery, however small its max_age. */
	lifetime = policy.max_age * 1000 > RECORD_MS ? policy.max_age * 1000 : RECORD_MS;
	discovery_end(domain, RECORD_MS);
	domain->expires = sts_now() + lifetime;
	domain->refresh_due = sts_now() + (lifetime / 2 < REFRESH_MS ? lifetime / 2 : REFRESH_MS);
	sts_save_schedule(domain->sts);
}

static void addresses_answered(void *arg, int result, const struct resolver_address *list, size_t n)
{
	struct sts_domain *domain = arg;
	struct sts *sts = domain->sts;
	char host[DOWNLOAD_HOST_MAX];

	if (result == -ECANCELED) {
		discovery_end(domain, 0);
		return;
	}
	if (result) {
		policy_fetched(domain, &(struct download_result){ "no address found for the policy host" });
		return;
	}
	domain->fetch_started = sts_now();
	if (!sts->fetcher)
		sts->fetcher = sts_fetcher_new(sts->node, sts->base);
	snprintf(host, sizeof(host), "mta-sts.%s", domain->name);
	if (sts->fetcher)
		sts_fetch_start(sts->fetcher, host, list, n, policy_fetched, domain);
	else
		policy_fetched(domain, &(struct download_result){ "out of memory" });
}

static void record_answered(void *arg, int result, const struct keel_buffer *records, uint32_t ttl)
{
	struct sts_domain *domain = arg;
	bool announced;

	/* A cached policy stays: whoever can suppress the record must not be able to remove it (RFC 8461 10.2). */
	if (result == -EAGAIN) {
		/* A name server that never answers delays mail once; a brief failure does not turn the wait off. */
		if (sts_now() >= domain->started + WAIT_MS)
			domain->failing_until = sts_now() + FAILING_MS;
		failure_report(domain, "no DNS server answers for the TXT record");
		discovery_end(domain, 0);
		return;
	}
	announced = !result && sts_record_parse(records, domain->next_id);
	if (!announced || (!strcmp(domain->id, domain->next_id) && sts_now() < domain->refresh_due)) {
		domain->failing_until = 0;
		discovery_end(domain, RECORD_MS);
		return;
	}
	download_start(domain);
}

static void discovery_start(struct sts_domain *domain)
{
	char name[280];

	domain->busy = true;
	domain->started = sts_now();
	domain->fetch_started = 0;
	/* A dead policy host delays mail once in FAILING_MS. A cached policy is refreshed in the background. */
	domain->delays = domain->started >= domain->failing_until && !sts_domain_policy(domain);
	snprintf(name, sizeof(name), "_mta-sts.%s", domain->name);
	resolver_texts(domain->sts->resolver, name, record_answered, domain);
}

/* Returns the milliseconds for which mail waits at least. */
static uint64_t domain_wait(const struct sts_domain *domain)
{
	const uint64_t elapsed = domain->fetch_started ? sts_now() - domain->fetch_started : 0;

	return domain->busy && domain->delays && elapsed < WAIT_MS ? WAIT_MS - elapsed : 0;
}

static void waiter_answer(struct sts_waiter *waiter, struct sts_domain *domain)
{
	if (domain->busy && domain->delays) {
		keel_log(KEEL_LOG_WARNING, "no MTA-STS policy after 10 s: mail is sent without it", "domain",
			 domain->name, NULL);
		domain->delays = false;
	}
	waiter->done(waiter, sts_domain_policy(domain));
}

static void waiter_sleep(struct sts_waiter *waiter, uint64_t ms)
{
	event_add(waiter->event, &(struct timeval){ (time_t)(ms / 1000), (suseconds_t)(ms % 1000 * 1000) });
}

static void waiter_wake(evutil_socket_t fd, short what, void *arg)
{
	struct sts_waiter *waiter = arg;
	struct sts_domain *domain = waiter->domain;
	const uint64_t wait = domain_wait(domain);

	if (wait) {
		waiter_sleep(waiter, wait);
		return;
	}
	sts_waiter_cancel(waiter);
	waiter_answer(waiter, domain);
}

void sts_find(struct sts *sts, const char *name, struct sts_waiter *waiter)
{
	struct sts_domain *domain = sts_domain_get(sts, name);
	uint64_t wait;

	keel_assert(!waiter->domain);
	if (!domain) {
		waiter->done(waiter, NULL);
		return;
	}
	if (!domain->busy && sts_now() >= domain->discovery_due)
		discovery_start(domain);
	wait = domain_wait(domain);
	if (wait)
		waiter->event = evtimer_new(sts->base, waiter_wake, waiter);
	if (!waiter->event) {
		waiter_answer(waiter, domain);
		return;
	}
	waiter->domain = domain;
	LIST_INSERT_HEAD(&domain->waiters, waiter, link);
	waiter_sleep(waiter, wait);
}

bool sts_is_slow(const struct sts *sts, const char *name)
{
	const struct sts_domain *domain = sts_domain_find(sts, name);

	return domain && domain_wait(domain) && sts_now() - domain->started >= SLOW_MS;
}

bool sts_is_enforced(const struct sts *sts, const char *name)
{
	struct sts_domain *domain = sts_domain_find(sts, name);
	const struct sts_policy *policy = domain ? sts_domain_policy(domain) : NULL;

	return policy && policy->mode == STS_MODE_ENFORCE;
}

void sts_waiter_cancel(struct sts_waiter *waiter)
{
	if (!waiter->domain)
		return;
	LIST_REMOVE(waiter, link);
	event_free(keel_take(waiter->event));
	waiter->domain = NULL;
}

struct sts *sts_new(const struct node *node, struct event_base *base, struct resolver *resolver, const char *directory)
{
	struct sts *sts = calloc(1, sizeof(*sts));

	if (!sts)
		return NULL;
	sts->node = node;
	sts->base = base;
	sts->resolver = resolver;
	if (!sts_cache_init(sts, directory))
		sts_free(&sts);
	return sts;
}

void sts_free(struct sts **at)
{
	struct sts *sts = keel_take(*at);

	if (!sts)
		return;
	sts_fetcher_free(&sts->fetcher);
	sts_cache_exit(sts);
	free(sts);
}
