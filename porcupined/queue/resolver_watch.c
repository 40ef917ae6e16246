// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/queue/resolver_watch.h"

#include <pthread.h>

#include "porcupined/node/dns/dns_lookup.h"
#include "porcupined/node/dns/resolver.h"
#include "porcupined/node/metrics.h"
#include "tools/lib/keel/log.h"

static pthread_mutex_t published_lock = PTHREAD_MUTEX_INITIALIZER;
static struct dns_verdict published;

static void verdict_publish(void *arg, const struct dns_verdict *verdict)
{
	if (verdict->health == DNS_HEALTH_UNSIGNED)
		keel_log(KEEL_LOG_ERROR, "cannot validate the DNS root's keys: mail is sent without DANE", "why",
			 verdict->text, NULL);
	else if (verdict->health == DNS_HEALTH_FAILING)
		keel_log(KEEL_LOG_ERROR, "the DNS resolver fails for all domains", "why", verdict->text, NULL);
	else
		keel_log(KEEL_LOG_NOTICE, "the DNS resolver works again", NULL);
	pthread_mutex_lock(&published_lock);
	published = *verdict;
	pthread_mutex_unlock(&published_lock);
	keel_gauge_set(&node_metric.dane_unavailable, verdict->health == DNS_HEALTH_UNSIGNED);
	keel_gauge_set(&node_metric.resolver_failing, verdict->health == DNS_HEALTH_FAILING);
}

int resolver_watch(struct resolver *resolver, const char *trust_anchor)
{
	return dns_lookups_watch(resolver_lookups(resolver), trust_anchor, verdict_publish, NULL);
}

json_t *resolver_watch_problems(void)
{
	json_t *problems = json_array();

	pthread_mutex_lock(&published_lock);
	if (published.health != DNS_HEALTH_GOOD)
		json_array_append_new(problems, json_string(published.text));
	pthread_mutex_unlock(&published_lock);
	return problems;
}
