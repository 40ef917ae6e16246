// SPDX-License-Identifier: GPL-2.0-or-later
/* The verdict on a node's worker pool, by a clock that the test sets. */
#include "porcupined/daemon/health.h"

#include <event2/event.h>
#include <semaphore.h>

#include "porcupined/cluster/member/member.h"
#include "porcupined/daemon/fronts/fronts.h"
#include "porcupined/jobs/milter_watch.h"
#include "porcupined/jobs/problem/problem_watch.h"
#include "porcupined/mail/mail.h"
#include "porcupined/net/loop.h"
#include "porcupined/node/metrics.h"
#include "porcupined/store/progress.h"
#include "tests/unit/keel/suite.h"

#define THREADS 2
#define JOBS 6

struct node_metrics node_metric;

static struct node node;
static uint64_t now = 1;
static sem_t started, released;

uint64_t loop_monotonic_ms(void)
{
	return now;
}

int mail_writable(struct mail *mail)
{
	return 0;
}

void milter_watch_tick(struct node *watched)
{
}

void problem_gauges_update(const struct node *watched)
{
}

bool problem_watch_receiving_fails(const struct node *watched, struct keel_buffer *text)
{
	ck_abort();
}

bool milter_watch_defers(struct keel_buffer *text)
{
	return false;
}

const char *fronts_outage_find(const struct node *watched)
{
	return NULL;
}

const char *member_stall_find(struct member *member)
{
	ck_abort();
}

bool member_is_ready(struct member *member, struct keel_buffer *summary)
{
	ck_abort();
}

struct store_progress store_progress_get(struct store *store)
{
	ck_abort();
}

static void job_run(struct keel_worker_job *job)
{
	sem_post(&started);
	sem_wait(&released);
}

static void job_done(struct keel_worker_job *job)
{
}

static int timer_find(const struct event_base *base, const struct event *event, void *found)
{
	if (event_get_callback_arg(event) == &node)
		*(const struct event **)found = event;
	return 0;
}

/* Returns whether the node is healthy that much later. */
static bool tick(uint64_t ms)
{
	const struct event *timer = NULL;
	struct keel_buffer text = { 0 };
	bool healthy;

	now += ms;
	event_base_foreach_event(node.base, timer_find, &timer);
	event_get_callback(timer)(-1, EV_TIMEOUT, &node);
	healthy = health_answer(&node, &text);
	ck_assert_str_eq(keel_buffer_text(&text),
			 healthy ? "ok\n" : "stalled: the worker pool has made no progress for 10 s\n");
	ck_assert(health_is_alive(NULL, &node) == healthy && node_metric.stalled == !healthy);
	keel_buffer_free(&text);
	return healthy;
}

START_TEST(only_a_pool_that_starts_no_job_is_stalled)
{
	struct keel_worker_job jobs[JOBS];

	sem_init(&started, 0, 0);
	sem_init(&released, 0, 0);
	node.base = event_base_new();
	ck_assert(!keel_post_box_new(node.base, &node.box) && !keel_worker_pool_new(THREADS, &node.workers));
	ck_assert(!health_start(&node));
	for (size_t i = 0; i < JOBS; i++) {
		jobs[i] = (struct keel_worker_job){ .run = job_run, .done = job_done, .back = node.box };
		keel_worker_submit(node.workers, KEEL_WORKER_QUICK, &jobs[i]);
	}
	for (size_t i = 0; i < THREADS; i++)
		sem_wait(&started);
	ck_assert(tick(0) && tick(9999));
	ck_assert(!tick(1));
	for (size_t i = THREADS; i < JOBS; i++) {
		sem_post(&released);
		sem_wait(&started);
		ck_assert(tick(9999));
	}
	for (size_t i = 0; i < THREADS; i++)
		sem_post(&released);
	keel_worker_pool_free(&node.workers);
	keel_post_box_free(&node.box);
	health_stop();
	event_base_free(node.base);
}
END_TEST

int main(void)
{
	TCase *tc = tcase_create("health");

	tcase_add_test(tc, only_a_pool_that_starts_no_job_is_stalled);
	return suite_run("node_health", tc);
}
