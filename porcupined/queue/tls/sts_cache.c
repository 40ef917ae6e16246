// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/queue/tls/sts_cache.h"

#include <event2/event.h>
#include <search.h>
#include <stdlib.h>
#include <string.h>

#include "porcupined/node/node.h"
#include "porcupined/queue/tls/sts_file.h"
#include "tools/lib/keel/assert.h"
#include "tools/lib/keel/log.h"

#define SAVE_SECONDS 2 /* from a change to the write of the file */
#define DOMAINS_MAX 20000

static int name_compare(const void *a, const void *b)
{
	return strcmp(a, b);
}

const struct sts_policy *sts_domain_policy(const struct sts_domain *domain)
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

struct sts_domain *sts_domain_find(const struct sts *sts, const char *name)
{
	char **found = tfind(name, &sts->names, name_compare);

	return found ? (struct sts_domain *)(void *)(*found - offsetof(struct sts_domain, name)) : NULL;
}

struct sts_domain *sts_domain_get(struct sts *sts, const char *name)
{
	struct sts_domain *domain = sts_domain_find(sts, name);

	if (domain) {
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

/* The id is not saved, so the first mail refreshes the policy in the background. */
static void domain_load(void *sts, const char *name, const struct sts_policy *saved)
{
	struct sts_domain *domain = sts_domain_get(sts, name);
	struct sts_policy policy = *saved;

	if (!domain) {
		keel_buffer_free(&policy.patterns);
		return;
	}
	keel_buffer_free(&domain->policy.patterns);
	domain->policy = policy;
	domain->expires = sts_now() + policy.max_age * 1000;
}

static void sts_save(struct sts *sts)
{
	const uint64_t now = sts_now();
	const struct sts_domain *domain;
	struct keel_buffer text = { 0 };

	TAILQ_FOREACH(domain, &sts->domains, link)
	{
		if (now < domain->expires)
			sts_file_append(&text, domain->name, &domain->policy, (domain->expires - now) / 1000);
	}
	sts_file_write(sts->node->scheduler, &text);
}

void sts_save_schedule(struct sts *sts)
{
	if (!evtimer_pending(sts->save, NULL))
		evtimer_add(sts->save, &(struct timeval){ .tv_sec = SAVE_SECONDS });
}

static void save_due(evutil_socket_t fd, short what, void *sts)
{
	sts_save(sts);
}

bool sts_cache_init(struct sts *sts, const char *directory)
{
	TAILQ_INIT(&sts->domains);
	sts->save = evtimer_new(sts->base, save_due, sts);
	if (!sts->save)
		return false;
	sts_file_read(directory, domain_load, sts);
	return true;
}

void sts_cache_exit(struct sts *sts)
{
	if (sts->save && evtimer_pending(sts->save, NULL))
		sts_save(sts);
	if (sts->save)
		event_free(sts->save);
	sts_file_flush();
	for (struct sts_domain *domain = TAILQ_FIRST(&sts->domains), *next; domain; domain = next) {
		next = TAILQ_NEXT(domain, link);
		domain_free(sts, domain);
	}
}
