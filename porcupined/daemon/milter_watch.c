// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/daemon/milter_watch.h"

#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>

#include "porcupined/daemon/check.h"
#include "porcupined/daemon/configuration.h"
#include "porcupined/node/metrics.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"
#include "tools/lib/keel/thread.h"

#define PERIOD_TICKS 10 /* while all is well; else every tick probes */
#define FAILURE_SIZE 512

struct findings {
	char failures[2 * MILTERS_MAX][FAILURE_SIZE];
	unsigned n;
	bool defers;
};

/* Static, and its thread is detached, so that a filter that hangs does not delay the node's stop. */
static struct {
	struct rules_milter rules;
	struct findings findings;
	_Atomic bool running; /* the thread owns the fields above */
} probe;

static struct findings known;
static bool report_due;
static unsigned ticks_left;
static uint64_t failed_calls; /* at the start of the last probe */

static void list_probe(const char *setting, const struct milters *milters)
{
	for (unsigned i = 0; i < milters->n; i++) {
		KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
		const int ret = daemon_check_milter(setting, &milters->sockets[i], probe.rules.connect_timeout, &error);

		/* Sessions look names up at queue.dns, which may know a name that the system's resolver does not. */
		if (!ret || ret == -ENXIO)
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
		configuration_report(node);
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
