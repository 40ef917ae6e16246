// SPDX-License-Identifier: GPL-2.0-or-later
/* The probe has a job of its own, because a webmail that hangs must not delay the node's other problems. */
#include "porcupined/jobs/webmail_watch.h"

#include <pthread.h>
#include <sys/param.h>

#include "porcupined/discovery/webmail.h"
#include "tools/lib/keel/cleanup.h"

#define INTERVAL_MAX_MS 30000

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static char known[WEBMAIL_FAULT_SIZE];

static void fault_publish(const char *fault)
{
	pthread_mutex_lock(&lock);
	snprintf(known, sizeof(known), "%s", fault);
	pthread_mutex_unlock(&lock);
}

bool webmail_watch_fault(char out[WEBMAIL_FAULT_SIZE])
{
	pthread_mutex_lock(&lock);
	memcpy(out, known, sizeof(known));
	pthread_mutex_unlock(&lock);
	return *out;
}

static uint64_t watch_interval(const struct rules *rules)
{
	return *rules->webmail_host ? (uint64_t)MIN(INTERVAL_MAX_MS, rules->problems.delay_ms) : 0;
}

/* The job never fails, because the problem webmail-down reports the same cause. */
static enum job_outcome watch_step(struct job_step *step)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer fault = { 0 };
	const enum webmail_state state = webmail_state_get(step->node, step->rules, &fault);

	fault_publish(keel_buffer_text(&fault) ?: "");
	return state == WEBMAIL_ELSEWHERE ? JOB_IDLE : JOB_DONE;
}

static void watch_exit(struct node *node, void *state)
{
	fault_publish("");
}

const struct job_type webmail_watch_job = { .name = "webmail-probe",
					    .summary = "Checks that the webmail answers.",
					    .interval_get = watch_interval,
					    .delay_ms = INTERVAL_MAX_MS,
					    .step = watch_step,
					    .exit = watch_exit };
