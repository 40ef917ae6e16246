// SPDX-License-Identifier: GPL-2.0-or-later
/* Sets mail/cluster_clock.h by the other nodes, and keeps its reading in a file for the next start. */
#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "porcupined/cluster/member/membership/clock.h"
#include "porcupined/jobs/jobs.h"
#include "porcupined/mail/cluster_clock.h"
#include "porcupined/mail/mail.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/disk.h"
#include "tools/lib/keel/log.h"

#define FILE_NAME "clock"
#define FILE_SIZE_MAX 4096
#define FIRST_PAUSE_MS 100
#define TICK_MS 5000
#define COMPARE_EVERY_MS 600000
#define SAVE_EVERY_MS 600000
#define AWAIT_SECONDS 3600 /* the queue must expire even if no peer answers */

struct clock_job {
	uint64_t compare_due, save_due; /* mail_now(); 0 before the first time */
	uint64_t pause_ms;
};

static char path[PATH_MAX];
static uint64_t reported; /* the end of the last gap that the log has */

static uint64_t gaps_end(const struct clock_reading *reading)
{
	return reading->n ? reading->gaps[reading->n - 1].to : 0;
}

void clock_job_init(struct node *node)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer file = { .limit = FILE_SIZE_MAX };
	struct clock_reading reading = { 0 };
	int ret;

	snprintf(path, sizeof(path), "%s/" FILE_NAME, node->settings->store_path);
	ret = keel_disk_read(AT_FDCWD, path, &file);
	if (!ret && !clock_reading_decode(&reading, file.data, file.len))
		ret = -EBADMSG;
	if (ret && ret != -ENOENT)
		keel_log(KEEL_LOG_WARNING, "cannot read the time of the last stop; the present time is trusted", "path",
			 path, "error", strerror(-ret), NULL);
	reported = gaps_end(&reading);
	cluster_clock_reset(node->member ? AWAIT_SECONDS : 0);
	cluster_clock_resume(&reading);
}

static int reading_save(void)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer file = { 0 };
	const struct clock_reading reading = cluster_clock_read();

	if (!reading.now)
		return 0;
	clock_reading_encode(&reading, &file);
	return file.failed ? file.failed : keel_disk_replace(path, file.data, file.len, true);
}

/* Returns whether the reading has a new gap. */
static bool gap_report(void)
{
	const struct clock_reading reading = cluster_clock_read();
	const uint64_t end = gaps_end(&reading);
	const bool is_new = end > reported;

	reported = end;
	if (is_new)
		keel_log(KEEL_LOG_WARNING,
			 "the clock has jumped ahead, or no node was running; mail does not age by that time",
			 "seconds", KEEL_N(end - reading.gaps[reading.n - 1].from), NULL);
	return is_new;
}

static enum job_outcome peers_compare(struct job_step *step, struct clock_job *job)
{
	static struct keel_log_limit limit = { .burst = 1, .interval = 3600 };
	struct member *member = step->node->member;
	uint64_t now;
	int64_t skew;

	if (!member_time_confirm(member, &now)) {
		/* The links come up within moments of the start. */
		job->pause_ms = MIN(MAX(job->pause_ms + job->pause_ms / 8, FIRST_PAUSE_MS), TICK_MS);
		step->pause_ms = job->pause_ms;
		return job_fail(step, "no other node reports its time");
	}
	job->compare_due = mail_now() + COMPARE_EVERY_MS;
	job->pause_ms = TICK_MS;
	/* A new node needs the others' gaps before anything ages. Setting the time may then open one of its own. */
	member_clocks_each(member, cluster_clock_merge);
	cluster_clock_set(now);
	if (cluster_clock_read().n)
		member_clocks_each(member, cluster_clock_merge);
	skew = cluster_clock_skew();
	if (!skew)
		return JOB_DONE;
	job->compare_due = 0;
	keel_log_limited(&limit, KEEL_LOG_WARNING,
			 "this node's clock differs from the cluster's; check the time service of the nodes",
			 skew > 0 ? "seconds-ahead" : "seconds-behind", KEEL_N((uint64_t)llabs(skew)), NULL);
	return job_fail(step, "this node's clock is %lld s %s the cluster's; check the time service of the nodes",
			llabs(skew), skew > 0 ? "ahead of" : "behind");
}

static enum job_outcome clock_step(struct job_step *step)
{
	struct clock_job *job = step->state;
	enum job_outcome outcome = JOB_DONE;
	int ret;

	if (step->node->member && (mail_now() >= job->compare_due || cluster_clock_skew()))
		outcome = peers_compare(step, job);
	if (!job->save_due)
		job->save_due = mail_now() + SAVE_EVERY_MS;
	if (!gap_report() && mail_now() < job->save_due)
		return outcome;
	ret = reading_save();
	if (ret)
		return job_fail(step, "cannot write %s: %s", path, strerror(-ret));
	job->save_due = mail_now() + SAVE_EVERY_MS;
	return outcome;
}

/* After a failure the file is older, which can only delay an expiry. */
static void clock_exit(struct node *node, void *state)
{
	reading_save();
}

const struct job_type clock_job = { .name = "clock",
				    .summary = "Checks the time by which mail expires.",
				    .interval_ms = TICK_MS,
				    .state_size = sizeof(struct clock_job),
				    .step = clock_step,
				    .exit = clock_exit };
