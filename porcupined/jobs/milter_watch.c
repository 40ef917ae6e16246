// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/jobs/milter_watch.h"

#include <errno.h>
#include <event2/event.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>

#include "porcupined/jobs/milter_probe.h"
#include "porcupined/node/dns/resolver.h"
#include "porcupined/node/metrics.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"
#include "tools/lib/keel/thread.h"

#define PERIOD_TICKS 10 /* while all is well; else every tick probes */
#define FAILURE_SIZE 512
#define ADDRESSES_MAX 8 /* as many as a session tries */
#define NAME_SERVERS_MAX 8

struct findings {
	char failures[2 * MILTERS_MAX][FAILURE_SIZE];
	unsigned n;
	bool defers;
};

/* Static, and its thread is detached, so that a filter that hangs does not delay the node's stop. */
static struct {
	struct rules_milter rules;
	char name_servers[NAME_SERVERS_MAX][64]; /* queue.dns; the unused ones are empty */
	struct findings findings;
	_Atomic bool running; /* the thread owns the fields above */
} probe;

static struct findings known;
static bool report_due;
static unsigned ticks_left;
static uint64_t failed_calls; /* at the start of the last probe */

struct lookup {
	struct resolver_address addresses[ADDRESSES_MAX];
	size_t n;
	bool done;
};

static void lookup_take(void *arg, int result, const struct resolver_address *list, size_t n)
{
	struct lookup *lookup = arg;

	for (; lookup->n < n && lookup->n < ADDRESSES_MAX; lookup->n++)
		lookup->addresses[lookup->n] = list[lookup->n];
	lookup->done = true;
}

/* Blocks. Asks as a session does, because the system's resolver may know other names than queue.dns. */
static void lookup_run(struct lookup *lookup, const struct milter_socket *filter)
{
	const struct timeval timeout = { .tv_sec = (time_t)probe.rules.connect_timeout };
	char *servers[NAME_SERVERS_MAX + 1] = { 0 };
	struct event_base *base = event_base_new();
	struct resolver *resolver = NULL;

	if (!base)
		return;
	for (size_t i = 0; i < NAME_SERVERS_MAX && *probe.name_servers[i]; i++)
		servers[i] = probe.name_servers[i];
	if (!event_base_loopexit(base, &timeout) && !resolver_new(base, servers, &resolver)) {
		resolver_addresses(resolver, RESOLVER_HOSTS, filter->host, filter->port, lookup_take, lookup);
		while (!lookup->done && !event_base_got_exit(base))
			if (event_base_loop(base, EVLOOP_ONCE))
				break;
	}
	resolver_free(&resolver);
	event_base_free(base);
}

/* Returns 0, or -errno with error. */
static int filter_probe(const char *setting, const struct milter_socket *filter, struct keel_buffer *error)
{
	struct milter_socket resolved = *filter;
	struct lookup lookup = { 0 };
	int ret = -ENXIO;

	if (!*filter->host)
		return milter_probe(setting, filter, probe.rules.connect_timeout, error);
	lookup_run(&lookup, filter);
	if (!lookup.n)
		keel_buffer_printf(error, "%s: cannot look up the host of %s", setting, filter->text);
	*resolved.host = '\0';
	for (size_t i = 0; ret && i < lookup.n; i++) {
		memcpy(&resolved.endpoint.address, &lookup.addresses[i].to, lookup.addresses[i].len);
		resolved.endpoint.len = lookup.addresses[i].len;
		keel_buffer_clear(error);
		ret = milter_probe(setting, &resolved, probe.rules.connect_timeout, error);
	}
	return ret;
}

static void list_probe(const char *setting, const struct milters *milters)
{
	for (unsigned i = 0; i < milters->n; i++) {
		KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };

		if (!filter_probe(setting, &milters->sockets[i], &error))
			continue;
		snprintf(probe.findings.failures[probe.findings.n++], FAILURE_SIZE, "%s",
			 keel_buffer_text(&error) ? keel_buffer_text(&error) : setting);
	}
}

static void *probe_run(void *arg)
{
	probe.findings.n = 0;
	probe.findings.defers = !probe.rules.accepts_on_failure;
	list_probe("milter.inbound", &probe.rules.inbound);
	list_probe("milter.submission", &probe.rules.submission);
	probe.running = false;
	return NULL;
}

static bool findings_equal(const struct findings *a, const struct findings *b)
{
	if (a->n != b->n)
		return false;
	for (unsigned i = 0; i < a->n; i++)
		if (strcmp(a->failures[i], b->failures[i]) != 0)
			return false;
	return !a->n || a->defers == b->defers;
}

static void findings_collect(void)
{
	if (probe.running)
		return;
	for (unsigned i = 0; probe.findings.n > known.n && i < probe.findings.n; i++)
		keel_log(KEEL_LOG_ERROR, "milter is down", "why", probe.findings.failures[i], NULL);
	if (known.n && !probe.findings.n)
		keel_log(KEEL_LOG_NOTICE, "all milters answer again", NULL);
	report_due |= !findings_equal(&known, &probe.findings);
	known = probe.findings;
	keel_gauge_set(&node_metric.milters_down, known.n);
}

static void name_servers_copy(char *const *servers)
{
	memset(probe.name_servers, 0, sizeof(probe.name_servers));
	for (size_t i = 0; servers && i < NAME_SERVERS_MAX && servers[i]; i++)
		snprintf(probe.name_servers[i], sizeof(probe.name_servers[i]), "%s", servers[i]);
}

void milter_watch_tick(struct node *node)
{
	const struct rules_milter *rules = &node->rules->milter;
	const bool any = rules->inbound.n || rules->submission.n;
	pthread_t thread;

	if (probe.running)
		return;
	if (!any)
		probe.findings.n = 0;
	findings_collect();
	if (report_due)
		node->warnings_report(node);
	report_due = false;
	if (!any)
		return;
	if (ticks_left && !known.n && failed_calls == node_metric.milter_failed) {
		ticks_left--;
		return;
	}
	ticks_left = PERIOD_TICKS - 1;
	failed_calls = node_metric.milter_failed;
	probe.rules = *rules;
	name_servers_copy(node->settings->queue_dns);
	probe.running = true;
	if (keel_thread_start(&thread, "milter-probe", probe_run, NULL))
		probe.running = false;
	else
		pthread_detach(thread);
}

void milter_watch_reset(void)
{
	ticks_left = 0;
}

bool milter_watch_defers(struct keel_buffer *text)
{
	findings_collect();
	for (unsigned i = 0; known.defers && i < known.n; i++)
		keel_buffer_printf(text, "new mail is deferred: %s\n", known.failures[i]);
	return known.defers && known.n;
}

json_t *milter_watch_failures(void)
{
	json_t *failures = json_array();

	findings_collect();
	for (unsigned i = 0; i < known.n; i++)
		json_array_append_new(failures, json_sprintf("%s; mail is %s", known.failures[i],
							     known.defers ? "deferred" : "accepted without it"));
	return failures;
}
