// SPDX-License-Identifier: GPL-2.0-or-later
/* Nothing here waits for another thread, which may be the one that is stuck. */
#include "porcupined/daemon/health.h"

#include <errno.h>
#include <event2/event.h>

#include "porcupined/admin/empty.h"
#include "porcupined/cluster/member/member.h"
#include "porcupined/daemon/fronts/fronts.h"
#include "porcupined/jobs/milter_watch.h"
#include "porcupined/jobs/problem/problem_watch.h"
#include "porcupined/mail/mail.h"
#include "porcupined/net/loop.h"
#include "porcupined/node/metrics.h"
#include "porcupined/store/progress.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/heap.h"
#include "tools/lib/keel/log.h"

#define STALL_MS 10000

static struct event *timer;
/* An empty job that shows whether the workers take any. */
static struct keel_worker_job probe;
static uint64_t probe_time; /* since when it has waited while no other job started; 0 once it is done */
static uint64_t jobs_taken; /* at the last tick */

static void probe_run(struct keel_worker_job *job)
{
}

static void probe_done(struct keel_worker_job *job)
{
	probe_time = 0;
}

/* Names the part that has made no progress for STALL_MS, or returns NULL. */
static const char *stall_find(struct node *node)
{
	const uint64_t now = loop_monotonic_ms();
	const char *part = node->member ? member_stall_find(node->member) : NULL;

	if (part)
		return part;
	if (node->store) {
		const struct store_progress busy = store_progress_get(node->store);

		if (busy.commit_ms >= STALL_MS || busy.index_ms >= STALL_MS)
			return "the disk of store.path";
	}
	for (size_t i = 0; i < node->n_loops; i++)
		if (node->loops[i]->beat + STALL_MS / 1000 < now / 1000)
			return "an event loop";
	return probe_time && now >= probe_time + STALL_MS ? "the worker pool" : NULL;
}

/* A long queue is no stall, and a restart would only lengthen it. */
static void probe_review(struct node *node)
{
	const uint64_t taken = keel_worker_taken(node->workers);

	if (probe_time && taken != jobs_taken)
		probe_time = loop_monotonic_ms();
	jobs_taken = taken;
}

static void health_tick(evutil_socket_t fd, short what, void *arg)
{
	struct node *node = arg;
	const char *part;

	if (node->stopping)
		return;
	milter_watch_tick(node);
	keel_heap_tick();
	problem_gauges_update(node);
	probe_review(node);
	part = stall_find(node);
	if (part && !node_metric.stalled)
		keel_log(KEEL_LOG_ERROR, "no progress for 10 s", "part", part, NULL);
	if (!part && node_metric.stalled)
		keel_log(KEEL_LOG_NOTICE, "progress has resumed", NULL);
	keel_gauge_set(&node_metric.stalled, part != NULL);
	if (probe_time)
		return;
	probe = (struct keel_worker_job){ .run = probe_run, .done = probe_done, .back = node->box };
	probe_time = loop_monotonic_ms();
	keel_worker_submit(node->workers, KEEL_WORKER_QUICK, &probe);
}

int health_start(struct node *node)
{
	timer = event_new(node->base, -1, EV_PERSIST, health_tick, node);
	return timer && !event_add(timer, &(struct timeval){ .tv_sec = 1 }) ? 0 : -ENOMEM;
}

void health_stop(void)
{
	if (timer)
		event_free(keel_take(timer));
}

bool health_answer(void *arg, struct keel_buffer *text)
{
	struct node *node = arg;
	const char *part = node->stopping ? NULL : stall_find(node);
	const char *front = node->stopping ? NULL : fronts_outage_find(node);
	const bool accepts = !node->stopping && !mail_writable(node->mail);

	if (part) {
		keel_buffer_printf(text, "stalled: %s has made no progress for 10 s\n", part);
		return false;
	}
	/* This is not a stall for the watchdog: the core replaces the front, and its replicas serve meanwhile. */
	if (front) {
		keel_buffer_printf(text, "the front %s has been down for %d s\n", front, FRONTS_OUTAGE_SECONDS);
		return false;
	}
	if (!node->stopping && milter_watch_defers(text))
		return false;
	if (!node->stopping && node->member) {
		const bool ready = member_is_ready(node->member, text);

		keel_buffer_putc(text, '\n');
		return accepts && ready;
	}
	if (node->empty) {
		keel_buffer_puts(text, EMPTY_SUMMARY "\n");
		return false;
	}
	keel_buffer_puts(text, accepts ? "ok\n" : "new mail is deferred\n");
	return accepts;
}

/* The verification defers a stranger's mail while it cannot look up the sender's domain. */
static bool resolver_defers(const struct node *node)
{
	const enum verify_mode mode = node->rules->verify.mode;

	return node_metric.resolver_failing && (mode == VERIFY_JUNK || mode == VERIFY_REFUSE);
}

bool health_receiving_answer(struct node *node, struct keel_buffer *text)
{
	if (!health_answer(node, text))
		return false;
	keel_buffer_clear(text);
	if (resolver_defers(node)) {
		keel_buffer_puts(text, "new mail is deferred: the DNS resolver fails\n");
		return false;
	}
	if (problem_watch_receiving_fails(node, text))
		return false;
	keel_buffer_puts(text, "ok\n");
	return true;
}

bool health_is_alive(struct keel_service *service, void *node)
{
	return !stall_find(node);
}
