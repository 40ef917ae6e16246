// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Keeps the dead bytes of each store within store.dead_percent. The next backup must copy every rewritten segment, so a
 * round that has rewritten any is the last for a day, unless the disk is nearly full or the operator changes the
 * bound. A file keeps that time across restarts.
 */
#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "porcupined/cluster/member/member.h"
#include "porcupined/jobs/jobs.h"
#include "porcupined/jobs/problem/problem_node.h"
#include "porcupined/jobs/undelete_sweep.h"
#include "porcupined/store/replica/split.h"
#include "porcupined/store/upkeep/reclaim.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/disk.h"
#include "tools/lib/keel/log.h"
#include "tools/lib/keel/number.h"

#define FILE_NAME "compacted"
#define FILE_HEAD "1\n" /* the version */
#define DAY_SECONDS 86400
#define CHECK_MS 60000
#define POSTPONED_MS 5000 /* short enough to find the pause between two backups */
#define FAILED_MS 3600000 /* an attempt may read and write much before it fails */
#define WALK_PAUSED 1

/* A round visits the stores in the order of their buckets, and starts over while any has to wait. */
struct round {
	uint64_t began;  /* Unix seconds */
	unsigned bucket; /* the stores below it are done */
	struct store_bound bound;
	bool has_rewritten, is_postponed;
	int error; /* the first */
};

struct compaction {
	bool is_loaded;
	uint64_t last; /* when the last complete round that rewrote a segment began; 0 if unknown */
	struct round round;
};

static atomic_bool has_new_bound;

static void path_make(const struct node *node, char path[PATH_MAX])
{
	snprintf(path, PATH_MAX, "%s/" FILE_NAME, node->member_options->path);
}

static uint64_t last_load(const struct node *node)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { .limit = 64 };
	char path[PATH_MAX];
	const char *at;
	uint64_t last;

	path_make(node, path);
	if (keel_disk_read(AT_FDCWD, path, &text) || !text.len)
		return 0;
	at = keel_buffer_text(&text);
	if (!at || strncmp(at, FILE_HEAD, strlen(FILE_HEAD)) != 0)
		return 0;
	at += strlen(FILE_HEAD);
	return keel_number_read(&at, KEEL_DECIMAL, INT64_MAX, &last) ? 0 : last;
}

static void last_save(const struct node *node, uint64_t last)
{
	char path[PATH_MAX], text[64];
	const int len = snprintf(text, sizeof(text), FILE_HEAD "%" PRIu64 "\n", last);
	int ret;

	path_make(node, path);
	ret = keel_disk_replace(path, text, (size_t)len, true);
	if (ret)
		keel_log(KEEL_LOG_WARNING, "compaction: cannot save the time of its round", "path", path, "error",
			 strerror(-ret), NULL);
}

static bool round_is_due(const struct compaction *job, const struct node *node, uint64_t now)
{
	if (atomic_exchange(&has_new_bound, false))
		return true;
	/* A clock that was far ahead must not stop the job until it gets there again. */
	if (job->last > now + DAY_SECONDS)
		return true;
	return now >= job->last + DAY_SECONDS || problem_disk_is_low(node->member_options);
}

static int step_progress(uint64_t done, uint64_t total, void *arg)
{
	struct job_step *step = arg;

	job_progress(step, done, total);
	return scheduler_is_cancelled(step->node->scheduler);
}

static int store_visit(struct store *store, void *arg)
{
	struct round *round = arg;
	const struct store_range range = store_range(store);
	int ret;

	if (range.last < round->bucket)
		return 0;
	ret = store_bound_step(store, &round->bound);
	if (ret == -ECANCELED)
		return ret;
	if (round->bound.is_unfinished || round->bound.freed)
		round->has_rewritten = true;
	/* Releases the store, so that its replica can close and a backup can begin. */
	if (round->bound.is_unfinished)
		return WALK_PAUSED;
	/* -EAGAIN: the index is being rebuilt. A lack of space is a problem of its own. */
	if (ret == -EBUSY || ret == -EAGAIN)
		round->is_postponed = true;
	else if (ret != -ENOSPC && !round->error)
		round->error = ret;
	round->bucket = range.last + 1u;
	return 0;
}

static enum job_outcome round_end(struct compaction *job, struct job_step *step)
{
	const struct round *round = &job->round;

	if (round->has_rewritten)
		keel_log(KEEL_LOG_INFO, "compaction: a round has ended", "freed", KEEL_N(round->bound.freed), NULL);
	if (round->error) {
		step->pause_ms = FAILED_MS;
		return job_fail(step, "cannot compact a store: %s", strerror(-round->error));
	}
	if (round->has_rewritten) {
		job->last = round->began;
		last_save(step->node, job->last);
	}
	return JOB_DONE;
}

static enum job_outcome compaction_step(struct job_step *step)
{
	const uint64_t now = (uint64_t)time(NULL);
	struct compaction *job = step->state;
	struct round *round = &job->round;

	if (!job->is_loaded)
		job->last = last_load(step->node);
	job->is_loaded = true;
	if (step->begins_run) {
		if (!round_is_due(job, step->node, now))
			return JOB_IDLE;
		*round = (struct round){ .began = now };
	}
	round->bound.percent = (unsigned)step->rules->settings.store_dead_percent;
	round->bound.progress = step_progress;
	round->bound.arg = step;
	job_progress(step, 0, 0);
	if (undelete_stores_each(step->node, store_visit, round))
		return JOB_CONTINUE;
	if (!round->is_postponed)
		return round_end(job, step);
	round->is_postponed = false;
	round->bucket = 0;
	step->pause_ms = POSTPONED_MS;
	return JOB_CONTINUE;
}

void compaction_job_configure(struct node *node, bool is_start)
{
	static uint64_t last_percent;
	const uint64_t percent = node->rules->settings.store_dead_percent;

	if (!is_start && percent != last_percent) {
		has_new_bound = true;
		scheduler_wake(node->scheduler, &compaction_job);
	}
	last_percent = percent;
}

static uint64_t compaction_interval(const struct rules *rules)
{
	return rules->settings.store_dead_percent && rules->settings.store_compaction ? CHECK_MS : 0;
}

const struct job_type compaction_job = {
	.name = "compaction",
	.summary = "Keeps the space of erased mail within store.dead_percent.",
	.unit = "bytes",
	.interval_get = compaction_interval,
	.delay_ms = CHECK_MS,
	.state_size = sizeof(struct compaction),
	.step = compaction_step,
};
