// SPDX-License-Identifier: GPL-2.0-or-later
/* Polls the statistics of rspamd's controller. */
#include <pthread.h>

#include "porcupined/jobs/training.h"
#include "porcupined/node/node.h"
#include "tools/lib/keel/cleanup.h"

#define POLL_MS 30000
#define LEARNS_NEEDED 200 /* rspamd's default min_learns, which the controller does not report */

struct statistics {
	const char *state; /* NULL: not polled */
	json_int_t junk, wanted;
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct statistics latest;

static void statistics_publish(struct statistics statistics)
{
	pthread_mutex_lock(&lock);
	latest = statistics;
	pthread_mutex_unlock(&lock);
}

/* Returns -1 if the reply lacks the class, as it does without Redis. */
static json_int_t learns_find(const json_t *reply, const char *class)
{
	const json_t *files = json_object_get(reply, "statfiles");

	for (size_t i = 0; i < json_array_size(files); i++) {
		const json_t *file = json_array_get(files, i);
		const char *symbol = json_string_value(json_object_get(file, "symbol"));

		if (symbol && strstr(symbol, class))
			return json_integer_value(json_object_get(file, "revision"));
	}
	return -1;
}

/* The job never fails, because the problem training-fails reports the same cause. */
static enum job_outcome statistics_step(struct job_step *step)
{
	json_auto_t *reply = training_controller_get(step, "stat");
	struct statistics found = { .state = "working",
				    .junk = learns_find(reply, "SPAM"),
				    .wanted = learns_find(reply, "HAM") };

	if (found.junk < 0 || found.wanted < 0)
		found = (struct statistics){ .state = "unreachable" };
	else if (found.junk < LEARNS_NEEDED || found.wanted < LEARNS_NEEDED)
		found.state = "learning";
	statistics_publish(found);
	return JOB_DONE;
}

static uint64_t statistics_interval(const struct rules *rules)
{
	return *rules->training.controller ? POLL_MS : 0;
}

static void statistics_exit(struct node *node, void *state)
{
	statistics_publish((struct statistics){ 0 });
}

const struct job_type training_status_job = { .name = "spam-statistics",
					      .summary = "Reads how many messages rspamd has learned.",
					      .interval_get = statistics_interval,
					      .step = statistics_step,
					      .exit = statistics_exit };

json_t *training_status(void)
{
	struct statistics copy;

	pthread_mutex_lock(&lock);
	copy = latest;
	pthread_mutex_unlock(&lock);
	if (!copy.state)
		return NULL;
	return json_pack("{s:s, s:I, s:I, s:i}", "state", copy.state, "junk", copy.junk, "wanted", copy.wanted,
			 "needed", LEARNS_NEEDED);
}
