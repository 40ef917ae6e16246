// SPDX-License-Identifier: GPL-2.0-or-later
/* The scheduler with real threads, and a clock that the test can put ahead. */
#include "porcupined/node/scheduler.h"

#include <semaphore.h>
#include <time.h>
#include <unistd.h>

#include "porcupined/node/metrics.h"
#include "porcupined/node/node.h"
#include "tests/unit/keel/suite.h"
#include "tools/lib/keel/cleanup.h"

#define HOUR_MS 3600000
#define BLOCKERS 6

struct node_metrics node_metric;
static struct rules rules;
static struct node node = { .rules = &rules };
static _Atomic time_t ahead;
static _Atomic unsigned steps, exits;
static _Atomic bool fails;
static sem_t released;

typeof(clock_gettime) __real_clock_gettime, __wrap_clock_gettime;

int __wrap_clock_gettime(clockid_t clock, struct timespec *now)
{
	const int ret = __real_clock_gettime(clock, now);

	now->tv_sec += ahead;
	return ret;
}

struct rules *rules_get(struct rules *shared)
{
	shared->references++;
	return shared;
}

void rules_put(struct rules **at)
{
	if (*at)
		keel_take(*at)->references--;
}

/* Waits until the job's row contains the text, in compact JSON. */
static void row_await(size_t index, const char *text)
{
	for (;; usleep(1000)) {
		json_auto_t *rows = scheduler_report(node.scheduler);
		KEEL_AUTO_FREE char *row = json_dumps(json_array_get(rows, index), JSON_COMPACT);

		if (strstr(row, text))
			return;
	}
}

static void scheduler_start(const struct job_type *const *types, size_t n)
{
	steps = exits = 0;
	sem_init(&released, 0, 0);
	ck_assert_int_eq(scheduler_new(&node, types, n, &node.scheduler), 0);
}

static void scheduler_end(void)
{
	scheduler_free(&node.scheduler);
	ck_assert_uint_eq(rules.references, 0);
}

static enum job_outcome blocking_step(struct job_step *step)
{
	sem_wait(&released);
	return JOB_DONE;
}

static enum job_outcome counting_step(struct job_step *step)
{
	steps++;
	return fails ? job_fail(step, "cause %d", 7) : JOB_DONE;
}

/* Three steps a run, of which the last two wait to be woken. */
static enum job_outcome long_step(struct job_step *step)
{
	unsigned *position = step->state;

	ck_assert_int_eq(step->begins_run, *position % 3 == 0);
	job_progress(step, *position % 3 + 1, 3);
	step->pause_ms = HOUR_MS;
	return ++*position % 3 ? JOB_CONTINUE : JOB_DONE;
}

static void long_exit(struct node *unused, void *state)
{
	exits++;
}

static uint64_t long_interval_ms(const struct rules *current)
{
	return current->retention_trash;
}

START_TEST(blocked_jobs_delay_no_other_and_are_reported)
{
	static const struct job_type blocker = { "blocker", "", .interval_ms = HOUR_MS, .step = blocking_step };
	static const struct job_type quick = { "quick", "", .interval_ms = 1, .step = counting_step };
	static const struct job_type *types[BLOCKERS + 1] = { [BLOCKERS] = &quick };

	for (size_t i = 0; i < BLOCKERS; i++)
		types[i] = &blocker;
	scheduler_start(types, KEEL_COUNT(types));
	for (size_t i = 0; i < BLOCKERS; i++)
		row_await(i, "\"state\":\"running\",\"failing\":false");
	while (steps < 10)
		usleep(1000);
	ahead += 601;
	row_await(0, "\"state\":\"stuck\",\"failing\":true");
	while (node_metric.jobs_failing < BLOCKERS)
		usleep(1000);
	for (size_t i = 0; i < BLOCKERS; i++)
		sem_post(&released);
	row_await(0, "\"state\":\"waiting\",\"failing\":false,\"runs\":1");
	scheduler_end();
}
END_TEST

START_TEST(failure_is_retried_and_stays_until_a_success)
{
	static const struct job_type job = { "job", "", .interval_ms = HOUR_MS, .retry_ms = 5, .step = counting_step };
	static const struct job_type *const types[] = { &job };
	unsigned seen;

	fails = true;
	scheduler_start(types, 1);
	while (steps < 3)
		usleep(1000);
	row_await(0, "\"error\":\"cause 7\"");
	row_await(0, "\"failing\":false");
	row_await(0, "\"last_success\":null");
	ahead += 61;
	row_await(0, "\"failing\":true");
	fails = false;
	row_await(0, "\"error\":null");
	seen = steps;
	scheduler_configure(node.scheduler, &rules);
	usleep(50000);
	ck_assert_uint_eq(steps, seen);
	scheduler_end();
}
END_TEST

START_TEST(long_run_keeps_its_position_until_the_job_is_off)
{
	static const struct job_type job = { "job",
					     "",
					     "items",
					     .interval_get = long_interval_ms,
					     .state_size = sizeof(unsigned),
					     .step = long_step,
					     .exit = long_exit };
	static const struct job_type *const types[] = { &job };

	scheduler_start(types, 1);
	row_await(0, "\"state\":\"off\"");
	for (unsigned round = 1; round <= 2; round++) {
		rules.retention_trash = HOUR_MS;
		scheduler_configure(node.scheduler, &rules);
		row_await(0, "{\"done\":1,\"total\":3,\"unit\":\"items\"}");
		scheduler_wake(node.scheduler, &job);
		row_await(0, "\"done\":2");
		row_await(0, "\"state\":\"running\",\"failing\":false,\"runs\":0");
		if (round == 2)
			break;
		rules.retention_trash = 0;
		scheduler_configure(node.scheduler, &rules);
		while (!exits)
			usleep(1000);
	}
	scheduler_wake(node.scheduler, &job);
	row_await(0, "\"state\":\"waiting\",\"failing\":false,\"runs\":1");
	scheduler_end();
	ck_assert_uint_eq(exits, 2);
}
END_TEST

int main(void)
{
	TCase *tc = tcase_create("scheduler");

	tcase_add_test(tc, blocked_jobs_delay_no_other_and_are_reported);
	tcase_add_test(tc, failure_is_retried_and_stays_until_a_success);
	tcase_add_test(tc, long_run_keeps_its_position_until_the_job_is_off);
	return suite_run("node_scheduler", tc);
}
