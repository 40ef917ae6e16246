// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/daemon/undelete_watch.h"

#include <errno.h>
#include <limits.h>
#include <stdatomic.h>
#include <sys/param.h>
#include <sys/statvfs.h>

#include "porcupined/cluster/admin/replicas.h"
#include "porcupined/daemon/undelete_sweep.h"
#include "porcupined/mail/calendar.h"
#include "porcupined/node/metrics.h"
#include "porcupined/store/split.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/clock.h"
#include "tools/lib/keel/log.h"
#include "tools/lib/keel/thread.h"

#define TICK_MS 1000
#define UNUSED_TICK_MS 5000
#define COUNT_EVERY_MS 5000
#define UNUSED_COUNT_EVERY_MS 600000
#define SWEEPS_PER_PERIOD 100
#define SWEEP_EVERY_MAX_MS 3600000
#define CLOCK_STEP_MAX_SECONDS 3600
#define CLOCK_DOUBT_SECONDS (14 * 86400) /* without a period */
#define RETRY_MS 10000                   /* after a sweep has failed */
#define COMPACT_EVERY_MS 30000           /* on a full disk that has nothing left to erase */
#define COMPACT_MIN_DEAD 1               /* percent: deleted mail is spread thinly over old segments */

static struct {
	struct keel_periodic thread;
	struct node *node;
	char path[PATH_MAX];
	uint64_t low, enough; /* free bytes below which kept mail is erased, and at which that ends */

	/* The thread's own. */
	uint32_t period;
	bool keeps;                                 /* a local store had something at the last count */
	uint64_t count_due, sweep_due, compact_due; /* mail_now() */
	int64_t boot_time;                          /* by the calendar clock that expiry trusts */
	uint64_t doubt_ends;                        /* mail_now(); 0 while the calendar clock is trusted */
} watch;

/* ---- the node's stores ---- */

struct visit {
	int (*each)(struct store *store, void *arg);
	void *arg;
};

static int replica_visit(struct mail_replica *replica, void *arg)
{
	const struct visit *visit = arg;

	return watch.thread.stopping ? -ECANCELED : visit->each(replica->store, visit->arg);
}

static int stores_each(int (*each)(struct store *store, void *arg), void *arg)
{
	if (!watch.node->member)
		return each(watch.node->store, arg);
	return replicas_each(watch.node->member, replica_visit, &(struct visit){ each, arg });
}

/* A hint: two nodes that erase the same mail do no harm. */
static bool store_is_led(struct store *store)
{
	const struct store_range range = store_range(store);
	uint16_t firsts[STORE_BUCKETS];
	size_t n;

	if (!range.first && range.last == STORE_BUCKETS - 1)
		return mail_owns_queue(watch.node->mail);
	n = mail_shard_queues(watch.node->mail, firsts);
	for (size_t i = 0; i < n && i < STORE_BUCKETS; i++)
		if (firsts[i] == range.first)
			return true;
	return false;
}

/* ---- metrics ---- */

struct totals {
	struct undelete_total led, followed;
};

static int store_count(struct store *store, void *arg)
{
	struct totals *totals = arg;

	return undelete_total_add(store, store_is_led(store) ? &totals->led : &totals->followed);
}

static void kept_count(void)
{
	struct totals totals = { 0 };

	if (stores_each(store_count, &totals))
		return;
	watch.keeps = totals.led.messages + totals.led.accounts + totals.followed.messages + totals.followed.accounts;
	keel_gauge_set(&node_metric.kept_messages, (int64_t)totals.led.messages);
	keel_gauge_set(&node_metric.kept_bytes, (int64_t)totals.led.bytes);
	keel_gauge_set(&node_metric.kept_accounts, (int64_t)totals.led.accounts);
}

/* ---- expiry ---- */

static int64_t boot_time_read(void)
{
	return time(NULL) - keel_clock_read(CLOCK_BOOTTIME).tv_sec;
}

/*
 * Returns the seconds by which the calendar clock has jumped ahead, which expiry must not count. After a whole period,
 * all mail from before the jump is due by either clock.
 */
static uint64_t clock_jump_update(void)
{
	const int64_t boot_time = boot_time_read(), jump = boot_time - watch.boot_time;
	const bool has_lasted = watch.doubt_ends && mail_now() >= watch.doubt_ends;

	if (jump <= CLOCK_STEP_MAX_SECONDS || has_lasted) {
		watch.boot_time = boot_time;
		watch.doubt_ends = 0;
		return 0;
	}
	if (!watch.doubt_ends)
		watch.doubt_ends = mail_now() + (uint64_t)(watch.period ? watch.period : CLOCK_DOUBT_SECONDS) * 1000;
	return (uint64_t)jump;
}

struct round {
	struct undelete_sweep sweep;
	int error;
};

/* A shard without a majority must not keep the others from their turn. */
static int store_sweep(struct store *store, void *arg)
{
	struct round *round = arg;
	int ret = 0;

	if (round->sweep.before || store_is_led(store))
		ret = undelete_sweep_run(&round->sweep, store);
	if (ret)
		round->error = ret;
	return 0;
}

/* Erases what has expired in the shards that this node leads; with before, also what is older, in all of its stores. */
static struct round round_run(uint64_t before)
{
	static struct keel_log_limit limit = { .burst = 1, .interval = 600 };
	const uint64_t jump = clock_jump_update(), earliest = calendar_earliest();
	struct round round = { .sweep = { watch.node->mail, 0, watch.period, before } };

	round.sweep.now = (uint64_t)(watch.boot_time + keel_clock_read(CLOCK_BOOTTIME).tv_sec);
	round.sweep.now = MIN(round.sweep.now, earliest);
	stores_each(store_sweep, &round);
	if (jump)
		keel_log_limited(&limit, KEEL_LOG_WARNING, "the clock has jumped ahead; deleted mail expires as before",
				 "seconds", KEEL_N(jump), NULL);
	if (round.error && !watch.thread.stopping)
		keel_log_limited(&limit, KEEL_LOG_WARNING, "cannot erase deleted mail yet", "why",
				 strerror(-round.error), NULL);
	if (round.sweep.messages || round.sweep.accounts)
		watch.count_due = 0;
	return round;
}

static uint64_t sweep_pause_ms(void)
{
	if (!watch.period)
		return SWEEP_EVERY_MAX_MS;
	return MIN((uint64_t)watch.period * 1000 / SWEEPS_PER_PERIOD, SWEEP_EVERY_MAX_MS);
}

static void kept_expire(void)
{
	const struct round round = round_run(0);
	uint64_t pause_ms = sweep_pause_ms();

	keel_count_by(&node_metric.kept_expired, round.sweep.messages + round.sweep.accounts);
	if (round.error && pause_ms > RETRY_MS)
		pause_ms = RETRY_MS;
	watch.sweep_due = mail_now() + pause_ms;
}

/* ---- a disk that fills up ---- */

static uint64_t disk_free(void)
{
	struct statvfs fs;

	return statvfs(watch.path, &fs) ? UINT64_MAX : (uint64_t)fs.f_bavail * fs.f_frsize;
}

static int compaction_is_over(uint64_t done, uint64_t total, void *arg)
{
	return watch.thread.stopping || disk_free() >= watch.enough;
}

static int store_reclaim(struct store *store, void *paused)
{
	uint64_t freed;

	if (compaction_is_over(0, 0, NULL))
		return -ECANCELED;
	if (store_compact(store, COMPACT_MIN_DEAD, compaction_is_over, NULL, &freed) == -EBUSY)
		*(bool *)paused = true;
	return 0;
}

/* Returns false if a backup or a copy of a replica pauses compaction. */
static bool stores_reclaim(void)
{
	bool paused = false;

	stores_each(store_reclaim, &paused);
	watch.compact_due = mail_now() + COMPACT_EVERY_MS;
	return !paused;
}

static int store_measure(struct store *store, void *sizes)
{
	return undelete_sizes_collect(store, sizes);
}

static void disk_relieve(void)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer sizes = { 0 };
	struct round round;
	uint64_t available;

	kept_count();
	if (!watch.keeps && mail_now() < watch.compact_due)
		return;
	/* Space that is dead already costs no mail. While compaction is paused, erasing would free nothing. */
	if (!stores_reclaim())
		return;
	available = disk_free();
	if (available >= watch.low || stores_each(store_measure, &sizes) || !sizes.len)
		return;
	round = round_run(undelete_sizes_cut(&sizes, watch.enough - available));
	if (!round.sweep.messages && !round.sweep.accounts)
		return;
	keel_count_by(&node_metric.kept_evicted, round.sweep.messages + round.sweep.accounts);
	keel_log(KEEL_LOG_WARNING, "disk nearly full: deleted mail erased before undelete.period is over", "messages",
		 KEEL_N(round.sweep.messages), "accounts", KEEL_N(round.sweep.accounts), "deleted-before",
		 KEEL_N(round.sweep.before), "free", KEEL_N(available), NULL);
	stores_reclaim();
}

/* ---- the thread ---- */

static bool watch_is_used(void)
{
	return watch.period || watch.keeps;
}

static void watch_tick(void)
{
	const uint32_t period = watch.node->undelete_seconds;

	if (period != watch.period)
		watch.count_due = watch.sweep_due = 0;
	watch.period = period;
	if (watch.keeps && mail_now() >= watch.sweep_due && calendar_earliest())
		kept_expire();
	if (watch_is_used() && disk_free() < watch.low)
		disk_relieve();
	if (mail_now() < watch.count_due)
		return;
	kept_count();
	watch.count_due = mail_now() + (watch_is_used() ? COUNT_EVERY_MS : UNUSED_COUNT_EVERY_MS);
}

static void *watch_run(void *arg)
{
	while (keel_periodic_wait(&watch.thread, watch_is_used() ? TICK_MS : UNUSED_TICK_MS))
		watch_tick();
	return NULL;
}

int undelete_watch_start(struct node *node)
{
	const struct node_settings *settings = node->settings;

	memset(&watch, 0, sizeof(watch));
	watch.node = node;
	watch.boot_time = boot_time_read();
	watch.period = node->undelete_seconds;
	/* A clock that is wrong at boot gets the time to be corrected; there may be no other to compare it with. */
	watch.sweep_due = mail_now() + sweep_pause_ms();
	snprintf(watch.path, sizeof(watch.path), "%s", settings->store_path);
	/* New mail is refused when the next segment would not leave the reserve. */
	watch.low = settings->store_reserve + 2 * settings->store_segment_size;
	watch.enough = watch.low + settings->store_segment_size;
	return keel_periodic_start(&watch.thread, "undelete", watch_run, NULL);
}

void undelete_watch_stop(void)
{
	keel_periodic_stop(&watch.thread);
}
