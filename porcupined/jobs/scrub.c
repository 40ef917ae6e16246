// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The continuous scrub: a pass verifies every byte of the node's stores, spread over store.scrub_period. The stores are
 * taken in the order of their buckets, so a position stays valid while shards split and move.
 */
#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "porcupined/cluster/admin/replicas.h"
#include "porcupined/jobs/jobs.h"
#include "porcupined/jobs/scrub_pace.h"
#include "porcupined/jobs/undelete_sweep.h"
#include "porcupined/node/metrics.h"
#include "porcupined/store/index/index_check.h"
#include "porcupined/store/replica/split.h"
#include "porcupined/store/upkeep/repair.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/clock.h"
#include "tools/lib/keel/disk.h"
#include "tools/lib/keel/log.h"
#include "tools/lib/keel/number.h"

#define FILE_NAME "scrub"
#define FILE_VERSION 1
#define STEP_BYTES (1u << 20)
#define INDEX_RATE (4u << 20) /* bytes a second */
#define SAVE_MS 60000
#define IDLE_MS 10000 /* between two passes, a lone node still repairs what its clients have met */

/* The numbers of the file, in its order. Times are Unix seconds. */
enum { SAVED_VERSION, SAVED_ENDED, SAVED_BEGAN, SAVED_RUNNING, SAVED_BUCKET, SAVED_SEGMENT, SAVED_DONE, SAVED_NUMBERS };

struct scrub {
	bool loaded, running;
	uint64_t began, ended; /* the last pass that began, and the last whole one */
	unsigned bucket;       /* the first of the store that is being read */
	struct store_scrub_cursor cursor;
	uint64_t done;  /* bytes */
	uint64_t reads; /* store_read_count() at the last step */
	uint64_t saved_ms;
};

static void path_make(const struct node *node, char path[PATH_MAX])
{
	snprintf(path, PATH_MAX, "%s/" FILE_NAME, node->member_options->path);
}

/* Without a valid file, a pass begins now. */
static void scrub_load(struct scrub *scrub, const struct node *node)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { .limit = 512 };
	uint64_t saved[SAVED_NUMBERS];
	char path[PATH_MAX];
	const char *at;

	path_make(node, path);
	scrub->loaded = true;
	if (keel_disk_read(AT_FDCWD, path, &text) || !text.len)
		return;
	at = keel_buffer_text(&text);
	for (size_t i = 0; i < SAVED_NUMBERS; i++)
		if (keel_number_read(&at, KEEL_DECIMAL, INT64_MAX, &saved[i]) || *at++ != '\n')
			return;
	if (saved[SAVED_VERSION] != FILE_VERSION || saved[SAVED_BUCKET] > STORE_BUCKETS)
		return;
	scrub->ended = saved[SAVED_ENDED];
	scrub->began = saved[SAVED_BEGAN];
	scrub->running = saved[SAVED_RUNNING];
	scrub->bucket = (unsigned)saved[SAVED_BUCKET];
	scrub->cursor.segment = saved[SAVED_SEGMENT];
	scrub->done = saved[SAVED_DONE];
}

static void scrub_save(struct scrub *scrub, const struct node *node)
{
	static struct keel_log_limit limit = { .burst = 1, .interval = 3600 };
	const uint64_t again = scrub->cursor.offset < scrub->done ? scrub->cursor.offset : scrub->done;
	char path[PATH_MAX], text[256];
	const int len = snprintf(text, sizeof(text), "%d\n%" PRIu64 "\n%" PRIu64 "\n%d\n%u\n%" PRIu64 "\n%" PRIu64 "\n",
				 FILE_VERSION, scrub->ended, scrub->began, scrub->running, scrub->bucket,
				 scrub->cursor.segment, scrub->done - again);
	int ret;

	path_make(node, path);
	ret = keel_disk_replace(path, text, (size_t)len, true);
	if (ret)
		keel_log_limited(&limit, KEEL_LOG_WARNING, "scrub: cannot save its position", "path", path, "error",
				 strerror(-ret), NULL);
	scrub->saved_ms = keel_clock_ms(CLOCK_MONOTONIC);
}

/* ---- The stores ---- */

static int bytes_add(struct mail_replica *replica, void *total)
{
	*(uint64_t *)total += store_bytes(replica->store);
	return 0;
}

/* After a split, the files hold more than their stores count. */
static uint64_t pass_bytes(const struct scrub *scrub, struct node *node)
{
	uint64_t total = 0;

	if (node->member)
		replicas_each(node->member, bytes_add, &total);
	else
		total = store_bytes(node->store);
	return total > scrub->done ? total : scrub->done;
}

struct index_visit {
	struct job_step *step;
	const struct scrub *scrub;
	const struct store *store;
	uint64_t total;
};

/* A replica cannot close while the scrub holds it. */
static bool store_is_serving(const struct index_visit *visit)
{
	struct member *member = visit->step->node->member;
	struct mail_replica *replica = member ? member_replica_get(member, (uint16_t)visit->scrub->bucket) : NULL;
	const bool serving = !member || (replica && replica->store == visit->store);

	if (replica)
		member_replica_put(member, replica);
	return serving;
}

static int index_pace(void *arg, uint64_t bytes)
{
	const struct index_visit *visit = arg;

	job_progress(visit->step, visit->scrub->done, visit->total);
	usleep((useconds_t)(bytes * 1000000 / INDEX_RATE));
	return scheduler_is_cancelled(visit->step->node->scheduler) || !store_is_serving(visit) ? -EAGAIN : 0;
}

/* Reads a step's bytes of the store, or its remainder and its index. Returns false if the step must be repeated. */
static bool store_advance(struct scrub *scrub, struct job_step *step, struct store *store)
{
	const uint64_t end = scrub->done + STEP_BYTES;
	struct index_visit visit = { step, scrub, store, 0 };
	bool finished = false;

	while (!finished && scrub->done < end)
		finished = store_scrub_step(store, &scrub->cursor, end - scrub->done, &scrub->done);
	if (!finished)
		return true;
	visit.total = pass_bytes(scrub, step->node);
	/* Damage starts the rebuild by itself. */
	if (store_index_check(store, index_pace, &visit) == -EAGAIN)
		return false;
	scrub->bucket = store_range(store).last + 1u;
	scrub->cursor = (struct store_scrub_cursor){ 0 };
	return true;
}

/* Returns false if the step must wait for a replica. */
static bool stores_advance(struct scrub *scrub, struct job_step *step)
{
	struct node *node = step->node;
	struct mail_replica *replica;
	struct mail_route route;

	if (!node->member)
		return store_advance(scrub, step, node->store);
	while (scrub->bucket < STORE_BUCKETS) {
		replica = member_replica_get(node->member, (uint16_t)scrub->bucket);
		if (replica) {
			const unsigned bucket = scrub->bucket;
			const bool advanced = store_advance(scrub, step, replica->store);

			if (scrub->bucket != bucket && undelete_store_is_led(node, replica->store))
				replica->doubts |= MAIL_DOUBT_ANY;
			member_replica_put(node->member, replica);
			return advanced;
		}
		/* After a start it catches up first. */
		if (member_replica_is_due(node->member, (uint16_t)scrub->bucket))
			return false;
		member_route(node->member, (uint16_t)scrub->bucket, &route);
		scrub->bucket = route.last + 1u;
		scrub->cursor = (struct store_scrub_cursor){ 0 };
	}
	return true;
}

/* ---- The job ---- */

static void times_publish(const struct scrub *scrub, uint64_t period)
{
	keel_gauge_set(&node_metric.scrub_ended, (int64_t)scrub->ended);
	keel_gauge_set(&node_metric.scrub_due, (int64_t)(scrub->began + (scrub->running ? period : 2 * period)));
}

static void pass_begin(struct scrub *scrub, uint64_t now)
{
	*scrub = (struct scrub){ .loaded = true, .running = true, .began = now, .ended = scrub->ended };
}

static void pass_end(struct scrub *scrub, const struct job_step *step)
{
	const struct store_damage damage = store_damage();

	if (step->node->member)
		member_files_check(step->node->member);
	scrub->running = false;
	scrub->ended = (uint64_t)time(NULL);
	scrub_save(scrub, step->node);
	times_publish(scrub, step->rules->scrub_seconds);
	keel_count(&node_metric.scrub_passes);
	keel_log(damage.unrepaired ? KEEL_LOG_WARNING : KEEL_LOG_INFO, "scrub: a pass has ended", "bytes",
		 KEEL_N(scrub->done), "unrepaired", KEEL_N(damage.unrepaired), "beyond-repair", KEEL_N(damage.lost),
		 NULL);
}

static enum job_outcome pass_continue(struct scrub *scrub, struct job_step *step, uint64_t now)
{
	const uint64_t reads = store_read_count(), before = scrub->done, start_ms = keel_clock_ms(CLOCK_MONOTONIC);
	struct scrub_pace pace = { .period = step->rules->scrub_seconds,
				   .elapsed = now - scrub->began,
				   .done = scrub->done,
				   .total = pass_bytes(scrub, step->node),
				   .busy = reads != scrub->reads };
	const uint64_t rate = scrub_pace_rate(&pace);
	uint64_t due_ms, took_ms;

	scrub->reads = reads;
	step->pause_ms = SCRUB_YIELD_MS;
	job_progress(step, pace.done, pace.total);
	if (!rate || !stores_advance(scrub, step))
		return JOB_CONTINUE;
	keel_count_by(&node_metric.scrub_bytes, scrub->done - before);
	if (scrub->bucket >= STORE_BUCKETS) {
		pass_end(scrub, step);
		return JOB_DONE;
	}
	if (start_ms >= scrub->saved_ms + SAVE_MS)
		scrub_save(scrub, step->node);
	due_ms = (scrub->done - before) * 1000 / rate;
	took_ms = keel_clock_ms(CLOCK_MONOTONIC) - start_ms;
	/* A disk that is slow to answer has other work. */
	step->pause_ms = due_ms > 2 * took_ms ? due_ms - took_ms : took_ms + 1;
	return JOB_CONTINUE;
}

static enum job_outcome scrub_step(struct job_step *step)
{
	const uint64_t now = (uint64_t)time(NULL), period = step->rules->scrub_seconds;
	struct scrub *scrub = step->state;
	struct node *node = step->node;

	if (!scrub->loaded)
		scrub_load(scrub, node);
	/* The clock was ahead. */
	if (scrub->began > now)
		scrub->began = now;
	if (!node->member && store_repair_is_due(node->store))
		store_repair(node->store);
	if (!scrub->running && (!scrub->began || now >= scrub->began + period))
		pass_begin(scrub, now);
	times_publish(scrub, period);
	if (scrub->running)
		return pass_continue(scrub, step, now);
	step->pause_ms = (scrub->began + period - now) * 1000;
	if (step->pause_ms > IDLE_MS)
		step->pause_ms = IDLE_MS;
	return JOB_IDLE;
}

static void scrub_exit(struct node *node, void *state)
{
	struct scrub *scrub = state;

	if (scrub->running)
		scrub_save(scrub, node);
	keel_gauge_set(&node_metric.scrub_due, 0);
}

static uint64_t scrub_interval(const struct rules *rules)
{
	return rules->scrub_seconds * 1000;
}

const struct job_type scrub_job = {
	.name = "scrub",
	.summary = "Verifies and repairs every byte of the stores.",
	.unit = "bytes",
	.interval_get = scrub_interval,
	.delay_ms = 1000,
	.state_size = sizeof(struct scrub),
	.step = scrub_step,
	.exit = scrub_exit,
};
