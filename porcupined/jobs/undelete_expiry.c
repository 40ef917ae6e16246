// SPDX-License-Identifier: GPL-2.0-or-later
/* Erases the kept mail whose time is over, in the shards that this node leads. */
#include <sys/param.h>

#include "porcupined/jobs/jobs.h"
#include "porcupined/jobs/undelete_sweep.h"
#include "porcupined/node/metrics.h"
#include "porcupined/store/upkeep/repair.h"
#include "tools/lib/keel/log.h"

#define SWEEPS_PER_PERIOD 100
#define INTERVAL_MIN_MS 1000
#define INTERVAL_MAX_MS 3600000
#define RETRY_MS 10000

struct expiry {
	struct job_step *step;
	struct undelete_sweep sweep;
	uint64_t shards;
	int error;
};

/* A shard without a majority must not keep the others from their turn. */
static int store_expire(struct store *store, void *arg)
{
	struct expiry *expiry = arg;
	int ret;

	/* The leader may not have met a body that is beyond repair. Erasing twice does no harm. */
	if (!undelete_store_is_led(expiry->step->node, store) && !store_damage().lost)
		return 0;
	ret = undelete_sweep_run(&expiry->sweep, store);
	if (ret)
		expiry->error = ret;
	job_progress(expiry->step, ++expiry->shards, 0);
	return 0;
}

static enum job_outcome expiry_step(struct job_step *step)
{
	static struct keel_log_limit limit = { .burst = 1, .interval = 600 };
	struct expiry expiry = { step, { step->node->mail, cluster_clock_read(), step->rules->undelete_seconds } };
	bool *has_waited = step->state;

	/* At its first start a node has no earlier time to compare with, so a wrong clock gets time to be corrected. */
	if (!*has_waited) {
		*has_waited = true;
		/* Any other start waits only for the elections, or a node that restarts often would never erase. */
		if (expiry.sweep.clock.now - expiry.sweep.clock.first > INTERVAL_MAX_MS / 1000)
			step->pause_ms = RETRY_MS;
		return JOB_IDLE;
	}
	undelete_stores_each(step->node, store_expire, &expiry);
	keel_count_by(&node_metric.kept_expired, expiry.sweep.messages + expiry.sweep.accounts);
	if (!expiry.error)
		return JOB_DONE;
	if (!scheduler_is_cancelled(step->node->scheduler))
		keel_log_limited(&limit, KEEL_LOG_WARNING, "cannot erase deleted mail yet", "why",
				 strerror(-expiry.error), NULL);
	return job_fail(step, "cannot erase deleted mail: %s", strerror(-expiry.error));
}

/* Mail that was kept under an earlier setting expires without one too. */
static uint64_t expiry_interval_ms(const struct rules *rules)
{
	if (!rules->undelete_seconds)
		return INTERVAL_MAX_MS;
	return MAX(MIN(rules->undelete_seconds * 1000 / SWEEPS_PER_PERIOD, INTERVAL_MAX_MS), INTERVAL_MIN_MS);
}

const struct job_type undelete_expiry_job = { .name = "undelete-expiry",
					      .summary = "Erases deleted mail after undelete.period.",
					      .unit = "shards",
					      .interval_get = expiry_interval_ms,
					      .retry_ms = RETRY_MS,
					      .state_size = sizeof(bool),
					      .step = expiry_step };
